/** Turning the cart into one checkout, and following its payment. The request is stored with its key before it is sent, and
 *  repeated until the shop itself answers: see "One checkout, whatever happens" in docs/design/web.md. */
import type {Book, Checkout, Problem, Quote} from '../common/api';
import {tidy} from '../common/customer';
import {by_item, full_title} from '../common/order';
import {Refusal, request, request_keyed, send_once} from '../common/request';
import {route} from '../common/route';
import {retention_ms} from '../common/settings';
import {signal} from '../common/signal';
import {fields_of, has_checkout, load_choices, part_of} from './choices';
import {Attempt, Form, Line, Payment, add_to_cart, attempt, cart, change_form, clear_form, form, orders, payments, remember, set_cost, set_lines, unanswered} from './stored';

export type Ordering =
    | {state: 'idle'}
    | {state: 'sent'; attempts: number}
    | {state: 'leaving'; url: string} ///< for Stripe's page
    | {state: 'ordered'; order: number; key: string}
    | {state: 'refused'; problem: Problem; total: number; is_certain: boolean} ///< `total` was accepted; `is_certain`: there is no order
    | {state: Dropped};

/** `declined`: the customer has paid, but the bank has refused. */
type Dropped = 'expired' | 'declined' | 'given_up' | 'forgotten';

export const ordering = signal<Ordering>({state: 'idle'});

/** The shop forgets a closed checkout after a day. */
const repeat_ms = Math.min(retention_ms, 23 * 3_600_000);
/** For requests that wait for Stripe. */
const timeout_ms = 30_000;
/** If Stripe's payment page does not open, the checkout is cancelled after this many repetitions or this time. */
const stripe_attempts = 3, stripe_ms = 10_000;
const key_length_min = 20;

export const order_link = (order: number, key: string) => `${location.pathname}#/order/${order}/${encodeURIComponent(key)}`;
export const payment_link = ({checkout, is_sent}: Payment) => `${location.pathname}#/checkout/${checkout}${is_sent ? '' : '/back'}`;

/** A payment that the customer must finish or give up before the next checkout. */
export const unfinished = (all: Payment[]) => all.find(payment => !payment.is_sent);

const copies_of = (item: number, lines: Line[] = []) => lines.find(line => line.item === item)?.quantity ?? 0;

/** The copies that this customer can buy: the stock lacks those that are held for their own unfinished payment.
 *  Only a checkout can wait for copies. */
export const available = ({id, stock, orderable = 0}: Pick<Book, 'id' | 'stock' | 'orderable'>) =>
    stock + (has_checkout ? orderable : 0) + copies_of(id, unfinished(payments.value)?.lines);

/** The customer has changed the cart since the payment began. */
export const is_outdated = (payment: Payment, lines: Line[]) =>
    lines.length !== payment.lines.length || lines.some(({item, quantity}) => quantity !== copies_of(item, payment.lines));

/** Orders what the page shows. Does nothing while another checkout is under way. */
export function place_order(filled: Form, quote: Quote) {
    if (attempt.value || unfinished(payments.value) || cart.value.lines.length === 0) return;
    if (cart.value.key.length < key_length_min) set_lines(cart.value.lines);
    quote.lines.forEach(({item, cost, list_cost = cost}) => set_cost(item, list_cost));
    attempt.value = {key: cart.value.key, since: Date.now(), form: filled, quote};
    resume_checkout();
}

/** Continues a checkout that has no answer yet, also one of a closed page or another tab. */
export function resume_checkout() {
    if (attempt.value && ordering.value.state !== 'sent') void send(attempt.value);
}

function body_of({form: filled, quote}: Attempt) {
    const given = fields_of(filled).map(field => [field, tidy(filled[field] ?? '')] as const).filter(([, text]) => text !== '');
    const members = (of_billing: boolean) => Object.fromEntries(given.filter(([field]) => (part_of(field) !== field) === of_billing).map(([field, text]) => [part_of(field), text]));
    const {name, email, phone, note, ...address} = members(false), {name: recipient, tax_number, ...billed} = members(true);
    const billing = recipient && {name: recipient, tax_number, address: billed};
    return {
        // The customer has agreed to wait only where the quote said so.
        lines: by_item(quote.lines).map(({item, quantity, waiting}) => ({item, quantity, ...waiting && {wait: true}})),
        delivery: filled.delivery,
        payment: filled.payment,
        expected_total: quote.total,
        code: quote.code,
        ...quote.gift_card?.amount && {gift_card: filled.gift_card, expected_gift_card: quote.gift_card.amount},
        customer: {name, email, phone, note, billing, ...filled.country && {address: {...address, country: filled.country}}},
    };
}

/** The shop has made the checkout that `failure` names, but Stripe has not opened its payment page. Cancels
 *  the checkout, which frees the copies and the cart. Throws the refusal that the customer then sees. */
async function end_without_stripe(failure: unknown, key: string) {
    const checkout = failure instanceof Refusal && failure.temporary && failure.problem.checkout;
    if (!checkout) return;
    const is_released = await request(`v1/checkouts/${checkout}`, {method: 'DELETE', headers: {'Idempotency-Key': key}, timeout_ms}).then(() => true, () => false);
    if (is_released) throw new Refusal({...failure.problem, type: 'urn:bookstored:stripe-away', status: 422});
}

/** A limit for strangers may last for days, unlike other reasons for 429. The shop remembers it with the key. */
const is_limit = ({status, problem}: Refusal) => status === 429 && problem.type.startsWith('urn:bookstored:too-many');

async function send(sent: Attempt) {
    const {key} = sent;
    const is_pending = () => attempt.value?.key === key; // else another tab has had the answer
    const is_final = (refusal: Refusal) => !refusal.temporary || is_limit(refusal);
    const {answer, refusal} = await send_once({until: sent.since + repeat_ms, is_final, send: async attempts => {
        if (!is_pending()) return null;
        ordering.value = {state: 'sent', attempts};
        return request_keyed<Checkout>('v1/checkouts', key, {method: 'POST', body: body_of(sent), timeout_ms}).catch(async (failure: unknown) => {
            if (attempts >= stripe_attempts || Date.now() - sent.since > stripe_ms) await end_without_stripe(failure, key);
            throw failure;
        });
    }});
    if (refusal) return refuse(sent, refusal);
    if (answer && is_pending()) return accept(answer, key);
    if (is_pending()) { // a repetition could order a second time
        unanswered.value = key;
        set_lines(cart.value.lines);
        attempt.value = null;
    }
    const made = orders.value.find(order => order.key === key);
    if (made) clear_form();
    ordering.value = made ? {state: 'ordered', order: made.order, key} : {state: 'idle'};
}

function refuse({key, form: filled, quote}: Attempt, refusal: Refusal) {
    const {problem} = refusal, decided = refusal.decided || is_limit(refusal);
    if (attempt.value?.key === key) {
        // Otherwise an earlier attempt may have made the checkout, and only the same key prevents a second one.
        if (decided) set_lines(cart.value.lines);
        attempt.value = null;
    }
    form.value = filled;
    ordering.value = {state: 'refused', problem, total: quote.total, is_certain: decided && problem.type !== 'urn:bookstored:key-reused'};
    void load_choices();
}

function accept(checkout: Checkout, key: string) {
    const lines = by_item(checkout.lines).map(({list_cost, ...line}) => ({...line, cost: list_cost ?? line.cost}));
    const payment = {checkout: checkout.checkout, key, lines, code: checkout.code, is_sent: false};
    const url = checkout.payment_url;
    if (checkout.status === 'open') {
        payments.value = [payment, ...others(payment)];
        const is_waiting = url !== undefined && route.value.has('checkout') && !document.hidden;
        ordering.value = is_waiting ? {state: 'leaving', url} : {state: 'idle'};
    } else {
        close(payment, checkout);
    }
    attempt.value = null;
    if (ordering.value.state === 'leaving') location.assign(ordering.value.url);
}

// The browser may show this page again as it was left.
addEventListener('pageshow', event => { if (event.persisted && ordering.value.state === 'leaving') ordering.value = {state: 'idle'}; });

const others = ({key}: Payment) => payments.value.filter(payment => payment.key !== key);
const as_stored = ({key}: Payment) => payments.value.find(payment => payment.key === key);

function take_from_cart(lines: Line[]) {
    set_lines(cart.value.lines.map(line => ({...line, quantity: line.quantity - copies_of(line.item, lines)})));
}

/** The checkout is ordered or expired. */
function close(payment: Payment, {order, total, lines}: Checkout) {
    if (order === undefined) return drop(payment, payment.is_sent ? 'declined' : 'expired');
    remember({order, key: payment.key, checkout: payment.checkout, at: new Date().toISOString(), total, expected: total, titles: by_item(lines).map(full_title)});
    if (!payment.is_sent) take_from_cart(payment.lines);
    payments.value = others(payment);
    clear_form();
    ordering.value = {state: 'ordered', order, key: payment.key};
}

function drop(payment: Payment, state: Dropped) {
    if (state === 'declined') payment.lines.forEach(add_to_cart);
    else set_lines(cart.value.lines); // for a new key
    if (payment.code && !form.value.code) change_form({code: payment.code});
    payments.value = others(payment);
    ordering.value = {state};
}

/** The customer has done their part. A bank may need days, so the cart is free for other books. */
export function mark_sent(payment: Payment) {
    if (as_stored(payment)?.is_sent !== false) return;
    take_from_cart(payment.lines);
    payments.value = [{...payment, is_sent: true}, ...others(payment)];
    clear_form();
}

/** The checkout while it is open. Otherwise the payment leaves `payments`. Throws when the shop does not answer. */
export async function check_payment(payment: Payment): Promise<Checkout | null> {
    let checkout: Checkout | null = null;
    try {
        checkout = await request_keyed<Checkout>(`v1/checkouts/${payment.checkout}`, payment.key, {timeout_ms});
    } catch (failure) {
        if (!(failure instanceof Refusal && failure.decided)) throw failure;
    }
    const now = as_stored(payment);
    if (!now) return null; // another tab was faster
    if (checkout?.status === 'open') return checkout;
    if (checkout) close(now, checkout);
    else drop(now, 'forgotten');
    return null;
}

/** Throws when the shop does not answer, or cannot reach Stripe. */
export async function give_up(payment: Payment) {
    try {
        await request(`v1/checkouts/${payment.checkout}`, {method: 'DELETE', headers: {'Idempotency-Key': payment.key}, timeout_ms});
        if (as_stored(payment)) drop(payment, 'given_up');
    } catch (failure) {
        if (!(failure instanceof Refusal && failure.decided)) throw failure;
        if (await check_payment(payment) && failure.status === 409) mark_sent(payment);
    }
}
