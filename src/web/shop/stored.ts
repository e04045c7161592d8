/** What this browser remembers: the cart, a purchase or a checkout that has no answer yet, open payments, and past orders. */
import type {Quote} from '../common/api';
import {random_key} from '../common/request';
import {prefix, read_storage, storage_name, stored} from '../common/signal';

export interface Line {
    item: number;
    title: string;
    variant?: string;
    cost: number;
    quantity: number;
}

/** The key of the purchase belongs to the contents: every change gets a new one. The same cart bought twice, by a double
 *  click, after a reload or in another tab, is therefore one purchase. */
export interface Cart {
    key: string;
    lines: Line[];
}

/** A purchase that was sent at the time `since`. */
export interface Purchase extends Cart {
    since: number;
    total?: number; ///< with the tax on top of the prices
}

export interface Bought {
    order: number;
    key: string;
    at: string;
    total: number;
    expected: number; ///< the total that the customer saw before
    titles: string[];
    checkout?: number;
}

const empty_form = {name: '', email: '', delivery: '', country: '', line1: '', line2: '', postal_code: '', city: '', state: '', payment: ''};
type BillingPart = 'name' | 'tax_number' | 'country' | 'line1' | 'line2' | 'postal_code' | 'city' | 'state';
/** The fields of the invoice's recipient count only while `billing` is not empty. */
export type Form = typeof empty_form & Partial<Record<'phone' | 'note' | 'gift_card' | 'code' | 'billing' | `billing_${BillingPart}`, string>>;

/** A checkout that was sent at the time `since`. */
export interface Attempt {
    key: string;
    since: number;
    form: Form;
    quote: Quote;
}

/** A checkout that is open at Stripe. */
export interface Payment {
    checkout: number;
    key: string;
    lines: Line[];
    code?: string;    ///< the discount code
    is_sent: boolean; ///< the customer has paid, as far as this page knows, and the lines have left the cart
}

const orders_max = 200;

/** Whether `value` is an object whose members have these types. */
function has(value: unknown, types: Record<string, 'number' | 'string'>): value is Record<string, unknown> {
    return value instanceof Object && Object.entries(types).every(([name, type]) => typeof Reflect.get(value, name) === type);
}

const is_line = (value: unknown) => has(value, {item: 'number', title: 'string', cost: 'number', quantity: 'number'});
const is_cart = (value: unknown): value is Cart => has(value, {key: 'string'}) && Array.isArray(value['lines']) && value['lines'].every(is_line);
const is_purchase = (value: unknown): value is Purchase => has(value, {since: 'number'}) && is_cart(value);
const is_bought = (value: unknown): value is Bought =>
    has(value, {order: 'number', key: 'string', at: 'string', total: 'number', expected: 'number'}) && Array.isArray(value['titles']);
const is_form = (value: unknown): value is Form => has(value, Object.fromEntries(Object.keys(empty_form).map(field => [field, 'string'])));
const is_attempt = (value: unknown): value is Attempt =>
    has(value, {key: 'string', since: 'number'}) && is_form(value['form']) && has(value['quote'], {total: 'number'}) && Array.isArray(value['quote']['lines']);
const is_payment = (value: unknown) => has(value, {checkout: 'number'}) && is_cart(value);

export const cart = stored<Cart>('cart', {key: '', lines: []}, is_cart);
export const purchase = stored<Purchase | null>('purchase', null, is_purchase);
/** The key of a purchase that had no answer for as long as the shop remembers keys. It stays until the customer has read that. */
export const unanswered = stored<string>('unanswered', '', value => typeof value === 'string');
export const orders = stored<Bought[]>('orders', [], value => Array.isArray(value) && value.every(is_bought));
/** Personal data is in these two only: in the form until the order is made or the tab is closed, in the attempt until its answer. */
export const form = stored<Form>('form', empty_form, is_form, 'sessionStorage');
export const attempt = stored<Attempt | null>('attempt', null, is_attempt);
export const payments = stored<Payment[]>('payments', [], (value): value is Payment[] => Array.isArray(value) && value.every(is_payment));

/** Tabs share the cart, and so its codes. They pass them on in memory, because a gift card's code must not outlast them. */
const tabs = new BroadcastChannel(storage_name('codes'));
const share_codes = () => tabs.postMessage({code: form.value.code, gift_card: form.value.gift_card});
tabs.onmessage = ({data}: MessageEvent<Partial<Form> | null>) => {
    if (data) form.value = {...form.value, ...data};
    else if (form.value.code || form.value.gift_card) share_codes();
};
tabs.postMessage(null); // asks for them

export function change_form(changed: Partial<Form>) {
    form.value = {...form.value, ...changed};
    if ('code' in changed || 'gift_card' in changed) share_codes();
}

export function clear_form() {
    form.value = empty_form;
    share_codes();
}

/** Takes over what earlier releases stored under the bare names, which they did only at the path /. Values of another shape
 *  belong to other programs and stay. */
export function adopt_bare_names() {
    if (prefix !== '/') return;
    for (const [name, state, valid] of [['cart', cart, is_cart], ['purchase', purchase, is_purchase]] as const) {
        const value = read_storage(name);
        if (!valid(value) || value.lines.length === 0 || state.value?.lines.length) continue;
        state.value = value;
        if (valid(read_storage(storage_name(name)))) localStorage.removeItem(name); // unless the storage is full
    }
    const listed = read_storage('orders');
    const is_new = ({key}: Bought) => !orders.value.some(known => known.key === key);
    const added = Array.isArray(listed) ? listed.filter(is_bought).filter(is_new) : [];
    if (added.length > 0) orders.value = [...orders.value, ...added].sort((a, b) => b.at.localeCompare(a.at)).slice(0, orders_max);
}

export function set_lines(lines: Line[]) {
    cart.value = {key: random_key(), lines: lines.filter(line => line.quantity > 0)};
}

export function set_quantity(item: number, quantity: number) {
    set_lines(cart.value.lines.map(line => line.item === item ? {...line, quantity} : line));
}

export function add_to_cart(added: Line) {
    const {lines} = cart.value;
    const old = lines.find(line => line.item === added.item);
    if (old) set_quantity(added.item, old.quantity + added.quantity);
    else set_lines([...lines, added]);
}

/** The purchase is the same at another price. */
export function set_cost(item: number, cost: number) {
    cart.value = {...cart.value, lines: cart.value.lines.map(line => line.item === item ? {...line, cost} : line)};
}

export const total = (lines: Line[]) => lines.reduce((sum, line) => sum + line.cost * line.quantity, 0);
export const copies = (lines: Line[]) => lines.reduce((sum, line) => sum + line.quantity, 0);

export function forget_orders() {
    orders.value = [];
    clear_form();
    payments.value = payments.value.filter(payment => !payment.is_sent);
    const bare = prefix === '/' && read_storage('orders'); // adopt_bare_names() would bring these back
    if (Array.isArray(bare) && bare.some(is_bought)) localStorage.setItem('orders', JSON.stringify(bare.filter(order => !is_bought(order))));
}

export function remember(bought: Bought) {
    orders.value = [bought, ...orders.value.filter(({order}) => order !== bought.order)].slice(0, orders_max);
}
