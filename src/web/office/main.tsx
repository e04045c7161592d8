/** The frame of the back office: signing in, the menu, and the page that the address names. */
import '../common/style.css';
import './office.css';
import './orders.css';
import './settings.css';
import {render} from 'preact';
import {useEffect, useState} from 'preact/hooks';
import {useAnswer} from '../common/answer';
import {Heading, Notice} from '../common/parts';
import {Refusal} from '../common/request';
import {go, route} from '../common/route';
import {name} from '../common/settings';
import {resume_actions} from './actions';
import {BookPage, NewBookPage} from './book';
import {BooksPage, RunningOutPage} from './books';
import {resume_drafts} from './drafts';
import {Health} from './findings';
import {Guide} from './guide';
import {CoversPage} from './images';
import {OrderPage} from './order';
import {OrdersPage} from './orders';
import {PaperPage, SlipsPage} from './papers';
import {PaymentsPage} from './payments';
import {ScanPage} from './scanning';
import {scan_lists} from './scans';
import {is_personal, join, repeating, sign_in, sign_out, staff_request, token} from './session';
import {useShop} from './shop';
import {t} from './texts';

/** `parameter` names the page in the address, and `below` the pages that belong to it. The icons are paths in a square of 24. */
const menu = [
    {parameter: '', label: t.books, icon: 'M5 19V6a2 2 0 0 1 2-2h12v13H7a2 2 0 0 0 0 4h12M9 8h6'},
    {parameter: 'orders', below: ['order', 'payments'], label: t.orders.title, icon: 'M6 3h12v18l-3-2-3 2-3-2-3 2zM9 8h6M9 12h6'},
    {parameter: 'takings', below: ['invoices'], label: t.takings.title, icon: 'M4 4v16h16M9 16v-4M13 16V7M17 16v-6'},
    {parameter: 'delivery', label: t.delivery.menu, icon: 'M4 8l8-4 8 4v9l-8 4-8-4zM4 8l8 4 8-4M12 12v9'},
    {parameter: 'count', label: t.count.menu, icon: 'M3 20h18M6 20V7M10 20V4M14 20V9M17 8l3 12'},
    {parameter: 'low', label: t.running_out, icon: 'M3 7l6 6 4-3 8 8M21 12v6h-6'},
    {parameter: 'upload', below: ['covers'], label: t.upload_menu, icon: 'M12 16V4M7 9l5-5 5 5M4 15v5h16v-5'},
    {parameter: 'settings', label: t.settings.title, icon: 'M4 7h9M17 7h3M13 5v4h4V5zM4 17h3M11 17h9M7 15v4h4v-4z'},
];
const owners_pages = ['takings', 'invoices', 'settings'];

type RarePages = typeof import('./rare_pages');

/** Loads the script of the rare pages when one is opened. Only a reload repeats a failed import(). */
function Rare({page}: {page: (pages: RarePages) => preact.JSX.Element}) {
    const [pages, setPages] = useState<RarePages | null>();
    useEffect(() => { import('./rare_pages').then(setPages, () => setPages(null)); }, []);
    return pages ? page(pages) : pages === null ? <Notice kind="bad">{t.reload_page}</Notice> : null;
}

function sign_in_problem(failure: unknown) {
    const status = failure instanceof Refusal ? failure.status : 0;
    return status === 401 || status === 403 ? t.wrong_token : status === 429 ? t.problems[429]! : t.not_ready;
}

function SignIn() {
    const [is_needed, setNeeded] = useState(false);
    const [problem, setProblem] = useState('');
    // A shop on one computer may have no tokens.
    useEffect(() => { sign_in('').catch(() => setNeeded(true)); }, []);
    const submit = (event: SubmitEvent) => {
        event.preventDefault();
        // The line in admin-secret-file is "NAME: TOKEN", and people paste all of it.
        const secret = (event.currentTarget as HTMLFormElement).querySelector('input')!.value.trim().split(/\s/).at(-1)!;
        setProblem('');
        if (/[^!-~]/.test(secret)) setProblem(t.wrong_token); // no header could carry it
        else sign_in(secret).catch(failure => setProblem(sign_in_problem(failure)));
    };
    return is_needed && (
        <main class="sign-in">
            <form class="card padded" onSubmit={submit}>
                <div><p class="name">{name}</p><Heading>{t.sign_in_title}</Heading></div>
                <p>{t.staff.use_link}</p>
                <div class="labelled">
                    <label for="token">{t.token}</label>
                    <input id="token" class="field" type="password" autocomplete="current-password" aria-describedby="token-hint" />
                    <p id="token-hint" class="soft small">{t.token_hint}</p>
                </div>
                {problem && <Notice kind="bad">{problem}</Notice>}
                <button class="button main">{t.sign_in}</button>
            </form>
        </main>
    );
}

function Join({code}: {code: string}) {
    const [is_refused, setRefused] = useState(false);
    const enter = () => go(location.pathname, {replace: true});
    // People open their used link again, as they would a bookmark.
    useEffect(() => { join(code).then(enter, () => is_personal(token.value) ? enter() : setRefused(true)); }, []);
    return (
        <main class="sign-in">
            <div class="card padded">
                <div><p class="name">{name}</p><Heading>{t.sign_in_title}</Heading></div>
                {is_refused ? <Notice kind="bad">{t.staff.used_link}</Notice> : <p role="status">{t.staff.joining}</p>}
            </div>
        </main>
    );
}

/** These pages need the shop's settings. */
function SalesPage({query}: {query: URLSearchParams}) {
    const shop = useShop(), order = query.get('order'), paper = query.get('print');
    if (!shop) return null;
    if (paper) return order === null ? <SlipsPage after={query.get('after')} /> : <PaperPage order={Number(order)} name={paper} />;
    if (order === 'new' && shop.checkout) return <Rare page={({NewOrderPage}) => <NewOrderPage offered={shop.checkout!} />} />;
    if (order !== null) return <OrderPage key={order} number={Number(order)} shop={shop} />;
    if (query.has('payments')) return <PaymentsPage />;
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
    if (book !== null) return <BookPage key={book} id={Number(book)} />;
    if (['orders', 'order', 'payments', 'takings', 'invoices'].some(parameter => query.has(parameter))) return <SalesPage query={query} />;
    if (query.has('new')) return <NewBookPage isbn={query.get('isbn')} from={kinds.find(parameter => parameter === query.get('from'))} />;
    if (kind) return <ScanPage key={kind} list={scan_lists[kind]} />;
    if (query.has('low')) return <RunningOutPage chosen={query.get('low')!} />;
    if (query.has('upload')) return <Rare page={({UploadPage}) => <UploadPage chosen={query.get('upload')!} />} />;
    if (query.has('covers')) return <CoversPage is_owner={role === 'owner'} />;
    return <BooksPage words={query.get('q') ?? ''} unlisted={query.has('unlisted')}>{role === 'owner' && <><Health /><Guide /></>}</BooksPage>;
}

function SignedIn({query, secret}: {query: URLSearchParams; secret: string}) {
    const is_repeating = repeating.use() > 0, shop = useShop();
    const person = useAnswer<{name: string; role: string}>(is_personal(secret) ? 'v1/sign-ins/current' : null, staff_request).value;
    const role = is_personal(secret) ? person?.role : 'owner';
    const current = menu.find(({parameter, below = []}) => parameter && [parameter, ...below].some(page => query.has(page))) ?? menu[0];
    return (
        <div class="office">
            <header>
                <p><span class="name">{shop?.name ?? name}</span><span class="soft small">{t.office}{person && ` · ${person.name}`}</span></p>
                <nav aria-label={t.office}>
                    {menu.filter(entry => role === 'owner' || !owners_pages.includes(entry.parameter)).map(entry => (
                        <a key={entry.parameter} href={entry.parameter ? `?${entry.parameter}` : location.pathname} aria-current={entry === current ? 'page' : undefined}>
                            <svg viewBox="0 0 24 24" aria-hidden="true"><path d={entry.icon} /></svg>{entry.label}
                        </a>
                    ))}
                </nav>
                <div class="leave small">
                    {role === 'owner' && <a class="to-settings" href="?settings">{t.settings.title}</a>}
                    <a href="./">{t.to_shop}</a>
                    {secret && <button type="button" onClick={() => { if (!is_personal(secret) || confirm(t.staff.ask_sign_out)) sign_out(); }}>{t.sign_out}</button>}
                </div>
            </header>
            <main>
                {shop?.paused && <p class="notice warn paused">{t.settings.is_paused}</p>}
                <Page query={query} role={role} />
            </main>
            <div class="toast" role="status">{is_repeating && <p>{t.still_asking}</p>}</div>
        </div>
    );
}

function Office() {
    const query = route.use(), secret = token.use(), code = /^#\/join\/(\w*)/.exec(location.hash)?.[1];
    if (code !== undefined) return <Join key={code} code={code} />;
    return secret === null ? <SignIn /> : <SignedIn key={secret} query={query} secret={secret} />;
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
render(<Office />, document.getElementById('page')!);
