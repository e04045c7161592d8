/** The pages for a delivery and for a shelf count. */
import {useEffect} from 'preact/hooks';
import {Notice} from '../../common/parts';
import {link} from '../../common/route';
import {add_new_books, usePricedLines} from '../scanning/new_books';
import {count_text} from '../base/numbers';
import {BookName, Field, PageHead, focus_scanner} from '../base/parts';
import {ClearButton, ScannedBooks} from '../scanning/scanning';
import {Line, StockList, book_of, copies_in, counts_of, is_mistyped, ready_lines, stock_texts} from '../scanning/scans';
import {t} from '../base/texts';
import {DeliveryTotal, DiscountForAll, LineTerms, SupplierField, back_to_scanner} from './purchase';
import {PutAside, ShortBooks, TakeQuestion} from '../base/waiting';

export const copies_text = (lines: Line[]) => t.copies(copies_in(lines), count_text(copies_in(lines)));

function Summary({list}: {list: StockList}) {
    const {lines, note, sent, form} = list.state.use();
    const priced = usePricedLines(list), adds_books = list.kind === 'delivery' && priced.length > 0;
    const ready = [...ready_lines(lines), ...adds_books ? priced : []], texts = stock_texts[list.kind];
    const is_looking_up = lines.some(line => !line.books), mistyped = lines.find(is_mistyped);
    // Moving the focus commits a number of copies that is still being typed, and keeps a scanner's Enter off the button.
    const book = () => {
        focus_scanner();
        if (list.has_bad_terms) document.querySelector<HTMLElement>('.labelled [aria-invalid=true]')?.focus();
        else if (adds_books) void add_new_books(list).then(is_added => { if (is_added) list.book(); });
        else list.book();
    };
    return (
        <section class="card padded summary">
            <div><p class="figure number">{copies_text(ready)}</p><p class="soft">{t.of_books(ready.length)}</p></div>
            {list.kind === 'delivery' && <SupplierField value={form?.['supplier'] ?? ''} hint={t.purchase.supplier_hint} change={supplier => list.set_form({supplier})} />}
            <Field name="note" label={texts.note} hint={list.kind === 'delivery' ? t.purchase.note_hint : t.note_hint} value={note} change={text => list.change({note: text})} onKeyDown={back_to_scanner} />
            {list.kind === 'delivery' && <><DiscountForAll /><DeliveryTotal lines={ready} /></>}
            {!is_looking_up && ready.length < lines.length && <p class="small invalid">{t.lines_stay(lines.length - ready.length)}</p>}
            <button type="button" class="button main" aria-disabled={Boolean(sent) || is_looking_up || Boolean(mistyped) || list.has_bad_terms || ready.length === 0} onClick={book}>
                {sent ? t.saving : is_looking_up ? t.looking_up : texts.book}
            </button>
            {mistyped && <p class="small invalid" role="alert">{book_of(mistyped)?.title ?? mistyped.code}: {t.bad_copies(mistyped.mistyped ?? '')}</p>}
            <ClearButton list={list} />
        </section>
    );
}

/** Names each book until it is in the list again. */
function Recount({list}: {list: StockList}) {
    const {lines, sent, recount = []} = list.state.use(), books = recount.filter(({id}) => ![...lines, ...sent?.lines ?? []].some(line => book_of(line)?.id === id));
    return books.length > 0 && (
        <Notice kind="warn">
            <p>{t.count.again}</p>
            {books.map(book => <BookName key={book.id} book={book} />)}
            <button type="button" class="button" onClick={() => list.change({recount: undefined})}>{t.count.skip}</button>
        </Notice>
    );
}

export function StockPage({list}: {list: StockList}) {
    const {lines, sent} = list.state.use();
    const {booked, short, counted} = list.report.use();
    const texts = stock_texts[list.kind];
    useEffect(() => list.resume_booking(), [sent !== undefined]);
    return (
        <>
            <PageHead title={texts.title} hint={texts.hint}><a class="button" href={link({upload: list.kind})}>{texts.upload}</a></PageHead>
            <div class="columns">
                <div class="stack">
                    <ScannedBooks list={list} details={(_, book) => book.untracked && <p class="small invalid">{t.fields.untracked}</p>}
                        terms={list.kind === 'delivery' ? line => <LineTerms line={line} /> : undefined}>
                        {sent && <Notice kind="info">{t.booking(copies_text(sent.lines))}</Notice>}
                        {booked && <Notice kind="info">{texts.done} {copies_text(booked)} {t.of_books(booked.length)}.</Notice>}
                        {short && lines.length > 0 && (counted === counts_of(lines)
                            ? <TakeQuestion books={short} why={t.waiting.counted_few} take={() => list.book(true)} close={() => { list.report.value = {}; }} />
                            : <ShortBooks books={short} why={t.waiting.counted_few} />)}
                        <Recount list={list} />
                        <PutAside />
                    </ScannedBooks>
                    {lines.length === 0 && <p class="card empty">{t.nothing_scanned}</p>}
                </div>
                <Summary list={list} />
            </div>
        </>
    );
}
