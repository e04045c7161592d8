/** A sale at the counter: an order for collection without a customer, which is paid and handed over at once. */
import {useEffect, useLayoutEffect} from 'preact/hooks';
import type {CheckoutChoices, Problem, Quote} from '../common/api';
import {Notice} from '../common/parts';
import {link} from '../common/route';
import {price} from '../common/settings';
import {signal, stored} from '../common/signal';
import {ended} from './actions';
import {useLines} from './order_lines';
import {OrderProblem, Trouble, sum, useFresh} from './order_parts';
import {PageHead, focus_scanner} from './parts';
import {Key, make, new_key, staff_request} from './session';
import {Shop} from './shop';
import {t} from './texts';

const words = t.counter;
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
    latest.value = {...sale, ...result};
    ++ended.value;
    return result;
}

/** Continues a sale that had no answer before a reload, or in another tab, which may be closed by now. */
export function resume_sale() {
    if (pending.value && !is_sending) void finish(pending.value, true);
}
document.addEventListener('visibilitychange', () => { if (!document.hidden) resume_sale(); });

/** `has_next`: the list has the next customer's books. */
function LatestSale({has_next}: {has_next: boolean}) {
    const sale = latest.use(), is_sent = pending.use() !== null;
    useEffect(() => () => { if (latest.value?.order) latest.value = null; }, []);
    if (is_sent) return <Notice kind="info">{t.saving} {has_next && words.not_sold}</Notice>;
    if (!sale?.order) return <OrderProblem problem={sale?.problem} />;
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
    const {lines, is_valid, has_open_scan, take, card} = useLines({keeps: true, can_lower: staff_payments !== undefined && prices !== 'without-tax'});
    const asked = {lines: lines.map(({item, quantity}) => ({item, quantity})), delivery}, is_empty = lines.length === 0;
    const answer = useFresh(is_empty ? null : JSON.stringify(asked), options => staff_request<Quote>('v1/quotes', {...options, method: 'POST', body: asked}));
    const quote = is_empty ? undefined : answer.value;
    const total = quote ? quote.total - sum(quote.lines.map(({item, cost, quantity}) => (cost - (lines.find(line => line.item === item)?.cost ?? cost)) * quantity)) : 0;
    const can_sell = pending.use() === null && is_valid && !has_open_scan && answer.current;
    const methods = (['cash', 'card'] as Method[]).filter(method => staff_payments?.includes(method) ?? true);
    useLayoutEffect(focus_scanner, []);
    const sell = async (method: Method) => {
        focus_scanner();
        if (!can_sell || pending.value) return;
        const put_back = take(), open_key = latest.value?.open_key; // further scans belong to the next customer
        const {order} = await finish({checkout: {lines, delivery}, total, method, keys: [open_key ?? new_key(), new_key(), new_key()]}, open_key !== undefined);
        if (!order) put_back();
    };
    return (
        <div class="columns counter">
            <div class="stack">{card}{!is_empty && <Trouble {...answer} />}<LatestSale has_next={!is_empty} /></div>
            <section class="card padded summary">
                <div role="status">
                    <p class="soft">{t.orders.bill.total}</p>
                    <p class="figure number">{price(total)}</p>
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
