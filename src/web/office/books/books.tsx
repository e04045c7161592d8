/** Lists of books: all, and those that a search and the filters find. */
import {ComponentChildren} from 'preact';
import {useEffect, useState} from 'preact/hooks';
import type {Book} from '../../common/api';
import {read_list, useList} from '../../common/list';
import {Notice} from '../../common/parts';
import {link} from '../../common/route';
import {price} from '../../common/settings';
import {books_with_sku} from '../scanning/codes';
import {Filter, SupplierFilter, TopicFilter, filter_in, set_filter} from '../base/filters';
import {count_text, parse_isbn} from '../base/numbers';
import {BookName, Explained, HiddenCovers, More, PageHead} from '../base/parts';
import {staff_request} from '../base/session';
import {t} from '../base/texts';

const page_books = 50;
const search_pause_ms = 150;
const usual_stock_limit = 2;

/** A look-up by ISBN or SKU finds unlisted books and goods, too. It takes no other parameter. */
function useBooks(filter: Record<string, string>) {
    return useList<Book>('books', page_books, filter, async (path, options) => {
        const [with_sku, found] = await Promise.all([
            books_with_sku(filter['q'] ?? '', options),
            filter['isbn'] ? staff_request<{books: Book[]}>(`v1/books?isbn=${filter['isbn']}`, options).then(({books}) => ({items: books, has_more: false}))
                : read_list<Book>('books', path, options, staff_request),
        ]);
        return {...found, items: [...with_sku, ...found.items.filter(({id}) => id !== with_sku[0]?.id)]};
    });
}

function BookTable({filter, empty}: {filter: Record<string, string>; empty: ComponentChildren}) {
    const {list, show_more, refused, trouble} = useBooks(filter);
    return (
        <>
            {trouble && <Notice kind="warn">{t.trouble}</Notice>}
            <Explained problem={refused} />
            <HiddenCovers covers={list?.items.map(book => book.cover) ?? []} />
            {list?.corrected && <p class="remark soft" role="status">{t.corrected(list.corrected)}</p>}
            {list?.items.length === 0 && <div class="empty">{empty}</div>}
            {list && list.items.length > 0 && (
                <table class="books">
                    <thead>
                        <tr><th>{t.book}</th><th class="wide">{t.fields.topic}</th><th class="amount">{t.fields.cost}</th><th class="amount">{t.fields.stock}</th></tr>
                    </thead>
                    <tbody>
                        {list.items.map(book => (
                            <tr key={book.id}>
                                <td><BookName book={book} /></td>
                                <td class="wide soft">{book.topic}</td>
                                <td class="amount">{price(book.cost)}</td>
                                <td class="amount">
                                    {book.untracked ? <span class="plain">–</span>
                                        : <span class={book.stock === 0 ? 'pill bad' : book.stock <= usual_stock_limit ? 'pill warn' : 'plain'}>{count_text(book.stock)}</span>}
                                    {book.waiting ? <p class="soft small wide">{t.waiting.awaited(count_text(book.waiting))}</p> : null}
                                </td>
                            </tr>
                        ))}
                    </tbody>
                </table>
            )}
            <More shown={list?.has_more} more={show_more} />
        </>
    );
}

const stock_filters: Record<string, Record<string, string>> = {
    some: {in_stock: 'true'}, low: {in_stock: 'true', stock_max: String(usual_stock_limit)}, none: {stock_max: '0'},
};

function Search({words}: {words: string}) {
    const [typed, setTyped] = useState(words);
    useEffect(() => setTyped(now => now.trim() === words ? now : words), [words]);
    useEffect(() => {
        if (typed.trim() === words) return;
        const timer = setTimeout(() => set_filter({q: typed.trim()}, {books: ''}), search_pause_ms);
        return () => clearTimeout(timer);
    }, [typed]);
    // Enter selects the text, so that the next scan replaces it.
    return (
        <form role="search" onSubmit={event => { event.preventDefault(); event.currentTarget.querySelector('input')!.select(); }}>
            <input class="field" type="search" data-scanner maxLength={100} aria-label={t.search} placeholder={t.search} value={typed}
                onInput={event => setTyped(event.currentTarget.value)} />
        </form>
    );
}

export function BooksPage({query}: {query: URLSearchParams}) {
    const words = query.get('q') ?? '', unlisted = query.has('unlisted'), isbn = parse_isbn(words), {all, stocks, sorts} = t.filters;
    const filter = {...filter_in(query, 'topic', 'supplier'), ...stock_filters[query.get('stock') ?? '']}, usual_sort = words ? 'relevance' : 'title';
    const asked = {sort: usual_sort, ...filter_in(query, 'q', 'sort'), ...filter, ...unlisted && {listed: 'false'}};
    const tab = (more: Record<string, string>) => link({books: '', ...filter_in(query, 'q', 'stock', 'topic', 'supplier', 'sort'), ...more});
    const empty = isbn ? <><p>{t.unknown_isbn}</p><a class="button" href={link({new: '', isbn})}>{t.add_this}</a></>
        : <p>{Object.keys(filter).length > 0 ? t.filters.nothing : words ? t.nothing_found : unlisted ? t.none_unlisted : t.no_books}</p>;
    return (
        <>
            <PageHead title={t.books}>
                <a class="button" href="?upload">{t.upload}</a>
                <a class="button main" href="?new">{t.add_book}</a>
            </PageHead>
            <section class="card">
                <div class="tools">
                    <Search words={words} />
                    <div class="tabs">
                        <a href={tab({})} aria-current={!unlisted}>{t.listed}</a>
                        <a href={tab({unlisted: ''})} aria-current={unlisted}>{t.not_online}</a>
                    </div>
                    <div class="filters">
                        <Filter name="stock" label={t.fields.stock} options={[['', all], ...Object.entries(stocks)]} />
                        <TopicFilter />
                        <SupplierFilter />
                        <Filter name="sort" label={t.filters.sort} options={[['', words ? t.filters.relevance : sorts.title], ...Object.entries(sorts).filter(([name]) => name !== usual_sort)]} />
                    </div>
                </div>
                <BookTable filter={isbn ? {isbn, q: words} : asked} empty={empty} />
            </section>
        </>
    );
}
