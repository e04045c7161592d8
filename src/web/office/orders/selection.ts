/** The orders that the staff has selected for packing. The browser keeps their numbers and checksums, but no customer's data. */
import type {Order} from '../../common/api';
import {stored} from '../../common/signal';
import {checksum_of} from '../base/session';

/** The shop makes so many slips at a time. */
export const selected_max = 100;
const seen_max = 1000;

export const selected = stored<number[]>('office-selected', [], Array.isArray);
/** This outlives the selection: selecting an order again must not hide that its printed label is out of date. */
const seen = stored<[order: number, checksum: number][]>('office-seen', [], Array.isArray);

/** A checksum of the parcel's contents, its recipient and whether it is paid, to detect a changed order. */
function checksum({customer, lines, balance = 0}: Order) {
    return checksum_of(JSON.stringify([customer, lines.map(line => [line.item, line.quantity - (line.returned ?? 0)]), customer?.address && balance > 0]));
}

const seen_of = ({order}: Order) => seen.value.find(([number]) => number === order)?.[1];
/** A payment that has come meanwhile does not count. */
export const has_changed = (order: Order) => ![order, {...order, balance: 1}].some(one => checksum(one) === seen_of(order));

/** Records that the staff knows these orders as they are now. */
export function accept(orders: Order[]) {
    const others = seen.value.filter(([number]) => !orders.some(({order}) => order === number));
    seen.value = [...others, ...orders.map((order): [number, number] => [order.order, checksum(order)])].slice(-seen_max);
}

/** The same, but an earlier record of an order stays. */
export const note_seen = (orders: Order[]) => accept(orders.filter(order => seen_of(order) === undefined));

export function select(orders: Order[]) {
    selected.value = [...new Set([...selected.value, ...orders.map(({order}) => order)])].slice(0, selected_max).sort((a, b) => a - b);
    note_seen(orders.filter(({order}) => selected.value.includes(order)));
}

export function deselect(numbers: number[]) {
    selected.value = selected.value.filter(number => !numbers.includes(number));
}
