/** The copies that a delivery has booked, and the differences from its corrected note. */
import type {Import, JournalEntry} from '../../common/api';
import {persist, staff_request} from '../base/session';
import {has_terms, line_total, unit_price} from '../stock/invoice';
import type {Row} from './upload';

/** The members that make a batch a correction. */
export interface Correction { replaces: number; replaced_entries: number }

/** Adds up the journal's entries of the delivery, of its corrections, and of their undoing. `copies` is by book. */
export async function read_booked(id: number, imports: Import[]) {
    const parts = new Set(imports.filter(one => (one.replaces ?? one.id) === id).map(one => one.id));
    const deltas = new Map<number, {item: number; delta: number}[]>();
    // The undoing of a later count may take copies of the delivery, too.
    let unread = imports.reduce((sum, one) => one.id >= id ? sum + one.added + one.updated + one.reverted : sum, 0);
    for (let after = id - 1; unread > 0;) {
        const {entries, next} = await persist(() => staff_request<{entries: JournalEntry[]; next: number}>(`v1/journal?limit=1000&after=${after}`));
        for (const {number, stock, shortfall, import: mark} of entries) {
            if (!mark || mark.id < id) continue;
            --unread;
            if (parts.has(mark.id)) deltas.set(number, [...stock, ...(shortfall?.lines ?? []).map(({item, delta}) => ({item, delta: -delta}))]);
            for (const completed of mark.completes ?? []) if (deltas.has(completed)) deltas.set(completed, []);
        }
        if (next <= after) break;
        after = next;
    }
    const copies = new Map<number, number>();
    for (const {item, delta} of [...deltas.values()].flat()) copies.set(item, (copies.get(item) ?? 0) + delta);
    return {copies, correction: {replaces: id, replaced_entries: deltas.size} satisfies Correction};
}

/** Joins two rows about one book. Their amounts add up; unless both have one, the first row's price applies to all copies. */
function joined(first: Row['book'], next: Row['book']): Row['book'] {
    if (!first.stock || !next.stock) return first.stock ? first : next;
    const stock = first.stock + next.stock, earlier = line_total(first, first.stock), later = line_total(next, next.stock);
    if (earlier === undefined) return {...first, stock};
    if (later === undefined) return {...first, stock, purchase_price: unit_price(earlier, first.stock), purchase_total: undefined};
    return {...first, stock, purchase_price: undefined, purchase_discount: undefined, purchase_total: earlier + later};
}

/** One row for each known book whose copies differ from the booked ones, or that has a purchase price, which may differ.
 *  A booked book that is missing from the delivery note gets a negative line number. */
export function differences(rows: Row[], booked: Map<number, number>): Row[] {
    const totals = new Map<number, Row>();
    for (const row of rows) {
        if (!row.item) continue;
        const first = totals.get(row.item), book = {stock: 0, ...row.book};
        totals.set(row.item, {line: (first ?? row).line, book: first ? joined(first.book, book) : book});
    }
    for (const item of booked.keys()) if (!totals.has(item)) totals.set(item, {line: -item, book: {stock: 0}});
    return [...totals].map(([match, row]) => ({...row, match, booked: booked.get(match) ?? 0})).filter(({book, booked: copies}) => book.stock !== copies || has_terms(book));
}
