/** The parts of an order that the shop and the back office show alike: the names of its books, and its papers. */
import {useLayoutEffect, useRef} from 'preact/hooks';
import type {CheckoutChoices, Order} from './api';
import {rate_text} from './settings';

interface Edition { variant?: string; condition?: string }

/** "Hardback, used". The line of an order has both in its `variant`. */
export const edition_label = ({variant, condition}: Edition) => [variant, condition].filter(Boolean).join(', ');
export const full_title = (book: Edition & {title: string}) => edition_label(book) ? `${book.title} (${edition_label(book)})` : book.title;

/** Merges the lines of each book into one. A discount may have split a book into lines with different prices. */
export function by_item<Line extends {item: number; quantity: number; waiting?: number; returned?: number}>(lines: Line[]): Line[] {
    const items = new Map<number, Line>();
    for (const line of lines) {
        const same = items.get(line.item);
        items.set(line.item, same ? {...same, quantity: same.quantity + line.quantity, waiting: (same.waiting ?? 0) + (line.waiting ?? 0), returned: (same.returned ?? 0) + (line.returned ?? 0)} : line);
    }
    return [...items.values()];
}

/** The amount that the customer saves on `lines`, compared with their list prices. */
export const saving_of = (lines: {cost: number; list_cost?: number; quantity: number}[]): number =>
    lines.reduce((sum, {cost, list_cost = cost, quantity}) => sum + Math.max(list_cost - cost, 0) * quantity, 0);

interface Priced extends Pick<Order, 'total' | 'reduced_total' | 'shipping' | 'tax' | 'added_tax'> { lines: {cost: number; quantity: number}[] }

/** The tax on top of the prices, with a label that names its rates. Undefined if the prices include tax. */
export function added_tax({lines, total, reduced_total, shipping = 0, tax = [], added_tax: parts}: Priced, word: string) {
    const amount = lines.reduce((rest, line) => rest - line.cost * line.quantity, total - shipping);
    // A corrected address changes the rates, but not the first total.
    const rates = reduced_total === undefined ? tax.filter(part => part.amount !== 0).map(({rate}) => rate_text(rate)) : [];
    return parts || amount > 0 ? {amount, label: rates.length > 0 ? `${word} (${rates.join(' / ')})` : word} : undefined;
}

/** `payment` is 'paid' also when the shop has forgiven the debt. */
export const is_written_off = ({written_off, adjustments = []}: Pick<Order, 'written_off' | 'adjustments'>) => written_off !== 0 && adjustments.some(one => one.write_off && !one.surplus);

/** The name of a paper's text. A correction raises the amount of its invoice. */
export const invoice_kind = ({corrects, total}: {corrects?: string; total: number}) => !corrects ? 'invoice' : total > 0 ? 'correction' : 'credit_note';

/** The customer comes for the books. Orders of earlier releases do not record that, so the delivery or the address tells. */
export function is_collected({country, delivery, customer}: Order, {checkout}: {checkout?: CheckoutChoices | null}) {
    if (country !== undefined) return country === '';
    const offer = checkout?.deliveries.find(({name}) => name === delivery);
    return offer ? offer.countries.length === 0 : customer !== undefined && !customer.address;
}

/** The body of an answer with papers; for `read` of a request. */
export async function read_papers(response: Response) {
    const page = await response.text();
    if (!page.includes('.sheet')) throw new Error('This answer is not from the shop.');
    return page;
}

/** The sheets of a page that the server has made. A link to that page could carry neither token nor key.
 *  A shadow root keeps the styles apart. The content security policy forbids <style>, but allows a constructed style sheet. */
export function Sheets({page}: {page: string}) {
    const host = useRef<HTMLDivElement>(null);
    useLayoutEffect(() => {
        const [, rules = '', body = ''] = page.split(/<\/?style>/), style = new CSSStyleSheet();
        const root = host.current!.shadowRoot ?? host.current!.attachShadow({mode: 'open'});
        style.replaceSync(rules);
        root.adoptedStyleSheets = [style];
        root.replaceChildren(...new DOMParser().parseFromString(body, 'text/html').querySelectorAll('.sheet'));
    }, [page]);
    return <div ref={host} class={page.includes('<article class="sheet roll">') ? 'sheets roll' : 'sheets'} />;
}
