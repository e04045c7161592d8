/** A book whose day of publication is still to come must not leave the shop. */
import type {Book, Order} from '../../common/api';
import {is_embargoed} from '../shared/fields';
import {books_by_id} from '../scanning/scans';

/** The orders, each with the last day on which one of its books comes out, if there is one. */
export async function with_embargoes<T extends Order>(orders: T[]): Promise<(T & {out_on?: string})[]> {
    const items_of = ({lines}: Order): number[] => lines.filter(line => line.quantity > (line.returned ?? 0)).map(line => line.item);
    const early: Book[] = (await books_by_id(orders.flatMap(items_of))).filter(is_embargoed);
    return orders.map(order => ({...order, out_on: early.filter(({id}) => items_of(order).includes(id)).map(book => book.published).sort().at(-1)}));
}
