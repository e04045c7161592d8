/** The pages to which Stripe sends the customer back. */
import {useEffect, useState} from 'preact/hooks';
import type {Checkout} from '../common/api';
import {Heading, Notice} from '../common/parts';
import {backOff, pause} from '../common/request';
import {go} from '../common/route';
import {date, price} from '../common/settings';
import {check_payment, give_up, is_outdated, mark_sent, order_link, ordering} from './ordering';
import {Bill, TestMark, Trouble} from './parts';
import {Payment, cart, clear_form, orders, payments} from './stored';
import {t} from './texts';

/** Each request makes the shop ask Stripe, so the pauses grow to this. */
const pause_max_ms = 30_000;
/** A bank may need days, and the order is made without this page. After this time it asks only when the customer wants. */
const asking_ms = 10 * 60_000;
/** After so many answers, the page says that the customer need not wait. */
const patience = 4;

/** Asks until the checkout is closed, or the time is up. `is_paid`: the order is expected at any moment. */
function useOpenCheckout(payment: Payment, is_paid: boolean) {
    const [seen, setSeen] = useState<{checkout?: Checkout; answers: number; trouble: boolean}>({answers: 0, trouble: false});
    const [has_stopped, setStopped] = useState(false);
    useEffect(() => {
        if (has_stopped) return;
        const ended = new AbortController(), until = Date.now() + asking_ms;
        void (async () => {
            for (let answers = 0, failures = 0; !ended.signal.aborted;) {
                if (Date.now() > until) return setStopped(true);
                try {
                    const checkout = await check_payment(payment);
                    if (!checkout) return;
                    if (is_paid) mark_sent(payment);
                    failures = 0;
                    setSeen({checkout, answers: ++answers, trouble: false});
                    await pause(is_paid ? Math.min(250 * 2 ** answers, pause_max_ms) : pause_max_ms, ended.signal);
                } catch {
                    setSeen(before => ({...before, trouble: true}));
                    await pause(backOff(failures++), ended.signal);
                }
            }
        })();
        return () => ended.abort();
    }, [payment.key, is_paid, has_stopped]);
    return {...seen, ask_again: has_stopped ? () => setStopped(false) : undefined};
}

function OpenPayment({payment, is_paid}: {payment: Payment; is_paid: boolean}) {
    const {checkout, answers, trouble, ask_again} = useOpenCheckout(payment, is_paid);
    const [giving_up, setGivingUp] = useState<'no' | 'sent' | 'failed'>('no');
    const cancel = () => {
        setGivingUp('sent');
        give_up(payment).then(() => setGivingUp('no'), () => setGivingUp('failed'));
    };
    // The customer wants the cart as it is now, and its checkout needs the copies that this one holds.
    const is_replaced = is_outdated(payment, cart.use().lines) && !is_paid;
    useEffect(() => { if (is_replaced) cancel(); }, []);
    if (is_replaced && giving_up === 'sent') return <p class="soft" role="status">{t.loading}</p>;
    return (
        <div class="single">
            <Heading>{is_paid ? t.confirming : checkout ? t.not_paid_yet : t.payment}</Heading>
            <p class="lead" role="status">
                {is_paid ? (answers < patience ? t.one_moment : t.takes_longer) : !checkout ? t.loading : checkout.expires_at && t.held_until(date(checkout.expires_at))}
            </p>
            {ask_again ? <p class="lead"><button type="button" class="button" onClick={ask_again}>{t.ask_again}</button></p> : <Trouble shown={trouble} />}
            {checkout && (
                <section class="card summary">
                    <Bill {...checkout} />
                    <TestMark />
                    {giving_up === 'failed' && !is_paid && <Notice kind="warn">{t.not_given_up}</Notice>}
                    {!is_paid && (
                        <p class="buttons">
                            {checkout.payment_url && !is_replaced && <a class="button main" href={checkout.payment_url}>{t.pay(price(checkout.due ?? checkout.total))}</a>}
                            <button type="button" class="button" disabled={giving_up === 'sent'} onClick={cancel}>{t.give_up}</button>
                        </p>
                    )}
                </section>
            )}
        </div>
    );
}

/** How a payment has ended without an order. */
export function PaymentOutcome() {
    const {state} = ordering.use();
    if (state === 'given_up') return <Notice kind="info">{t.given_up}</Notice>;
    return state === 'expired' || state === 'declined' || state === 'forgotten' ? <Notice kind="warn">{t[state]}</Notice> : null;
}

/** `is_back`: the customer has left Stripe's page without paying. */
export function PaymentPage({id, is_back}: {id: number; is_back: boolean}) {
    const payment = payments.use().find(({checkout}) => checkout === id);
    const order = orders.use().find(({checkout}) => checkout === id);
    const [was_known] = useState(payment !== undefined);
    const next = order ? order_link(order.order, order.key) : was_known && !payment ? '?checkout' : null;
    useEffect(() => {
        if (order) clear_form(); // also when another tab has learnt of the order
        if (next) go(next, {replace: true});
    }, [next]);
    if (next) return null;
    if (payment) return <OpenPayment payment={payment} is_paid={!is_back || payment.is_sent} />;
    return (
        <div class="single">
            <Heading>{t.payment}</Heading>
            <p class="lead">{is_back ? t.foreign_unpaid : t.foreign_payment(id)}</p>
            <p><a class="button" href={location.pathname}>{t.browse}</a></p>
        </div>
    );
}
