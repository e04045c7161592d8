/** A book's entries in the journal: when its stock or its details changed, by whom, and why. */
import {useRef, useState} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Book, JournalEntry} from '../../common/api';
import {Notice} from '../../common/parts';
import {Options} from '../../common/request';
import {link} from '../../common/route';
import {price} from '../../common/settings';
import {label_of} from '../base/fields';
import {count_text} from '../base/numbers';
import {Explained, More} from '../base/parts';
import {staff_request} from '../base/session';
import {time_text} from '../base/shop';
import {t} from '../base/texts';

interface Movement { entry: JournalEntry; delta: number; stock: number }
/** The latest movements, oldest first, and the journal's `next` after them. */
interface History { movements: Movement[]; next: number }

const page_entries = 1000;
const movements_max = 1000;
const step = 15;

/** The journal can only be read from its beginning. The deltas of a book add up to its stock, which shows as negative until open
 *  orders have given up the missing copies. */
async function read_on(item: number, {movements, next}: History, options: Options): Promise<History> {
    for (;;) {
        const page = await staff_request<{entries: JournalEntry[]; next: number}>(`v1/journal?item=${item}&after=${next}&limit=${page_entries}`, options);
        if (page.entries.length === 0) return {movements, next};
        let stock = movements.at(-1)?.stock ?? 0;
        const added = page.entries.map(entry => {
            const delta_in = (changes: JournalEntry['stock'] = []) => changes.find(change => change.item === item)?.delta ?? 0;
            const delta = delta_in(entry.stock) - delta_in(entry.shortfall?.lines);
            return {entry, delta, stock: stock += delta};
        });
        movements = [...movements, ...added].slice(-movements_max);
        next = page.next;
    }
}

function reason_of(item: number, {number, type, reason, order, changed = [], import: mark, queue, shortfall, checkout, purchase}: JournalEntry) {
    if (type === 'supplier.returned') return <a href={link({returns: number})}>{[t.returns.slip(number), purchase?.supplier].filter(Boolean).join(' · ')}</a>;
    if (mark) return [mark.undoes ? t.imports.undo_entry : reason || t.imports.entry, changed.map(label_of).join(', ')].filter(Boolean).join(' · ');
    if (order && checkout?.sale?.counter) return <a href={link({order})}>{t.counter.movement(order)}</a>;
    const of_order = type === 'order.placed' && queue?.lines?.some(line => line.item === item) ? t.waiting.placed : t.order_entries[type];
    if (order && of_order) return <a href={link({order})}>{of_order(order)}</a>;
    if (reason === 'shortfall' && shortfall) return t.waiting.shortfall;
    if (reason && !type.startsWith('reservation.')) return reason;
    if (type === 'book.changed' && changed.length > 0) return t.changed(changed.map(label_of).join(', '));
    return t.entries[type] ?? type;
}

function purchase_of(item: number, {purchase, book}: JournalEntry) {
    const paid = purchase?.revalues ? book?.purchase_price : purchase?.lines?.find(line => line.item === item)?.price;
    return paid !== undefined && ` · ${purchase!.revalues ? t.worth.revalued(price(paid)) : `${t.fields.purchase_price} ${price(paid)}`}`;
}

export function Movements({book}: {book: Book}) {
    const [shown, setShown] = useState(step);
    const known = useRef<History>({movements: [], next: 0});
    // The name changes with each version of the book, which makes the page read on.
    const {value, refused, trouble} = useAnswer(`movements ${book.version}`, async (_, options) => known.current = await read_on(book.id, known.current, options));
    const movements = value?.movements ?? [];
    return (
        <section class="card movements">
            <h2>{t.movements}</h2>
            {trouble && <Notice kind="warn">{t.trouble}</Notice>}
            <Explained problem={refused} />
            <table>
                <thead><tr><th>{t.why}</th><th>{t.who}</th><th class="amount">{t.change}</th><th class="amount">{t.fields.stock}</th></tr></thead>
                <tbody>
                    {movements.slice(-shown).reverse().map(({entry, delta, stock}) => (
                        <tr key={entry.number}>
                            <td>{reason_of(book.id, entry)}<p class="soft small">{time_text(entry.at)}{purchase_of(book.id, entry)}</p></td>
                            <td>{entry.by ?? (entry.checkout?.sale?.counter ? t.counter.menu : ['order.placed', 'reservation.created'].includes(entry.type) ? t.customer : '–')}</td>
                            <td class={delta > 0 ? 'amount gain' : 'amount'}>{delta === 0 ? '' : `${delta > 0 ? '+' : '−'}${count_text(Math.abs(delta))}`}</td>
                            <td class="amount soft">{count_text(stock)}</td>
                        </tr>
                    ))}
                </tbody>
            </table>
            <More shown={movements.length > shown} more={() => setShown(shown + 2 * step)} />
        </section>
    );
}
