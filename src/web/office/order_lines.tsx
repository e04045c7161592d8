/** Choosing the books of a sale or an order, with a scanner or by their titles. */
import {useLayoutEffect, useState} from 'preact/hooks';
import type {Book} from '../common/api';
import {edition_label, full_title} from '../common/order';
import {Notice} from '../common/parts';
import {price} from '../common/settings';
import {stored} from '../common/signal';
import {books_with_sku, is_special_copy} from './codes';
import {count_text, parse_copies, parse_isbn, parse_price, price_text} from './numbers';
import {CopiesLine, copies_within} from './order_parts';
import {Card, Field} from './parts';
import {persist, staff_request} from './session';
import {t} from './texts';

const texts = t.orders.entering;

/** A scan adds its book at once, unless several have the ISBN, or a used or signed copy has it. This is no form, because it may be part of one.
 *  `set_open` tells whether a scan still lacks its book. */
export function BookFinder({add, set_open}: {add: (book: Book) => void; set_open?: (is_open: boolean) => void}) {
    const [questions, setQuestions] = useState<{words: string; books: Book[]; is_scan: boolean}[]>([]), [lookups, setLookups] = useState(0);
    const is_open = lookups > 0 || questions.some(one => one.is_scan), close = (found: object) => setQuestions(all => all.filter(one => one !== found));
    useLayoutEffect(() => set_open?.(is_open), [is_open, set_open]);
    const submit = async (event: Event) => {
        event.preventDefault();
        const field = (event.currentTarget as Element).parentElement!.querySelector('input')!, words = field.value.trim(), isbn = parse_isbn(words);
        field.value = '';
        if (!words) return;
        setQuestions(all => all.filter(one => one.is_scan));
        setLookups(count => count + 1);
        const query = new URLSearchParams(isbn ? {isbn} : {q: words, sort: 'relevance', limit: '6'});
        const [own, {books}] = await Promise.all([
            persist(() => books_with_sku(words)).catch(() => []),
            persist(() => staff_request<{books: Book[]}>(`v1/books?${query}`)).catch(() => ({books: []})),
        ]);
        if (own[0] && !(isbn && books.length > 0)) add(own[0]);
        else if (isbn && books.length === 1 && !is_special_copy(books[0]!)) add(books[0]!);
        else setQuestions(all => [...all, {words, books, is_scan: Boolean(isbn) || /^\S*\d\S*$/.test(words)}]);
        setLookups(count => count - 1);
    };
    return (
        <div class="scanner">
            <label for="scan">{t.scan}</label>
            <div class="joined">
                <input id="scan" class="field" data-scanner autocomplete="off" maxLength={100} placeholder={t.scan_hint} enterkeyhint="search" onKeyDown={event => { if (event.key === 'Enter' && !event.isComposing) void submit(event); }} />
                <button type="button" class="button" onClick={submit}>{t.enter}</button>
            </div>
            {questions.map((found, index) => (
                <div key={index} class="matches">
                    {found.books.length === 0 && <Notice kind="warn">{t.nothing_found_for(found.words)}</Notice>}
                    {found.books.map(book => (
                        <button key={book.id} type="button" class="button" onClick={() => { add(book); close(found); }}>
                            {[full_title(book), book.authors?.[0], book.sku, price(book.cost)].filter(Boolean).join(' · ')}
                        </button>
                    ))}
                    {found.is_scan && <button type="button" class="button" onClick={() => close(found)}>{t.remove}</button>}
                </div>
            ))}
        </div>
    );
}

interface Basket { chosen: {book: Book; typed: string}[]; prices: Record<number, string> }
const empty_basket: Basket = {chosen: [], prices: {}};
const kept = stored('office-basket', empty_basket, (value): value is Basket => value instanceof Object && 'chosen' in value, 'sessionStorage');

/** The chosen books, with the copies as they are typed. A book with 0 copies stays in the list, and is not ordered.
 *  `can_lower`: the shop takes a lower price. `can_wait`: it takes more copies than the stock has. `keeps`: the list outlives the page. */
export function useLines({locked = false, can_lower, can_wait, keeps}: {locked?: boolean; can_lower: boolean; can_wait?: boolean; keeps?: boolean}) {
    const [first] = useState(keeps ? kept.value : empty_basket);
    const [prices, setPrices] = useState(first.prices), [has_open_scan, setOpenScan] = useState(false);
    const cost_of = (book: Book) => prices[book.id]?.trim() ? parse_price(prices[book.id]!) : book.cost;
    const is_priced = (book: Book) => (cost_of(book) ?? Infinity) <= book.cost;
    const [chosen, setChosen] = useState(first.chosen);
    useLayoutEffect(() => { if (keeps) kept.value = {chosen, prices}; }, [keeps, chosen, prices]);
    useLayoutEffect(() => { // the stock or the price may have been corrected meanwhile
        const renew = (book: Book) => setChosen(all => all.map(line => line.book.id === book.id ? {...line, book} : line));
        for (const {book} of first.chosen) void persist(() => staff_request<Book>(`v1/books/${book.id}`)).then(renew, () => undefined);
    }, [first]);
    const set = (book: Book, next: (typed: string) => string) => setChosen(all => all.some(line => line.book.id === book.id)
        ? all.map(line => line.book.id === book.id ? {book, typed: next(line.typed)} : line) : [...all, {book, typed: next('0')}]);
    const add = (book: Book, copies: number) => set(book, typed => String((parse_copies(typed) ?? 0) + copies));
    return {
        lines: chosen.map(({book, typed}) => ({item: book.id, quantity: parse_copies(typed) ?? 0, ...cost_of(book) !== book.cost && {cost: cost_of(book)}})).filter(line => line.quantity > 0),
        is_valid: chosen.every(line => copies_within(Infinity, line.typed) !== undefined && is_priced(line.book)),
        has_open_scan,
        variant_of: (item: number) => edition_label(chosen.find(line => line.book.id === item)?.book ?? {}),
        /** Empties the list. The result puts the books back. */
        take: () => {
            setChosen([]);
            setPrices({});
            return () => {
                for (const {book, typed} of chosen) add(book, parse_copies(typed) ?? 0);
                setPrices(later => ({...prices, ...later}));
            };
        },
        card: (
            <Card>
                <BookFinder add={book => { if (!locked) add(book, 1); }} set_open={setOpenScan} />
                {chosen.length > 0 && (
                    <ul class="returned">
                        {chosen.map(({book, typed}) => <CopiesLine key={book.id} item={book.id} title={full_title(book)} most={can_wait && book.arrives !== 'never' ? Infinity : book.stock} typed={typed} locked={locked}
                            hint={`${t.fields.stock}: ${count_text(book.stock)} · ${price(book.cost)}${book.arrives === 'never' ? ` · ${t.waiting.never}` : ''}`} change={text => set(book, () => text)}>
                            {can_lower && <Field name={`cost-${book.id}`} label={texts.lower_price} value={prices[book.id] ?? ''} inputMode="decimal" locked={locked}
                                problem={is_priced(book) ? undefined : texts.bad_price(price_text(book.cost))} change={text => setPrices({...prices, [book.id]: text})} />}
                        </CopiesLine>)}
                    </ul>
                )}
            </Card>
        ),
    };
}
