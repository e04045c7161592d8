/** Lists of orders: by the work that they need, or as a search finds them. */
import {useEffect, useState} from 'preact/hooks';
import {is_loading} from '../../common/answer';
import type {Order, StrayPayment} from '../../common/api';
import {by_item, full_title} from '../../common/order';
import {Notice} from '../../common/parts';
import {Options, Refusal} from '../../common/request';
import {go, link} from '../../common/route';
import {prices_in} from '../../common/settings';
import {stored} from '../../common/signal';
import {JointPayment, paid_at_once_max} from './joint_payment';
import {parse_order_number} from '../base/numbers';
import {OrderLinks, Pills, Trouble, copies_left, delivery_text, is_plain, sums_text, useFresh} from '../base/order_parts';
import {More, PageHead} from '../base/parts';
import {usePlace, useSteps} from '../base/place';
import {deselect, select, selected, selected_max} from './selection';
import {staff_request} from '../base/session';
import {Shop, time_text} from '../base/shop';
import {t} from '../base/texts';

const page_orders = 50;
/** The shop's pages may be short in a search by name, and while it rebuilds an index. */
const step_requests_max = 10;
/** The shop answers with at most so many payments at a time. */
const page_payments = 1000;
const held_links_max = 10;
const refresh_ms = 30_000;

/** The shop has an index for each of these. */
type Filter = Record<string, string>;

const tabs = {
    new: {status: 'open', sort: 'newest'},
    unpaid: {needs: 'payment', sort: 'newest'},
    pack: {needs: 'packing', sort: 'number'},
    tests: {needs: 'packing', test: 'true', sort: 'number'},
    books: {needs: 'books', sort: 'number'},
    overdue: {needs: 'overdue', sort: 'number'},
    owed: {needs: 'refund', sort: 'number'},
    all: {sort: 'newest'},
} satisfies Record<string, Filter>;
export type Tab = keyof typeof tabs;
const tab_names = Object.keys(tabs) as Tab[];
/** These show what the customer or the shop owes, in place of the total. */
const debt_tabs: Tab[] = ['unpaid', 'overdue', 'owed'];
export const debt_of = ({due, balance = 0}: Order) => due ?? Math.max(-balance, 0);
export const offered_tabs = ({checkout}: Shop) => tab_names.filter(name => name !== 'tests' || checkout?.test_mode);

const flagged: Filter = {flagged: 'true', sort: 'newest'};

/** A mail server that is down flags every new order, so the others are looked for further back. */
const flagged_steps = 10, mail_rows_max = 3;

export interface Found { orders: Order[]; has_more: boolean }

/** Reads `steps` times as much as a list shows at first. A page of the shop may be short or empty although more follow. */
async function read_orders(query: Filter, steps: number, options: Options): Promise<Found> {
    const orders: Order[] = [];
    const parameters = new URLSearchParams({...query, limit: String(page_orders)});
    for (let requests = 1; ; ++requests) {
        const page = await staff_request<{orders: Order[]; next: number | null}>(`v1/orders?${parameters}`, options);
        orders.push(...page.orders.filter(order => query !== tabs.tests || order.test));
        if (page.next === null || orders.length >= steps * page_orders || requests >= steps * step_requests_max) return {orders, has_more: page.next !== null};
        parameters.set('after', String(page.next));
    }
}

export const read_tab = (tab: Tab, steps: number, options: Options) => read_orders(tabs[tab], steps, options);

function unless_missing(failure: unknown) {
    if (failure instanceof Refusal && failure.status === 404) return undefined;
    throw failure;
}

/** Four digits or more may also be a title, an ISBN or a telephone number. */
async function search(words: string, steps: number, options: Options): Promise<Found> {
    if (words.includes('@')) return read_orders({email: words, sort: 'newest'}, steps, options);
    const number = Number(parse_order_number(words));
    const [numbered, found] = await Promise.all([
        number ? staff_request<Order>(`v1/orders/${number}`, options).catch(unless_missing) : undefined,
        !number || /^\d{4}/.test(words) ? read_orders({q: words, sort: 'newest'}, steps, options).catch(unless_missing) : undefined,
    ]);
    return {orders: [...numbered ? [numbered] : [], ...found?.orders.filter(({order}) => order !== numbered?.order) ?? []], has_more: found?.has_more ?? false};
}

async function read_payments(options: Options) {
    const payments: StrayPayment[] = [];
    for (;;) {
        const page = await staff_request<{payments: StrayPayment[]}>(`v1/payments?after=${payments.at(-1)?.id ?? 0}`, options);
        payments.push(...page.payments);
        if (page.payments.length < page_payments) return payments;
    }
}

export const useStrayPayments = (ticks = 0) => useFresh(`payments ${ticks}`, read_payments);

/** A number that changes from time to time while the page is visible. A tablet on the counter thus shows new orders. */
export function useTicks() {
    const [ticks, setTicks] = useState(0);
    useEffect(() => {
        const timer = setInterval(() => { if (!document.hidden) setTicks(count => count + 1); }, refresh_ms);
        return () => clearInterval(timer);
    }, []);
    return ticks;
}

/** The chosen orders of a list, for packing or for a payment. */
interface Selection { numbers: number[]; most: number; toggle: (order: Order) => void }

function Selector({order, selection: {numbers, most, toggle}}: {order: Order; selection: Selection}) {
    const checked = numbers.includes(order.order);
    return (
        <label class="option selector">
            <input type="checkbox" aria-label={t.orders.order(order.order)} checked={checked} disabled={!checked && numbers.length >= most} onChange={() => toggle(order)} />
        </label>
    );
}

function SelectionBar({found: {orders, has_more}}: {found: Found}) {
    const numbers = selected.use(), is_full = numbers.length >= selected_max;
    const has_all = is_full || orders.every(({order}) => numbers.includes(order));
    return (orders.length > 0 || numbers.length > 0) && (
        <div class="buttons selection">
            <label class="option">
                <input type="checkbox" name="all" checked={has_all} onChange={() => has_all ? deselect(numbers) : select(orders)} />
                {is_full || has_more || orders.length > selected_max ? t.packing.select_most(selected_max) : t.packing.select_all}
            </label>
            {numbers.length > 0 && <a class="button main" href="?packing">{t.packing.pack(numbers.length)}</a>}
        </div>
    );
}

function Row({order, shop, amount, selection}: {order: Order; shop: Shop; amount: number; selection?: Selection}) {
    const left = order.lines.map(line => ({...line, quantity: copies_left(line)})).filter(line => line.quantity > 0), lines = by_item(left.length > 0 ? left : order.lines);
    const titles = lines.map((line, at) => <span key={at}>{at > 0 && ', '}{line.quantity > 1 && `${line.quantity} × `}<bdi>{full_title(line)}</bdi></span>);
    const name = order.customer?.name ?? (is_plain(order) || order.at_counter || order.customer ? '' : t.orders.erased);
    return (
        <li>
            <div><a href={link({order: order.order})}>{t.orders.order(order.order)}</a><p class="soft small">{time_text(order.at)}</p></div>
            <div class="contents">
                {name && <p><bdi>{name}</bdi>{order.customer?.reference && <> · <bdi class="soft">{order.customer.reference}</bdi></>}</p>}
                <p class={name ? 'soft small' : ''}>{!is_plain(order) && `${delivery_text(order, shop)} · `}{titles}</p>
            </div>
            <Pills order={order} shop={shop} />
            <p class="sum number">{prices_in(order)(amount)}</p>
            {selection && <Selector order={order} selection={selection} />}
        </li>
    );
}

/** The numbers of the list from which an order was opened. */
export const latest_list = stored<number[]>('office-list', [], Array.isArray, 'sessionStorage');

export function Rows({orders, shop, debts, selection, rows_max}: {orders: Order[]; shop: Shop; debts?: boolean; selection?: Selection; rows_max?: number}) {
    return (
        <ul class="orders" onClick={() => { latest_list.value = orders.map(({order}) => order); }}>
            {orders.slice(0, rows_max).map(order => <Row key={order.order} order={order} shop={shop} amount={debts ? debt_of(order) : order.status === 'cancelled' ? order.total : order.reduced_total ?? order.total} selection={selection} />)}
        </ul>
    );
}

/** Lists the orders that are left out of "To pack" until the embargo on their books ends. */
function HeldOrders() {
    const found = useFresh(`held ${useTicks()}`, options => read_orders({needs: 'embargo', sort: 'number'}, 1, options)).value, numbers = found?.orders.map(({order}) => order) ?? [];
    return numbers.length > 0 && <Notice kind="info"><p>{t.embargo.held} <OrderLinks orders={numbers.slice(0, held_links_max)} />{numbers.length > held_links_max && ', …'}</p></Notice>;
}

function OrderList({tab, words, shop}: {tab: Tab; words: string; shop: Shop}) {
    const selects = !words && (tab === 'pack' || tab === 'new');
    const [steps, show_more] = useSteps(selects ? selected_max / page_orders : 1);
    const answer = useFresh(`${steps} ${useTicks()}`, options => words ? search(words, steps, options) : read_tab(tab, steps, options));
    const found = answer.value, debts = !words && debt_tabs.includes(tab);
    const packed = selected.use(), [paying, setPaying] = useState<number[]>([]), takes_payments = !words && (tab === 'unpaid' || tab === 'overdue');
    const selection: Selection | undefined = selects ? {numbers: packed, most: selected_max, toggle: order => packed.includes(order.order) ? deselect([order.order]) : select([order])}
        : takes_payments ? {numbers: paying, most: paid_at_once_max, toggle: ({order}) => setPaying(paying.includes(order) ? paying.filter(other => other !== order) : [...paying, order])} : undefined;
    usePlace(found !== undefined);
    return (
        <>
            <Trouble {...answer} />
            {found && selects && <SelectionBar found={found} />}
            {found && takes_payments && <JointPayment orders={found.orders} chosen={paying} choose={setPaying} shop={shop} />}
            {found?.orders.length === 0 && <div class="empty"><p>{found.has_more ? t.orders.none_yet : words ? t.orders.nothing_found : t.orders.tabs[tab].empty}</p></div>}
            {found && <Rows orders={found.orders} shop={shop} debts={debts} selection={selection} />}
            {debts && Boolean(found?.orders.length) && <p class="list-sum number">{t.orders.sum(sums_text(found!.orders, debt_of))}</p>}
            <More shown={found?.has_more} more={show_more} />
            {tab === 'pack' && !words && <HeldOrders />}
        </>
    );
}

/** Trouble with payments, mails and withdrawals. It concerns old orders too, which no tab would show near its top, and it outlasts the
 *  shop's offer to pay online. */
export function Attention({shop}: {shop: Shop}) {
    const ticks = useTicks(), [shows_all, setShowsAll] = useState(false);
    const found = useFresh(`flagged ${ticks}`, options => read_orders(flagged, flagged_steps, options)), strays = useStrayPayments(ticks);
    if (is_loading(found) || is_loading(strays)) return <div aria-busy="true" />;
    const all = found.value?.orders ?? [], unmailed = all.filter(order => !order.flags?.length);
    const orders = [...all.filter(order => !unmailed.includes(order)), ...shows_all ? unmailed : unmailed.slice(0, mail_rows_max)];
    const unmatched = strays.value?.filter(payment => payment.status === 'unmatched').length ?? 0;
    return (
        <>
            {unmatched > 0 && <Notice kind="bad"><p>{t.payments.waiting(unmatched)} <a href="?payments">{t.payments.decide}</a></p></Notice>}
            {orders.length > 0 && <section class="card attention"><h2>{t.orders.attention}</h2><Rows orders={orders} shop={shop} /><More shown={orders.length < all.length} more={() => setShowsAll(true)} /></section>}
        </>
    );
}

interface Overdue { clocks_agree: boolean; pause_seconds: number; orders: number[] }

/** The unpaid orders that the shop will cancel when it trusts the time again. */
export function OverdueOrders() {
    const answer = useFresh(`overdue ${useTicks()}`, options => staff_request<Overdue>('v1/overdue', options)), overdue = answer.value;
    if (is_loading(answer)) return <div aria-busy="true" />;
    if (!overdue || (overdue.pause_seconds === 0 && overdue.orders.length === 0)) return null;
    return (
        <Notice kind="warn">
            <p>
                {overdue.clocks_agree ? t.orders.pause(Math.ceil(overdue.pause_seconds / 3600)) : t.orders.clocks_disagree}
                {overdue.orders.length > 0 && <> {t.orders.overdue} <OrderLinks orders={overdue.orders} /></>}
            </p>
        </Notice>
    );
}

export function Search({page, words, label}: {page: string; words: string; label: string}) {
    const [typed, setTyped] = useState(words);
    useEffect(() => setTyped(words), [words]);
    const submit = (event: Event) => {
        const text = (event.currentTarget as HTMLElement).closest('form')!.querySelector('input')!.value.trim();
        event.preventDefault();
        go(text ? link({[page]: '', q: text}) : `?${page}`);
    };
    return (
        <form role="search" class="find" onSubmit={submit}>
            <input class="field" type="search" data-scanner maxLength={254} autocapitalize="off" aria-label={label} placeholder={label} value={typed}
                onInput={event => setTyped(event.currentTarget.value)} onKeyDown={event => { if (event.key === 'Enter' && !event.isComposing) submit(event); }} />
            <button class="button">{t.enter}</button>
        </form>
    );
}

export const OrderSearch = ({words, shop}: {words: string; shop: Shop}) => <Search page="orders" words={words} label={shop.checkout ? t.orders.search : t.orders.search_number} />;

export function OrdersPage({chosen, words, shop}: {chosen: string; words: string; shop: Shop}) {
    const tab = shop.checkout ? offered_tabs(shop).find(name => name === chosen) ?? 'new' : 'all';
    return (
        <>
            <PageHead title={t.orders.title} hint={words ? undefined : t.orders.tabs[tab].hint}>
                {(shop.checkout?.payments.includes('stripe') || shop.checkout?.payments.length === 0) && <a class="button" href="?payments">{t.payments.title}</a>}
                {tab === 'books' && <a class="button" href="?reorder">{t.reorder.title}</a>}
                {tab === 'pack' && <a class="button" href={link({orders: tab, print: 'slips'})}>{t.papers.all_slips}</a>}
                {shop.checkout && <a class="button main" href={link({order: 'new'})}>{t.orders.entering.title}</a>}
            </PageHead>
            <div class="stack">
                {shop.checkout && <OverdueOrders />}
                {shop.checkout && !words && <Attention shop={shop} />}
                <section class="card order-list">
                    <div class="tools">
                        <OrderSearch words={words} shop={shop} />
                        {shop.checkout && (
                            <div class="tabs">
                                {offered_tabs(shop).map(name => <a key={name} href={link({orders: name})} aria-current={!words && name === tab}>{t.orders.tabs[name].label}</a>)}
                            </div>
                        )}
                    </div>
                    <OrderList key={`${tab} ${words}`} tab={tab} words={words} shop={shop} />
                </section>
            </div>
        </>
    );
}
