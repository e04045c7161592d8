/** The frame of the back office: the menu, and the page that the address names. */
import '../common/style.css';
import './office.css';
import './orders.css';
import './settings.css';
import '../common/translated';
import {render} from 'preact';
import {useEffect, useState} from 'preact/hooks';
import {Notice} from '../common/parts';
import {route} from '../common/route';
import {name} from '../common/settings';
import {signal} from '../common/signal';
import {resume_actions} from './actions';
import {BooksPage, RunningOutPage} from './books';
import {CounterPage, resume_sale} from './counter';
import {resume_drafts} from './drafts';
import {Health} from './findings';
import {Guide} from './guide';
import {OrdersPage} from './orders';
import {scan_lists} from './scans';
import {is_personal, repeating, sign_out, token, useSignedIn} from './session';
import {useShop} from './shop';
import {JoinPage, SignInPage} from './sign_in';
import {StockPage} from './stock_page';
import {t} from './texts';
import {LockOutWarning, TodayPage} from './today';
import {WaitingPage} from './waiting';

/** `parameter` names the page in the address, and `below` the pages that belong to it. The icons are paths in a square of 24. */
const menu = [
    {parameter: '', label: t.today.title, icon: 'M4 11l8-7 8 7v9h-5v-6H9v6H4z'},
    {parameter: 'orders', below: ['order', 'packing', 'payments'], label: t.orders.title, icon: 'M6 3h12v18l-3-2-3 2-3-2-3 2zM9 8h6M9 12h6'},
    {parameter: 'counter', label: t.counter.menu, icon: 'M5 8h14l1 12H4zM9 11V7a3 3 0 0 1 6 0v4'},
    {parameter: 'books', below: ['book', 'new', 'q', 'unlisted'], label: t.books, icon: 'M5 19V6a2 2 0 0 1 2-2h12v13H7a2 2 0 0 0 0 4h12M9 8h6'},
    {parameter: 'delivery', label: t.delivery.menu, icon: 'M4 8l8-4 8 4v9l-8 4-8-4zM4 8l8 4 8-4M12 12v9'},
    {parameter: 'waiting', label: t.waiting.title, icon: 'M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18M12 7v5l3 2'},
    {parameter: 'count', label: t.count.menu, icon: 'M3 20h18M6 20V7M10 20V4M14 20V9M17 8l3 12'},
    {parameter: 'low', label: t.running_out, icon: 'M3 7l6 6 4-3 8 8M21 12v6h-6'},
    {parameter: 'upload', below: ['covers'], label: t.upload_menu, icon: 'M12 16V4M7 9l5-5 5 5M4 15v5h16v-5'},
    {parameter: 'takings', below: ['invoices'], label: t.takings.title, icon: 'M4 4v16h16M9 16v-4M13 16V7M17 16v-6'},
    {parameter: 'settings', label: t.settings.title, icon: 'M4 7h9M17 7h3M13 5v4h4V5zM4 17h3M11 17h9M7 15v4h4v-4z'},
];
/** The bar at the bottom of a small screen has so many entries, and a button for the rest. */
const bar_entries = 4;
const owners_pages = ['takings', 'invoices', 'settings'];

/** The first known parameter decides: ?invoices&q=1 is no search for books. */
const entry_of = (query: URLSearchParams) =>
    [...query.keys()].flatMap(page => menu.filter(({parameter, below = []}) => [parameter, ...below].includes(page)))[0] ?? menu[0]!;

type RarePages = typeof import('./rare_pages');
const rare_pages = signal<RarePages | null | undefined>(undefined);

/** Loads the script of the rare pages when one is opened. Only a reload repeats a failed import(). */
function Rare({page}: {page: (pages: RarePages) => preact.JSX.Element}) {
    const pages = rare_pages.use();
    useEffect(() => { if (!pages) void import('./rare_pages').catch(() => null).then(loaded => { rare_pages.value = loaded; }); }, []);
    return pages ? page(pages) : pages === null ? <Notice kind="bad">{t.reload_page}</Notice> : null;
}

/** These pages need the shop's settings. */
function SalesPage({query}: {query: URLSearchParams}) {
    const shop = useShop(), order = query.get('order'), paper = query.get('print');
    if (!shop) return null;
    if (query.has('counter')) return <CounterPage shop={shop} />;
    if (query.has('packing')) return <Rare page={({PackingPage, PackingPapers}) => paper ? <PackingPapers /> : <PackingPage shop={shop} />} />;
    if (paper) return <Rare page={({PaperPage, SlipsPage}) => order === null ? <SlipsPage after={query.get('after')} /> : <PaperPage order={Number(order)} name={paper} />} />;
    if (order === 'new' && shop.checkout) return <Rare page={({NewOrderPage}) => <NewOrderPage offered={shop.checkout!} />} />;
    if (order !== null) return <Rare page={({OrderPage}) => <OrderPage key={order} number={Number(order)} shop={shop} />} />;
    if (query.has('payments')) return <Rare page={({PaymentsPage}) => <PaymentsPage />} />;
    if (query.has('invoices')) return <Rare page={({InvoicesPage}) => <InvoicesPage query={query} />} />;
    if (query.has('takings')) return <Rare page={({TakingsPage}) => <TakingsPage from={query.get('from')} to={query.get('to')} />} />;
    return <OrdersPage chosen={query.get('orders')!} words={query.get('q') ?? ''} shop={shop} />;
}

/** `role` is undefined until the shop has named it. */
function Page({query, role}: {query: URLSearchParams; role?: string}) {
    if (role !== 'owner' && owners_pages.some(page => query.has(page))) return role ? <Notice kind="warn">{t.problems[403]}</Notice> : null;
    if (query.has('settings')) return <Rare page={({SettingsPage}) => <SettingsPage chosen={query.get('settings')!} />} />;
    const kinds = ['delivery', 'count'] as const;
    const kind = kinds.find(parameter => query.has(parameter)), book = query.get('book');
    if (book !== null) return <Rare page={({BookPage}) => <BookPage key={book} id={Number(book)} />} />;
    if (['orders', 'order', 'packing', 'counter', 'payments', 'takings', 'invoices'].some(parameter => query.has(parameter))) return <SalesPage query={query} />;
    if (query.has('new')) return <Rare page={({NewBookPage}) => <NewBookPage isbn={query.get('isbn')} from={Object.values(scan_lists).find(list => list.kind === query.get('from'))?.page} />} />;
    if (kind) return <StockPage key={kind} list={scan_lists[kind]} />;
    if (query.has('waiting')) return <WaitingPage />;
    if (query.has('low')) return <RunningOutPage chosen={query.get('low')!} />;
    if (query.has('upload')) return <Rare page={({UploadPage}) => <UploadPage chosen={query.get('upload')!} />} />;
    if (query.has('covers')) return <Rare page={({CoversPage}) => <CoversPage is_owner={role === 'owner'} />} />;
    return <BooksPage words={query.get('q') ?? ''} unlisted={query.has('unlisted')} />;
}

const Icon = ({path}: {path: string}) => <svg viewBox="0 0 24 24" aria-hidden="true"><path d={path} /></svg>;

/** The next person must not find a customer's data in an unfinished order. */
function leave() {
    scan_lists.order.clear();
    scan_lists.counter.clear();
    sign_out();
}

function Menu({query, is_owner, secret}: {query: URLSearchParams; is_owner: boolean; secret: string}) {
    const [is_open, setOpen] = useState(false), current = entry_of(query);
    useEffect(() => setOpen(false), [query]);
    const links = menu.filter(entry => is_owner || !owners_pages.includes(entry.parameter)).map(entry => (
        <a key={entry.parameter} class="entry" href={entry.parameter ? `?${entry.parameter}` : location.pathname} aria-current={entry === current ? 'page' : undefined}>
            <Icon path={entry.icon} />{entry.label}
        </a>
    ));
    return (
        <nav aria-label={t.office} onKeyDown={event => { if (event.key === 'Escape') setOpen(false); }}>
            {links.slice(0, bar_entries)}
            <button type="button" class="entry" aria-expanded={is_open} onClick={() => setOpen(!is_open)}><Icon path="M4 7h16M4 12h16M4 17h16" />{t.more_pages}</button>
            <div class="other-entries">
                {links.slice(bar_entries)}
                <div class="leave small">
                    <a href="./">{t.to_shop}</a>
                    {secret && <button type="button" onClick={() => { if (!is_personal(secret) || confirm(t.staff.ask_sign_out)) leave(); }}>{t.sign_out}</button>}
                </div>
            </div>
        </nav>
    );
}

function SignedIn({query, secret}: {query: URLSearchParams; secret: string}) {
    const is_repeating = repeating.use() > 0, shop = useShop(), shop_name = shop?.name ?? name;
    const person = useSignedIn(secret).value;
    const role = is_personal(secret) ? person?.role : 'owner';
    return (
        <div class="office">
            <header>
                <p><span class={/\S{17}|.{40}/.test(shop_name) ? 'name long' : 'name'}>{shop_name}</span><span class="soft small">{t.office}{person && ` · ${person.name}`}</span></p>
                <Menu query={query} is_owner={role === 'owner'} secret={secret} />
            </header>
            <main>
                {shop?.paused && <p class="notice warn paused">{t.settings.is_paused}</p>}
                {entry_of(query).parameter ? <Page query={query} role={role} />
                    : <TodayPage shop={shop}>{role === 'owner' && <><Health />{person && <LockOutWarning name={person.name} />}<Guide /></>}</TodayPage>}
            </main>
            <div class="toast" role="status">{is_repeating && <p>{t.still_asking}</p>}</div>
        </div>
    );
}

function Office() {
    const query = route.use(), secret = token.use(), code = /^#\/join\/(\w*)/.exec(location.hash)?.[1];
    if (code !== undefined) return <JoinPage key={code} code={code} />;
    return secret === null ? <SignInPage /> : <SignedIn key={secret} query={query} secret={secret} />;
}

// The second click of a double click could hit the button's next meaning, such as "Sell again" after "Stop selling".
addEventListener('click', event => {
    if (event.detail < 2 || !(event.target instanceof Element) || !event.target.closest('.button, .remove')) return;
    event.preventDefault();
    event.stopPropagation();
}, {capture: true});

// A scanner types wherever the focus is. Outside a field its code would be lost, and its Enter would press a button.
addEventListener('keydown', event => {
    if (!/^[\da-z]$/i.test(event.key) || event.ctrlKey || event.metaKey || event.altKey || document.activeElement?.matches('input, textarea')) return;
    const field = document.querySelector<HTMLInputElement>('[data-scanner]');
    field?.focus();
    field?.select();
});

resume_drafts();
resume_actions();
resume_sale();
render(<Office />, document.getElementById('page')!);
