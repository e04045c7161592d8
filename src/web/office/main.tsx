/** The frame of the back office: the menu, and the page that the address names. */
import '../common/style.css';
import './office.css';
import './orders/orders.css';
import './settings/settings.css';
import '../common/translated';
import {render} from 'preact';
import {useEffect, useLayoutEffect, useState} from 'preact/hooks';
import {Notice} from '../common/parts';
import {route} from '../common/route';
import {name} from '../common/settings';
import {resume_actions} from './base/actions';
import {drop_unpaid_sales, resume_sale} from './counter/counter_paying';
import {resume_drafts} from './books/drafts';
import {page_of, pages} from './pages';
import {scan_lists} from './scanning/scans';
import {dismiss_absent_senders, forget_own_unanswered, is_personal, is_user_signed_in, repeating, sign_out, token, useAbsentSenders, useSignedIn} from './base/session';
import {useShop} from './base/shop';
import {JoinPage, SignInPage} from './sign_in';
import {read_scans, refused_scan} from './scanning/reader';
import {QuestionDialog} from './base/questions';
import {t} from './base/texts';

/** The bar at the bottom of a small screen has so many entries, and a button for the rest. */
const bar_entries = 4;

const Icon = ({path}: {path: string}) => <svg viewBox="0 0 24 24" aria-hidden="true"><path d={path} /></svg>;

/** The next person must not find a customer's data in an unfinished order. */
function leave() {
    scan_lists.order.clear();
    drop_unpaid_sales();
    sign_out();
}

function Menu({query, is_owner, secret}: {query: URLSearchParams; is_owner: boolean; secret: string}) {
    const [is_open, setOpen] = useState(false), current = page_of(query);
    useEffect(() => setOpen(false), [query]);
    const links = pages.filter(page => is_owner || !page.for_owners).flatMap(({parameter, menu}) => menu ? (
        <a key={parameter} class="entry" href={parameter ? `?${parameter}` : location.pathname} aria-current={parameter === (current.under ?? current.parameter) ? 'page' : undefined}>
            <Icon path={menu.icon} />{menu.label}
        </a>
    ) : []);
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

/** Continues this person's changes that have no answer, also those of another tab. */
function resume() {
    resume_drafts();
    resume_actions();
    resume_sale();
}

function AbsentSenders() {
    const people = useAbsentSenders();
    return people.length > 0 && (
        <div class="notice warn paused" role="alert">
            <p>{t.staff.left_behind(people.map(person => person || t.staff.somebody).join(', '))}</p>
            <button type="button" class="button compact" onClick={dismiss_absent_senders}>{t.staff.dealt_with}</button>
        </div>
    );
}

function SignedIn({query, secret}: {query: URLSearchParams; secret: string}) {
    const is_repeating = repeating.use() > 0, shop = useShop(), shop_name = shop?.name ?? name;
    const person = useSignedIn(secret).value;
    const role = is_personal(secret) ? person?.role : 'owner', page = page_of(query); // no role until the shop has named it
    const refused = refused_scan.use();
    useLayoutEffect(read_scans, []);
    useLayoutEffect(() => {
        resume();
        const watcher = () => { if (!document.hidden) resume(); };
        document.addEventListener('visibilitychange', watcher);
        return () => document.removeEventListener('visibilitychange', watcher);
    }, []);
    return (
        <div class="office">
            <header>
                <p><span class={/\S{17}|.{40}/.test(shop_name) ? 'name long' : 'name'}>{shop_name}</span><span class="soft small">{t.office}{person && ` · ${person.name}`}</span></p>
                <Menu query={query} is_owner={role === 'owner'} secret={secret} />
            </header>
            <main>
                {shop?.paused && <p class="notice warn paused">{t.settings_links.is_paused}</p>}
                <AbsentSenders />
                {role === 'owner' || !page.for_owners ? page.show({query, shop, is_owner: role === 'owner', person: person?.name})
                    : role && <Notice kind="warn">{t.problems[403]}</Notice>}
            </main>
            <div class="toast" role="status">{refused ? <p>{refused}</p> : is_repeating && <p>{t.still_asking}</p>}</div>
            <QuestionDialog />
        </div>
    );
}

function Office() {
    const query = route.use(), secret = token.use(), code = /^#\/join\/(\w*)/.exec(location.hash)?.[1];
    if (code !== undefined) return <JoinPage key={code} code={code} />;
    if (secret === null) return <SignInPage />;
    if (is_user_signed_in()) return <SignedIn key={secret} query={query} secret={secret} />;
    location.reload(); // stop all of the previous user's work in this page
    return null;
}

// The second click of a double click could hit the button's next meaning, such as "Sell again" after "Stop selling".
addEventListener('click', event => {
    if (event.detail < 2 || !(event.target instanceof Element) || !event.target.closest('.button, .remove')) return;
    event.preventDefault();
    event.stopPropagation();
}, {capture: true});

if (is_user_signed_in()) forget_own_unanswered(); // resumed changes are added to the list again
render(<Office />, document.getElementById('page')!);
