/** The page of one order. */
import {useEffect, useRef, useState} from 'preact/hooks';
import type {Invoice, JournalEntry, Order} from '../../common/api';
import {billing_lines} from '../../common/customer';
import {full_title, invoice_kind, is_collected} from '../../common/order';
import {Notice} from '../../common/parts';
import {go, link, route} from '../../common/route';
import {prices_in} from '../../common/settings';
import {act, forget_result, useAction} from '../base/actions';
import {arrival_text} from '../base/fields';
import {count_text} from '../base/numbers';
import {FormProps, GiveBack, customer_actions, order_actions, undo_label, undoing_of, unclear_payment} from './order_forms';
import {OrderProblem, Pills, Trouble, delivery_text, is_plain, is_waiting, method_label, sum, useFresh} from '../base/order_parts';
import {Bill} from './bill';
import {TaggedOrder, read_order} from './read_order';
import {latest_list} from './orders';
import {Card, PageHead} from '../base/parts';
import {deselect, has_changed, selected} from './selection';
import {staff_request} from '../base/session';
import {Shop, date_text, day_text, time_text} from '../base/shop';
import {t} from '../base/texts';
import {MovedCopies} from '../base/waiting';

const all_actions = {...order_actions, ...customer_actions};
type OrderAction = keyof typeof all_actions;

/** An erasure may have kept the recipients of invoices. A later one can remove them. */
function allows(order: Order, name: OrderAction) {
    if (!(name in customer_actions)) return order.actions?.includes(name);
    return order.customer !== undefined || (name === 'erase' && order.invoices?.some(({erased}) => !erased));
}

/** Their buttons stand above the books. */
const first_actions: OrderAction[] = ['pay', 'ready', 'ship', 'undo', 'settle_withdrawal'];
/** Their buttons are in a row of their own. */
const rare_actions: OrderAction[] = ['correct_tracking', 'pay_more', 'undo_payment', 'adjust', 'write_off', 'undo_refund', 'replace_invoice', 'correct_tax_class'];

const entries_max = 1000;

const invoice_name = (paper: Invoice) => t.papers[invoice_kind(paper)](paper.number);

function adjustment_text({item, write_off, amount = 0, surplus, reason}: NonNullable<JournalEntry['adjustment']>, order: Order) {
    const {history, bill} = t.orders, line = order.lines.find(one => one.item === item), lowered = prices_in(order)(-amount);
    return [surplus ? history.surplus_kept(prices_in(order)(surplus)) : write_off ? history.written_off(lowered) : history.adjusted(line ? full_title(line) : bill.shipping, lowered),
        reason === 'withdrawn' ? t.orders.flags['withdrawn']!.label : reason];
}

/** Copies that had not arrived can neither go back into stock nor stay out of it. */
function stock_text({stock, queue, reason}: JournalEntry) {
    const {history} = t.orders;
    if (reason === 'unavailable') return history.unavailable;
    return stock.some(({delta}) => delta > 0) ? history.restocked : queue?.lines?.length ? undefined : history.not_restocked;
}

function title_in({lines}: Order, item: number) {
    const line = lines.find(one => one.item === item);
    return line ? full_title(line) : t.book_number(item);
}

/** `was_open`: the books had not left the shop yet. `prepays`: the ledger booked money as a prepayment. */
function entry_text(entry: JournalEntry, order: Order, collected: boolean, was_open: boolean, prepays?: boolean) {
    const {history} = t.orders, copies = sum((entry.returned ?? []).map(line => line.quantity ?? 1)), price = prices_in(order);
    const method = (t.money_methods as Record<string, string>)[entry.booking?.method ?? ''];
    const refund = entry.refund ? [history.refund(price(entry.refund)), method].filter(Boolean).join(' · ') : undefined, day = entry.booking?.payment?.date;
    switch (entry.type) {
        case 'order.placed': return [order.at_counter ? history.sold : entry.payment_id ? history.placed_paid : history.placed, entry.payment_id && prepays && history.prepayment];
        case 'order.paid': return [history.paid(price(entry.total ?? order.total)), method, day && history.paid_on(day_text(day)), prepays && history.prepayment,
            entry.reason && (entry.reason === 'overpayment' ? history.overpayment : history.for_returns)];
        case 'order.allocated': return [...entry.stock.map(({item, delta}) => history.arrived(count_text(-delta), title_in(order, item))), entry.queue?.complete && history.complete];
        case 'order.deallocated': return (entry.queue?.lines ?? []).map(({item, waiting = 0}) => history.waits_again(count_text(waiting), title_in(order, item)));
        case 'order.undone': return [undoing_of(entry.undone?.step, collected, order)?.entry ?? t.orders.done.undo];
        case 'customer.changed': return [history.corrected((entry.changed ?? []).map(part => (t.orders.forms.parts as Record<string, string>)[part] ?? part).join(', '))];
        case 'order.rescheduled': return (entry.queue?.lines ?? []).map(({item, arrives}) => history.rescheduled(title_in(order, item), arrival_text(arrives)));
        case 'embargo.changed': return [history.embargo(title_in(order, entry.booking!.embargo!.item)), entry.booking!.embargo!.day ? t.embargo.out_on(day_text(entry.booking!.embargo!.day)) : history.is_out];
        case 'order.adjusted': return adjustment_text(entry.adjustment!, order);
        case 'refund.undone': return [history.refund_undone(price(entry.refund ?? 0)), method];
        case 'order.unpaid': return [history.unpaid(price(entry.total ?? 0)), method];
        case 'invoice.issued': return [invoice_name(entry.invoice!)];
        case 'order.shipped': return [collected ? t.orders.pills.handed_over : t.orders.pills.shipped, entry.tracking];
        case 'order.cancelled': return order.at_counter && entry.reason === 'void' ? [t.orders.pills.cancelled, stock_text(entry)] : entry.reason === 'unpaid' && !entry.by ? [history.timed_out] : [t.orders.pills.cancelled, entry.reason === 'unavailable' ? history.unavailable : entry.reason === 'refunded' && !entry.by ? history.money_gone : entry.reason, refund];
        case 'order.returned': return copies === 0 ? [refund]
            : [(was_open ? t.orders.bill.removed : history.returned)(t.copies(copies, count_text(copies))), stock_text(entry), entry.reason === 'owed' ? history.owed : refund];
        case 'tax.changed': return [String(entry.tax_change?.from.classes) === String(entry.tax_change?.to.classes) ? history.entries[entry.type] : history.tax_class];
        case 'order.refunded': return [history.refunded_at_stripe(price(entry.refund ?? 0))];
        case 'refund.failed': return [history.refund_failed(price(entry.refund ?? 0))];
        case 'order.disputed': return [t.orders.disputes[entry.dispute ?? ''] ?? t.orders.flags['disputed']!.label];
        default: return [history.entries[entry.type] ?? entry.type, entry.tracking];
    }
}

function History({order, shop}: {order: TaggedOrder; shop: Shop}) {
    const answer = useFresh(`history ${order.version}`, options => staff_request<{entries: JournalEntry[]}>(`v1/journal?order=${order.order}&limit=${entries_max}`, options));
    const entries = answer.value?.entries ?? [];
    const shipments = entries.filter(({type, undone}) => type === 'order.shipped' || undone?.step === 'shipment');
    const was_open = (entry: JournalEntry) => !is_plain(order) && shipments.filter(({number}) => number < entry.number).at(-1)?.type !== 'order.shipped';
    const prepays = (entry: JournalEntry) => entries.filter(({number}) => number <= entry.number).flatMap(({booking, checkout}) => booking?.prepays ?? checkout?.sale?.prepays ?? []).at(-1);
    return (
        <Card title={t.orders.history.title}>
            <Trouble {...answer} />
            <ol class="history">
                {entries.map(entry => (
                    <li key={entry.number} class={['refund.failed', 'order.disputed'].includes(entry.type) ? 'invalid' : ''}>
                        <p>{entry_text(entry, order, is_collected(order, shop), was_open(entry), prepays(entry)).filter(Boolean).join(' · ')}</p>
                        <p class="soft small">{time_text(entry.at)}{entry.by && ` · ${entry.by}`}</p>
                    </li>
                )).reverse()}
            </ol>
        </Card>
    );
}

function Warnings({order}: {order: Order}) {
    const warning = (label = '', advice = '') => <Notice key={label} kind="bad"><strong>{label}</strong><p>{advice}</p></Notice>;
    return (
        <>
            {order.flags?.map(flag => warning(t.orders.flags[flag]?.label ?? flag, t.orders.flags[flag]?.advice))}
            {order.dispute === 'lost' && warning(t.orders.disputes['lost'], t.orders.dispute_lost)}
            {selected.use().includes(order.order) && order.status === 'open' && has_changed(order) && warning(t.packing.title, t.packing.obstacles.changed)}
        </>
    );
}

function UnsentMails({order}: {order: Order}) {
    const subject = `mails ${order.order}`, {sent, result} = useAction(subject), {mails} = t.orders;
    if (!order.unsent_mails) return null;
    const button = (name: 'retry' | 'dismiss', method: 'POST' | 'DELETE', path: string) =>
        <button type="button" class="button" aria-disabled={Boolean(sent)} onClick={() => act(subject, {name, method, path: `${path}?order=${order.order}`, expected: 'mails'})}>{mails[name]}</button>;
    return (
        <>
            <Notice kind="bad">
                <strong>{mails.title}</strong>
                {order.unsent_mails.map(mail => (
                    <p key={mail.id}>
                        {time_text(mail.since)} · {mail.recipient === 'staff' ? mails.to_staff : mail.about === 'customer.changed' ? mails.to_former : mails.to_customer} {mail.status === 'waiting' && mails.waiting} <span lang="en">({mail.reason})</span>
                    </p>
                ))}
            </Notice>
            <div class="buttons">
                {order.unsent_mails.some(mail => mail.status === 'failed') && button('retry', 'POST', 'v1/mails/retry')}
                {button('dismiss', 'DELETE', 'v1/mails')}
            </div>
            <OrderProblem problem={result?.problem} />
        </>
    );
}

function done_text(name: OrderAction, {adjustments, at_counter, status}: Order) {
    if (name === 'undo' && at_counter && status === 'cancelled') return t.orders.voided;
    return name === 'write_off' && adjustments?.at(-1)?.surplus ? t.orders.surplus_kept : t.orders.done[name];
}

/** The one form that is open on the page, and the action that it has sent. `current`: the order was read after the last action. */
function useForms(order: TaggedOrder, shop: Shop, current: boolean) {
    const subject = `order ${order.order}`, {sent, result} = useAction(subject);
    const asked = (['return', 'undo'] as const).find(name => name === route.value.get('action')); // by the counter
    const [opened, setOpened] = useState<{name: OrderAction; version?: number} | undefined>(asked && {name: asked, version: order.version});
    useEffect(() => { if (asked) go(link({order: order.order}), {replace: true}); }, []);
    // In an order that has changed, the same button would undo another step.
    const is_settled = result && (!result.problem || (result.name === 'undo' && order.version !== opened?.version));
    const is_over = opened && current && !sent && (is_settled || !allows(order, opened.name));
    useEffect(() => { if (is_over) setOpened(undefined); }, [is_over]);
    useEffect(() => () => forget_result(subject), []);
    useEffect(() => { if (result?.answer && ['ship', 'ready', 'cancel'].includes(result.name)) deselect([order.order]); }, [result]);
    const locked = Boolean(sent) || !current;
    const open = (name?: OrderAction) => {
        if (locked) return;
        forget_result(subject);
        setOpened(name && {name, version: order.version});
    };
    // An action applies to the order as it was when its form opened. After a refusal the staff has seen the present one.
    const version = result?.problem ? order.version : opened?.version;
    const send: FormProps['send'] = (body, expected = 'order', ending = '', other = {}) => {
        const {name} = opened!, {method, path} = all_actions[name];
        act(subject, {name, method, path: `v1/orders/${order.order}/${path}${ending}`, body, version, expected, ...other});
    };
    const Form = opened && !is_over && all_actions[opened.name].Form;
    const card = useRef<string>(undefined);
    useEffect(() => { // the card takes the focus from its closed form; a button would take a second Enter, too
        if (!Form && card.current && document.activeElement === document.body) document.querySelector<HTMLElement>(card.current)?.focus({preventScroll: true});
        card.current = Form ? (opened.name in customer_actions ? '.customer' : '.next-step') : undefined;
    }, [Boolean(Form)]);
    const is_among = (names: OrderAction[], name?: string) => names.some(other => other === name);
    return {
        done: result?.answer && result.name,
        button: (name: OrderAction, label: string, is_main = false) => allows(order, name) &&
            <button key={name} type="button" class={is_main ? 'button main' : 'button'} aria-disabled={locked} onClick={() => open(name)}>{label}</button>,
        form: (names: OrderAction[]) => Form && is_among(names, opened.name) &&
            <Form order={order} shop={shop} collected={is_collected(order, shop)} locked={locked}
                refusal={result?.problem?.type} send={send} close={() => open()} />,
        report: (names: OrderAction[]) => !opened && is_among(names, sent?.name) ? <Notice kind="warn">{t.saving}</Notice>
            : current && result && is_among(names, result.name) && result.problem?.type !== unclear_payment &&
                (result.problem ? <OrderProblem problem={result.problem} />
                    : <><Notice kind="info">{done_text(result.name as OrderAction, order)}</Notice><MovedCopies {...result.answer} />
                        {result.name === 'undo' && order.status === 'cancelled' && <GiveBack order={result.answer as unknown as Order} />}</>),
    };
}

interface CardProps { order: TaggedOrder; shop: Shop; forms: ReturnType<typeof useForms> }

function situation(order: Order, collected: boolean) {
    const {situations} = t.orders, is_unpaid = Boolean(order.due);
    if (order.status === 'cancelled') return situations.cancelled;
    if (order.test) return situations.test;
    if (order.status !== 'open') return !is_unpaid ? situations.completed : order.overdue && order.due_days ? t.terms.overdue : situations.sent_unpaid;
    if (order.flags?.length) return situations.flagged;
    if (is_waiting(order)) return situations.waiting;
    if (order.embargo) return situations.embargo(day_text(order.embargo));
    if (!is_unpaid) return collected ? situations.hand_over : situations.ship;
    if (order.due_days) return t.terms.pack_unpaid;
    const waiting = collected ? situations.pays_at_counter : situations.unpaid;
    return order.pay_by ? `${waiting} ${situations.pay_by(time_text(order.pay_by))}` : waiting;
}

/** The next order takes this one's place in the browser's history, so that Back still leads to their list. */
function NextOrder({order, is_main}: {order: number; is_main: boolean}) {
    const list = latest_list.use(), next = list.includes(order) ? list[list.indexOf(order) + 1] : undefined;
    return next !== undefined &&
        <button type="button" class={is_main ? 'button main next-order' : 'button next-order'} onClick={() => { go(link({order: next}), {replace: true}); scrollTo(0, 0); }}>{t.orders.next}</button>;
}

function StepsAndBooks({order, shop, forms: {button, form, report, done}}: CardProps) {
    const collected = is_collected(order, shop), {actions} = t.orders, {balance = 0, due = 0} = order;
    const names = (Object.keys(order_actions) as OrderAction[]).filter(name => name !== (collected ? 'correct_tracking' : 'ready'));
    const labels = {...actions, undo: undo_label(order, collected), ...balance < 0 && {write_off: actions.keep},
        ...collected && {ship: actions.hand_over}, ...order.status === 'open' && {return: actions.remove}};
    const main = balance < 0 ? 'refund' : order.flags?.length || order.test || order.embargo || is_waiting(order) ? undefined
        : collected && !order.ready_at && allows(order, 'ready') ? 'ready' : due > 0 && !(order.due_days && order.status === 'open') ? 'pay' : 'ship';
    const allowed = names.filter(name => allows(order, name)), further = allowed.filter(name => name !== main && !first_actions.includes(name));
    const buttons = (some: OrderAction[]) => some.map(name => button(name, labels[name], name === main)), opened = form(names);
    return (
        <>
            <section class="card padded next-step" tabIndex={-1}>
                {report(names)}
                {opened || (
                    <>
                        {(done !== 'ship' || due > 0) && <p>{situation(order, collected)}</p>}
                        <div class="buttons">{buttons(allowed.filter(name => !further.includes(name)))}<NextOrder order={order.order} is_main={!main || !allowed.includes(main)} /></div>
                    </>
                )}
            </section>
            <section class="card"><Bill {...order} /></section>
            {!opened && further.length > 0 && (
                <section class="card padded next-step">
                    <div class="buttons">{buttons(further.filter(name => !rare_actions.includes(name)))}</div>
                    <div class="buttons rare">{buttons(further.filter(name => rare_actions.includes(name)))}</div>
                </section>
            )}
        </>
    );
}

/** <bdi> keeps a customer's right-to-left text from turning the text around it. */
function CustomerCard({order: {customer, address_lines}, forms: {button, form, report}}: CardProps) {
    const names: OrderAction[] = ['correct', 'erase'];
    return (
        <section class="card padded customer" tabIndex={-1}>
            <h2>{t.customer}</h2>
            {report(names)}
            {form(names) || (customer ? (
                <>
                    <address>
                        <p><strong><bdi>{customer.name}</bdi></strong></p>
                        {address_lines?.map((line, index) => <p key={index}><bdi>{line}</bdi></p>)}
                    </address>
                    {customer.email && <p><a href={`mailto:${encodeURIComponent(customer.email).replace('%40', '@')}`}>{customer.email}</a></p>}
                    {customer.phone && <p><a href={`tel:${customer.phone.replace(/\(0\)|[^\d+]/g, '')}`}>{customer.phone}</a></p>}
                    {customer.reference && <p><span class="soft">{t.terms.fields.reference}:</span> <bdi>{customer.reference}</bdi></p>}
                    {customer.tax_exempt && <p><span class="soft">{t.terms.exempt}:</span> <bdi>{customer.tax_exempt}</bdi></p>}
                    {customer.billing && (
                        <address class="billing">
                            <p class="soft small">{t.orders.billing}</p>
                            {billing_lines(customer.billing).map((line, index) => <p key={index}><bdi>{line}</bdi></p>)}
                        </address>
                    )}
                    <div class="buttons">{button('correct', t.orders.actions.correct)}{button('erase', t.orders.actions.erase)}</div>
                </>
            ) : <><p class="soft">{t.orders.erased_hint}</p><div class="buttons">{button('erase', t.orders.actions.erase_recipients)}</div></>)}
        </section>
    );
}

function Facts({order, shop}: {order: Order; shop: Shop}) {
    const {facts} = t.orders, price = prices_in(order), due_at = order.invoices?.filter(paper => !paper.corrects).at(-1)?.due_at;
    if (order.at_counter) {
        const rows = (payments: Order['payments']) => payments?.map(({method = '', amount = 0}, at) => <p key={at}>{method_label(method)} · {price(amount)}</p>);
        return (
            <Card title={t.orders.history.sold}>
                <dl class="facts">
                    {order.clerk && <><dt>{facts.clerk}</dt><dd><bdi>{order.clerk}</bdi></dd></>}
                    <dt>{facts.payment}</dt>
                    <dd>{rows(order.payments) ?? '–'}</dd>
                    {order.gift_card_payments && order.status !== 'cancelled' && <><dt>{facts.for_cards}</dt><dd>{rows(order.gift_card_payments)}</dd></>}
                </dl>
            </Card>
        );
    }
    return (
        <Card>
            <dl class="facts">
                <dt>{facts.delivery}</dt>
                <dd>{delivery_text(order, shop)}</dd>
                {order.tracking && <><dt>{facts.tracking}</dt><dd>{order.tracking}</dd></>}
                <dt>{facts.payment}</dt>
                <dd>{order.payment_method === 'stripe' ? facts.methods.stripe : facts.methods.later}{order.payment_id && <p class="mono soft">{order.payment_id}</p>}</dd>
                {order.due_days && <><dt>{t.terms.due}</dt><dd>{due_at ? date_text(due_at) : t.terms.after_invoice(order.due_days)}</dd></>}
            </dl>
        </Card>
    );
}

function LinkToCopy({order, order_key, shop}: {order: number; order_key: string; shop: Shop}) {
    const [outcome, setOutcome] = useState('');
    const field = useRef<HTMLInputElement>(null);
    const home = shop.checkout?.url ? `${shop.checkout.url}/` : new URL('.', location.href).href;
    const address = `${home}#/order/${order}/${encodeURIComponent(order_key)}`;
    const copy = async () => {
        field.current!.select();
        try {
            await navigator.clipboard.writeText(address);
            setOutcome(t.orders.link.copied);
        } catch { // only pages that came over TLS have navigator.clipboard
            setOutcome(document.execCommand('copy') ? t.orders.link.copied : t.orders.link.selected);
        }
    };
    return (
        <>
            <div class="find">
                <input ref={field} class="field" name="link" readOnly aria-label={t.orders.link.title} value={address} />
                <button type="button" class="button" onClick={() => void copy()}>{t.orders.link.copy}</button>
            </div>
            <p class="soft small" role="status">{outcome || t.orders.link.hint}</p>
        </>
    );
}

/** A person of the staff gets no key: it would still open the order after that person has left. */
function CustomerLink({order: {order, key, customer}, shop}: {order: Order; shop: Shop}) {
    const subject = `confirmation ${order}`, {sent, result} = useAction(subject), texts = t.orders.link;
    const mail = () => act(subject, {name: 'confirm', method: 'POST', path: `v1/orders/${order}/confirmation`, body: {}, expected: null});
    useEffect(() => () => forget_result(subject), []);
    return (key || customer) && (
        <Card title={texts.title}>
            {key ? <LinkToCopy order={order} order_key={key} shop={shop} /> : <p class="soft small">{customer?.email ? texts.in_mail : t.orders.problems['no-email']}</p>}
            {customer?.email && <button type="button" class="button" aria-disabled={Boolean(sent)} onClick={mail}>{texts.mail}</button>}
            {result && (result.problem ? <OrderProblem problem={result.problem} /> : <Notice kind="info">{texts.mailed}</Notice>)}
        </Card>
    );
}

function Details({order, shop, current}: {order: TaggedOrder; shop: Shop; current: boolean}) {
    const cards = {order, shop, forms: useForms(order, shop, current)};
    const print = (kind: string) => link({order: order.order, print: kind});
    return (
        <>
            <PageHead title={t.orders.order(order.order)} hint={time_text(order.at)}>
                {order.status !== 'cancelled' && !order.at_counter && <a class="button" href={print('slip')}>{t.papers.slip}</a>}
                <a class="button" href={print('receipt')}>{t.papers.receipt}</a>
                {order.invoices?.map(invoice => <a key={invoice.number} class="button" href={print(invoice.number)}>{invoice_name(invoice)}</a>)}
                {Boolean(order.due && order.invoices?.length && order.customer?.name) && <a class="button" href={print('statement')}>{t.papers.statement}</a>}
            </PageHead>
            <div class="stack order">
                <Pills order={order} shop={shop} />
                <Warnings order={order} />
                <UnsentMails order={order} />
                <div class="columns">
                    <div class="stack">
                        {order.customer?.note && <Card title={t.orders.note}><p class="customer-note" dir="auto">{order.customer.note}</p></Card>}
                        <StepsAndBooks {...cards} />
                    </div>
                    <div class="stack">
                        {!is_plain(order) && <>{(!order.at_counter || Boolean(order.invoices?.length || order.customer)) && <CustomerCard {...cards} />}<Facts order={order} shop={shop} /></>}
                        {!order.at_counter && <CustomerLink order={order} shop={shop} />}
                    </div>
                    <History order={order} shop={shop} />
                </div>
            </div>
        </>
    );
}

export function OrderPage({number, shop}: {number: number; shop: Shop}) {
    const {value: order, current, refused, trouble} = useFresh('order', options => read_order(number, options));
    if (refused?.status === 404 || refused?.status === 400) return <PageHead title={t.orders.no_such_order} />;
    return (
        <>
            <Trouble trouble={trouble} refused={refused} />
            {order && <Details order={order} shop={shop} current={current} />}
        </>
    );
}
