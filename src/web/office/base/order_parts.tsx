/** Parts that the pages of orders, payments and takings share. */
import {ComponentChildren} from 'preact';
import {useEffect, useRef} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Order, Problem} from '../../common/api';
import {is_collected, is_written_off} from '../../common/order';
import {Notice} from '../../common/parts';
import {Options} from '../../common/request';
import {link} from '../../common/route';
import {Currency, price as shop_price, prices_in} from '../../common/settings';
import {ended} from './actions';
import {is_late} from './fields';
import {Explained} from './parts';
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
        const refused = t.terms.refused, reasons: Record<string, string> = {expired: refused.expired, minimum: refused.minimum(shop_price(problem.minimum ?? 0)), 'not-applicable': refused.not_applicable};
        return <Notice kind="bad">{reasons[problem.reason ?? ''] ?? refused.unknown}</Notice>;
    }
    const sentence = problem && (t.orders.problems[problem.type.replace('urn:bookstored:', '')] ?? t.orders.problems[problem.status]);
    return sentence ? <Notice kind="bad"><p>{sentence}</p>{problem.type.endsWith(':order-state') && <p lang="en">{problem.detail}</p>}</Notice> : <Explained problem={problem} />;
}

export const OrderLinks = ({orders}: {orders: number[]}) =>
    <>{orders.map((order, at) => <span key={order}>{at > 0 && ', '}<a class="order-link" href={link({order})}>{t.orders.order(order)}</a></span>)}</>;

export function Pills({order, shop}: {order: Order; shop: Shop}) {
    const pills = t.orders.pills, {status, refunded = 0, paid = order.total, balance = 0} = order;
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

export interface Input { change: (text: string) => void; locked: boolean }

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
