/** The page on which the back office opens: what is wrong, and the orders that need work. */
import {ComponentChildren} from 'preact';
import {is_loading, useAnswer} from '../../common/answer';
import type {Book, Order, SalesFigures, StaffList} from '../../common/api';
import {full_title} from '../../common/order';
import {Notice} from '../../common/parts';
import {link} from '../../common/route';
import {price} from '../../common/settings';
import {is_late} from '../base/fields';
import {count_text} from '../base/numbers';
import {Trouble, late_lines, method_label, sums_text, useFresh} from '../base/order_parts';
import {Attention, Found, OrderSearch, OverdueOrders, Rows, Tab, debt_of, offered_tabs, read_tab, useTicks} from '../orders/orders';
import {PageHead} from '../base/parts';
import {staff_request} from '../base/session';
import {Shop, date_text, today} from '../base/shop';
import {t} from '../base/texts';

const words = t.today;
const rows_max = 5;
/** The other lists have a tile only while they have an order. */
const daily_tabs: Tab[] = ['new', 'pack', 'unpaid'];
const money_tabs: Tab[] = ['unpaid', 'overdue', 'owed'];

/** The only owner has nobody who could make a new link. */
export function LockOutWarning({name}: {name: string}) {
    const owners = useAnswer<StaffList>('v1/staff', staff_request).value?.staff.filter(({role}) => role === 'owner') ?? [];
    if (owners.length !== 1 || owners[0]!.name !== name || owners[0]!.has_email) return null;
    return <Notice kind="warn"><p>{t.staff.only_owner} <a href="?settings=staff">{t.staff.add_email}</a></p></Notice>;
}

/** The figures cover the first page of the list. A plus says that there is more. */
function Tile({tab, found: {orders, has_more}}: {tab: Tab; found: Found}) {
    const plus = has_more ? '+' : '', count = count_text(orders.length) + plus, is_money = money_tabs.includes(tab);
    return (
        <a class={`card tile ${tab}`} href={link({orders: tab})}>
            <span>{tab === 'new' || tab === 'unpaid' ? words[tab] : t.orders.tabs[tab].label}</span>
            <span class="figure number">{is_money ? (sums_text(orders, debt_of) || price(0)) + plus : count}</span>
            {is_money && <span class="soft small">{words.orders(orders.length, count)}</span>}
        </a>
    );
}

function TestsTile() {
    const found = useFresh(`tests ${useTicks()}`, options => read_tab('tests', 1, options)).value;
    return found?.orders.length ? <Tile tab="tests" found={found} /> : null;
}

const packed_last = (a: Order, b: Order) => Number(Boolean(a.ready_at)) - Number(Boolean(b.ready_at));

function FirstOrders({tab, title, found, shop}: {tab: Tab; title: string; found?: Found; shop: Shop}) {
    return found && (
        <section class="card first-orders">
            <div class="card-title"><h2>{title}</h2><a href={link({orders: tab})}>{words.show_all}<span class="unseen">: {title}</span></a></div>
            {found.orders.length > 0 ? <Rows orders={[...found.orders].sort(packed_last)} rows_max={rows_max} shop={shop} debts={tab === 'overdue'} /> : <p class="empty">{found.has_more ? t.orders.none_yet : t.orders.tabs[tab].empty}</p>}
        </section>
    );
}

/** The books tell which days have passed. A number of days counts from an order, so only `orders` tell about those. */
function LateBooks({orders}: {orders: Order[]}) {
    const awaited = useAnswer<{books: Book[]}>(`v1/books?waiting=true&limit=1000#${today()}`, staff_request);
    const titles = new Map(orders.flatMap(late_lines).map(line => [line.item, full_title(line)]));
    for (const book of awaited.value?.books ?? []) if (is_late(book.arrives)) titles.set(book.id, full_title(book));
    if (is_loading(awaited)) return <div aria-busy="true" />;
    return titles.size > 0 && (
        <Notice kind="warn">
            <p>{t.waiting.late_books}</p>
            {[...titles].map(([book, title]) => <p key={book}><a href={link({book})}><bdi>{title}</bdi></a></p>)}
        </Notice>
    );
}

/** For counting the drawer. All employees may read these two reports. */
function Tenders({shop}: {shop: Shop}) {
    const path = `v1/reports/sales?${new URLSearchParams({from: today(), to: today()})}&by=`;
    const answer = useFresh(`${path} ${useTicks()}`, async options => {
        const read = (query: string) => staff_request<{rows: ({method: string} & SalesFigures)[]; test?: SalesFigures}>(path + query, options);
        const [{rows}, cards, with_tests] = await Promise.all([read('method'), read('gift-cards'), shop.checkout?.test_mode ? read('method&test=true') : undefined]);
        return [...rows.map(row => ({...row, label: method_label(row.method)})), ...cards.rows.map(row => ({...row, label: words.for_cards(method_label(row.method))})),
            ...with_tests?.test ? [{...with_tests.test, label: t.takings.tests}] : []];
    });
    const rows = answer.value ?? [];
    if (is_loading(answer)) return <div aria-busy="true" />;
    return rows.length > 0 && (
        <section class={answer.trouble ? 'card shares day-takings outdated' : 'card shares day-takings'}>
            <h2>{words.takings}</h2>
            <table>
                <thead><tr><th>{t.takings.sums.methods.column}</th>{[t.takings.takings, t.takings.refunds, t.takings.after_refunds].map(head => <th key={head} class="amount">{head}</th>)}</tr></thead>
                <tbody>
                    {rows.map(({label, takings, refunds}) => (
                        <tr key={label}><td>{label}</td><td class="amount">{price(takings)}</td><td class="amount">{price(refunds)}</td><td class="amount"><strong>{price(takings - refunds)}</strong></td></tr>
                    ))}
                </tbody>
            </table>
        </section>
    );
}

function Work({shop}: {shop: Shop}) {
    const tabs: Tab[] = shop.checkout ? [...new Set([...daily_tabs, ...offered_tabs(shop)])].filter(tab => tab !== 'all' && tab !== 'tests') : ['all'];
    const answer = useFresh(`${tabs} ${useTicks()}`, async options => new Map(await Promise.all(tabs.map(async tab => [tab, await read_tab(tab, 1, options)] as const))));
    const lists = answer.value, waiting = lists?.get('books')?.orders ?? [];
    if (is_loading(answer)) return <div aria-busy="true" />;
    return (
        <>
            <Trouble {...answer} />
            {waiting.length > 0 && <LateBooks orders={[...waiting, ...lists?.get('new')?.orders ?? []]} />}
            {shop.checkout && lists && (
                <div class="tiles">{[...lists].map(([tab, found]) => (daily_tabs.includes(tab) || found.orders.length > 0) && <Tile key={tab} tab={tab} found={found} />)}{shop.checkout.test_mode && <TestsTile />}</div>
            )}
            {Boolean(lists?.get('overdue')?.orders.length) && <FirstOrders tab="overdue" title={t.orders.tabs.overdue.label} found={lists?.get('overdue')} shop={shop} />}
            <FirstOrders tab="pack" title={t.orders.tabs.pack.label} found={lists?.get('pack')} shop={shop} />
            <FirstOrders tab="new" title={words.new} found={lists?.get('new')} shop={shop} />
            <FirstOrders tab="all" title={words.latest} found={lists?.get('all')} shop={shop} />
        </>
    );
}

/** `children` are the owner's notices. They also show while `shop` is unknown: the findings then say why. */
export function TodayPage({shop, children}: {shop?: Shop; children: ComponentChildren}) {
    return (
        <div class="today">
            <PageHead title={words.title} hint={shop && date_text(new Date().toISOString())}>{shop && <OrderSearch words="" shop={shop} />}</PageHead>
            <div class="stack">
                {children}
                {shop?.checkout && <><OverdueOrders /><Attention shop={shop} /></>}
                {shop && <Work shop={shop} />}
                {shop && <Tenders shop={shop} />}
            </div>
        </div>
    );
}
