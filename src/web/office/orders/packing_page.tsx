/** The packing table: the selected orders, their pick list and their slips. */
import {useEffect, useState} from 'preact/hooks';
import type {Book, Order} from '../../common/api';
import {full_title, is_collected} from '../../common/order';
import {Notice} from '../../common/parts';
import {Options} from '../../common/request';
import {link} from '../../common/route';
import {ended} from '../base/actions';
import {count_text} from '../base/numbers';
import {Confirm, OrderLinks, OrderProblem, Pills, Trouble, copies_left, sum, useFresh} from '../base/order_parts';
import {Rows} from './orders';
import {Step, download_addresses, mark, marking, obstacle_of, read_selected} from './packing';
import {Papers, read_slips_of} from './papers';
import {PageHead} from '../base/parts';
import {usePlace} from '../base/place';
import {books_by_id} from '../scanning/scans';
import {accept, deselect, selected} from './selection';
import {Shop} from '../base/shop';
import {t} from '../base/texts';

const words = t.packing;
const numbers_of = (orders: {order: number}[]) => orders.map(({order}) => order).sort((a, b) => a - b);

function Progress() {
    const state = marking.use();
    if (!state) return null;
    const {step, all, done, failures, is_over} = state, refused = failures.filter(({problem}) => problem);
    const problems = new Map(refused.map(({problem}) => [problem!.detail, problem]));
    return (
        <>
            <Notice kind="info"><p>{words[step].done(done, all)}</p>{!is_over && <progress aria-label={t.saving} max={all} value={done + failures.length} />}</Notice>
            {failures.length > 0 && <Notice kind="bad"><p>{words.failed} <OrderLinks orders={numbers_of(failures)} /></p></Notice>}
            {[...problems].map(([detail, problem]) => (
                <div key={detail}><OrderLinks orders={numbers_of(refused.filter(one => one.problem!.detail === detail))} /><OrderProblem problem={problem} /></div>
            ))}
        </>
    );
}

function LeftOut({order, shop}: {order: Order; shop: Shop}) {
    const obstacle = obstacle_of(order)!, is_changed = obstacle === 'changed';
    return (
        <li class="stack">
            <div class="buttons"><OrderLinks orders={[order.order]} /><bdi>{order.customer?.name}</bdi><Pills order={order} shop={shop} /></div>
            <p>{words.obstacles[obstacle]}</p>
            {is_changed && (
                <div class="row">
                    <address>{[...order.address_lines ?? [], order.customer?.phone, order.customer?.email].map((line, at) => <p key={at}><bdi>{line}</bdi></p>)}</address>
                    <div>
                        {order.lines.filter(copies_left).map(line => <p key={line.item}>{copies_left(line)} × <bdi>{full_title(line)}</bdi></p>)}
                        <p class="customer-note" dir="auto">{order.customer?.note}</p>
                    </div>
                </div>
            )}
            <div class="buttons">
                {is_changed && <button type="button" class="button" onClick={() => { accept([order]); ++ended.value; }}>{words.accept}</button>}
                {is_changed && <a class="button" href={link({order: order.order, print: 'slip', from: 'packing'})}>{t.papers.slip}</a>}
                <button type="button" class="button" onClick={() => deselect([order.order])}>{words.deselect}</button>
            </div>
        </li>
    );
}

/** `asked` has the orders that were shown when the question opened. */
function Steps({groups, shop, locked}: {groups: [Step, Order[]][]; shop: Shop; locked: boolean}) {
    const [asked, ask] = useState<[Step, Order[]]>(), has_parcels = groups.some(([step]) => step === 'ship');
    if (asked) {
        const [step, orders] = asked, unpaid = step === 'ship' ? orders.filter(({due, due_days}) => due && !due_days) : [];
        return (
            <Confirm title={words[step].button(orders.length)} button={t.orders.forms[`${step}_button`]} locked={false} close={() => ask(undefined)}
                submit={() => { ask(undefined); scrollTo(0, 0); void mark(step, numbers_of(orders)); }}>
                <p>{words.hint_before_marking}</p>
                {unpaid.length > 0 && <Notice kind="warn"><p>{words.unpaid} <OrderLinks orders={numbers_of(unpaid)} /></p></Notice>}
                {step === 'ready' && <Unmailed orders={orders.filter(({customer}) => !customer?.email)} />}
            </Confirm>
        );
    }
    return (
        <>
            <div class="buttons">
                <a class="button" href={link({packing: '', print: 'slips'})}>{words.papers}</a>
                {has_parcels && <button type="button" class="button" disabled={locked} onClick={() => void download_addresses(shop)}>{words.download}</button>}
            </div>
            <div class="buttons">
                {groups.map(([step, orders]) => <button key={step} type="button" class="button main" disabled={locked} onClick={() => ask([step, orders])}>{words[step].button(orders.length)}</button>)}
            </div>
        </>
    );
}

function Unmailed({orders}: {orders: Order[]}) {
    return orders.length > 0 && (
        <Notice kind="warn">
            <p>{words.unmailed}</p>
            {orders.map(({order, customer}) => <p key={order}><OrderLinks orders={[order]} /> <bdi>{customer?.name}</bdi> {customer?.phone}</p>)}
        </Notice>
    );
}

export function PackingPage({shop}: {shop: Shop}) {
    const numbers = selected.use(), state = marking.use(), answer = useFresh('selected', read_selected);
    const orders = answer.value?.orders.filter(({order}) => numbers.includes(order)) ?? [], left_out = orders.filter(obstacle_of);
    const missing = answer.value?.missing.filter(number => numbers.includes(number)) ?? [];
    const groups = (['ship', 'ready'] as const)
        .map((step): [Step, Order[]] => [step, orders.filter(order => !left_out.includes(order) && is_collected(order, shop) === (step === 'ready'))])
        .filter(([, group]) => group.length > 0);
    usePlace(answer.value !== undefined);
    useEffect(() => () => { if (marking.value?.is_over) marking.value = null; }, []);
    return (
        <>
            <PageHead title={words.title} hint={words.hint}>
                <a class="button" href="?orders=pack">{t.orders.tabs.pack.label}</a>
                {numbers.length > 0 && <button type="button" class="button" onClick={() => deselect(numbers)}>{words.clear}</button>}
            </PageHead>
            <div class="stack packing">
                <Trouble {...answer} />
                <Progress />
                {numbers.length === 0 && <p class="card empty">{words.empty}</p>}
                {missing.length > 0 && <Notice kind="bad"><p>{t.orders.no_such_order} <OrderLinks orders={missing} /></p></Notice>}
                {left_out.length > 0 && <section class="card attention cases"><h2>{words.left_out}</h2><ul>{left_out.map(order => <LeftOut key={order.order} order={order} shop={shop} />)}</ul></section>}
                {groups.length > 0 && <section class="card padded next-step"><Steps groups={groups} shop={shop} locked={!answer.current || (state !== null && !state.is_over)} /></section>}
                {groups.map(([step, group]) => <section key={step} class="card"><h2>{words[step].title}</h2><Rows orders={group} shop={shop} /></section>)}
            </div>
        </>
    );
}

/** Sorted as most shelves are: by topic, then by author. */
function PickList({orders, books}: {orders: Order[]; books: Book[]}) {
    const lines = orders.flatMap(({order, lines: all}) => all.filter(copies_left).map(line => ({...line, order})));
    const rows = [...new Map(lines.map(line => [line.item, line])).values()].map(line => {
        const book = books.find(({id}) => id === line.item), author = book?.authors?.[0] ?? '';
        return {line, book, author, place: [book?.topic, author.split(',')[0]!.split(' ').at(-1), line.title].join('\n'), wanted: lines.filter(({item}) => item === line.item)};
    }).sort((a, b) => a.place.localeCompare(b.place));
    const copies = sum(lines.map(copies_left));
    return (
        <section class="card pick-list">
            <h2>{words.pick_list} · {t.copies(copies, count_text(copies))} · {t.today.orders(orders.length, count_text(orders.length))}</h2>
            <table>
                <thead><tr><th class="amount">{t.how_many}</th><th>{t.book}</th><th>{t.orders.title}</th></tr></thead>
                <tbody>
                    {rows.map(({line, book, author, wanted}) => (
                        <tr key={line.item}>
                            <td class="amount"><strong>{count_text(sum(wanted.map(copies_left)))}</strong></td>
                            <td><strong><bdi>{full_title(line)}</bdi></strong><p class="soft small">{[book?.topic, author, line.isbn, book?.sku].filter(Boolean).join(' · ')}</p></td>
                            <td class="soft small">{[...new Set(wanted.map(({order}) => order))].join(', ')}</td>
                        </tr>
                    ))}
                </tbody>
            </table>
        </section>
    );
}

async function read_packing_papers(options: Options) {
    const {orders: all, missing} = await read_selected(options);
    const orders = all.filter(order => !obstacle_of(order)), left_out = [...numbers_of(all.filter(obstacle_of)), ...missing];
    const [page, books] = await Promise.all([read_slips_of(orders, options), books_by_id(orders.flatMap(({lines}) => lines.map(({item}) => item)))]);
    const first = (
        <>
            {left_out.length > 0 && <Notice kind="bad"><strong>{words.left_out}</strong><p><OrderLinks orders={left_out} /></p></Notice>}
            {orders.length > 0 && <PickList orders={orders} books={books} />}
        </>
    );
    return {page, first};
}

export const PackingPapers = () => <Papers title={words.papers} back="?packing" read={read_packing_papers} />;
