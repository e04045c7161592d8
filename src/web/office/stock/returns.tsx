/** A parcel of books that go back to their supplier, and its slip. */
import {JSX} from 'preact';
import {useEffect} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Book, SupplierReturn} from '../../common/api';
import {Notice} from '../../common/parts';
import {link} from '../../common/route';
import {price, prices_in} from '../../common/settings';
import {Papers, read_page} from '../orders/papers';
import {ClearButton, ScannedBooks} from '../scanning/scanning';
import {Line, book_of, is_mistyped, ready_lines, scan_lists} from '../scanning/scans';
import {useSuppliers} from '../base/filters';
import {count_text} from '../base/numbers';
import {Field, PageHead, Switch, focus_scanner} from '../base/parts';
import {staff_request} from '../base/session';
import {t} from '../base/texts';
import {ShortBooks} from '../base/waiting';
import {back_to_scanner, useSupply} from './purchase';
import {copies_text} from './stock_page';

const words = t.returns;
const list = scan_lists.returns;

const set_form = (changed: Record<string, string>): void => list.change({form: {...list.state.value.form, ...changed}});

/** The return's supplier defaults to that of the first book that has one. */
function LineDetails({line, book}: {line: Line; book: Book}): JSX.Element {
    const {supplier, minimum, purchase_price} = useSupply(book) ?? {}, chosen = list.state.value.form?.['supplier']?.trim();
    useEffect(() => { if (supplier && list.state.value.form?.['supplier'] === undefined) set_form({supplier}); }, [supplier]);
    if (book.untracked) return <p class="small invalid">{t.fields.untracked}</p>;
    const facts = [`${t.fields.stock} ${count_text(book.stock)}`, minimum && `${t.fields.minimum} ${count_text(minimum)}`, purchase_price !== undefined && `${t.fields.purchase_price} ${price(purchase_price)}`];
    return (
        <p class="small">
            <span class={line.copies > book.stock ? 'invalid' : 'soft'}>{facts.filter(Boolean).join(' · ')}</span>
            {supplier && chosen && supplier.toLowerCase() !== chosen.toLowerCase() && <span class="awaits"> · {words.other_supplier(supplier)}</span>}
        </p>
    );
}

function Summary(): JSX.Element {
    const {lines, note, sent, form = {}} = list.state.use(), ready = ready_lines(lines);
    const is_looking_up = lines.some(line => !line.books), mistyped = lines.find(is_mistyped);
    return (
        <section class="card padded summary">
            <div><p class="figure number">{copies_text(ready)}</p><p class="soft">{t.of_books(ready.length)}</p></div>
            <Field name="supplier" label={t.fields.supplier} list="suppliers" value={form['supplier'] ?? ''} change={supplier => set_form({supplier})} onKeyDown={back_to_scanner} />
            <datalist id="suppliers">{useSuppliers().map(name => <option key={name} value={name} />)}</datalist>
            <Field name="note" label={words.note} hint={words.note_hint} value={note} change={text => list.change({note: text})} onKeyDown={back_to_scanner} />
            <Switch name="clear_minimum" label={words.clear_minimum} hint={words.clear_hint} checked={Boolean(form['clear_minimum'])} change={on => set_form({clear_minimum: on ? 'true' : ''})} />
            {!is_looking_up && ready.length < lines.length && <p class="small invalid">{t.lines_stay(lines.length - ready.length)}</p>}
            <button type="button" class="button main" aria-disabled={Boolean(sent) || is_looking_up || Boolean(mistyped) || ready.length === 0} onClick={() => { focus_scanner(); list.book(); }}>
                {sent ? t.saving : is_looking_up ? t.looking_up : words.book}
            </button>
            {mistyped && <p class="small invalid" role="alert">{book_of(mistyped)?.title ?? mistyped.code}: {t.bad_copies(mistyped.mistyped ?? '')}</p>}
            <ClearButton list={list} />
        </section>
    );
}

function LatestReturn({number}: {number: number}): JSX.Element {
    const {value: booked, current} = useAnswer<SupplierReturn>(`v1/supplier-returns/${number}`, staff_request);
    return (
        <Notice kind="info">
            <p>
                {words.done(number)}
                {current && booked && booked.credit > 0 && ` ${words.credit(prices_in(booked)(booked.credit))}`}
                {current && booked && booked.copies_without_price > 0 && ` ${words.without_price(booked.copies_without_price)}`}
            </p>
            <div class="buttons"><a class="button" href={link({returns: number})}>{words.print}</a></div>
        </Notice>
    );
}

export function ReturnsPage({is_owner}: {is_owner: boolean}): JSX.Element {
    const {lines, sent, returned} = list.state.use(), {short} = list.report.use();
    useEffect(() => list.resume_booking(), [sent !== undefined]);
    useEffect(() => { if (short) void list.renew(); }, [short]);
    return (
        <>
            <PageHead title={words.title} hint={words.hint}>{is_owner && <a class="button" href="?unsold">{words.find_unsold}</a>}</PageHead>
            <div class="columns returns">
                <div class="stack">
                    <ScannedBooks list={list} details={(line, book) => <LineDetails line={line} book={book} />}>
                        {sent && <Notice kind="info">{t.booking(copies_text(sent.lines))}</Notice>}
                        {returned !== undefined && !sent && <LatestReturn number={returned} />}
                        {short && lines.length > 0 && <ShortBooks books={short} why={words.short} />}
                    </ScannedBooks>
                    {lines.length === 0 && <p class="card empty">{t.nothing_scanned}</p>}
                </div>
                <Summary />
            </div>
        </>
    );
}

export const ReturnSlip = ({number}: {number: number}): JSX.Element =>
    <Papers title={words.slip(number)} back="?returns" read={async options => ({page: await read_page(`v1/supplier-returns/${number}/slip`, options)})} />;
