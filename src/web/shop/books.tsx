/** The catalogue and the page of a book. */
import {useEffect, useLayoutEffect, useRef} from 'preact/hooks';
import {useAnswer} from '../common/answer';
import type {Book} from '../common/api';
import {Cover} from '../common/cover';
import {List, read_list, useList} from '../common/list';
import {full_title} from '../common/order';
import {Heading, Notice} from '../common/parts';
import {Stepper, Trouble} from './parts';
import {Options, Refusal} from '../common/request';
import {go, kept, link, route, useKept} from '../common/route';
import {price} from '../common/settings';
import {available} from './ordering';
import {add_to_cart, cart, set_quantity} from './stored';
import {t} from './texts';

const page_books = 48;
const page_topics = 200;
/** Below this, the page tells how many copies are left. */
const few = 6;

function Stock({stock}: {stock: number}) {
    if (stock === 0) return <span class="stock none">{t.sold_out}</span>;
    if (stock < few) return <span class="stock low">{t.few_left(stock)}</span>;
    return <span class="stock">{t.in_stock}</span>;
}

/** Becomes a stepper when the book is in the cart. */
function AddButton({book, main = false}: {book: Book; main?: boolean}) {
    const quantity = cart.use().lines.find(line => line.item === book.id)?.quantity ?? 0;
    const place = useRef<HTMLDivElement>(null);
    const was_in_cart = useRef(quantity > 0);
    useEffect(() => {
        // The button that was pressed is gone; the keyboard continues with the one in its place.
        if (was_in_cart.current !== quantity > 0 && document.activeElement === document.body)
            place.current!.querySelector<HTMLElement>('button:last-of-type')!.focus();
        was_in_cart.current = quantity > 0;
    }, [quantity]);
    return (
        <div ref={place} class="add">
            {quantity > 0
                ? <Stepper title={full_title(book)} quantity={quantity} most={available(book)} change={next => set_quantity(book.id, next)} />
                : (
                    <button type="button" class={main ? 'button main' : 'button compact'} disabled={available(book) === 0}
                        aria-label={`${t.add}: ${full_title(book)}`}
                        onClick={() => add_to_cart({item: book.id, title: book.title, variant: book.variant, cost: book.cost, quantity: 1})}>
                        {t.add}
                    </button>
                )}
        </div>
    );
}

function Byline({book: {authors = [], variant}}: {book: Book}) {
    const text = [authors.join(', '), variant].filter(Boolean).join(' · ');
    return text ? <p class="byline soft">{text}</p> : null;
}

function Details({book}: {book: Book}) {
    const given = (['publisher', 'published', 'isbn'] as const).filter(name => book[name]);
    return (
        <>
            {book.description && <p class="description">{book.description}</p>}
            {given.length > 0 && <dl class="details small">{given.map(name => <div key={name}><dt class="soft">{t[name]}</dt><dd>{book[name]}</dd></div>)}</dl>}
        </>
    );
}

function Books({books}: {books: Book[]}) {
    return (
        <ul class="books">
            {books.map(book => (
                <li key={book.id} class="book">
                    <a href={link({book: book.id})} class="book-link">
                        <Cover {...book} />
                        <h2 class="book-title">{book.title}</h2>
                    </a>
                    <Byline book={book} />
                    <p class="book-facts"><span class="number">{price(book.cost)}</span><Stock stock={available(book)} /></p>
                    <AddButton book={book} />
                </li>
            ))}
        </ul>
    );
}

/** Below feature level 7 the shop answers 503 to `sort` and `in_stock`, and a frontend of an earlier release answers 400.
 *  The page then shows the plain list. */
async function read_books(path: string, options: Options): Promise<List<Book>> {
    const plain = new URL(path, location.href);
    const [sort, in_stock] = ['sort', 'in_stock'].map(name => plain.searchParams.get(name));
    try {
        return await read_list('books', path, options);
    } catch (failure) {
        if (!(sort || in_stock) || !(failure instanceof Refusal) || ![400, 503].includes(failure.status)) throw failure;
    }
    plain.searchParams.delete('sort');
    plain.searchParams.delete('in_stock');
    const list = await read_list<Book>('books', plain.href, options);
    return {...list, items: list.items.filter(book => !in_stock || book.stock > 0), unsorted: true};
}

/** The address of a list. It keeps the present order and "in stock only". Empty values are left out. */
export function list_link(parameters: Record<string, string | null>) {
    const all = {sort: route.value.get('sort'), in_stock: route.value.get('in_stock'), ...parameters};
    const given = Object.entries(all).filter((entry): entry is [string, string] => Boolean(entry[1]));
    return given.length > 0 ? link(Object.fromEntries(given)) : location.pathname;
}

const sorts = ['title', 'price', 'newest'] as const;

function Choices({query}: {query: URLSearchParams}) {
    const choose = (choice: Record<string, string>) => go(list_link({topic: query.get('topic'), q: query.get('q'), ...choice}), {replace: true});
    return (
        <div class="choices">
            <label><input type="checkbox" checked={query.has('in_stock')} onChange={event => choose({in_stock: event.currentTarget.checked ? 'true' : ''})} />{t.in_stock_only}</label>
            <select class="field" aria-label={t.sort} value={sorts.find(sort => sort === query.get('sort')) ?? ''} onChange={event => choose({sort: event.currentTarget.value})}>
                <option value="">{query.get('q') ? t.sorts.relevance : t.sorts.id}</option>
                {sorts.map(sort => <option key={sort} value={sort}>{t.sorts[sort]}</option>)}
            </select>
        </div>
    );
}

/** As listed last, so that the list is there at once on the next page. */
let last_topics: List<string> = {items: [], has_more: false};

function Topics({chosen, all}: {chosen: string | null; all: boolean}) {
    const {list, show_more} = useList<string>('topics', page_topics);
    last_topics = list ?? last_topics;
    const topics = [...last_topics.items].sort((a, b) => a.localeCompare(b));
    if (chosen && !topics.includes(chosen)) topics.unshift(chosen);
    const box = useRef<HTMLUListElement>(null);
    useLayoutEffect(() => {
        // Not scrollIntoView(), which would also move the page.
        const current = box.current?.querySelector<HTMLElement>('[aria-current]');
        if (current) box.current!.scrollTo(current.offsetLeft - (box.current!.clientWidth - current.offsetWidth) / 2, current.offsetTop - current.offsetHeight);
    }, [chosen, topics.indexOf(chosen ?? ''), topics.length < 2]);
    if (topics.length < 2) return null;
    const chip = (label: string, address: string, current: boolean) =>
        <li key={address}><a class="chip" href={address} aria-current={current ? 'page' : undefined}>{label}</a></li>;
    return (
        <nav aria-label={t.topics}>
            <ul ref={box} class="topics">
                {chip(t.all_books, list_link({}), all)}
                {topics.map(topic => chip(topic, list_link({topic}), topic === chosen))}
                {list?.has_more && <li key="more"><button type="button" class="button" onClick={show_more}>{t.more_topics}</button></li>}
            </ul>
        </nav>
    );
}

export function Catalogue({query}: {query: URLSearchParams}) {
    const topic = query.get('topic'), words = query.get('q');
    const chosen_sort = sorts.find(sort => sort === query.get('sort'));
    const sort = chosen_sort ?? (words && 'relevance');
    const filter = {...topic && {topic}, ...words && {q: words}, ...sort && {sort}, ...query.has('in_stock') && {in_stock: 'true'}};
    const {list, show_more, refused, trouble} = useList('books', page_books, filter, read_books);
    useLayoutEffect(() => {
        // After Back, the keyboard continues at the book that was opened.
        const followed = [...document.querySelectorAll<HTMLAnchorElement>('.book-link')].find(anchor => anchor.search === kept('followed'));
        followed?.focus({preventScroll: true});
    }, [route.value]);
    const is_long = list !== undefined && list.items.length >= page_books;
    return (
        <>
            <Topics chosen={topic} all={!topic && !words} />
            <div class="list-head">
                <Heading>{words ? t.found(list?.words_used?.join(' ') ?? list?.corrected ?? words) : topic ?? t.all_books}</Heading>
                <Choices query={query} />
            </div>
            {words && list?.words_used && <p class="corrected soft" role="status">{t.words_dropped(words)}</p>}
            {words && list?.corrected && !list.words_used && <p class="corrected soft" role="status">{t.corrected(words)}</p>}
            {chosen_sort && list?.unsorted && <Notice kind="warn">{t.unsorted}</Notice>}
            <Trouble shown={trouble} />
            {refused && <p role="alert">{refused.detail}</p>}
            <Books books={list?.items ?? []} />
            {list?.items.length === 0 && !list.has_more && <p class="empty">{words ? t.nothing_found : t.no_books}</p>}
            {list?.has_more && <p class="more"><button type="button" class="button" onClick={show_more}>{t.more}</button></p>}
            <Trouble shown={trouble && is_long} />
        </>
    );
}

export function BookPage({id}: {id: string}) {
    const answer = useAnswer<Book>(`v1/books/${encodeURIComponent(id)}`);
    const {refused, trouble} = answer;
    const book = useKept('book', answer);
    const others = useKept('related', useAnswer<{books: Book[]}>(book ? `v1/books?${new URLSearchParams({topic: book.topic, limit: '7'})}` : null));
    if (refused) return <><Heading>{t.no_such_book}</Heading><p><a href={location.pathname}>{t.browse}</a></p></>;
    if (!book) return <Trouble shown={trouble} />;
    const related = others?.books.filter(other => other.id !== book.id).slice(0, 6) ?? [];
    return (
        <>
            <article class="book-page">
                <Cover {...book} />
                <div>
                    <p><a href={link({topic: book.topic})}>{book.topic}</a></p>
                    <Heading>{book.title}</Heading>
                    <Byline book={book} />
                    {book.listed === false ? <Notice kind="info">{t.not_for_sale}</Notice> : (
                        <>
                            <p class="price number">{price(book.cost)}</p>
                            <p><Stock stock={available(book)} /></p>
                            <div class="actions">
                                <AddButton book={book} main />
                                <ToCart />
                            </div>
                        </>
                    )}
                    <Details book={book} />
                    <Trouble shown={trouble} />
                </div>
            </article>
            {related.length > 0 && (
                <section class="related">
                    <h2>{t.more_of(book.topic)}</h2>
                    <Books books={related} />
                </section>
            )}
        </>
    );
}

function ToCart() {
    return cart.use().lines.length > 0 ? <a class="button main" href="?cart">{t.to_cart}</a> : null;
}
