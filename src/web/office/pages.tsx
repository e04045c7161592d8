/** The pages of the back office: their addresses, their entries in the menu, and who may open them. */
import {useEffect} from 'preact/hooks';
import {Notice} from '../common/parts';
import {signal} from '../common/signal';
import {CounterPage} from './counter/counter';
import {Health} from './today/findings';
import {Guide} from './today/guide';
import {OrdersPage} from './orders/orders';
import {hold_scans} from './scanning/reader';
import {scan_lists} from './scanning/scans';
import type {Shop} from './base/shop';
import './stock/supplier_order';
import {load_more_texts, t} from './base/texts';
import {LockOutWarning, TodayPage} from './today/today';

/** `shop` is undefined until it has loaded. `person` is the name of the person who has signed in. */
interface Visit { query: URLSearchParams; shop?: Shop; is_owner: boolean; person?: string }

interface Page {
    /** Names the page in the address, as in /office?orders. */
    parameter: string;
    /** The icon is a path in a square of 24. */
    menu?: {label: string; icon: string};
    /** For a page without `menu`: the parameter of the page whose entry is marked instead. */
    under?: string;
    for_owners?: boolean;
    show: (visit: Visit) => preact.ComponentChildren;
}

type RarePages = typeof import('./rare_pages');
const rare_pages = signal<RarePages | null | undefined>(undefined);

/** Loads the script of the rare pages when one is opened. Only a reload repeats a failed import(). */
function Rare({page}: {page: (pages: RarePages) => preact.JSX.Element}) {
    const pages = rare_pages.use();
    useEffect(() => { if (!pages) void load_more_texts('rare').then(() => import('./rare_pages')).catch(() => null).then(loaded => { rare_pages.value = loaded; }); }, []);
    useEffect(() => pages === undefined ? hold_scans(() => Boolean(rare_pages.value)) : undefined, [pages]);
    return pages ? page(pages) : pages === null ? <Notice kind="bad">{t.reload_page}</Notice> : null;
}

const rare = (page: (pages: RarePages) => preact.JSX.Element) => <Rare page={page} />;

function show_today({shop, is_owner, person}: Visit) {
    return <TodayPage shop={shop}>{is_owner && <><Health />{person && <LockOutWarning name={person} />}<Guide /></>}</TodayPage>;
}

function show_orders({query, shop}: Visit) {
    if (!shop) return null;
    if (query.get('print')) return rare(({SlipsPage}) => <SlipsPage after={query.get('after')} />);
    return <OrdersPage chosen={query.get('orders')!} words={query.get('q') ?? ''} shop={shop} />;
}

function show_order({query, shop}: Visit) {
    const order = query.get('order'), paper = query.get('print');
    if (!shop) return null;
    if (paper) return rare(({PaperPage}) => <PaperPage order={Number(order)} name={paper} />);
    if (order === 'new' && shop.checkout) return rare(({NewOrderPage}) => <NewOrderPage offered={shop.checkout!} />);
    return rare(({OrderPage}) => <OrderPage key={order} number={Number(order)} shop={shop} />);
}

function show_new_book({query}: Visit) {
    const from = Object.values(scan_lists).find(list => list.kind === query.get('from'))?.page;
    return rare(({NewBookPage}) => <NewBookPage isbn={query.get('isbn')} from={from} />);
}

const show_books = ({query}: Visit) => rare(({BooksPage}) => <BooksPage query={query} />);

function show_returns({query, is_owner}: Visit) {
    const number = Number(query.get('returns'));
    return rare(({ReturnsPage, ReturnSlip}) => number ? <ReturnSlip key={number} number={number} /> : <ReturnsPage is_owner={is_owner} />);
}

function show_till({query, is_owner}: Visit) {
    const closing = Number(query.get('closing'));
    return rare(({ClosingPaper, TillPage}) => closing ? <ClosingPaper name={query.get('till')!} closing={closing} /> : <TillPage is_owner={is_owner} />);
}

function show_cards({query, shop, is_owner}: Visit) {
    const card = Number(query.get('cards')), last4 = query.get('print');
    return shop && rare(({CardPage, CardPaper, CardsPage}) => !card ? <CardsPage is_owner={is_owner} />
        : last4 ? <CardPaper card={card} last4={last4} back={query.get('back')} /> : <CardPage key={card} card={card} shop={shop} is_owner={is_owner} />);
}

/** In the order of the menu. */
export const pages: Page[] = [
    {parameter: '', menu: {label: t.today.title, icon: 'M4 11l8-7 8 7v9h-5v-6H9v6H4z'}, show: show_today},
    {parameter: 'orders', menu: {label: t.orders.title, icon: 'M6 3h12v18l-3-2-3 2-3-2-3 2zM9 8h6M9 12h6'}, show: show_orders},
    {parameter: 'order', under: 'orders', show: show_order},
    {parameter: 'packing', under: 'orders',
        show: ({query, shop}) => shop && rare(({PackingPage, PackingPapers}) => query.get('print') ? <PackingPapers /> : <PackingPage shop={shop} />)},
    {parameter: 'payments', under: 'orders', show: ({shop}) => shop && rare(({PaymentsPage}) => <PaymentsPage />)},
    {parameter: 'counter', menu: {label: t.counter.menu, icon: 'M5 8h14l1 12H4zM9 11V7a3 3 0 0 1 6 0v4'},
        show: ({shop}) => shop && <CounterPage shop={shop} />},
    {parameter: 'till', menu: {label: t.counter.till_menu, icon: 'M3 14h18v6H3zM6 14V9h12v5M9 9V4h6v5M11 17h2'}, show: show_till},
    {parameter: 'cards', under: 'till', show: show_cards},
    {parameter: 'books', menu: {label: t.books, icon: 'M5 19V6a2 2 0 0 1 2-2h12v13H7a2 2 0 0 0 0 4h12M9 8h6'}, show: show_books},
    {parameter: 'q', under: 'books', show: show_books},
    {parameter: 'unlisted', under: 'books', show: show_books},
    {parameter: 'book', under: 'books', show: ({query}) => rare(({BookPage}) => <BookPage key={query.get('book')} id={Number(query.get('book'))} />)},
    {parameter: 'new', under: 'books', show: show_new_book},
    {parameter: 'delivery', menu: {label: t.delivery.menu, icon: 'M4 8l8-4 8 4v9l-8 4-8-4zM4 8l8 4 8-4M12 12v9'},
        show: () => rare(({StockPage}) => <StockPage key="delivery" list={scan_lists.delivery} />)},
    {parameter: 'reorder', menu: {label: t.reorder.title, icon: 'M3 7l6 6 4-3 8 8M21 12v6h-6'}, show: () => rare(({ReorderPage}) => <ReorderPage />)},
    {parameter: 'returns', menu: {label: t.returns_menu, icon: 'M9 5L4 10l5 5M4 10h11a5 5 0 0 1 0 10h-3'}, show: show_returns},
    {parameter: 'unsold', under: 'returns', for_owners: true, show: ({query, shop}) => shop && rare(({UnsoldPage}) => <UnsoldPage query={query} />)},
    {parameter: 'count', menu: {label: t.count.menu, icon: 'M3 20h18M6 20V7M10 20V4M14 20V9M17 8l3 12'},
        show: () => rare(({StockPage}) => <StockPage key="count" list={scan_lists.count} />)},
    {parameter: 'upload', menu: {label: t.upload_menu, icon: 'M12 16V4M7 9l5-5 5 5M4 15v5h16v-5'},
        show: ({query}) => rare(({UploadPage}) => <UploadPage chosen={query.get('upload')!} />)},
    {parameter: 'covers', under: 'upload', show: ({is_owner}) => rare(({CoversPage}) => <CoversPage is_owner={is_owner} />)},
    {parameter: 'takings', menu: {label: t.takings.title, icon: 'M4 4v16h16M9 16v-4M13 16V7M17 16v-6'}, for_owners: true,
        show: ({query, shop}) => shop && rare(({TakingsPage}) => <TakingsPage from={query.get('from')} to={query.get('to')} />)},
    {parameter: 'invoices', under: 'takings', for_owners: true, show: ({query, shop}) => shop && rare(({InvoicesPage}) => <InvoicesPage query={query} />)},
    {parameter: 'margins', under: 'value', for_owners: true, show: ({query, shop}) => shop && rare(({MarginsPage}) => <MarginsPage query={query} />)},
    {parameter: 'value', menu: {label: t.value_menu, icon: 'M4 4h8l8 8-8 8-8-8zM8.5 8.5h.1'}, for_owners: true,
        show: ({query, shop}) => shop && rare(({StockValuePage}) => <StockValuePage query={query} />)},
    {parameter: 'settings', menu: {label: t.settings_links.title, icon: 'M4 7h9M17 7h3M13 5v4h4V5zM4 17h3M11 17h9M7 15v4h4v-4z'}, for_owners: true,
        show: ({query}) => rare(({SettingsPage}) => <SettingsPage chosen={query.get('settings')!} />)},
];

/** The first known parameter decides: ?invoices&q=1 is no search for books. */
export const page_of = (query: URLSearchParams): Page =>
    [...query.keys()].flatMap(name => pages.filter(({parameter}) => parameter === name))[0] ?? pages[0]!;
