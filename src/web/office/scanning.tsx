/** The pages for a delivery and for a shelf count. A barcode scanner acts as a keyboard: it types digits and Enter into
 *  whatever has the focus, so every field here passes an ISBN on to the list. */
import {useEffect, useLayoutEffect, useState} from 'preact/hooks';
import {useAnswer} from '../common/answer';
import type {Book} from '../common/api';
import {edition_label} from '../common/order';
import {Notice} from '../common/parts';
import {link} from '../common/route';
import {price} from '../common/settings';
import {is_special_copy} from './codes';
import {count_text, parse_copies, parse_isbn, split_scan} from './numbers';
import {BookName, Explained, Field, PageHead, focus_scanner} from './parts';
import {Line, ScanList, book_of, copies_in, is_mistyped, ready_lines} from './scans';
import {t} from './texts';
import {PutAside} from './waiting';

const copies_text = (lines: Line[]) => t.copies(copies_in(lines), count_text(copies_in(lines)));
/** Shorter numbers are titles, such as 1984. */
const is_barcode = (text: string) => /^[\d -]{8,}x?$/i.test(text);

/** For books without a barcode. */
function Matches({words, choose}: {words: string; choose: (book: Book) => void}) {
    const {value, refused, trouble} = useAnswer<{books: Book[]}>(`v1/books?${new URLSearchParams({q: words, sort: 'relevance', limit: '6'})}`);
    if (trouble) return <Notice kind="warn">{t.trouble}</Notice>;
    if (value?.books.length === 0) return <p role="alert">{t.nothing_found_for(words)}</p>;
    return (
        <div class="matches">
            <Explained problem={refused} />
            {value?.books.map(book => (
                <button key={book.id} type="button" class="button" onClick={() => choose(book)}>
                    {[book.title, edition_label(book), book.authors?.[0]].filter(Boolean).join(' · ')}
                </button>
            ))}
        </div>
    );
}

function Scanner({list}: {list: ScanList}) {
    useLayoutEffect(focus_scanner, []);
    // The field is read and emptied at once, not by way of a redraw: the next scan may follow within a millisecond.
    const submit = (event: SubmitEvent) => {
        event.preventDefault();
        const field = (event.currentTarget as HTMLFormElement).querySelector('input')!;
        const text = field.value.trim(), code = is_barcode(text) ? text : split_scan(text).isbn ?? text;
        field.value = '';
        if (code) list.scan(code);
    };
    return (
        <form class="card padded scanner" onSubmit={submit}>
            <label for="scan">{t.scan}</label>
            <div class="joined">
                <input id="scan" class="field" data-scanner autocomplete="off" enterkeyhint="enter" maxLength={100} placeholder={t.scan_hint} />
                <button class="button">{t.enter}</button>
            </div>
        </form>
    );
}

function Copies({list, line}: {list: ScanList; line: Line}) {
    const [typed, setTyped] = useState<string>();
    const least = list.kind === 'count' ? 0 : 1;
    const commit = (field: HTMLInputElement) => {
        const {rest, isbn} = split_scan(field.value);
        const copies = parse_copies(rest);
        const is_only_scan = is_barcode(rest) || (isbn !== undefined && rest === '');
        if (copies === undefined || copies < least) {
            if (!is_only_scan) list.edit(line.id, {mistyped: rest.trim()});
        } else if (copies !== line.copies || is_mistyped(line)) {
            list.edit(line.id, {copies, mistyped: undefined});
        }
        field.value = line.mistyped ?? String(line.copies);
        setTyped(undefined);
        if (isbn || is_barcode(rest)) list.scan(isbn ?? rest);
    };
    const step = (change: number) => list.edit(line.id, {copies: line.copies + change, mistyped: undefined});
    return (
        <div class="copies" role="group" aria-label={`${t.how_many}: ${book_of(line)?.title ?? line.code}`}>
            <button type="button" aria-label={t.fewer} disabled={line.copies <= least} onClick={() => step(-1)}>−</button>
            <input class="number" inputMode="numeric" autocomplete="off" aria-label={t.how_many}
                value={typed ?? line.mistyped ?? line.copies} aria-invalid={is_mistyped(line)}
                onFocus={event => event.currentTarget.select()} onInput={event => setTyped(event.currentTarget.value)}
                onBlur={event => commit(event.currentTarget)} onKeyDown={event => { if (event.key === 'Enter') { event.preventDefault(); focus_scanner(); } }} />
            <button type="button" aria-label={t.another} onClick={() => step(1)}>+</button>
        </div>
    );
}

/** A line whose book is not known yet. */
function Question({list, line: {id, code, books}}: {list: ScanList; line: Line}) {
    if (!books) return <div><p class="number">{code}</p><p class="soft small">{t.looking_up}</p></div>;
    const add_book = <a class="button" href={link({new: '', isbn: code, from: list.kind})}>{t.add_this}</a>;
    if (books.length > 0) {
        return (
            <div class="question">
                <p><strong>{books[0]!.title}</strong><br />{books.length > 1 ? t.which_variant : t.only_special}</p>
                <div class="buttons">
                    {books.map(book => (
                        <button key={book.id} type="button" class="button" onClick={() => list.choose(id, book)}>
                            {[edition_label(book) || t.plain_variant, book.sku, price(book.cost)].filter(Boolean).join(' · ')}
                        </button>
                    ))}
                    {books.every(is_special_copy) && add_book}
                </div>
            </div>
        );
    }
    if (!is_barcode(code)) return <div class="question"><strong class="number">{code}</strong><Matches words={code} choose={book => list.choose(id, book)} /></div>;
    return (
        <div class="question">
            <p><strong class="number">{code}</strong><br />{parse_isbn(code) ? t.unknown_isbn : t.bad_scan}</p>
            {parse_isbn(code) && add_book}
        </div>
    );
}

function ScannedLine({list, line}: {list: ScanList; line: Line}) {
    const book = book_of(line);
    return (
        <li class={line.books && !book ? 'open' : ''}>
            {book ? <BookName book={book} /> : <Question list={list} line={line} />}
            <Copies list={list} line={line} />
            <button type="button" class="remove" aria-label={`${t.remove}: ${book?.title ?? line.code}`} title={t.remove} onClick={() => list.remove(line.id)}>×</button>
        </li>
    );
}

function Summary({list}: {list: ScanList}) {
    const {lines, note, sent} = list.state.use();
    const ready = ready_lines(lines), texts = t[list.kind];
    const is_looking_up = lines.some(line => !line.books), mistyped = lines.find(is_mistyped);
    const take_scan = (event: KeyboardEvent) => {
        if (event.key !== 'Enter') return;
        event.preventDefault();
        const {rest, isbn} = split_scan((event.currentTarget as HTMLInputElement).value);
        list.change({note: rest});
        if (isbn) list.scan(isbn);
        focus_scanner();
    };
    const clear = () => { if (confirm(t.really_clear)) list.change({lines: [], note: ''}); };
    // Moving the focus commits a number of copies that is still being typed, and keeps a scanner's Enter off the button.
    const book = () => { focus_scanner(); list.book(); };
    return (
        <section class="card padded summary">
            <div><p class="figure number">{copies_text(ready)}</p><p class="soft">{t.of_books(ready.length)}</p></div>
            <Field name="note" label={texts.note} hint={t.note_hint} value={note} change={text => list.change({note: text})} onKeyDown={take_scan} />
            {!is_looking_up && ready.length < lines.length && <p class="small invalid">{t.lines_stay(lines.length - ready.length)}</p>}
            <button type="button" class="button main" aria-disabled={Boolean(sent) || is_looking_up || Boolean(mistyped) || ready.length === 0} onClick={book}>
                {sent ? t.saving : is_looking_up ? t.looking_up : texts.book}
            </button>
            {mistyped && <p class="small invalid" role="alert">{book_of(mistyped)?.title ?? mistyped.code}: {t.bad_copies(mistyped.mistyped ?? '')}</p>}
            {lines.length > 0 && <button type="button" class="button quiet" onClick={clear}>{t.clear}</button>}
        </section>
    );
}

export function ScanPage({list}: {list: ScanList}) {
    const {lines, sent} = list.state.use();
    const {booked, problem} = list.report.use();
    const texts = t[list.kind];
    useEffect(() => list.resume(), [sent !== undefined]); // also for a booking of another tab, which may be closed
    return (
        <>
            <PageHead title={texts.title} hint={texts.hint}><a class="button" href={link({upload: list.kind})}>{texts.upload}</a></PageHead>
            <div class="columns">
                <div class="stack">
                    <Scanner list={list} />
                    {sent && <Notice kind="info">{t.booking(copies_text(sent.lines))}</Notice>}
                    {booked && <Notice kind="info">{texts.done} {copies_text(booked)} {t.of_books(booked.length)}.</Notice>}
                    <Explained problem={problem} />
                    <PutAside />
                    {lines.length === 0
                        ? <p class="card empty">{t.nothing_scanned}</p>
                        : <ul class="card scanned">{lines.map(line => <ScannedLine key={line.id} list={list} line={line} />)}</ul>}
                </div>
                <Summary list={list} />
            </div>
        </>
    );
}
