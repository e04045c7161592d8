/** A book in the customer's hand that the shop would refuse to sell: why, and the way to sell it. */
import {useEffect, useState} from 'preact/hooks';
import type {Book} from '../../common/api';
import {Notice} from '../../common/parts';
import {act, forget_result, useAction} from '../base/actions';
import {count_text} from '../base/numbers';
import {OrderLinks, Trouble} from '../base/order_parts';
import {Explained, focus_scanner} from '../base/parts';
import {Line, ScanList} from '../scanning/scans';
import {t} from '../base/texts';
import {held_copies, useOpenOrders} from '../base/waiting';

const words = t.counter;
export const holders_max = 5;

export const is_refused = (book: Book, copies: number) => book.listed === false || (!book.untracked && book.stock < copies);

interface Props { list: ScanList; book: Book }

/** Reads the book again before and after its change: a colleague may have corrected it already. */
function Correction({list, book, label, change, onSent}: Props & {label: string; onSent?: () => void; change: {method: 'POST' | 'PATCH'; path: string; body: object; expected: string}}) {
    const subject = `book ${book.id}`, {sent, result} = useAction(subject), [is_reading, setReading] = useState(false);
    useEffect(() => { if (result) void list.renew(); }, [result]);
    useEffect(() => () => forget_result(subject), []);
    const correct = async () => {
        focus_scanner();
        setReading(true);
        const books = await list.renew();
        if (books.some(now => now.id === book.id && now.version === book.version)) {
            act(subject, {name: 'correct', ...change});
            onSent?.();
        }
        setReading(false);
    };
    return <><button type="button" class="button" data-question disabled={is_reading || Boolean(sent)} onClick={() => void correct()}>{label}</button><Explained problem={result?.problem} /></>;
}

export function Unlisted({list, book}: Props) {
    return <Notice kind="warn"><Correction list={list} book={book} label={t.relist} change={{method: 'PATCH', path: `v1/books/${book.id}`, body: {listed: true}, expected: 'version'}} /></Notice>;
}

/** Added copies would go to the orders that wait for the book, so those rule a correction out. */
export function Shortage({list, line, book, copies}: Props & {line: Line; copies: number}) {
    const open = useOpenOrders([book]), delta = copies - book.stock;
    const holders = open.value?.orders.filter(order => held_copies([order], book) > 0) ?? [];
    const is_promised = holders.length > 0 || Boolean(book.reserved) || open.value?.has_more;
    // An added copy goes to a reservation that lacks it. Another press would book it twice.
    const [corrected, setCorrected] = useState<Book>();
    const went_to_reservation = Boolean(book.reserved) && corrected?.stock === book.stock && corrected.version !== book.version;
    return (
        <Notice kind="warn">
            <p><strong>{words.in_stock(book.stock)}</strong></p>
            <Trouble {...open} />
            {holders.slice(0, holders_max).map(holder => (
                <p key={holder.order}>
                    {words.put_aside} <span onClick={() => list.lower(line, held_copies([holder], book))}><OrderLinks orders={[holder.order]} /></span> <bdi>{holder.customer?.name}</bdi>
                </p>
            ))}
            {(holders.length > holders_max || open.value?.has_more) && <p><a href="?orders=new">{words.more_holders}</a></p>}
            {book.reserved ? <p><a href="?payments">{t.reserved(count_text(book.reserved))}</a> · {t.reserved_hint}</p> : null}
            {book.waiting ? <p><a href="?orders=books">{t.waiting.customers_wait(t.copies(book.waiting, count_text(book.waiting)))}</a> {words.awaited} <a href="?delivery">{t.delivery.menu}</a></p> : open.current && !went_to_reservation && (
                <>
                    {is_promised && <p>{words.only_another}</p>}
                    <Correction list={list} book={book} label={words.correct(t.copies(delta, count_text(delta)))} onSent={() => setCorrected(book)}
                        change={{method: 'POST', path: 'v1/stock-changes', body: {reason: words.reason, changes: [{item: book.id, delta}]}, expected: 'books'}} />
                </>
            )}
        </Notice>
    );
}
