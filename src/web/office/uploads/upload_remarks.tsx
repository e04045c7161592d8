/** The parts of a preview that take an answer with one press: remarks on rows, and the copies of open orders. */
import {Notice} from '../../common/parts';
import {link} from '../../common/route';
import {Remark, forget_layout, lists_quantities} from './book_file';
import {count_text} from '../base/numbers';
import {Card, Paged, Switch} from '../base/parts';
import {t} from '../base/texts';
import {OrderCopies, Preview, name_of, revise, upload} from './upload';

const words = t.remarks;

/** Without `answer`, the line is read as the file has it. */
const answer_row = (line: number | string, answer?: string) => revise({rows: {...upload.value!.answers.rows, [line]: answer}});

export function LeaveOut({line}: {line: number}) {
    return (
        <p class="soft small">
            {t.row} {line} · <button type="button" class="leave-out" aria-label={`${words.skip}: ${t.row} ${line}`} onClick={() => answer_row(line, 'skip')}>{words.skip}</button>
        </p>
    );
}

/** The problem that makes a line's amounts a question, and not its quantity. */
const money_doubt = ({problems}: Preview['contents'], line: number) =>
    problems?.find(problem => problem.line === line && (problem.code === 'unclear-amount' || problem.code === 'unclear-column'))?.code;

function RemarkRow({remark: {line, book, number, text, outcome}, contents}: {remark: Remark; contents: Preview['contents']}) {
    const {purpose, rows} = upload.value!.answers, is_answered = (rows?.[line] ?? contents.recalled?.[line]) !== undefined;
    const is_table = contents.problems?.some(problem => problem.line === line && problem.code === 'unclear-table');
    const doubt = money_doubt(contents, line);
    const button = (label: string, answer?: string) => <button type="button" class="button compact" onClick={() => answer_row(line, answer)}>{label}</button>;
    const enter = (input: HTMLInputElement) => { if (input.value && input.reportValidity()) answer_row(line, input.value); };
    return (
        <tr>
            <td>
                <bdi>{book}</bdi>
                {is_table && <p>{words.other_table}</p>}
                <p><strong><bdi>{text}</bdi></strong></p>
                <p class="soft small">{t.row} {line} <span class={outcome === 'asked' ? 'pill warn' : 'pill'}>{words.outcomes[outcome]}{outcome === 'read' && ` ${number}`}</span></p>
            </td>
            <td>
                {is_answered && <div class="buttons">{button(words.revoke)}</div>}
                {!is_answered && outcome !== 'text' && (
                    <div class="buttons">
                        {doubt ? button(doubt === 'unclear-amount' ? words.take_total : words.take_anyway, 'take') : outcome !== 'read' && /\d/.test(number) && button(words.take(number), 'take')}
                        {(outcome === 'read' || outcome === 'asked') && button(book || number || is_table || doubt ? words.skip : words.checked, 'skip')}
                        {is_table && button(words.read_table, 'take')}
                        {lists_quantities(purpose) && book && !doubt && (
                            <input class="field" inputMode="numeric" pattern="[0-9]+" placeholder={words.other} aria-label={`${words.other}: ${t.row} ${line}`} onChange={event => enter(event.currentTarget)} />
                        )}
                    </div>
                )}
            </td>
        </tr>
    );
}

export function Remarks({preview: {remarks, contents}}: {preview: Preview}) {
    const open = remarks.filter(({outcome}) => outcome === 'asked'), asked = open.length, {purpose, rows = {}} = upload.value!.answers;
    const button = (label: string, answer?: string, key = 'all') => <button key={key + label} type="button" class="button" onClick={() => answer_row(key, answer)}>{label}</button>;
    const columns = [...new Set(open.flatMap(({column}) => column ?? []))];
    const answered = Object.keys(rows).filter(key => rows[key] && key !== 'all' && !/^\d/.test(key));
    const about_money = open.filter(({line}) => money_doubt(contents, line));
    const questions = [about_money.length < asked && (purpose === 'prices' ? words.ask_prices : words.ask_copies), about_money.length > 0 && (purpose === 'delivery' ? words.ask_amounts : words.ask_taxes)];
    const take_column = (column: string) => about_money.some(remark => remark.column === column) ? words.take_column_anyway(column) : words.take_column(column);
    const forget = () => { forget_layout(contents, purpose); revise({}); };
    return (
        <>
            {contents.recalled && (
                <Notice kind="info"><p>{words.recalled}</p><div class="buttons"><button type="button" class="button" onClick={forget}>{words.forget}</button></div></Notice>
            )}
            {asked > 0 && (
                <Notice kind="warn">
                    <p>{questions.filter(Boolean).join(' ')} {words.open(count_text(asked))}</p>
                    {columns.map(column => (
                        <div key={column} class="buttons doubt">{button(take_column(column), 'take', column)}{button(words.skip_column(column), 'skip', column)}</div>
                    ))}
                    {asked > 1 && open.some(({column}) => !column) && !rows['all'] && <div class="buttons doubt">{button(words.take_all, 'take')}{button(words.skip_all, 'skip')}</div>}
                </Notice>
            )}
            {rows['all'] && <div class="buttons">{button(words.revoke_all)}</div>}
            {answered.length > 0 && <div class="buttons">{answered.map(column => button(words.revoke_column(column), undefined, column))}</div>}
            <Paged title={words.title} kind="remarks" all={remarks} heads={[t.which.in_file, words.answer]} draw={page => page.map(remark => <RemarkRow key={remark.line} remark={remark} contents={contents} />)} />
        </>
    );
}

/** `takes_stock`: saving would change the stock. */
export function CopiesOfOrders({preview, takes_stock}: {preview: Preview; takes_stock: boolean}) {
    const {purpose, counted, take_from_orders} = upload.value!.answers, rows = [...preview.differing, ...preview.same];
    const draw = ({order, item, quantity}: OrderCopies, index: number) => {
        const row = rows.find(one => one.item === item);
        return (
            <tr key={index}>
                <td>{count_text(quantity)} × <bdi>{row?.former?.title ?? name_of(row?.book ?? {}) ?? t.book_number(item)}</bdi></td>
                <td><a href={link({order})}>{t.orders.order(order)}</a></td>
            </tr>
        );
    };
    const asks_shelf = purpose === 'catalogue' && !preview.contents.counts_shelf && rows.some(row => row.surprises?.includes('held_copies'));
    return (
        <>
            {(asks_shelf || counted !== undefined) && (
                <Card><Switch name="stock-on-shelf" label={words.on_shelf} hint={words.on_shelf_hint} checked={!!counted} change={on => revise({counted: on})} /></Card>
            )}
            {(preview.lacks_held || take_from_orders !== undefined) && (
                <Card><Switch name="take-from-orders" label={words.from_orders} hint={words.from_orders_hint} checked={!!take_from_orders} change={on => revise({take_from_orders: on})} /></Card>
            )}
            <Paged title={words.for_orders} kind="for-orders" all={takes_stock ? preview.put_aside : []} heads={[t.book, words.order]} draw={page => page.map(draw)} />
            <Paged title={words.wait_again} kind="from-orders" all={preview.taken_from_orders} heads={[t.book, words.order]} draw={page => page.map(draw)} />
        </>
    );
}
