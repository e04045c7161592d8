/** The copies that a delivery has booked, and the differences from its corrected note. */
import type {Import, JournalEntry} from '../../common/api';
import {sum} from '../base/order_parts';
import {persist, staff_request} from '../base/session';
import {has_terms} from '../stock/invoice';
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

/** The rows about one book as one. Undefined if only some of their copies have a price. */
function joined(rows: Row[], totals: Map<Row, number | undefined>): Row['book'] | undefined {
    const delivered = rows.filter(row => row.book.stock), amounts = delivered.flatMap(row => totals.get(row) ?? []);
    const book = {...(delivered[0] ?? rows[0]!).book, stock: sum(delivered.map(row => row.book.stock!))};
    if (delivered.length < 2 || amounts.length === 0) return book;
    return amounts.length < delivered.length ? undefined : {...book, purchase_price: undefined, purchase_discount: undefined, purchase_total: sum(amounts)};
}

/** `changed` has one row for each known book whose copies differ from the booked ones, or that has a purchase price, which may differ.
 *  A booked book that is missing from the delivery note gets a negative line number. The books of `unclear` stay as they are booked. */
export function differences(rows: Row[], booked: Map<number, number>, totals: Map<Row, number | undefined>): {changed: Row[]; unclear: Row[]} {
    const groups = new Map<number, Row[]>(), changed: Row[] = [], unclear: Row[] = [];
    for (const row of rows) groups.set(row.item!, [...groups.get(row.item!) ?? [], row]);
    for (const item of booked.keys()) if (!groups.has(item)) groups.set(item, [{line: -item, book: {}}]);
    for (const [match, group] of groups) {
        const book = joined(group, totals), copies = booked.get(match) ?? 0;
        if (!book) unclear.push(...group.map((row): Row => ({...row, result: 'refused', reason: 'partly_priced'})));
        else if (book.stock !== copies || has_terms(book)) changed.push({line: group[0]!.line, book, match, booked: copies});
    }
    return {changed, unclear};
}
