/** Parts that the pages of orders, payments and takings share. */
import {ComponentChildren} from 'preact';
import {useEffect, useRef, useState} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Order, Problem} from '../../common/api';
import {added_tax, full_title, is_collected, is_written_off} from '../../common/order';
import {Notice} from '../../common/parts';
import {Options} from '../../common/request';
import {link} from '../../common/route';
import {Currency, price as shop_price, prices_in, rate_text} from '../../common/settings';
import {ended} from './actions';
import {arrival_text, is_late} from './fields';
import {PrintCards, card_name} from './gift_cards';
import {count_text, parse_copies} from './numbers';
import {Explained} from './parts';
import {staff_request} from './session';
import {Shop, day_text} from './shop';
import {questions_of, sentences_of} from './questions';
import {t} from './texts';

export const sum = (numbers: number[]) => numbers.reduce((total, number) => total + number, 0);

export const copies_left = (line: Order['lines'][number]) => line.quantity - (line.returned ?? 0);

export const method_label = (method: string) => t.money_methods[method as 'cash'];

/** The labels of the ways in which the staff may take and send money. */
export const staff_methods = ({checkout}: Shop) => Object.fromEntries((checkout?.staff_payments ?? ['bank', 'cash', 'card']).map(method => [method, method_label(method)]));

/** One sum for each currency. */
export function sums_text<T extends Currency>(all: T[], amount: (one: T) => number) {
    const currencies = new Map(all.map(one => [one.currency, prices_in(one)]));
    return [...currencies].map(([code, price]) => price(sum(all.filter(one => one.currency === code).map(amount)))).join(' + ');
}

/** A plain purchase has no checkout, and thus no customer, payment or delivery. */
export const is_plain = (order: Order) => order.payment === undefined;
export const is_waiting = (order: Order) => order.status === 'open' && order.lines.some(line => line.waiting);
export const late_lines = (order: Order) => is_waiting(order) ? order.lines.filter(line => line.waiting && is_late(line.arrives, order.at)) : [];

/** `version` is the entity tag, for If-Match. */
export type TaggedOrder = Order & {version?: number};

/** A proxy that compresses may change the entity tag "3" to W/"3" or "3-gzip". */
async function with_version(response: Response): Promise<TaggedOrder> {
    const version = /\d+/.exec(response.headers.get('ETag') ?? '')?.[0];
    return {...await response.json() as Order, version: version === undefined ? undefined : Number(version)};
}

/** A plain purchase has no account, and thus no `actions`. It is paid and completed from the start. */
export async function read_order(number: number, options?: Options): Promise<TaggedOrder> {
    const order = await staff_request<TaggedOrder>(`v1/orders/${number}`, {...options, read: with_version});
    if (!is_plain(order)) return order;
    const refundable = order.total - (order.refunded ?? 0), has_copies = order.lines.some(line => line.returned !== line.quantity);
    const possible = {return: has_copies, refund: refundable > 0, undo: order.undoes};
    return {...order, refundable, actions: (['return', 'refund', 'undo'] as const).filter(name => possible[name])};
}

/** An answer that is read again after each action. `name` stands for all that `ask` depends on. */
export function useFresh<T>(name: string | null, ask: (options: Options) => Promise<T>) {
    const actions = ended.use();
    return useAnswer<T>(name === null ? null : `${name} ${actions}`, (_, options) => ask(options));
}

export function Trouble({trouble, refused}: {trouble: boolean; refused?: Problem}) {
    return trouble ? <Notice kind="warn">{t.trouble}</Notice> : <OrderProblem problem={refused} />;
}

export function OrderProblem({problem}: {problem?: Problem}) {
    if (questions_of(problem).length > 0) return <Notice kind="warn">{sentences_of(problem!).join(' ')}</Notice>;
    if (problem?.type.endsWith(':code-refused')) {
        const {refused} = t.terms, reasons: Record<string, string> = {expired: refused.expired, minimum: refused.minimum(shop_price(problem.minimum ?? 0)), 'not-applicable': refused.not_applicable};
        return <Notice kind="bad">{reasons[problem.reason ?? ''] ?? refused.unknown}</Notice>;
    }
    const sentence = problem && (t.orders.problems[problem.type.replace('urn:bookstored:', '')] ?? t.orders.problems[problem.status]);
    return sentence ? <Notice kind="bad"><p>{sentence}</p>{problem.type.endsWith(':order-state') && <p lang="en">{problem.detail}</p>}</Notice> : <Explained problem={problem} />;
}

export const OrderLinks = ({orders}: {orders: number[]}) =>
    <>{orders.map((order, at) => <span key={order}>{at > 0 && ', '}<a class="order-link" href={link({order})}>{t.orders.order(order)}</a></span>)}</>;

export function Pills({order, shop}: {order: Order; shop: Shop}) {
    const {pills} = t.orders, {status, refunded = 0, paid = order.total, balance = 0} = order;
    const completed = is_plain(order) || order.at_counter ? pills.sold : is_collected(order, shop) ? pills.handed_over : pills.shipped;
    return (
        <span class="pills">
            {order.flags?.map(flag => <span key={flag} class="pill alarm">{t.orders.flags[flag]?.label ?? flag}</span>)}
            {order.unsent_mails && <span class="pill alarm">{t.orders.mails.title}</span>}
            {order.dispute === 'lost' && <span class="pill bad">{t.orders.disputes['lost']}</span>}
            {order.test && <span class="pill warn">{pills.test}</span>}
            {status === 'open' ? <span class="pill lead">{is_waiting(order) ? t.orders.tabs.books.label : order.ready_at ? pills.ready : pills.open}</span> : <span class="pill">{status === 'cancelled' ? pills.cancelled : completed}</span>}
            {order.embargo && <span class="pill warn">{t.embargo.out_on(day_text(order.embargo))}</span>}
            {late_lines(order).length > 0 && <span class="pill bad">{t.waiting.late}</span>}
            {balance > 0 && <span class="pill warn">{paid > 0 ? pills.partly_paid : pills.unpaid}</span>}
            {order.overdue && <span class="pill bad">{t.orders.tabs.overdue.label}</span>}
            {is_written_off(order) && <span class="pill">{pills.written_off}</span>}
            {order.payment === 'paid' && !is_written_off(order) && balance <= 0 && (refunded === 0 || status === 'open') && <span class="pill good">{pills.paid}</span>}
            {refunded > 0 && <span class="pill">{refunded < paid ? pills.partly_refunded : pills.refunded}</span>}
            {refunded === 0 && status === 'completed' && order.lines.some(line => line.returned) && <span class="pill">{pills.returned}</span>}
            {order.customer?.note && <span class="pill">{pills.note}</span>}
        </span>
    );
}

/** With the configured name, unless that is a usual one: the staff must tell `express` from `post`. */
export function delivery_label(name: string, collected: boolean) {
    const kind = collected ? t.orders.collection : t.orders.bill.shipping;
    return name === 'pickup' || name === 'post' ? kind : `${kind} (${name})`;
}

export const delivery_text = (order: Order, shop: Shop) => order.at_counter ? t.counter.menu : order.delivery_label ?? delivery_label(order.delivery ?? '', is_collected(order, shop));

/** The lines and the money of an order or a quote. */
export function Bill(order: Pick<Order, 'lines' | 'total'> & Partial<Order>) {
    const {bill} = t.orders, {tax = [], gross_by_rate, paid = 0, refunded = 0, balance = 0} = order, price = prices_in(order), reduced = order.reduced_total;
    const added = added_tax(order, bill.added_tax), surplus = sum(order.adjustments?.map(one => one.surplus ?? 0) ?? []);
    const moved = (all: {card?: number; last4?: string; amount?: number}[] = [], sign = 1) => all.filter(one => one.card).map(one => ({...one, change: sign * one.amount!}));
    const cards = [...moved(order.status === 'cancelled' ? [] : order.gift_cards), ...moved(order.payments, -1), ...moved(order.refunds)];
    const row = (label: string, amount: number, kind = '') => <div key={label} class={kind}><dt>{label}</dt><dd>{price(amount)}</dd></div>;
    return (
        <div class="bill">
            <table>
                <thead><tr><th>{t.book}</th><th class="amount">{bill.quantity}</th><th class="amount wide">{t.fields.cost}</th><th class="amount">{bill.amount}</th></tr></thead>
                <tbody>
                    {order.lines.map(({item, title, variant, quantity, cost, list_cost, returned = 0, waiting = 0, arrives}, at) => (
                        <tr key={at}>
                            <td>
                                <bdi>{order.order ? <a href={link({book: item})}>{full_title({title, variant})}</a> : full_title({title, variant})}</bdi>
                                {Boolean(list_cost) && <p class="soft small">{bill.list_price(price(list_cost!))}</p>}
                                {waiting > 0 && <p class="small awaits">{t.waiting.awaited(count_text(waiting))} · {arrival_text(arrives)}</p>}
                                {returned > 0 && <p class="soft small">{(order.status === 'completed' ? bill.returned : bill.removed)(count_text(returned))}</p>}
                            </td>
                            <td class="amount">{count_text(quantity)}</td>
                            <td class="amount wide">{price(cost)}</td>
                            <td class="amount">{price(cost * quantity)}</td>
                        </tr>
                    ))}
                </tbody>
            </table>
            <dl>
                {order.shipping ? row(bill.shipping, order.shipping) : null}
                {added && row(added.label, added.amount)}
                {row(bill.total, order.total, 'total')}
                {reduced === undefined && !added && tax.map(({rate, amount}, index) => row(gross_by_rate ? bill.tax_in(rate_text(rate), price(gross_by_rate[index]!)) : bill.tax(rate_text(rate)), amount, 'soft'))}
                {reduced !== undefined && [row(reduced > order.total ? bill.further_tax : bill.reductions, reduced - order.total), row(bill.reduced, reduced, 'total')]}
                {paid > 0 && order.payment && row(t.orders.pills.paid, paid)}
                {refunded > 0 && row(bill.refunded, -refunded)}
                {surplus > 0 && row(bill.surplus, surplus)}
                {balance !== 0 && row(balance > 0 ? bill.owing : bill.owed, Math.abs(balance), 'total balance')}
            </dl>
            {(order.code || order.exempt) && <p class="soft small bill-terms">{[order.code && t.terms.with_code(order.code), order.exempt && t.terms.exempt].filter(Boolean).join(' · ')}</p>}
            {cards.length > 0 && (
                <div class="buttons">
                    <PrintCards cards={[...order.gift_cards ?? [], ...order.refunds ?? []]} />
                    {cards.map((one, at) => <a key={at} href={link({cards: one.card!})}>{card_name(one)} {one.change > 0 && '+'}{price(one.change)}</a>)}
                </div>
            )}
        </div>
    );
}

/** Problems show after the first attempt to send. Each attempt that fails moves the focus to the first of them. */
export function useChecked(is_valid: boolean, send: () => void) {
    const [failures, setFailures] = useState(0);
    useEffect(() => { if (failures > 0) document.querySelector<HTMLElement>('.action [aria-invalid=true]')?.focus(); }, [failures]);
    return {checked: failures > 0, submit: () => is_valid ? send() : setFailures(failures + 1)};
}

interface Input { change: (text: string) => void; locked: boolean }

/** `options` maps values to their labels. */
export function Choice({name, label, options, value, change, locked}: Input & {name: string; label: string; options: Record<string, string>; value: string}) {
    return (
        <div class="choice" role="radiogroup" aria-label={label}>
            {Object.entries(options).map(([option, text]) => (
                <label key={option} class="option"><input type="radio" name={name} value={option} checked={option === value} disabled={locked} onChange={() => change(option)} />{text}</label>
            ))}
        </div>
    );
}

/** Undefined unless the text is a number of copies up to `most`. */
export function copies_within(most: number, typed = '0') {
    const count = parse_copies(typed.trim() || '0');
    return count !== undefined && count <= most ? count : undefined;
}

export function CopiesLine({id, title, hint, most, typed = '0', change, locked}: Input & {id: number; title: string; hint: string; most: number; typed?: string}) {
    const count = copies_within(most, typed);
    return (
        <li>
            <div><p><bdi>{title}</bdi></p><p class={count === undefined ? 'small invalid' : 'small soft'}>{hint}</p></div>
            <div class="copies" role="group" aria-label={`${t.how_many}: ${title}`}>
                <button type="button" aria-label={t.fewer} disabled={locked || count === 0} onClick={() => change(String((count ?? 1) - 1))}>−</button>
                <input class="number" name={`copies-${id}`} inputMode="numeric" autocomplete="off" aria-label={t.how_many} aria-invalid={count === undefined}
                    readOnly={locked} value={typed} onFocus={event => event.currentTarget.select()} onInput={event => change(event.currentTarget.value)} />
                <button type="button" aria-label={t.another} disabled={locked || count === most} onClick={() => change(String((count ?? 0) + 1))}>+</button>
            </div>
        </li>
    );
}

interface ConfirmProps {
    title: string;
    button: string;
    submit: () => void;
    close: () => void;
    locked: boolean;
    dangerous?: boolean;
    blocked?: boolean; ///< the form cannot be sent as it is
    children: ComponentChildren;
}

/** The form that stands in the place of a button until its action is confirmed or given up. */
export function Confirm({title, button, submit, close, locked, dangerous, blocked = false, children}: ConfirmProps) {
    const form = useRef<HTMLFormElement>(null);
    // Unless it begins with a field for text, the form itself takes the focus, so that a second Enter confirms nothing.
    useEffect(() => {
        const first = form.current!.querySelector('input');
        (first?.matches('.field') ? first : form.current!).focus({preventScroll: true});
        form.current!.scrollIntoView({block: 'nearest'});
    }, []);
    return (
        <form ref={form} class="stack action" tabIndex={-1} aria-label={title} onSubmit={event => { event.preventDefault(); if (!locked && !blocked) submit(); }}>
            <h2>{title}</h2>
            {children}
            <div class="buttons">
                <button class={dangerous ? 'button main danger' : 'button main'} aria-disabled={locked || blocked}>{locked ? t.saving : button}</button>
                <button type="button" class="button" disabled={locked} onClick={close}>{t.orders.back}</button>
            </div>
        </form>
    );
}
