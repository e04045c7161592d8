/** An order to a supplier. Its answer may come while another page is shown, or after a reload. */
import {stored} from '../../common/signal';
import {act, after_success} from '../base/actions';
import {csv_name, save_csv, save_dated} from '../uploads/csv';
import {t} from '../base/texts';

export interface OrderedLine { item: number; quantity: number; on_order: number; title: string; isbn?: string; sku?: string; variant?: string }
interface SupplierOrder { supplier: string; lines: OrderedLine[] }

const is_order = (value: unknown): value is SupplierOrder => value instanceof Object && 'lines' in value;
const sent = stored<SupplierOrder | null>('office-supplier-sent', null, is_order, 'sessionStorage');
/** The latest order that the shop has confirmed. */
export const placed = stored<SupplierOrder | null>('office-supplier-placed', null, is_order);
/** The numbers that the staff has changed, by book. */
export const quantities = stored<Record<number, string>>('office-reorder', {}, (value): value is Record<number, string> => value instanceof Object, 'sessionStorage');

export const supplier_order = 'supplier order';

const file_name = (supplier: string) => [t.reorder.file, ...supplier.slice(0, 50).match(/[\p{L}\d]+/gu) ?? []].join('-');

/** Saves "ISBN,quantity" lines without a header, for suppliers' upload forms. Skips books without an ISBN. */
export function save_isbn_lines({supplier, lines}: SupplierOrder): void {
    save_dated(`${file_name(supplier)}-isbn`, new Blob(lines.filter(line => line.isbn).map(({isbn, quantity}) => `${isbn},${quantity}\r\n`), {type: 'text/csv'}));
}

/** The hyphen keeps a spreadsheet from rounding an ISBN. */
export function save_order_file({supplier, lines}: SupplierOrder): void {
    save_csv(file_name(supplier), [
        ['isbn', 'quantity', 'title', 'variant', 'sku'],
        ...lines.map(({isbn, quantity, title, variant = '', sku = ''}) => [isbn?.replace(/^.../, '$&-'), quantity, ...[title, variant, sku].map(csv_name)]),
    ]);
}

export function order_from(supplier: string, lines: OrderedLine[]): void {
    sent.value = {supplier, lines};
    act(supplier_order, {name: 'order', method: 'POST', path: 'v1/supplier-orders', expected: 'lines', body: {supplier, lines: lines.map(({item, quantity, on_order}) => ({item, quantity, on_order}))}});
}

after_success.set(supplier_order, () => {
    const order = sent.value;
    if (!order) return;
    placed.value = order;
    sent.value = null;
    quantities.value = Object.fromEntries(Object.entries(quantities.value).filter(([item]) => !order.lines.some(line => String(line.item) === item)));
    save_order_file(order);
});
