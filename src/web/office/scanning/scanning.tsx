/** The scanner's field and the list of scanned books. reader.ts hands each scan to that field. */
import {ComponentChildren} from 'preact';
import {useEffect, useLayoutEffect, useRef, useState} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Book} from '../../common/api';
import {edition_label, full_title} from '../../common/order';
import {Notice} from '../../common/parts';
import {link} from '../../common/route';
import {price} from '../../common/settings';
import {is_special_copy} from './codes';
import {NewBook, NewBooks} from './new_books';
import {parse_copies, parse_isbn} from '../base/numbers';
import {BookName, Explained, focus_scanner} from '../base/parts';
import {card_name} from '../base/gift_cards';
import {Line, ScanList, StockList, book_of, is_mistyped, scan_lists} from './scans';
import {staff_request} from '../base/session';
import {t} from '../base/texts';

/** A scanner types faster. */
const typing_pause_ms = 300;
/** Shorter numbers are titles, such as 1984. */
const is_barcode = (text: string) => /^[\d -]{8,}x?$/i.test(text);

const adds_books = (list: ScanList) => list === scan_lists.delivery || list === scan_lists.order;

/** The shop lacks this barcode, which is no misread ISBN. */
const is_addable = ({code, books}: Line) => books?.length === 0 && (parse_isbn(code) !== undefined || /^(?!\d{10}$|97[89]\d{10})\d{8,18}$/.test(code));

/** For books without a barcode. The staff's list of hidden books has the goods. */
function Matches({words, kind, choose}: {words: string; kind: string; choose: (book: Book) => void}) {
    const path = `v1/books?${new URLSearchParams({q: words, sort: 'relevance', limit: '6'})}`, {value: shown, refused, trouble} = useAnswer<{books: Book[]}>(path);
    const hidden = useAnswer<{books: Book[]}>(kind === 'order' || kind === 'picks' ? null : `${path}&listed=false`, staff_request).value?.books ?? [];
    const value = shown && {books: [...shown.books, ...hidden.filter(book => book.listed !== false && (kind === 'counter' || !book.untracked))]};
    if (trouble) return <Notice kind="warn">{t.trouble}</Notice>;
    if (value?.books.length === 0) return <p role="alert">{t.nothing_found_for(words)}</p>;
    return (
        <div class="matches">
            <Explained problem={refused} />
            {value?.books.map(book => (
                <button key={book.id} type="button" class="button" data-question onClick={() => choose(book)}>
                    {[full_title(book), book.authors?.[0], book.sku, price(book.cost)].filter(Boolean).join(' · ')}
                </button>
            ))}
        </div>
    );
}

/** This is no form, because it may be part of one. */
export function Scanner({list}: {list: ScanList}) {
    // The field is read and emptied at once, not by way of a redraw: the next scan may follow within a millisecond.
    const submit = (event: Event) => {
        event.preventDefault();
        const field = (event.currentTarget as Element).parentElement!.querySelector('input')!;
        const code = field.value.trim();
        field.value = '';
        if (code) list.scan(code, event.isTrusted); // reader.ts makes the event of a scan
    };
    return (
        <div class="scanner">
            <label for="scan">{t.scan}</label>
            <div class="joined">
                <input id="scan" class="field" data-scanner autocomplete="off" enterkeyhint="enter" maxLength={100} placeholder={t.scan_hint}
                    onKeyDown={event => { if (event.key === 'Enter' && !event.isComposing) submit(event); }} />
                <button type="button" class="button" onClick={submit}>{t.enter}</button>
            </div>
        </div>
    );
}

function Copies({list, line}: {list: ScanList; line: Line}) {
    const [typed, setTyped] = useState<string>();
    const least = list.kind === 'count' ? 0 : 1, before = useRef(line.copies);
    useEffect(() => { // a sale's total follows a typed number, also while its field keeps the focus
        const copies = parse_copies(typed ?? '');
        if (copies === undefined || copies < least || list instanceof StockList) return;
        const timer = setTimeout(() => list.edit(line.id, {copies, mistyped: undefined}), typing_pause_ms);
        return () => clearTimeout(timer);
    }, [typed]);
    const commit = (field: HTMLInputElement) => {
        const copies = parse_copies(field.value);
        if (copies === undefined || copies < least) {
            list.edit(line.id, {copies: before.current, mistyped: field.value.trim()});
        } else if (copies !== line.copies || is_mistyped(line)) {
            list.edit(line.id, {copies, mistyped: undefined});
        }
        field.value = line.mistyped ?? String(line.copies);
        setTyped(undefined);
    };
    const step = (change: number) => list.edit(line.id, {copies: line.copies + change, mistyped: undefined});
    return (
        <div class="copies" role="group" aria-label={`${t.how_many}: ${book_of(line)?.title ?? line.code}`}>
            <button type="button" aria-label={t.fewer} disabled={line.copies <= least} onClick={() => step(-1)}>−</button>
            <input class="number" inputMode="numeric" autocomplete="off" aria-label={t.how_many}
                value={typed ?? line.mistyped ?? line.copies} aria-invalid={is_mistyped(line)}
                onFocus={event => { before.current = line.copies; event.currentTarget.select(); }} onInput={event => setTyped(event.currentTarget.value)}
                onBlur={event => commit(event.currentTarget)} onKeyDown={event => { if (event.key === 'Enter') { event.preventDefault(); focus_scanner(); } }} />
            <button type="button" aria-label={t.another} onClick={() => step(1)}>+</button>
        </div>
    );
}

/** A line whose book is not known yet. */
function Question({list, line, adding}: ListProps & {line: Line}) {
    const {id, code, books} = line;
    if (!books) return <div><p class="number">{code}</p><p class="soft small">{t.looking_up}</p></div>;
    const add_book = <a class="button" href={link({new: '', ...parse_isbn(code) && {isbn: code}, from: list.kind})}>{parse_isbn(code) ? t.add_this : t.add_book}</a>;
    if (books.length > 0) {
        return (
            <div class="question">
                <p><strong>{books[0]!.title}</strong><br />{books.length > 1 ? t.which_variant : t.only_special}</p>
                <div class="buttons">
                    {books.map(book => (
                        <button key={book.id} type="button" class="button" data-question onClick={() => list.choose(id, book)}>
                            {[edition_label(book) || t.plain_variant, book.sku, price(book.cost)].filter(Boolean).join(' · ')}
                        </button>
                    ))}
                    {books.every(is_special_copy) && add_book}
                </div>
            </div>
        );
    }
    if (line.last4) return <div class="question"><strong>{card_name(line)}</strong></div>;
    if (!is_barcode(code)) {
        const found = line.is_typed ? <Matches words={code} kind={list.kind} choose={book => list.choose(id, book)} /> : <p role="alert">{t.unknown_scan}</p>;
        return <div class="question"><strong class="number">{code}</strong>{found}{add_book}</div>;
    }
    if (adding && is_addable(line)) return <div class="question"><p><strong class="number">{code}</strong><br />{t.counter.unknown_code}</p></div>;
    return (
        <div class="question">
            <p><strong class="number">{code}</strong><br />{parse_isbn(code) ? t.unknown_isbn : t.bad_scan}</p>
            {parse_isbn(code) && (adds_books(list) ? <NewBook isbn={code} from={list.kind} /> : add_book)}
        </div>
    );
}

/** `details` draws what a page adds to a line whose book is known, `adding` a form for an unknown barcode,
 *  and `terms` the fields that appear for both known and new books. */
interface ListProps {
    list: ScanList;
    details?: (line: Line, book: Book) => ComponentChildren;
    adding?: (line: Line) => ComponentChildren;
    terms?: (line: Line) => ComponentChildren;
}

function ScannedLine({list, line, details, adding, terms}: ListProps & {line: Line}) {
    const book = book_of(line), more = book && details?.(line, book);
    return (
        <li class={line.books && !book ? 'open' : ''}>
            {book ? <BookName book={book} /> : <Question list={list} line={line} adding={adding} />}
            {list !== scan_lists.picks && <Copies list={list} line={line} />}
            <button type="button" class="remove" aria-label={`${t.remove}: ${book?.title ?? line.code}`} title={t.remove} onClick={() => list.remove(line.id)}>×</button>
            {more && <div class="stack line-details">{more}</div>}
            {adding && is_addable(line) && <div class="line-details">{adding(line)}</div>}
            {terms && (book ? !book.untracked : line.books && parse_isbn(line.code)) && <div class="line-details">{terms(line)}</div>}
        </li>
    );
}

function Lines({list, ...drawn}: ListProps) {
    const {lines} = list.state.use();
    useLayoutEffect(() => list.resume(), []);
    return lines.length > 0 && <ul class="card scanned">{lines.map(line => <ScannedLine key={line.id} list={list} line={line} {...drawn} />)}</ul>;
}

/** `children` stand between the field and the list. */
export function ScannedBooks({list, children, ...drawn}: ListProps & {children?: ComponentChildren}) {
    useLayoutEffect(focus_scanner, []);
    return <><div class="card padded"><Scanner list={list} /></div><Explained problem={list.report.use().problem} />{children}{adds_books(list) && <NewBooks list={list} />}<Lines list={list} {...drawn} /></>;
}

export function ClearButton({list, label = t.clear, question = t.really_clear}: {list: ScanList; label?: string; question?: string}) {
    const {lines, form} = list.state.use();
    return (lines.length > 0 || form) && <button type="button" class="button quiet" onClick={() => { if (confirm(question)) list.clear(); }}>{label}</button>;
}

/** Hands each book on as soon as it is known. */
export function BookFinder({add}: {add: (book: Book) => void}) {
    const list = scan_lists.picks, found = list.state.use().lines.filter(book_of).at(-1);
    useLayoutEffect(() => {
        if (!found) return;
        add(book_of(found)!);
        list.remove(found.id);
    }, [found]);
    return <><Scanner list={list} /><Lines list={list} /></>;
}
