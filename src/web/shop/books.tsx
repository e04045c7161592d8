/** The catalogue and the page of a book. */
import {useEffect, useLayoutEffect, useRef, useState} from 'preact/hooks';
import {useAnswer} from '../common/answer';
import type {Book} from '../common/api';
import {Cover} from './cover';
import {Heading, Stepper, Trouble} from './parts';
import {Options, request} from '../common/request';
import {keep, kept, link, route, useKept} from './route';
import {price} from '../common/settings';
import {add_to_cart, cart, set_quantity} from './stored';
import {t} from './texts';

/** The beginning of a list. */
interface List<T> { items: T[]; has_more: boolean }

const page_books = 48;
const page_topics = 200;
/** The shop refuses a larger `limit`. */
const limit_max = 1000;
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
                ? <Stepper title={book.title} quantity={quantity} most={book.stock} change={next => set_quantity(book.id, next)} />
                : (
                    <button type="button" class={main ? 'button main' : 'button compact'} disabled={book.stock === 0}
                        aria-label={`${t.add}: ${book.title}`}
                        onClick={() => add_to_cart({item: book.id, title: book.title, cost: book.cost, quantity: 1})}>
                        {t.add}
                    </button>
                )}
        </div>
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
                    <p class="book-facts"><span class="number">{price(book.cost)}</span><Stock stock={book.stock} /></p>
                    <AddButton book={book} />
                </li>
            ))}
        </ul>
    );
}

/** Reads as many items as the `limit` in `path` says, in several requests if necessary. */
async function read_list<T>(name: string, path: string, options: Options): Promise<List<T>> {
    const address = new URL(path, location.href);
    const wanted = Number(address.searchParams.get('limit'));
    const items: T[] = [];
    for (;;) {
        address.searchParams.set('limit', String(Math.min(wanted - items.length, limit_max)));
        const page = await request<Record<string, unknown>>(address.href, options);
        items.push(...page[name] as T[]);
        if (page['next'] === null || items.length >= wanted) return {items, has_more: page['next'] !== null};
        address.searchParams.set('after', String(page['next']));
    }
}

/** A list that grows by `step` items on request. The browser's history keeps its length. */
function useList<T>(name: 'books' | 'topics', step: number, filter: Record<string, string> = {}) {
    const [, redraw] = useState({});
    const wanted = kept<number>(`${name} wanted`) ?? step;
    const answer = useAnswer(`v1/${name}?${new URLSearchParams({limit: String(wanted), ...filter})}`, (path, options) => read_list<T>(name, path, options));
    const list = useKept(name, answer);
    const show_more = () => {
        keep(`${name} wanted`, list!.items.length + step);
        redraw({});
    };
    return {...answer, list, show_more};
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
                {chip(t.all_books, location.pathname, all)}
                {topics.map(topic => chip(topic, link({topic}), topic === chosen))}
                {list?.has_more && <li key="more"><button type="button" class="button" onClick={show_more}>{t.more_topics}</button></li>}
            </ul>
        </nav>
    );
}

export function Catalogue({topic, words}: {topic: string | null; words: string | null}) {
    const {list, show_more, refused, trouble} = useList<Book>('books', page_books, {...topic && {topic}, ...words && {q: words}});
    useLayoutEffect(() => {
        // After Back, the keyboard continues at the book that was opened.
        const followed = [...document.querySelectorAll<HTMLAnchorElement>('.book-link')].find(anchor => anchor.search === kept('followed'));
        followed?.focus({preventScroll: true});
    }, [route.value]);
    const is_long = list !== undefined && list.items.length >= page_books;
    return (
        <>
            <Topics chosen={topic} all={!topic && !words} />
            <Heading unseen={!words}>{words ? t.found(words) : topic ?? t.all_books}</Heading>
            <Trouble shown={trouble} />
            {refused && <p role="alert">{refused.detail}</p>}
            <Books books={list?.items ?? []} />
            {list?.items.length === 0 && <p class="empty">{words ? t.nothing_found : t.no_books}</p>}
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
                    <p class="price number">{price(book.cost)}</p>
                    <p><Stock stock={book.stock} /></p>
                    <div class="actions">
                        <AddButton book={book} main />
                        <ToCart />
                    </div>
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
