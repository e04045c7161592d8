/** The purchase prices of a delivery, and their total. */
import {JSX} from 'preact';
import {useEffect, useRef} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Book, Supply} from '../../common/api';
import {price} from '../../common/settings';
import {signal} from '../../common/signal';
import {useTypedCosts} from '../scanning/new_books';
import {Line, book_of, purchase_terms, scan_lists} from '../scanning/scans';
import {useSuppliers} from '../base/filters';
import {count_text, price_text} from '../base/numbers';
import {sum} from '../base/order_parts';
import {Field, focus_scanner} from '../base/parts';
import {explainers} from '../base/questions';
import {staff_request} from '../base/session';
import {t} from '../base/texts';
import {Taxes, has_terms, line_total, unit_price} from './invoice';

const words = t.purchase;
const list = scan_lists.delivery;
let last: Promise<unknown> = Promise.resolve();

/** Fetches a row's details, one request at a time, so that a long list does not delay the look-up of a scan. A new `version` asks again. */
export function useRowDetails<T>(path: string | null, version = 0): T | undefined {
    return useAnswer<T>(path && `${path} ${version}`, (_, options) => {
        const answer = last.then(() => options.signal?.aborted ? Promise.reject(new Error('The line is gone.')) : staff_request<T>(path!, options));
        last = answer.catch(() => null);
        return answer;
    }).value;
}

export const useSupply = (book?: Book): Supply | undefined => useRowDetails(book ? `v1/books/${book.id}/supply` : null, book?.version);

export const back_to_scanner = (event: KeyboardEvent): void => { if (event.key === 'Enter') focus_scanner(); };

/** The books' last purchase prices. Each line reads its own, and the total needs them all. */
const former_prices = signal<Record<number, number | undefined>>({});
const shop_taxes = signal<Taxes | undefined>(undefined);

/** Returns a function that gives the amount at which the shop will book a line, if that is known. */
function useLineTotals(): (line: Line) => number | undefined {
    const formers = former_prices.use(), taxes = shop_taxes.use(), typed_cost = useTypedCosts(), {form} = list.state.use();
    return line => {
        const terms = purchase_terms(line, form?.['discount']), book = book_of(line);
        return terms && line_total(has_terms(terms) ? terms : {purchase_price: book && formers[book.id]}, line.copies, book ?? {cost: typed_cost(line.code)}, taxes);
    };
}

/** The line's own price of one copy, if the shop will ask about it. */
function doubtful_price(line: Line): number | undefined {
    const total = line_total(purchase_terms(line) ?? {}, line.copies), cost = book_of(line)?.cost;
    return total && cost && unit_price(total, line.copies) > cost ? unit_price(total, line.copies) : undefined;
}

const named_books_max = 5;

/** The question about purchase prices, with the first of the books that raise it. */
export const price_question = (books: string[]): string =>
    `${t.confirming.questions['purchase-price']} ${books.slice(0, named_books_max).join(' · ')}${books.length > named_books_max ? ' …' : ''}`;

explainers.push((question, {path}) => question === 'purchase-price' && path === 'v1/stock-changes'
    && price_question(list.state.value.sent?.lines.filter(doubtful_price).map(line => words.of_one_copy(book_of(line)!.title, price(doubtful_price(line)!))) ?? []));

type Typed = Pick<Line, 'price' | 'discount' | 'total'>;
const nothing_typed: Typed = {price: undefined, discount: undefined, total: undefined};

/** A line's purchase price, discount and total. Typing in one field clears the others; emptying it again, as a scan
 *  does, restores their texts. An empty field shows in grey the value that applies. */
export function LineTerms({line}: {line: Line}): JSX.Element {
    const book = book_of(line), former = useSupply(book)?.purchase_price, total = useLineTotals()(line);
    useEffect(() => { if (book && former_prices.value[book.id] !== former) former_prices.value = {...former_prices.value, [book.id]: former}; }, [book?.id, former]);
    const terms = purchase_terms(line), for_all = list.state.value.form?.['discount']?.trim(), is_empty = !line.price && !line.discount && !line.total;
    const emptied = useRef<Typed>({}), name = book?.id ?? line.code;
    const type = (own: keyof Typed) => (text: string) => {
        if (!line[own]) emptied.current = {price: line.price, discount: line.discount, total: line.total};
        list.edit(line.id, {...nothing_typed, ...!text && emptied.current, [own]: text});
    };
    const price_problem = (text?: string) => !terms && text ? t.bad_price(text.trim(), price_text(1250)) : undefined;
    return (
        <div class="line-price terms">
            <p class="soft small">{[book && `${t.fields.cost} ${price(book.cost)}`, former !== undefined && words.former(price(former))].filter(Boolean).join(' · ')}</p>
            <p class="small line-total">
                {total === undefined ? words.no_price : total === 0 ? words.free
                    : <>{count_text(line.copies)} × {price(unit_price(total, line.copies))} {total % line.copies === 0 ? '=' : '≈'} <strong>{price(total)}</strong></>}
            </p>
            <Field name={`purchase-${name}`} label={t.fields.purchase_price} inputMode="decimal" value={line.price ?? ''} onKeyDown={back_to_scanner}
                placeholder={is_empty && !for_all && former !== undefined ? price_text(former) : ''} change={type('price')} problem={price_problem(line.price)} />
            <Field name={`discount-${name}`} label={words.discount} inputMode="decimal" value={line.discount ?? ''} onKeyDown={back_to_scanner}
                placeholder={is_empty ? for_all : ''} change={type('discount')} problem={!terms && line.discount ? words.bad_discount : undefined} />
            <Field name={`total-${name}`} label={words.line_total} inputMode="decimal" value={line.total ?? ''} onKeyDown={back_to_scanner}
                change={type('total')} problem={price_problem(line.total)} />
            {doubtful_price(line) && <p class="small awaits" role="status">{words.dear}</p>}
        </div>
    );
}

export function DiscountForAll(): JSX.Element {
    const discount = list.state.use().form?.['discount'] ?? '';
    return (
        <Field name="discount" label={words.for_all} hint={words.for_all_hint} inputMode="decimal" value={discount} onKeyDown={back_to_scanner}
            problem={purchase_terms({discount}) ? undefined : words.bad_discount} change={text => list.set_form({discount: text})} />
    );
}

export function SupplierField(field: {value: string; hint?: string; change: (text: string) => void}): JSX.Element {
    return (
        <>
            <Field name="supplier" label={t.fields.supplier} list="suppliers" onKeyDown={back_to_scanner} {...field} />
            <datalist id="suppliers">{useSuppliers().map(name => <option key={name} value={name} />)}</datalist>
        </>
    );
}

/** `totals` has the amount of each line, or undefined for a line without a price. */
export function InvoiceTotal({totals}: {totals: (number | undefined)[]}): JSX.Element | null {
    const known = totals.filter(total => total !== undefined);
    if (known.length === 0) return null;
    return (
        <div class="invoice-total">
            <p><strong>{words.invoice_total(price(sum(known)))}</strong></p>
            {known.length < totals.length ? <p class="small awaits">{words.lines_without_price(totals.length - known.length)}</p> : <p class="small soft">{words.compare}</p>}
        </div>
    );
}

/** Also reads the shop's taxes, which the lines need for their discounts. */
export function DeliveryTotal({lines}: {lines: Line[]}): JSX.Element {
    const {value} = useAnswer<Taxes>('v1/settings', staff_request);
    useEffect(() => { shop_taxes.value = value; }, [value]);
    return <InvoiceTotal totals={lines.map(useLineTotals())} />;
}
