/** Orders as the shop shows them, and the actions that their state allows. */
import type {Shop} from './shop';

export interface Address { line1: string; line2?: string; city: string; postal_code?: string; state?: string; country: string }
export interface Customer { name: string; email: string; address?: Address }
export interface Line { item: number; title: string; quantity: number; cost: number; returned?: number }

export interface Order {
    order: number;
    key: string;
    at: string;
    lines: Line[];
    total: number;
    status: string;
    payment?: string;
    payment_method?: string;
    delivery?: string;
    shipping?: number;
    tax?: {rate: string; amount: number; gross?: number}[];
    pay_by?: string;
    payment_id?: string;
    refunded?: number;
    refunds?: {id: string; amount: number; failed?: boolean}[];
    tracking?: string;
    dispute?: string;
    customer?: Customer;
}

/** `version` is the entity tag, for If-Match. */
export type TaggedOrder = Order & {version?: number};

export type OrderAction = 'pay' | 'ship' | 'cancel' | 'take_back' | 'refund' | 'correct' | 'erase';

export const sum = (numbers: number[]) => numbers.reduce((total, number) => total + number, 0);

/** A plain purchase has no checkout, and thus no customer, payment or delivery. */
export const is_plain = (order: Order) => order.payment === undefined;
export const is_open = (order: Order) => order.status === 'open';
export const is_unpaid = (order: Order) => order.payment === 'unpaid';
export const awaits_payment = (order: Order) => is_unpaid(order) && order.status !== 'cancelled';
export const copies_left = (line: Line) => line.quantity - (line.returned ?? 0);
/** The money that the shop has received and not refunded. */
export const refundable = (order: Order) => is_unpaid(order) ? 0 : order.total - (order.refunded ?? 0);

/** The customer comes for the books. The address decides when the shop no longer offers the order's delivery. */
export function is_collected(order: Order, shop: Shop) {
    const delivery = shop.checkout?.deliveries.find(({name}) => name === order.delivery);
    return delivery ? delivery.countries.length === 0 : !order.customer?.address;
}

/** A customer who collects may pay at the counter, so those books are packed before the payment. */
export const is_to_pack = (order: Order, shop: Shop) => is_open(order) && (!is_unpaid(order) || is_collected(order, shop));

/** The money of failed refunds that later refunds have not made up for. */
export function owed(order: Order) {
    return (order.refunds ?? []).reduce((open, {amount, failed}) => failed ? open + amount : Math.max(open - amount, 0), 0);
}

/** Stripe's many states of a dispute, as a bookseller needs them. */
export function dispute_state(status: string) {
    return status === 'lost' ? 'lost' : ['won', 'warning_closed', 'prevented'].includes(status) ? 'won' : 'open';
}

export const needs_attention = (order: Order) => owed(order) > 0 || (order.dispute !== undefined && dispute_state(order.dispute) === 'open');

export function allows(order: Order, action: OrderAction) {
    switch (action) {
        case 'pay': return awaits_payment(order);
        case 'ship': case 'cancel': return is_open(order);
        case 'take_back': return order.status === 'completed' && order.lines.some(line => copies_left(line) > 0);
        case 'refund': return !is_open(order) && refundable(order) > 0;
        case 'correct': case 'erase': return order.customer !== undefined;
    }
}
