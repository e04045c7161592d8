/** What the counter and the telephone order add to their list of books: prices and the quote. */
import {useEffect} from 'preact/hooks';
import type {Book, Quote} from '../../common/api';
import {price} from '../../common/settings';
import {count_text, parse_price, price_text} from '../base/numbers';
import {useFresh} from '../base/order_parts';
import {Field} from '../base/parts';
import {Line, ScanList, book_of, is_mistyped} from '../scanning/scans';
import {staff_request} from '../base/session';
import {t} from '../base/texts';

const texts = t.orders.entering;

/** Undefined if the typed price is unreadable, or above the book's. */
function cost_of(line: Line, book: Book) {
    const cost = line.price?.trim() ? parse_price(line.price) : book.cost;
    return cost !== undefined && cost <= book.cost ? cost : undefined;
}

/** `lines` are those of a checkout, the first scan first. `has_question`: a scan names no book yet. */
export function sale_of(scanned: Line[]) {
    const known = scanned.filter(book_of).reverse().map(line => {
        const book = book_of(line)!;
        return {book, quantity: line.copies, cost: cost_of(line, book)};
    });
    return {
        known,
        lines: known.map(({book, quantity, cost}) => ({item: book.id, quantity, ...cost !== book.cost && {cost}})),
        has_question: scanned.some(line => line.books && !book_of(line)),
        is_valid: known.length === scanned.length && !scanned.some(is_mistyped) && known.every(({cost}) => cost !== undefined),
    };
}

/** Reads the books again when the answer contradicts the list, and asks again when one of them has changed. */
export function useQuote(list: ScanList, asked: object | null) {
    const books = list.lines.flatMap(line => book_of(line) ?? []);
    const answer = useFresh(asked && JSON.stringify([asked, books.map(book => book.version)]),
        options => staff_request<Quote>('v1/quotes', {...options, method: 'POST', body: asked}));
    useEffect(() => {
        if (answer.refused || answer.value?.lines.some(line => books.some(book => book.id === line.item && book.cost !== (line.list_cost ?? line.cost)))) void list.renew();
    }, [answer.refused, answer.value]);
    return answer;
}

export function LinePrice({list, line, book}: {list: ScanList; line: Line; book: Book}) {
    return (
        <div class="line-price">
            <p><strong>{price(book.cost)}</strong> <span class="soft small">· {t.fields.stock}: {count_text(book.stock)}{book.arrives === 'never' && ` · ${t.waiting.never}`}</span></p>
            <Field name={`cost-${book.id}`} label={texts.lower_price} value={line.price ?? ''} inputMode="decimal"
                problem={cost_of(line, book) === undefined ? texts.bad_price(price_text(book.cost)) : undefined} change={text => list.edit(line.id, {price: text})} />
        </div>
    );
}
