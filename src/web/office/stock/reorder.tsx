/** What to order from which supplier. */
import {JSX} from 'preact';
import {useEffect} from 'preact/hooks';
import type {Problem} from '../../common/api';
import {read_list} from '../../common/list';
import {Notice} from '../../common/parts';
import {link} from '../../common/route';
import {act, forget_result, useAction} from '../base/actions';
import {count_text, parse_copies} from '../base/numbers';
import {Trouble, sum, useFresh} from '../base/order_parts';
import {Explained, More, PageHead} from '../base/parts';
import {usePlace, useSteps} from '../base/place';
import {staff_request} from '../base/session';
import {OrderedLine, order_from, placed, quantities, save_isbn_lines, save_order_file, supplier_order} from './supplier_order';
import {stored} from '../../common/signal';
import {t} from '../base/texts';

const words = t.reorder;
/** The shop takes so many lines in one order. */
const lines_max = 500;

interface Supply { supplier: string; minimum: number; on_order: number }
interface Needed extends Supply, Omit<OrderedLine, 'quantity'> { stock: number; waiting: number; sold: number; suggested: number; version: number }

const supply_subject = 'supply';

function change_supply(item: number, body: Partial<Supply>, version?: number): void {
    act(supply_subject, {name: String(item), method: 'PATCH', path: `v1/books/${item}/supply`, expected: 'on_order', body, version});
}

const SupplyProblem = ({problem}: {problem?: Problem}): JSX.Element => problem?.status === 412 ? <Notice kind="warn">{words.changed}</Notice> : <Explained problem={problem} />;

/** For each book, the suggestion at the time when its quantity was typed. A new suggestion discards the typed quantity. */
const replaced = stored<Record<number, number>>('office-suggested', {}, (value): value is Record<number, number> => value instanceof Object, 'sessionStorage');

function type_quantity({item, suggested}: Needed, text: string): void {
    replaced.value = {...replaced.value, [item]: suggested};
    quantities.value = {...quantities.value, [item]: text};
}

const typed_for = ({item, suggested}: Needed): string => (replaced.value[item] === suggested ? quantities.value[item] : undefined) ?? String(suggested);
const quantity_of = (book: Needed): number | undefined => parse_copies(typed_for(book).trim() || '0');

function StrikeOff({book: {item, title, on_order, version}, locked}: {book: Needed; locked: boolean}): JSX.Element {
    const strike = (): void => {
        const typed = locked ? null : prompt(words.ask_strike(title), String(on_order));
        if (typed === null) return;
        const copies = parse_copies(typed);
        if (copies === undefined) alert(t.bad_copies(typed));
        else if (copies > 0) change_supply(item, {on_order: Math.max(on_order - copies, 0)}, version);
    };
    return <p><button type="button" class="leave-out small" aria-label={`${words.strike}: ${title}`} aria-disabled={locked} onClick={strike}>{words.strike}</button></p>;
}

function NeededRow({book, locked}: {book: Needed; locked: boolean}): JSX.Element {
    const {item, title, variant, isbn, sku} = book;
    const figure = (name: 'stock' | 'waiting' | 'minimum' | 'sold'): JSX.Element => <td class="amount" data-label={words.heads[name]}>{count_text(book[name])}</td>;
    return (
        <tr>
            <td><a href={link({book: item})}><bdi>{title}</bdi></a><p class="soft small">{[variant, isbn, sku].filter(Boolean).join(' · ')}</p></td>
            {figure('stock')}{figure('waiting')}{figure('minimum')}
            <td class="amount" data-label={words.heads.on_order}>{count_text(book.on_order)}{book.on_order > 0 && <StrikeOff book={book} locked={locked} />}</td>
            {figure('sold')}
            <td class="amount" data-label={words.heads.quantity}>
                <input class="field number" name={`quantity-${item}`} inputMode="numeric" autocomplete="off" aria-label={`${words.heads.quantity}: ${title}`} readOnly={locked}
                    value={typed_for(book)} aria-invalid={quantity_of(book) === undefined} onFocus={event => event.currentTarget.select()}
                    onInput={event => type_quantity(book, event.currentTarget.value)} />
            </td>
        </tr>
    );
}

function SupplierGroup({supplier, books, locked}: {supplier: string; books: Needed[]; locked: boolean}): JSX.Element {
    const lines = books.map(book => ({...book, quantity: quantity_of(book) ?? 0})).filter(line => line.quantity > 0).slice(0, lines_max);
    const mistyped = books.find(book => quantity_of(book) === undefined), copies = sum(lines.map(line => line.quantity));
    const can_order = !locked && !mistyped && copies > 0;
    return (
        <section class="card reorder">
            <h2><bdi>{supplier || words.no_supplier}</bdi></h2>
            <table>
                <thead><tr><th>{t.book}</th>{Object.values(words.heads).map(head => <th key={head} class="amount">{head}</th>)}</tr></thead>
                <tbody>{books.map(book => <NeededRow key={book.item} book={book} locked={locked} />)}</tbody>
            </table>
            <div class="more buttons confirm">
                {mistyped ? <p class="invalid" role="alert">{mistyped.title}: {t.bad_copies(typed_for(mistyped))}</p>
                    : copies > 0 && <p>{t.copies(copies, count_text(copies))} {t.of_books(lines.length)}</p>}
                <button type="button" class="button main" aria-disabled={!can_order} onClick={() => { if (can_order) order_from(supplier, lines); }}>{words.ordered}</button>
            </div>
        </section>
    );
}

export function ReorderPage(): JSX.Element {
    const [steps, show_more] = useSteps(), ordering = useAction(supplier_order), striking = useAction(supply_subject), latest = placed.use();
    const answer = useFresh(`reorder ${steps}`, options => read_list<Needed>('books', `v1/reorder?limit=${steps * lines_max}`, options, staff_request));
    const books = answer.value?.items ?? [], locked = !answer.current || Boolean(ordering.sent ?? striking.sent);
    const key_of = ({supplier}: Needed): string => supplier.toLowerCase();
    const groups = [...new Set(books.map(key_of))].sort((a, b) => Number(!a) - Number(!b) || a.localeCompare(b)).map(key => books.filter(book => key_of(book) === key));
    quantities.use();
    usePlace(answer.value !== undefined);
    useEffect(() => () => { forget_result(supplier_order); forget_result(supply_subject); }, []);
    useEffect(() => { if (ordering.result ?? striking.result?.problem) scrollTo(0, 0); }, [ordering.result, striking.result]);
    return (
        <>
            <PageHead title={words.title} hint={words.hint}>
                {books.some(book => book.waiting > 0) && <a class="button" href="?orders=books">{t.waiting.to_orders}</a>}
                {latest && <button type="button" class="button" onClick={() => save_order_file(latest)}>{words.save_again}</button>}
                {latest?.lines.some(line => line.isbn) && <button type="button" class="button" onClick={() => save_isbn_lines(latest)}>{words.save_isbns}</button>}
            </PageHead>
            <div class="stack">
                <Trouble {...answer} />
                <Explained problem={ordering.result?.problem} />
                <SupplyProblem problem={striking.result?.problem} />
                {ordering.result?.answer && <Notice kind="info">{words.done}</Notice>}
                {answer.value && books.length === 0 && <p class="card empty">{words.empty}</p>}
                {groups.map(group => <SupplierGroup key={key_of(group[0]!)} supplier={group[0]!.supplier} books={group} locked={locked} />)}
                {answer.value?.has_more && <Notice kind="warn">{words.has_more}</Notice>}
                <More shown={answer.value?.has_more} more={show_more} />
            </div>
        </>
    );
}
