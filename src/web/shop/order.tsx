/** The page of an order at #/order/NUMBER/KEY, which works in any browser. Browsers send no fragment to a server. */
import {ComponentChildren} from 'preact';
import {useEffect, useState} from 'preact/hooks';
import {useAnswer} from '../common/answer';
import type {CheckoutChoices, Order} from '../common/api';
import {billing_lines} from '../common/customer';
import {Sheets, invoice_kind, is_collected, read_papers, is_written_off} from '../common/order';
import {Heading, Notice} from '../common/parts';
import {repeat, request, request_keyed} from '../common/request';
import {date, name, prices_in} from '../common/settings';
import {signal} from '../common/signal';
import {choices, days_text, delivery_name, offers_withdrawal} from './choices';
import {ordering} from './ordering';
import {Bill, BindingButton, TestMark, Trouble, day_text, waits} from './parts';
import {go, keep, kept, route} from '../common/route';
import {t} from './texts';

/** The key in a link; null if no header can carry it. */
function key_in(encoded: string) {
    try {
        const key = decodeURIComponent(encoded);
        return /^[ -~]+$/.test(key) ? key : null;
    } catch {
        return null;
    }
}

function Fact({title, children}: {title: string; children: ComponentChildren}) {
    return <section class="fact"><h2>{title}</h2>{children}</section>;
}

const Lines = ({of}: {of: string[] | undefined}) => of?.length ? <p class="text-lines">{of.join('\n')}</p> : null;

interface Shown {
    order: Order;
    offered: CheckoutChoices | null;
    collected: boolean;
}

const is_waiting = ({pending, failed}: {pending?: boolean; failed?: boolean}) => pending && !failed;

function State({order: {status, payment, refunded = 0, total, paid = total, ready_at, lines, ...rest}, collected}: Shown) {
    const progress = status === 'cancelled' ? t.states.cancelled
        : status === 'open' ? (ready_at ? t.states.ready : waits(lines) ? t.states.waiting : t.states.open) : payment === undefined ? t.states.completed : collected ? t.states.collected : t.states.shipped;
    return (
        <p class="states">
            <span class={`pill ${status === 'cancelled' ? 'bad' : status === 'open' ? 'lead' : 'good'}`}>{progress}</span>
            {refunded > 0 ? <span class="pill">{rest.refunds?.some(is_waiting) ? t.states.refund_waits : refunded < paid ? t.states.partly_refunded : t.states.refunded}</span>
                : payment === 'paid' ? !is_written_off(rest) && <span class="pill good">{t.states.paid}</span>
                : rest.due !== undefined && <span class="pill warn">{t.states.unpaid}</span>}
        </p>
    );
}

function NextSteps({order, offered, collected}: Shown) {
    const email = document.documentElement.dataset['mail'] && order.customer?.email;
    const days = offered?.deliveries.find(line => line.name === order.delivery && line.countries.includes(order.country ?? ''))?.days;
    const steps = [
        email && t.next.mail(email),
        waits(order.lines) && t.order_waits,
        order.embargo && t.embargo(day_text(order.embargo)),
        order.payment === 'unpaid' && !collected && !order.due_days && t.next.pay,
        [collected ? t.next.prepare : t.next.ship, email && t.next.told, days && `${t.delivery_time} ${days_text(days)}`].filter(Boolean).join(' '),
    ].filter(Boolean);
    return (
        <Fact title={t.next.title}>
            {order.ready_at ? <p>{t.next.collect}</p> : steps.length === 1 ? <p>{steps}</p> : <ol class="next-steps">{steps.map(step => <li key={step}>{step}</li>)}</ol>}
        </Fact>
    );
}

function HowToPay({order, offered, collected}: Shown) {
    const bank = offered?.bank_details ?? [];
    const at_counter = collected && order.status === 'open' && !order.due_days;
    const ask = at_counter ? (bank.length > 0 ? t.please_pay_either : t.please_pay_there) : bank.length > 0 ? t.please_transfer : t.please_pay;
    return (
        <Fact title={t.how_to_pay}>
            <p>{ask(prices_in(order)(order.due!))}</p>
            {bank.length > 0 && <div class="bank"><Lines of={[...bank, `${t.reference} ${t.order(order.order)}`]} /></div>}
            {order.due_days ? <p>{t.pay_after_invoice(order.due_days)}</p> : waits(order.lines) ? <p>{t.pay_when_complete}</p> : order.embargo && <p>{t.pay_when_out}</p>}
            {order.pay_by && order.status === 'open' && <p>{t.pay_by(date(order.pay_by))}</p>}
        </Fact>
    );
}

function Delivery({order: {delivery = '', delivery_label, status, customer, address_lines, tracking, tracking_url, withdrawn_at}, offered, collected}: Shown) {
    return (
        <Fact title={delivery_label ?? delivery_name(delivery)}>
            {collected && <Lines of={offered?.pickup} />}
            {collected && status === 'open' && !withdrawn_at && <p>{t.name_the_number}</p>}
            {customer?.address && <Lines of={[customer.name ?? '', ...address_lines ?? []]} />}
            {tracking && <p>{t.tracking} {tracking_url ? <a href={tracking_url} rel="noreferrer">{tracking}</a> : <strong>{tracking}</strong>}</p>}
        </Fact>
    );
}

/** The time of a withdrawal that was made after its order was read, by the order's number. */
const withdrawn = signal<Record<number, string | undefined>>({});

/** Takes two steps: a button, and a confirmation. The shop records a withdrawal once, so the request can be repeated. */
function Withdrawal({order}: {order: Order}) {
    const [step, setStep] = useState<'closed' | 'asked' | 'sent' | 'waiting' | 'refused'>('closed');
    const at = withdrawn.use()[order.order] ?? order.withdrawn_at, texts = offers_withdrawal() ? t.withdrawal : t.cancellation, is_sent = step === 'sent' || step === 'waiting';
    const withdraw = () => {
        setStep('sent');
        repeat(() => request_keyed<Order>(`v1/orders/${order.order}/withdrawal`, order.key!, {method: 'POST', body: {}}), ({temporary}) => !temporary, () => setStep('waiting'))
            .then(answer => { withdrawn.value = {[order.order]: answer.withdrawn_at}; }, () => setStep('refused'));
    };
    if (at) return <Fact title={texts.title}><p role="status">{texts.received(date(at))}</p></Fact>;
    // Without a right of withdrawal, a customer may still stop waiting for a book.
    const is_early = waits(order.lines) || Boolean(order.embargo);
    if (order.status === 'cancelled' || !(offers_withdrawal() || is_early)) return null;
    return (
        <section class="fact withdrawal">
            <p><button type="button" class="button" aria-expanded={step !== 'closed'} disabled={is_sent} onClick={() => setStep(step === 'closed' ? 'asked' : 'closed')}>{texts.begin}</button></p>
            {step !== 'closed' && <><p>{(is_early ? texts.cancels : t.withdrawal.question)(order.order)}</p><p><BindingButton disabled={is_sent} press={withdraw}>{texts.confirm}</BindingButton></p></>}
            <Trouble shown={step === 'waiting'} />
            {step === 'refused' && <Notice kind="warn">{texts.refused}</Notice>}
        </section>
    );
}

/** `name` is "receipt", or the number of an invoice or a credit note. */
function Paper({order: {order, key}, name, close}: {order: Order; name: string; close: () => void}) {
    const {value, refused, trouble} = useAnswer<string>(`v1/orders/${order}/papers/${name}`,
        (path, options) => request(path, {...options, headers: {'Idempotency-Key': key!}, read: read_papers}));
    return (
        <div class="paper">
            <div class="after buttons">
                <Heading unseen>{name === 'receipt' ? t.receipt : name}</Heading>
                <button type="button" class="button" onClick={close}>{t.to_order}</button>
                <button type="button" class="button main" disabled={!value} onClick={() => print()}>{t.print}</button>
            </div>
            <Trouble shown={trouble} text={t.cannot_show_orders} />
            {refused && <Notice kind="warn">{t.try_again}</Notice>}
            {value && <Sheets page={value} />}
        </div>
    );
}

function Details(shown: Shown) {
    const {order, collected} = shown;
    const {customer, refunded_to = [], refunds = []} = order, price = prices_in(order);
    const is_failed = refunds.at(-1)?.failed, waiting = refunds.filter(is_waiting);
    const has_delivery = order.delivery && order.status !== 'cancelled' && (collected || customer || order.tracking);
    return (
        <div class="facts">
            {order.status === 'open' && !order.withdrawn_at && <NextSteps {...shown} />}
            {order.status === 'cancelled' && <Fact title={t.states.cancelled}><p>{order.payment === 'unpaid' ? t.cancelled_unpaid : t.cancelled}</p></Fact>}
            {order.due !== undefined && <HowToPay {...shown} />}
            {(refunded_to.length > 0 || is_failed) && (
                <Fact title={t.refund}>
                    {refunded_to.map(({method, amount = 0, last4}, at) =>
                        <p key={at}>{last4 ? t.refunded_to_card(price(amount), last4) : (method === 'stripe' && waiting.length === 0 ? t.refunded_online : t.refunded)(price(amount))}</p>)}
                    {waiting.map(({id, amount}) => <Notice key={id} kind="info">{t.refund_waits(price(amount))}</Notice>)}
                    {is_failed && <Notice kind="warn">{t.refund_failed(price(refunds.at(-1)!.amount))}</Notice>}
                </Fact>
            )}
            {has_delivery && <Delivery {...shown} />}
            {customer && <Fact title={t.contact}><Lines of={[customer.name ?? '', customer.email ?? '', customer.phone ?? ''].filter(Boolean)} /></Fact>}
            {customer?.billing && <Fact title={t.billing}><Lines of={billing_lines(customer.billing)} /></Fact>}
            {customer?.reference && <Fact title={t.own_reference}><Lines of={[customer.reference]} /></Fact>}
            {customer?.note && <Fact title={t.fields['note']!}><Lines of={[customer.note]} /></Fact>}
            {shown.offered && order.payment && <Withdrawal order={order} />}
        </div>
    );
}

export function LinkedOrderPage({number, encoded_key}: {number: number; encoded_key: string}) {
    const key = key_in(encoded_key), withdrawn_at = withdrawn.use()[number] ?? '';
    // A withdrawal may cancel the order.
    const {value: order, refused, trouble} = useAnswer<Order>(key && `${number} ${withdrawn_at}`,
        (_, options) => request(`v1/orders/${number}`, {...options, headers: {'Idempotency-Key': key!}}));
    const offered = choices.use();
    const now = ordering.use();
    // A paper has its own entry in the browser's history, so that Back leads to the order.
    const paper = route.use() && kept<string>('paper'), setPaper = (name: string) => { go(location.href); keep('paper', name); };
    const is_new = now.state === 'ordered' && now.order === number;
    useEffect(() => { scrollTo(0, 0); }, [paper]);
    useEffect(() => () => { if (ordering.value.state === 'ordered') ordering.value = {state: 'idle'}; }, []);
    if (!key || refused) return <div class="single"><Heading>{t.order(number)}</Heading><p class="lead">{t.bad_link}</p></div>;
    if (order && paper) return <Paper order={order} name={paper} close={() => history.back()} />;
    const collected = order !== undefined && is_collected(order, {checkout: offered});
    return (
        <div class="narrow order">
            <p class="printed name">{name}</p>
            <Heading>{is_new ? t.thanks : t.order(number)}</Heading>
            <Trouble shown={trouble} text={t.cannot_show_orders} />
            {order && (
                <>
                    <div class="order-head">
                        <p class="soft">{is_new && `${t.order(number)} · `}{date(order.at)}</p>
                        <State order={order} offered={offered} collected={collected} />
                    </div>
                    <div class="checkout wide">
                        <Details order={order} offered={offered} collected={collected} />
                        <section class="card summary" aria-label={t.your_order}>
                            <Bill {...order} balance={order.due ?? Math.min(order.balance ?? 0, 0)} />
                            {order.payment_method === 'stripe' && <TestMark is_test={order.test} />}
                        </section>
                    </div>
                    <p class="after soft small">{t.keep_link}</p>
                    <p class="after buttons">
                        <button type="button" class="button" onClick={() => setPaper('receipt')}>{t.receipt}</button>
                        {order.invoices?.map(({number: issued, ...paper}) =>
                            <button key={issued} type="button" class="button" onClick={() => setPaper(issued)}>{t[invoice_kind(paper)](issued)}</button>)}
                        <a class="button" href={location.pathname}>{t.browse}</a>
                    </p>
                </>
            )}
        </div>
    );
}
