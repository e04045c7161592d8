/** Books that customers wait for: the copies that orders get or give up. */
import {is_loading, useAnswer} from '../../common/answer';
import type {Book, Order, Problem} from '../../common/api';
import {full_title} from '../../common/order';
import {Notice} from '../../common/parts';
import {Options} from '../../common/request';
import {link} from '../../common/route';
import {stored} from '../../common/signal';
import {count_text} from './numbers';
import {Confirm, is_waiting, sum} from './order_parts';
import {read_tab} from '../orders/orders';
import {BookName, Paged} from './parts';
import {Change, staff_request} from './session';
import {t} from './texts';

const words = t.waiting;

interface Copies { order: number; item: number; quantity: number }
/** The answer to a change of stock. */
export interface Served { put_aside?: Copies[]; taken_from_orders?: Copies[] }

/** `takes`: open orders give up the copies that the stock lacks. */
export const stock_change = (body: object, takes = false): Change =>
    ({method: 'POST', path: 'v1/stock-changes', body: {...body, ...takes && {take_from_orders: true}}});

export const orders_could_help = ({body = {}}: Change, {type}: Problem) => type.endsWith(':out-of-stock') && !('take_from_orders' in body);

/** The shop has no index of orders by book, so the page looks through the newest open ones. */
const searched_steps = 20;
export const read_open_orders = (options: Options) => read_tab('new', searched_steps, options);
export const useOpenOrders = (books: Book[]) => useAnswer(`holders ${books.map(book => book.version).join()}`, (_, options) => read_open_orders(options));

export const held_copies = (orders: Order[], {id}: Book) =>
    sum(orders.flatMap(order => order.lines).map(({item, quantity, returned = 0, waiting = 0}) => item === id ? quantity - returned - waiting : 0));

interface Shortfall { books: Book[]; why?: string }

export const ShortBooks = ({books, why}: Shortfall) => <Notice kind="warn"><p>{why}</p>{books.map(book => <BookName key={book.id} book={book} />)}</Notice>;

/** Does not ask if the open orders are known to hold fewer than `lacking` copies of a book. */
export function TakeQuestion({books, why, lacking = 1, take, close}: Shortfall & {lacking?: number; take: () => void; close: () => void}) {
    const open = useOpenOrders(books), found = open.value;
    if (is_loading(open)) return <p class="soft">{t.looking_up}</p>;
    if (found && !found.has_more && books.some(book => held_copies(found.orders, book) < lacking)) return <ShortBooks books={books} why={why} />;
    return (
        <Notice kind="warn">
            <Confirm dangerous title={words.ask_take} button={words.confirm_take} locked={false} submit={take} close={close}>
                {books.map(book => <BookName key={book.id} book={book} />)}
                <p>{why}</p>
                <p>{words.about_take}</p>
                {books.some(book => book.arrives === 'never') && <p><strong>{words.take_never}</strong> {words.about_give_up}</p>}
            </Confirm>
        </Notice>
    );
}

/** The shop names at most so many in one answer. */
const put_aside_max = 1000;
const kept_list = (name: string) => stored<(Copies & {key: string})[]>(name, [], Array.isArray);
const put_aside = kept_list('office-put-aside'), taken = kept_list('office-taken');

/** Keeps the lists in the browser until the staff has worked through them. `key` is that of the change, whose answer two tabs may get. */
export function remember_put_aside(served: Served, key: string) {
    if ([...put_aside.value, ...taken.value].some(row => row.key === key)) return;
    for (const [list, opposite, added = []] of [[put_aside, taken, served.put_aside], [taken, put_aside, served.taken_from_orders]] as const) {
        if (added.length === 0) continue;
        list.value = [...list.value, ...added.map(row => ({...row, key}))].slice(-put_aside_max);
        opposite.value = opposite.value.filter(row => !added.some(({order, item, quantity}) => order === row.order && item === row.item && quantity >= row.quantity));
    }
}

function PutAsideRow({order: number, item, quantity}: Copies) {
    const order = useAnswer<Order>(`v1/orders/${number}#${put_aside.use().length}-${taken.use().length}`, staff_request).value, line = order?.lines.find(one => one.item === item);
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

function CopiesOfOrders({list, title, done, more}: {list: typeof put_aside; title: string; done: string; more: preact.JSX.Element}) {
    const rows = list.use();
    return (
        <Paged title={title} kind="put-aside" all={rows} heads={[t.book, t.customer]}
            draw={page => page.map(row => <PutAsideRow {...row} key={`${row.key} ${row.order} ${row.item}`} />)}>
            {rows.length === put_aside_max && <p class="more">{more}</p>}
            <p class="more"><button type="button" class="button" onClick={() => { list.value = []; }}>{done}</button></p>
        </Paged>
    );
}

export const PutAside = () => (
    <>
        <CopiesOfOrders list={taken} title={words.taken} done={words.taken_seen} more={<a href="?orders=books">{words.to_orders}</a>} />
        <CopiesOfOrders list={put_aside} title={words.put_aside} done={words.all_put_aside} more={<a href="?orders=pack">{words.more_to_pack}</a>} />
    </>
);

/** The other orders that an undone step has taken copies from, or given copies to. */
export const MovedCopies = (served: Served) => ([[words.taken, served.taken_from_orders], [words.put_aside, served.put_aside]] as const).map(([title, rows = []]) => (
    <Paged key={title} title={title} kind="put-aside" all={rows} heads={[t.book, t.customer]}
        draw={page => page.map(row => <PutAsideRow {...row} key={`${row.order} ${row.item}`} />)} />
));
