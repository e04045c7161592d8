/** Books that customers wait for: the list for the supplier, and the copies to put aside when they have come. */
import {useAnswer} from '../common/answer';
import type {Book, Order} from '../common/api';
import {read_list} from '../common/list';
import {edition_label, full_title} from '../common/order';
import {link} from '../common/route';
import {stored} from '../common/signal';
import {arrival_text} from './fields';
import {count_text} from './numbers';
import {Trouble, is_waiting} from './order_parts';
import {BookName, PageHead, Paged, save_file} from './parts';
import {staff_request} from './session';
import {today} from './shop';
import {t} from './texts';

const words = t.waiting;

interface Copies { order: number; item: number; quantity: number }
/** The answer to a change of stock. */
export interface Served { put_aside?: Copies[] }

/** The shop names at most so many in one answer. */
const put_aside_max = 1000;
const put_aside = stored<(Copies & {key: string})[]>('office-put-aside', [], Array.isArray);

/** Keeps the list in the browser until the staff has worked through it. `key` is that of the change, whose answer two tabs may get. */
export function remember_put_aside({put_aside: added = []}: Served, key: string) {
    if (added.length === 0 || put_aside.value.some(row => row.key === key)) return;
    put_aside.value = [...put_aside.value, ...added.map(row => ({...row, key}))].slice(-put_aside_max);
}

function PutAsideRow({order: number, item, quantity}: Copies) {
    const order = useAnswer<Order>(`v1/orders/${number}#${put_aside.use().length}`, staff_request).value, line = order?.lines.find(one => one.item === item);
    return (
        <tr>
            <td><strong>{count_text(quantity)} × <bdi>{line ? full_title(line) : t.book_number(item)}</bdi></strong></td>
            <td>
                <p><bdi>{order?.customer?.name}</bdi></p>
                <a href={link({order: number})}>{t.orders.order(number)}</a>{' '}
                {order?.status === 'cancelled' ? <span class="pill bad">{t.orders.pills.cancelled}</span> : order && is_waiting(order) && <span class="pill warn">{words.incomplete}</span>}
            </td>
        </tr>
    );
}

export function PutAside() {
    const rows = put_aside.use();
    return (
        <Paged title={words.put_aside} kind="put-aside" all={rows} heads={[t.book, t.customer]}
            draw={page => page.map(row => <PutAsideRow {...row} key={`${row.key} ${row.order} ${row.item}`} />)}>
            {rows.length === put_aside_max && <p class="more"><a href="?orders=pack">{words.more_to_pack}</a></p>}
            <p class="more"><button type="button" class="button" onClick={() => { put_aside.value = []; }}>{words.all_put_aside}</button></p>
        </Paged>
    );
}

/** A spreadsheet would run a cell that begins like a formula. */
const csv_cell = (value: string | number = '') => `"${String(value).replace(/^[=+\-@\t\r]/, "'$&").replaceAll('"', '""')}"`;

function download(books: Book[]) {
    const rows = [
        ['isbn', 'sku', 'title', 'variant', 'authors', 'publisher', 'arrives', 'quantity'],
        ...books.map(book => [book.isbn?.replace(/^.../, '$&-'), book.sku, book.title, edition_label(book), book.authors?.join('; '), book.publisher, book.arrives && `'${book.arrives}`, book.waiting]),
    ];
    save_file(new Blob(['\ufeff', ...rows.map(row => `${row.map(csv_cell).join()}\r\n`)], {type: 'text/csv'}), `${words.file}-${today()}.csv`);
}

export function WaitingPage() {
    const answer = useAnswer(`v1/books?waiting=true&limit=${Infinity}`, (path, options) => read_list<Book>('books', path, options, staff_request));
    const books = answer.value?.items ?? [];
    const row = (book: Book) => (
        <tr key={book.id}>
            <td><BookName book={book} /></td>
            <td class="soft">{arrival_text(book.arrives)}</td>
            <td class="amount"><strong>{count_text(book.waiting ?? 0)}</strong></td>
        </tr>
    );
    return (
        <>
            <PageHead title={words.title} hint={words.hint}>
                {books.length > 0 && <a class="button" href="?orders=books">{words.to_orders}</a>}
                {books.length > 0 && <button type="button" class="button main" onClick={() => download(books)}>{words.download}</button>}
            </PageHead>
            <Trouble {...answer} />
            {answer.value && books.length === 0 && <p class="card empty">{words.empty}</p>}
            <Paged title={words.for_supplier} kind="awaited" all={books} heads={[t.book, t.fields.arrives, t.how_many]} draw={page => page.map(row)} />
        </>
    );
}
