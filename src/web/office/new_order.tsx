/** An order that the staff takes on the telephone or at the counter. */
import {useEffect, useState} from 'preact/hooks';
import type {Book, CheckoutChoices, Quote} from '../common/api';
import {is_country} from '../common/customer';
import {edition_label, full_title} from '../common/order';
import {Notice} from '../common/parts';
import {go, link} from '../common/route';
import {locale, price} from '../common/settings';
import {act, forget_result, useAction} from './actions';
import {books_with_sku, is_special_copy} from './codes';
import {count_text, parse_copies, parse_isbn, parse_price, price_text} from './numbers';
import {Bill, Choice, CopiesLine, OrderProblem, Trouble, copies_within, delivery_label, useChecked, useFresh} from './order_parts';
import {Card, Field, PageHead} from './parts';
import {address_parts, usePerson} from './person';
import {persist, staff_request} from './session';
import {t} from './texts';

const subject = 'new order';
const texts = t.orders.entering;

/** A scan adds its book at once, unless several have the ISBN, or a used or signed copy has it. This is no form, because it may be part of one. */
export function BookFinder({add}: {add: (book: Book) => void}) {
    const [found, setFound] = useState<{words: string; books: Book[]}>();
    const submit = async (event: Event) => {
        event.preventDefault();
        const field = (event.currentTarget as Element).parentElement!.querySelector('input')!, words = field.value.trim(), isbn = parse_isbn(words);
        field.value = '';
        if (!words) return;
        const query = new URLSearchParams(isbn ? {isbn} : {q: words, sort: 'relevance', limit: '6'});
        const [own, {books}] = await Promise.all([
            persist(() => books_with_sku(words)).catch(() => []),
            persist(() => staff_request<{books: Book[]}>(`v1/books?${query}`)).catch(() => ({books: []})),
        ]);
        if (own[0] && !(isbn && books.length > 0)) add(own[0]);
        else if (isbn && books.length === 1 && !is_special_copy(books[0]!)) add(books[0]!);
        else setFound({words, books});
    };
    return (
        <div class="scanner">
            <label for="scan">{t.scan}</label>
            <div class="joined">
                <input id="scan" class="field" data-scanner autocomplete="off" maxLength={100} placeholder={t.scan_hint} enterkeyhint="search" onKeyDown={event => { if (event.key === 'Enter' && !event.isComposing) void submit(event); }} />
                <button type="button" class="button" onClick={submit}>{t.enter}</button>
            </div>
            {found && (
                <div class="matches">
                    {found.books.length === 0 && <Notice kind="warn">{t.nothing_found_for(found.words)}</Notice>}
                    {found.books.map(book => (
                        <button key={book.id} type="button" class="button" onClick={() => { add(book); setFound(undefined); }}>
                            {[full_title(book), book.authors?.[0], book.sku, price(book.cost)].filter(Boolean).join(' · ')}
                        </button>
                    ))}
                </div>
            )}
        </div>
    );
}

/** The chosen books, with the copies as they are typed. A book with 0 copies stays in the list, and is not ordered. `can_lower`: the shop takes a lower price. */
function useLines(locked: boolean, can_lower: boolean) {
    const [prices, setPrices] = useState<Record<number, string>>({});
    const cost_of = (book: Book) => prices[book.id]?.trim() ? parse_price(prices[book.id]!) : book.cost;
    const is_priced = (book: Book) => (cost_of(book) ?? Infinity) <= book.cost;
    const [chosen, setChosen] = useState<{book: Book; typed: string}[]>([]);
    const set = (book: Book, next: (typed: string) => string) => setChosen(all => all.some(line => line.book.id === book.id)
        ? all.map(line => line.book.id === book.id ? {book, typed: next(line.typed)} : line) : [...all, {book, typed: next('0')}]);
    return {
        lines: chosen.map(({book, typed}) => ({item: book.id, quantity: parse_copies(typed) ?? 0, ...cost_of(book) !== book.cost && {cost: cost_of(book)}})).filter(line => line.quantity > 0),
        is_valid: chosen.every(line => copies_within(Infinity, line.typed) !== undefined && is_priced(line.book)),
        variant_of: (item: number) => edition_label(chosen.find(line => line.book.id === item)?.book ?? {}),
        card: (
            <Card>
                <BookFinder add={book => { if (!locked) set(book, typed => String((parse_copies(typed) ?? 0) + 1)); }} />
                {chosen.length > 0 && (
                    <ul class="returned">
                        {chosen.map(({book, typed}) => <CopiesLine key={book.id} item={book.id} title={full_title(book)} most={book.stock} typed={typed} locked={locked}
                            hint={`${t.fields.stock}: ${count_text(book.stock)} · ${price(book.cost)}`} change={text => set(book, () => text)}>
                            {can_lower && <Field name={`cost-${book.id}`} label={texts.lower_price} value={prices[book.id] ?? ''} inputMode="decimal" locked={locked}
                                problem={is_priced(book) ? undefined : texts.bad_price(price_text(book.cost))} change={text => setPrices({...prices, [book.id]: text})} />}
                        </CopiesLine>)}
                    </ul>
                )}
            </Card>
        ),
    };
}

export function NewOrderPage({offered: {deliveries, tax_by_address, staff_payments}}: {offered: CheckoutChoices}) {
    const {sent, result} = useAction(subject), locked = Boolean(sent);
    const {lines, is_valid, variant_of, card} = useLines(locked, staff_payments !== undefined);
    const [delivery, setDelivery] = useState((deliveries.find(offer => offer.countries.length === 0) ?? deliveries[0])?.name ?? '');
    const countries = deliveries.filter(({name}) => name === delivery).flatMap(offer => offer.countries), is_sent = countries.length > 0;
    const home = new Intl.Locale(locale).maximize().region ?? '';
    const person = usePerson(['name', 'email', 'phone', ...is_sent ? address_parts : [], 'note'],
        {country: countries.includes(home) ? home : countries.find(is_country)}, is_sent ? 'address' : 'nothing');
    const place = {country: person.country, ...tax_by_address && {state: person.value('state'), postal_code: person.value('postal_code')}};
    const asked = {lines: lines.map(({item, quantity}) => ({item, quantity})), delivery, ...is_sent && place};
    const can_ask = lines.length > 0 && (!is_sent || (is_country(person.country) && !person.lacks_state));
    const is_lowered = lines.some(line => 'cost' in line); // a quote knows only the shop's prices
    const answer = useFresh(can_ask ? JSON.stringify(asked) : null, options => staff_request<Quote>('v1/quotes', {...options, method: 'POST', body: asked}));
    const quote = can_ask ? answer.value : undefined;
    const {checked, submit} = useChecked(is_valid && person.is_valid && answer.current, () => act(subject, {
        name: 'enter', method: 'POST', path: 'v1/checkouts', expected: 'order',
        body: {lines, delivery, payment: 'later', expected_total: is_lowered ? undefined : quote!.total, customer: person.body()},
    }));
    useEffect(() => { if (result?.answer) go(link({order: Number(result.answer['order'])}), {replace: true}); }, [result]);
    useEffect(() => () => forget_result(subject), []);
    const labels = Object.fromEntries(deliveries.map(({name, label, countries: served}) => [name, label ?? delivery_label(name, served.length === 0)]));
    return (
        <div class="narrow">
            <PageHead title={texts.title} hint={texts.hint} />
            <div class="stack action">
                {card}
                <Card>
                    <Choice name="delivery" label={t.orders.facts.delivery} options={labels} value={delivery} change={setDelivery} locked={locked} />
                    <p class="soft small">{!is_sent && texts.anonymous} {texts.no_email}</p>
                    {person.fields(checked, locked)}
                </Card>
                {is_lowered && <p class="soft">{texts.total_follows}</p>}
                {quote && !is_lowered && <section class={answer.current ? 'card' : 'card outdated'}><Bill {...quote} lines={quote.lines.map(line => ({...line, variant: variant_of(line.item)}))} /></section>}
                {can_ask && (answer.refused || answer.trouble) ? <Trouble {...answer} /> : <OrderProblem problem={result?.problem} />}
                <div class="buttons">
                    <button type="button" class="button main" aria-disabled={locked || !answer.current} onClick={submit}>{locked ? t.saving : texts.button}</button>
                </div>
            </div>
        </div>
    );
}
