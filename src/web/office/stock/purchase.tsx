/** The purchase prices of a delivery. The server converts a supplier's discount into a purchase price. */
import {JSX} from 'preact';
import {useRef} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Book, Supply} from '../../common/api';
import {price} from '../../common/settings';
import {Line, book_of, purchase_terms, scan_lists} from '../scanning/scans';
import {price_text} from '../base/numbers';
import {Field, focus_scanner} from '../base/parts';
import {staff_request} from '../base/session';
import {t} from '../base/texts';

const words = t.purchase;
let last: Promise<unknown> = Promise.resolve();

/** Fetches a book's supply data, one request at a time, so that a long list does not delay the look-up of a scan. */
export function useSupply(book?: Book): Supply | undefined {
    return useAnswer<Supply>(book ? `supply ${book.id} ${book.version}` : null, (_, options) => {
        const answer = last.then(() => options.signal?.aborted ? Promise.reject(new Error('The line is gone.')) : staff_request<Supply>(`v1/books/${book!.id}/supply`, options));
        last = answer.catch(() => null);
        return answer;
    }).value;
}

export const back_to_scanner = (event: KeyboardEvent): void => { if (event.key === 'Enter') focus_scanner(); };

/** A line's purchase price and discount. Typing in one field clears the other; emptying it again, as a scan
 *  does, restores the other's text. An empty field shows in grey the value that applies. */
export function LineTerms({line}: {line: Line}): JSX.Element {
    const list = scan_lists.delivery, book = book_of(line), former = useSupply(book)?.purchase_price;
    const terms = purchase_terms(line), for_all = list.state.value.form?.['discount']?.trim(), is_empty = !line.price && !line.discount;
    const is_dear = book !== undefined && (terms?.purchase_price ?? 0) > book.cost, name = book?.id ?? line.code;
    const emptied = useRef<Pick<Line, 'price' | 'discount'>>({});
    const type = (own: 'price' | 'discount', other: 'price' | 'discount') => (text: string) => {
        if (!line[own]) emptied.current = {[other]: line[other]};
        list.edit(line.id, {[own]: text, [other]: text ? undefined : emptied.current[other]});
    };
    return (
        <div class="line-price terms">
            <p class="soft small">{[book && `${t.fields.cost} ${price(book.cost)}`, former !== undefined && words.former(price(former))].filter(Boolean).join(' · ')}</p>
            <Field name={`purchase-${name}`} label={t.fields.purchase_price} inputMode="decimal" value={line.price ?? ''} onKeyDown={back_to_scanner}
                placeholder={is_empty && !for_all && former !== undefined ? price_text(former) : ''} change={type('price', 'discount')}
                problem={!terms && line.price ? t.bad_price(line.price.trim(), price_text(1250)) : undefined} />
            <Field name={`discount-${name}`} label={words.discount} inputMode="decimal" value={line.discount ?? ''} onKeyDown={back_to_scanner}
                placeholder={is_empty ? for_all : ''} change={type('discount', 'price')} problem={!terms && line.discount ? words.bad_discount : undefined} />
            {is_dear && <p class="small awaits" role="status">{words.dear}</p>}
        </div>
    );
}

export function DiscountForAll(): JSX.Element {
    const list = scan_lists.delivery, discount = list.state.use().form?.['discount'] ?? '';
    return (
        <Field name="discount" label={words.for_all} hint={words.for_all_hint} inputMode="decimal" value={discount} onKeyDown={back_to_scanner}
            problem={purchase_terms({discount}) ? undefined : words.bad_discount} change={text => list.change({form: text ? {discount: text} : undefined})} />
    );
}
