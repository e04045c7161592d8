/** A parcel of books that go back to their supplier, and its slip. */
import {JSX} from 'preact';
import {useEffect, useId} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Book, BookDeliveries, SupplierReturnPage, SupplierReturn} from '../../common/api';
import {read_list} from '../../common/list';
import {Notice} from '../../common/parts';
import {link} from '../../common/route';
import {price, prices_in} from '../../common/settings';
import {Papers, read_page} from '../orders/papers';
import {ClearButton, ScannedBooks} from '../scanning/scanning';
import {Line, book_of, is_mistyped, ready_lines, scan_lists} from '../scanning/scans';
import {count_text} from '../base/numbers';
import {Trouble} from '../base/order_parts';
import {Field, More, PageHead, Switch, focus_scanner} from '../base/parts';
import {useSteps} from '../base/place';
import {staff_request} from '../base/session';
import {day_text} from '../base/shop';
import {t} from '../base/texts';
import {ShortBooks} from '../base/waiting';
import {SupplierField, back_to_scanner, useRowDetails, useSupply} from './purchase';
import {copies_text} from './stock_page';

const words = t.returns;
const list = scan_lists.returns;
const step = 10, listed_deliveries_max = 20;

type Delivery = BookDeliveries['deliveries'][number];

/** The shop's own choice: the newest delivery that brought enough copies at a price, or else the largest. */
const usual_delivery = (deliveries: Delivery[], copies: number): Delivery =>
    deliveries.find(one => one.price && one.copies >= copies) ?? deliveries.reduce((largest, one) => one.copies > largest.copies ? one : largest);

/** A delivery shows its total if its copies do not all have the price, as when some were free. */
function cost_text({copies, price: paid, total}: Delivery): string {
    if (paid === undefined) return t.copies(copies, count_text(copies));
    const is_mixed = total !== undefined && Math.abs(paid * copies - total) > copies;
    return is_mixed ? `${t.copies(copies, count_text(copies))} · ${price(total)}` : `${count_text(copies)} × ${price(paid)}`;
}

const delivery_text = (delivery: Delivery): string =>
    [day_text(delivery.day), cost_text(delivery), delivery.reason !== 'delivery' && delivery.reason].filter(Boolean).join(' · ');

function DeliveryChoice({line, book}: {line: Line; book: Book}): JSX.Element | null {
    const {deliveries = []} = useRowDetails<BookDeliveries>(`v1/books/${book.id}/deliveries`, book.version) ?? {}, id = useId();
    if (deliveries.length === 0) return null;
    const chosen = deliveries.find(one => one.delivery === line.delivery) ?? usual_delivery(deliveries, line.copies);
    // The list may be cut, and the shop also looks at older deliveries.
    const may_be_older = !line.delivery && deliveries.length === listed_deliveries_max && !(chosen.price && chosen.copies >= line.copies);
    return (
        <div class="labelled">
            <label for={id}>{words.came_with}</label>
            <select id={id} name={`delivery-${book.id}`} class="field" value={may_be_older ? 0 : chosen.delivery} onChange={event => list.edit(line.id, {delivery: Number(event.currentTarget.value)})}>
                {may_be_older && <option value={0} disabled>{words.older_delivery}</option>}
                {deliveries.map(one => <option key={one.delivery} value={one.delivery}>{delivery_text(one)}</option>)}
            </select>
            {!may_be_older && line.copies > chosen.copies && <p class="small awaits">{words.brought_fewer}</p>}
        </div>
    );
}

/** The return's supplier defaults to that of the first book that has one. `supplier_of` names that book. */
function LineDetails({line, book}: {line: Line; book: Book}): JSX.Element {
    const {supplier, minimum} = useSupply(book) ?? {}, chosen = list.state.value.form?.['supplier']?.trim();
    useEffect(() => {
        const {form = {}, lines} = list.state.value, has_left = form['supplier_of'] && !lines.some(one => String(book_of(one)?.id) === form['supplier_of']);
        if (has_left || (supplier && (form['supplier'] === undefined || (!form['supplier'] && form['supplier_of']))))
            list.set_form({supplier: supplier ?? '', supplier_of: String(book.id)});
    });
    if (book.untracked) return <p class="small invalid">{t.fields.untracked}</p>;
    const facts = [`${t.fields.stock} ${count_text(book.stock)}`, minimum && `${t.fields.minimum} ${count_text(minimum)}`];
    return (
        <>
            <p class="small">
                <span class={line.copies > book.stock ? 'invalid' : 'soft'}>{facts.filter(Boolean).join(' · ')}</span>
                {supplier && chosen && supplier.toLowerCase() !== chosen.toLowerCase() && <span class="awaits"> · {words.other_supplier(supplier)}</span>}
            </p>
            <DeliveryChoice line={line} book={book} />
        </>
    );
}

function Summary(): JSX.Element {
    const {lines, note, sent, form = {}} = list.state.use(), ready = ready_lines(lines);
    const is_looking_up = lines.some(line => !line.books), mistyped = lines.find(is_mistyped);
    return (
        <section class="card padded summary">
            <div><p class="figure number">{copies_text(ready)}</p><p class="soft">{t.of_books(ready.length)}</p></div>
            <SupplierField value={form['supplier'] ?? ''} change={supplier => list.set_form({supplier, supplier_of: ''})} />
            <Field name="note" label={words.note} hint={words.note_hint} value={note} change={text => list.change({note: text})} onKeyDown={back_to_scanner} />
            <Switch name="clear_minimum" label={words.clear_minimum} hint={words.clear_hint} checked={Boolean(form['clear_minimum'])} change={on => list.set_form({clear_minimum: on ? 'true' : ''})} />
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

/** A new `latest` return makes the list read again. */
function PastReturns({latest}: {latest?: number}): JSX.Element {
    const [steps, show_more] = useSteps(), path = `v1/supplier-returns?limit=${steps * step}`;
    const answer = useAnswer(`${path} ${latest}`, (_, options) => read_list<SupplierReturnPage['supplier_returns'][number]>('supplier_returns', path, options, staff_request));
    if (!answer.value?.items.length) return <Trouble {...answer} />;
    return (
        <section class="card figures past-returns">
            <h2>{words.past}</h2>
            <table>
                <thead><tr><th>{words.slip_head}</th><th>{t.fields.supplier}</th><th class="amount">{t.how_many}</th><th class="amount">{words.credit_head}</th></tr></thead>
                <tbody>
                    {answer.value.items.map(({number, day, by, reason, supplier, copies, credit, copies_without_price}) => (
                        <tr key={number}>
                            <td><a href={link({returns: number})}>{words.slip(number)}</a><p class="soft small"><bdi>{[day_text(day), by, reason].filter(Boolean).join(' · ')}</bdi></p></td>
                            <td data-label={t.fields.supplier}><bdi>{supplier ?? '–'}</bdi></td>
                            <td class="amount" data-label={t.how_many}>{count_text(copies)}</td>
                            <td class="amount" data-label={words.credit_head}>{copies_without_price === copies ? '–' : price(credit)}</td>
                        </tr>
                    ))}
                </tbody>
            </table>
            <More shown={answer.value.has_more} more={show_more} />
        </section>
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
                <PastReturns latest={returned} />
            </div>
        </>
    );
}

export const ReturnSlip = ({number}: {number: number}): JSX.Element =>
    <Papers title={words.slip(number)} back="?returns" read={async options => ({page: await read_page(`v1/supplier-returns/${number}/slip`, options)})} />;
