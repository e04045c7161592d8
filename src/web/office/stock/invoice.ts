/** What the lines of a delivery cost, without tax, so that the staff can compare their total with the supplier's invoice. */
import type {Book, Settings} from '../../common/api';
import type {PurchaseTerms} from '../scanning/scans';

export type Taxes = Pick<Settings, 'taxes' | 'prices'>;
export type ListPrice = Partial<Pick<Book, 'cost' | 'tax_class'>>;

const thousandths = (percent: string): bigint => BigInt(Math.round(Number(percent) * 1000));

/** As price_after_discount() in the shop: the list price without the counter's tax, less `percent`, rounded half up. */
function price_after_discount(cost: number, tax_class: string, percent: string, {taxes, prices}: Taxes): number {
    const rates = prices === 'without-tax' ? [] : taxes.filter(tax => tax.countries.length === 0), whole = thousandths('100');
    const gross = whole + thousandths((rates.find(tax => tax.class.toLowerCase() === tax_class.toLowerCase()) ?? rates[0])?.rate ?? '0');
    return Number((2n * BigInt(cost) * (whole - thousandths(percent)) + gross) / (2n * gross));
}

/** The cost of all `copies`. Undefined if `terms` name no price, or if a discount lacks the list price or the taxes. */
export function line_total(terms: PurchaseTerms, copies: number, {cost, tax_class = ''}: ListPrice = {}, taxes?: Taxes): number | undefined {
    if (terms.purchase_total !== undefined) return terms.purchase_total;
    if (terms.purchase_price !== undefined) return terms.purchase_price * copies;
    return terms.purchase_discount && cost !== undefined && taxes ? price_after_discount(cost, tax_class, terms.purchase_discount, taxes) * copies : undefined;
}

/** The price of one copy, as LineTotal::price() in the shop. */
export const unit_price = (total: number, copies: number): number => Math.max(Math.round(total / copies), Math.sign(total));

export const has_terms = (terms: PurchaseTerms): boolean => (terms.purchase_total ?? terms.purchase_price ?? terms.purchase_discount) !== undefined;
