/** A sale at the counter: an order for collection without a customer, which is paid and handed over at once. */
import {useEffect, useState} from 'preact/hooks';
import type {Book, CheckoutChoices, Problem} from '../common/api';
import {added_tax} from '../common/order';
import {Notice} from '../common/parts';
import {link} from '../common/route';
import {price, rate_text} from '../common/settings';
import {signal, stored} from '../common/signal';
import {ended} from './actions';
import {OrderProblem, Trouble, sum} from './order_parts';
import {PageHead, focus_scanner} from './parts';
import {LinePrice, sale_of, useQuote} from './sale';
import {ClearButton, ScannedBooks} from './scanning';
import {Line, scan_lists} from './scans';
import {Key, make, new_key} from './session';
import {Shop} from './shop';
import {Shortage, Unlisted, is_refused} from './shortage';
import {t} from './texts';

const words = t.counter, list = scan_lists.counter;
type Method = 'cash' | 'card' | 'bank';

/** Each of the three requests has its key from the start, so a reload can repeat them all. */
interface Sale { checkout: object; total: number; method: Method; keys: [Key, Key, Key] }
/** With both `order` and `problem`, the order is placed but not completed. */
interface Result { order?: number; problem?: Problem; open_key?: Key }

const pending = stored<Sale | null>('office-sale', null, (value): value is Sale => value instanceof Object && 'keys' in value);
let is_sending = false;
const latest = signal<Sale & Result | null>(null);

async function send({checkout, total, method, keys}: Sale, sent_before: boolean): Promise<Result> {
    const post = (path: string, body: object, key: Key) => make<{order: number}>({method: 'POST', path, body}, key, 'order', sent_before);
    const placed = await post('v1/checkouts', {...checkout, payment: 'later', expected_total: total}, keys[0]);
    if (placed.problem) return placed;
    const {order} = placed.answer;
    const unpaid = total > 0 ? (await post(`v1/orders/${order}/payment`, {amount: total, method}, keys[1])).problem : undefined;
    return {order, problem: unpaid ?? (await post(`v1/orders/${order}/shipment`, {}, keys[2])).problem};
}

async function finish(sale: Sale, sent_before: boolean) {
    pending.value = sale;
    latest.value = null;
    is_sending = true;
    const result = await send(sale, sent_before);
    is_sending = false;
    if (pending.value?.keys[1].key === sale.keys[1].key) pending.value = null;
    const {sent, key} = list.state.value;
    if (sent && key?.key === sale.keys[1].key) { // else the sale is another tab's
        if (!result.order) list.lines = [...list.lines, ...sent.lines];
        list.change({sent: undefined, key: undefined});
    }
    latest.value = {...sale, ...result};
    ++ended.value;
}

/** Continues a sale that had no answer before a reload, or in another tab, which may be closed by now. */
export function resume_sale() {
    if (pending.value && !is_sending) void finish(pending.value, true);
}
document.addEventListener('visibilitychange', () => { if (!document.hidden) resume_sale(); });

/** `has_next`: the list has the next customer's books. `is_quoted`: the stock has them. */
function LatestSale({has_next, is_quoted}: {has_next: boolean; is_quoted: boolean}) {
    const sale = latest.use(), is_sent = pending.use() !== null;
    useEffect(() => () => { if (latest.value?.order) latest.value = null; }, []);
    if (is_sent) return <Notice kind="info">{t.saving} {has_next && words.not_sold}</Notice>;
    if (!sale?.order) return is_quoted && sale?.problem?.short ? null : <OrderProblem problem={sale?.problem} />;
    const {order, problem, total, method} = sale, to_order = <a href={link({order})}>{t.orders.order(order)}</a>;
    if (problem) return <><Notice kind="bad"><p>{words.unfinished} {to_order}</p></Notice><OrderProblem problem={problem} /></>;
    return (
        <Notice kind="info">
            <p>{words.sold(price(total), t.money_methods[method])} {to_order} · <a href={link({order, print: 'receipt'})}>{t.papers.receipt}</a></p>
            {has_next && <p><strong>{words.not_sold}</strong></p>}
        </Notice>
    );
}

function Counter({offered: {staff_payments, prices}, delivery}: {offered: CheckoutChoices; delivery: string}) {
    // A quote knows only the shop's prices, so it cannot say how much tax comes on top of a lower one.
    const can_lower = staff_payments !== undefined && prices !== 'without-tax', scanned = list.state.use().lines;
    const {lines, known, is_valid, has_question} = sale_of(scanned, can_lower), is_empty = lines.length === 0;
    const answer = useQuote(list, is_empty ? null : {lines: lines.map(({item, quantity}) => ({item, quantity})), delivery});
    const is_short = !answer.current && known.some(({book, quantity}) => is_refused(book, quantity));
    const quote = is_empty ? undefined : answer.value;
    const total = quote ? quote.total - sum(quote.lines.map(({item, cost, quantity}) => (cost - (lines.find(line => line.item === item)?.cost ?? cost)) * quantity)) : 0;
    const can_sell = pending.use() === null && is_valid && answer.current;
    const methods = (['cash', 'card'] as Method[]).filter(method => staff_payments?.includes(method) ?? true);
    const {bill} = t.orders, added = quote && added_tax(quote, bill.added_tax), included = !added && quote?.total === total ? quote.tax : [];
    const [was_early, setEarly] = useState(false);
    useEffect(() => setEarly(false), [scanned.length === 0]);
    const sell = (method: Method) => {
        focus_scanner(); // commits a number of copies that is still being typed
        if (!can_sell || pending.value || list.lines !== scanned) return setEarly(true);
        const open_key = latest.value?.open_key, keys: Sale['keys'] = [open_key ?? new_key(), new_key(), new_key()];
        list.change({lines: [], sent: {lines: scanned, note: ''}, key: keys[1]}); // further scans belong to the next customer
        void finish({checkout: {lines, delivery}, total, method, keys}, open_key !== undefined);
    };
    const details = (line: Line, book: Book) => (
        <>
            <LinePrice list={list} line={line} book={book} can_lower={can_lower} />
            {is_short && is_refused(book, line.copies) && (book.listed === false ? <Unlisted list={list} book={book} /> : <Shortage list={list} book={book} copies={line.copies} />)}
        </>
    );
    return (
        <div class="columns counter">
            <div class="stack">
                <ScannedBooks list={list} details={details} />
                {!is_empty && !is_short && <Trouble {...answer} />}
                <LatestSale has_next={!is_empty} is_quoted={answer.current} />
                <ClearButton list={list} />
            </div>
            <section class="card padded summary">
                <div role="status">
                    <p class="soft">{bill.total}</p>
                    <p class="figure number">{is_empty || quote ? price(total) : '–'}</p>
                    {added && <p class="soft small">{price(total - added.amount)} + {added.label} {price(added.amount)}</p>}
                    {included.map(({rate, amount}) => amount > 0 && <p key={rate} class="soft small">{bill.tax(rate_text(rate))}: {price(amount)}</p>)}
                    {(has_question || is_short) && <p class="small invalid">{words.open_lines}</p>}
                    {was_early && can_sell && <p class="small invalid">{words.too_early}</p>}
                    {quote && quote.shipping > 0 && <p class="soft small">{t.orders.collection}: {price(quote.shipping)}</p>}
                </div>
                {(methods.length > 0 ? methods : ['bank' as const]).map(method => (
                    <button key={method} type="button" class="button main" aria-disabled={!can_sell} onClick={() => sell(method)}>{t.money_methods[method]}</button>
                ))}
            </section>
        </div>
    );
}

export function CounterPage({shop: {checkout}}: {shop: Shop}) {
    const collection = checkout?.deliveries.filter(({countries}) => countries.length === 0).sort((a, b) => a.price - b.price)[0];
    return (
        <>
            <PageHead title={words.title} hint={words.hint}>{checkout?.accounts && <a class="button" href="?order=new">{t.orders.entering.title}</a>}</PageHead>
            {!collection ? <Notice kind="info"><p>{words.needs_collection} <a href="?settings=delivery">{t.settings.title}</a></p></Notice>
                : checkout?.accounts ? <Counter offered={checkout} delivery={collection.name} /> : <Notice kind="warn">{t.not_ready}</Notice>}
        </>
    );
}
