/** Work on all selected orders, with the requests for single ones. */
import type {Order, Problem} from '../../common/api';
import {state_code} from '../../common/customer';
import {is_collected} from '../../common/order';
import {Options, Refusal} from '../../common/request';
import {signal} from '../../common/signal';
import {ended} from '../base/actions';
import {csv_name, save_csv} from '../uploads/csv';
import order_routes from './order_actions.json';
import {copies_left, is_waiting, sum} from '../base/order_parts';
import {TaggedOrder, read_order} from './read_order';
import {deselect, has_changed, selected} from './selection';
import {make_unstored, persist} from '../base/session';
import {Shop} from '../base/shop';
import {t} from '../base/texts';

export type Step = 'ship' | 'ready';
const parallel_requests = 4;

/** Why an order is left out of the papers, the addresses and the marking. */
export function obstacle_of(order: Order) {
    if (order.status !== 'open') return 'closed';
    if (order.flags?.length || order.test || order.dispute === 'lost' || is_waiting(order)) return 'flagged';
    if (order.embargo) return 'embargo';
    if (order.country && !order.customer?.address) return 'no_address';
    if (order.ready_at && !order.customer?.address) return 'ready';
    return has_changed(order) ? 'changed' : undefined;
}

async function for_each(numbers: number[], work: (number: number) => Promise<void>) {
    const rest = numbers.values();
    await Promise.all(Array.from({length: parallel_requests}, async () => { for (const number of rest) await work(number); }));
}

/** `missing` has the numbers that the shop does not know, as after a restore. */
export async function read_selected(options: Options) {
    const orders: TaggedOrder[] = [], missing: number[] = [];
    await for_each(selected.value, async number => {
        options.signal?.throwIfAborted();
        try {
            orders.push(await read_order(number, options));
        } catch (failure) {
            if (!(failure instanceof Refusal && failure.status === 404)) throw failure;
            missing.push(number);
        }
    });
    return {orders: orders.sort((a, b) => a.order - b.order), missing};
}

/** A failure without a problem is an obstacle. */
interface Failure { order: number; problem?: Problem }
export const marking = signal<{step: Step; all: number; done: number; failures: Failure[]; is_over?: boolean} | null>(null);

/** Reads the order again, because a colleague may have changed it since the page was drawn.
 *  If-Match and the order's new state make a repetition harmless, so the key need not outlive a reload. */
async function mark_one(step: Step, number: number): Promise<Failure | undefined> {
    const order = await persist(() => read_order(number));
    if (obstacle_of(order)) return {order: number};
    const {problem} = await make_unstored<Order>({method: 'POST', path: `v1/orders/${number}/${order_routes[step].path}`, body: {}, version: order.version}, 'order');
    return problem && {order: number, problem};
}

/** A marked order leaves the selection. Does nothing while other orders are being marked. */
export async function mark(step: Step, numbers: number[]) {
    if (marking.value && !marking.value.is_over) return;
    let state = marking.value = {step, all: numbers.length, done: 0, failures: [] as Failure[]};
    await for_each(numbers, async order => {
        const failure = await mark_one(step, order).catch(({problem}: Refusal) => ({order, problem}));
        if (!failure) deselect([order]);
        state = marking.value = failure ? {...state, failures: [...state.failures, failure]} : {...state, done: state.done + 1};
    });
    marking.value = {...state, is_over: true};
    ++ended.value;
}

/** Reads the orders again first, because a label costs money. */
export async function download_addresses(shop: Shop) {
    const found = await persist(() => read_selected({})).catch(() => undefined);
    ++ended.value; // the page shows what is left out, or the refusal
    if (!found) return;
    const parcels = found.orders.filter(order => !obstacle_of(order) && !is_collected(order, shop));
    const row = ({order, customer, delivery, lines}: Order) => {
        const {line1, line2, city, state = '', postal_code, country = ''} = customer?.address ?? {};
        return [order, csv_name(customer?.name ?? ''), line1, line2, city, state_code(shop.checkout, country, state) ?? state, postal_code, country,
            customer?.email, customer?.phone, delivery, sum(lines.map(copies_left))];
    };
    save_csv(t.packing.file, [['order', 'name', 'line1', 'line2', 'city', 'state', 'postal_code', 'country', 'email', 'phone', 'delivery', 'copies'], ...parcels.map(row)]);
}
