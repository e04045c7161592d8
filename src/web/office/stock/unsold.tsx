/** The books that have not sold since a chosen day. A tick or a scan adds a book to the supplier return. */
import {JSX} from 'preact';
import {useEffect, useLayoutEffect, useRef} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Book, StockReport, StockRow} from '../../common/api';
import {Notice} from '../../common/parts';
import {Options, random_key} from '../../common/request';
import {prices_in} from '../../common/settings';
import {DayFilter, Download, is_day, month_ago, read_report} from '../money/reports';
import {ClearButton, Scanner} from '../scanning/scanning';
import {book_of, books_by_id, copies_in, scan_lists} from '../scanning/scans';
import {SupplierFilter, TopicFilter, filter_in} from '../base/filters';
import {count_text} from '../base/numbers';
import {Trouble} from '../base/order_parts';
import {BookName, More, PageHead} from '../base/parts';
import {usePlace, useSteps} from '../base/place';
import {day_text, today} from '../base/shop';
import {t} from '../base/texts';
import {copies_text} from './stock_page';
import {StockTotal, stock_path} from './stock_value';

const words = t.returns;
const list = scan_lists.returns;
const step = 100, usual_months = 6;

type Row = StockRow & {book: Book};

/** Reads the report and its books. The report includes reserved copies, so the free stock must come from the books. */
async function read_unsold(path: string, wanted: number, options: Options): Promise<Omit<StockReport, 'rows'> & {rows: Row[]}> {
    const report = await read_report<StockReport>(`${path}&sort=value`, wanted, options);
    const books = new Map((await books_by_id(report.rows.map(row => row.item))).map(book => [book.id, book]));
    return {...report, rows: report.rows.flatMap(row => books.has(row.item) ? {...row, book: books.get(row.item)!} : [])};
}

const chosen_copies = (): Map<number | undefined, number> => new Map(list.lines.map(line => [book_of(line)?.id, line.copies]));

/** Adds all free copies of `rows` to the return. */
function tick(rows: Row[]): void {
    const chosen = chosen_copies();
    list.lines = [...list.lines, ...rows.filter(({item}) => !chosen.has(item)).map(({book}) => ({id: random_key(), code: '', copies: book.stock, books: [book]}))];
}

/** An emptied return loses its supplier and its reference, because the next books may be another supplier's. */
function untick(rows: Row[]): void {
    const items = new Set<number | undefined>(rows.map(row => row.item));
    list.lines = list.lines.filter(line => !items.has(book_of(line)?.id));
    if (list.lines.length === 0) list.clear();
}

/** Presets "clear the minimum" when a tick or a scan adds copies, so that unsold books are not reordered. */
function useClearedMinimum(): void {
    const copies = copies_in(list.state.use().lines), before = useRef(copies);
    useEffect(() => {
        if (copies > before.current) list.set_form({clear_minimum: 'true', ...list.state.value.form});
        before.current = copies;
    }, [copies]);
}

function UnsoldRow({row, chosen, since, price}: {row: Row; chosen?: number; since: string; price: (amount: number) => string}): JSX.Element {
    const {book, supplier, copies, value, last_sale, last_delivery = ''} = row, heads = t.worth.heads;
    return (
        <tr>
            <td>
                <div class="ticked">
                    <label class="option">
                        <input type="checkbox" name={`return-${book.id}`} aria-label={book.title} checked={chosen !== undefined} disabled={chosen === undefined && book.stock === 0}
                            onChange={() => (chosen === undefined ? tick : untick)([row])} />
                    </label>
                    <BookName book={book} />
                </div>
            </td>
            <td data-label={t.fields.supplier}><bdi>{supplier ?? '–'}</bdi></td>
            <td class={last_sale && 'day'} data-label={heads.last_sale}>{last_sale ? day_text(last_sale) : book.stock < copies ? words.only_ordered : words.never}</td>
            <td class={last_delivery >= since ? 'day awaits' : 'day'} data-label={heads.last_delivery}>{last_delivery ? day_text(last_delivery) : '–'}</td>
            <td class="amount" data-label={t.how_many}>
                {count_text(copies)}
                {book.stock < copies && <p class="soft small">{words.free(count_text(book.stock))}</p>}
                {chosen !== undefined && chosen !== book.stock && <p class="small">{words.chosen(count_text(chosen))}</p>}
            </td>
            <td class="amount" data-label={heads.value}>{value === undefined ? '–' : price(value)}</td>
        </tr>
    );
}

function SelectionBar({rows}: {rows: Row[]}): JSX.Element {
    const chosen = chosen_copies(), free = rows.filter(row => row.book.stock > 0), has_all = free.length > 0 && free.every(({item}) => chosen.has(item));
    const has_hidden = rows.filter(({item}) => chosen.has(item)).length < chosen.size;
    return (
        <div class="buttons selection">
            <label class="option"><input type="checkbox" name="all" checked={has_all} disabled={free.length === 0} onChange={() => (has_all ? untick : tick)(free)} />{words.tick_all}</label>
            {has_hidden && <ClearButton list={list} />}
            {list.lines.length > 0 && <a class="button main" href="?returns">{words.go_on(copies_text(list.lines))}</a>}
        </div>
    );
}

export function UnsoldPage({query}: {query: URLSearchParams}): JSX.Element {
    const since = query.get('since') ?? month_ago(today(), usual_months), [steps, show_more] = useSteps();
    const path = is_day(since) ? stock_path({unsold_since: since, ...filter_in(query, 'supplier', 'topic')}) : null;
    const answer = useAnswer(path && `${path} ${steps}`, (_, options) => read_unsold(path!, steps * step, options)), report = path ? answer.value : undefined;
    const unclear = list.state.use().lines.filter(line => line.books && !book_of(line)), chosen = chosen_copies(), heads = t.worth.heads, price = prices_in(report ?? {});
    useLayoutEffect(() => list.resume(), []);
    useClearedMinimum();
    usePlace(report !== undefined);
    return (
        <>
            <PageHead title={words.unsold} hint={words.unsold_hint}><Download path={path} name={`${words.file}-${since}`} /></PageHead>
            <div class="stack">
                <div class="period"><DayFilter name="since" label={words.since} value={since} /><SupplierFilter /><TopicFilter /></div>
                {path ? <Trouble {...answer} /> : <Notice kind="warn">{t.worth.bad_day}</Notice>}
                {report && <StockTotal report={report} />}
                <section class={answer.current ? 'card unsold figures' : 'card unsold figures outdated'} aria-busy={path !== null && !answer.current}>
                    <div class="tools"><Scanner list={list} /></div>
                    {unclear.length > 0 && <Notice kind="warn"><a href="?returns">{words.unclear(unclear.map(line => line.code).join(', '))}</a></Notice>}
                    <SelectionBar rows={report?.rows ?? []} />
                    {report?.rows.length === 0 ? <p class="empty">{words.all_sell}</p> : report && (
                        <table>
                            <thead>
                                <tr><th>{t.book}</th><th>{t.fields.supplier}</th><th>{heads.last_sale}</th><th>{heads.last_delivery}</th><th class="amount">{t.how_many}</th><th class="amount">{heads.value}</th></tr>
                            </thead>
                            <tbody>{report.rows.map(row => <UnsoldRow key={row.item} row={row} chosen={chosen.get(row.item)} since={since} price={price} />)}</tbody>
                        </table>
                    )}
                    <More shown={Boolean(report?.next)} more={show_more} />
                </section>
            </div>
        </>
    );
}
