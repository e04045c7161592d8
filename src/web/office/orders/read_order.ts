/** Reads an order for a page that may change it. */
import type {Order} from '../../common/api';
import {Options} from '../../common/request';
import {is_plain} from '../base/order_parts';
import {staff_request} from '../base/session';

/** `version` is the entity tag, for If-Match. */
export type TaggedOrder = Order & {version?: number};

/** A proxy that compresses may change the entity tag "3" to W/"3" or "3-gzip". */
async function with_version(response: Response): Promise<TaggedOrder> {
    const version = /\d+/.exec(response.headers.get('ETag') ?? '')?.[0];
    return {...await response.json() as Order, version: version === undefined ? undefined : Number(version)};
}

/** A plain purchase has no account, and thus no `actions`. It is paid and completed from the start. */
export async function read_order(number: number, options?: Options): Promise<TaggedOrder> {
    const order = await staff_request<TaggedOrder>(`v1/orders/${number}`, {...options, read: with_version});
    if (!is_plain(order)) return order;
    const refundable = order.total - (order.refunded ?? 0), has_copies = order.lines.some(line => line.returned !== line.quantity);
    const possible = {return: has_copies, refund: refundable > 0, undo: order.undoes};
    return {...order, refundable, actions: (['return', 'refund', 'undo'] as const).filter(name => possible[name])};
}
