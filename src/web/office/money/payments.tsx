/** Card payments that have no order: those that came in all the same, and those that customers are about to make. */
import {useEffect, useState} from 'preact/hooks';
import {is_loading} from '../../common/answer';
import type {Checkout, StrayPayment} from '../../common/api';
import {full_title} from '../../common/order';
import {Notice} from '../../common/parts';
import {Options, Refusal} from '../../common/request';
import {locale, price} from '../../common/settings';
import {act, ended, forget_result, useAction} from '../base/actions';
import {Confirm, OrderProblem, Trouble, useFresh} from '../base/order_parts';
import {useStrayPayments} from '../orders/orders';
import {More, PageHead} from '../base/parts';
import {staff_request} from '../base/session';
import {time_text} from '../base/shop';
import {t} from '../base/texts';

const step = 20;
const texts = t.payments;

async function read_checkouts(wanted: number, options: Options) {
    const checkouts: Checkout[] = [];
    let next: number | null = 0;
    while (next !== null && checkouts.length <= wanted) {
        const page: {checkouts: Checkout[]; next?: number | null} = await staff_request(`v1/checkouts?after=${next}`, options);
        checkouts.push(...page.checkouts);
        next = page.next ?? null;
    }
    return checkouts;
}

/** The currencies that do not have two decimals in ISO 4217. Browsers have other numbers for some, such as IQD and RSD. */
const no_decimals = 'BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX VND VUV XAF XOF XPF'.split(' ');
const three_decimals = 'BHD IQD JOD KWD LYD OMR TND'.split(' ');

/** A stray payment may be in another currency than the shop's. */
function amount_text({amount, currency}: StrayPayment) {
    if (currency === document.documentElement.dataset['currency']) return price(amount);
    const digits = no_decimals.includes(currency) ? 0 : three_decimals.includes(currency) ? 3 : 2;
    return `${(amount / 10 ** digits).toLocaleString(locale, {minimumFractionDigits: digits})} ${currency}`;
}

function Payment({payment, current}: {payment: StrayPayment; current: boolean}) {
    const subject = `payment ${payment.payment_id}`, {sent, result} = useAction(subject);
    const [asked, setAsked] = useState<'refund' | 'settlement'>();
    useEffect(() => { if (current) setAsked(undefined); }, [result, current]);
    useEffect(() => () => forget_result(subject), []);
    const is_waiting = payment.status === 'unmatched', locked = Boolean(sent) || !current, amount = amount_text(payment);
    const send = (name: string) => act(subject, {name, method: 'POST', path: `v1/payments/${encodeURIComponent(payment.payment_id)}/${name}`, body: {}, expected: 'payment_id'});
    return (
        <li class="stack">
            <div>
                <p><strong class="number">{amount}</strong> <span class={is_waiting ? 'pill alarm' : 'pill'}>{texts.states[payment.status] ?? payment.status}</span></p>
                <p>{texts.reasons[payment.reason] ?? payment.reason}</p>
                <p class="soft small">{time_text(payment.at)} · <span class="mono">{payment.payment_id}</span></p>
            </div>
            {result?.problem?.status === 409 ? <Notice kind="bad">{texts.decided}</Notice> : <OrderProblem problem={result?.problem} />}
            {is_waiting && (asked ? (
                <Confirm title={texts[asked].title(amount)} button={texts[asked].confirm} locked={locked} submit={() => send(asked)} close={() => setAsked(undefined)}>
                    <p>{texts[asked].hint}</p>
                </Confirm>
            ) : (
                <div class="buttons">
                    <button type="button" class="button main" disabled={locked} onClick={() => setAsked('refund')}>{texts.refund.button}</button>
                    <button type="button" class="button" disabled={locked} onClick={() => setAsked('settlement')}>{texts.settlement.button}</button>
                </div>
            ))}
        </li>
    );
}

function StrayPayments() {
    const answer = useStrayPayments(), [shown, setShown] = useState(step);
    const rank = (payment: StrayPayment) => payment.status === 'unmatched' ? 0 : 1;
    const payments = answer.value && [...answer.value].sort((a, b) => rank(a) - rank(b) || b.id - a.id);
    return (
        <section class="card cases strays" aria-busy={is_loading(answer)}>
            <h2>{texts.strays}</h2>
            <p class="soft">{texts.strays_hint}</p>
            <Trouble {...answer} />
            {payments?.length === 0 && <div class="empty"><p>{texts.no_strays}</p></div>}
            <ul>{payments?.slice(0, shown).map(payment => <Payment key={payment.id} payment={payment} current={answer.current} />)}</ul>
            <More shown={payments && payments.length > shown} more={() => setShown(shown + step)} />
        </section>
    );
}

/** A release can be repeated, so it needs no key. It is tried only once, because Stripe may be away for long. */
function OpenCheckout({checkout, report}: {checkout: Checkout; report: (outcome: 'released' | 'being_paid') => void}) {
    const [stage, setStage] = useState<'ask' | 'force'>();
    const [locked, setLocked] = useState(false);
    const release = async () => {
        setLocked(true);
        try {
            await staff_request(`v1/checkouts/${checkout.checkout}${stage === 'force' ? '?force=true' : ''}`, {method: 'DELETE', timeout_ms: 20_000});
            report('released');
            setStage(undefined);
        } catch (failure) {
            const status = failure instanceof Refusal ? failure.status : 0;
            if (status === 409 || status === 404) report(status === 409 ? 'being_paid' : 'released');
            setStage(status === 409 || status === 404 ? undefined : 'force');
        }
        setLocked(false);
        ++ended.value;
    };
    return (
        <li class="stack">
            <div>
                <p><strong class="number">{price(checkout.due ?? checkout.total)}</strong> · {checkout.lines.map(line => `${line.quantity} × ${full_title(line)}`).join(', ')}</p>
                {checkout.expires_at && <p class="soft small">{texts.held_until(time_text(checkout.expires_at))}</p>}
            </div>
            {stage ? (
                <Confirm key={stage} dangerous={stage === 'force'} title={texts[stage].title} button={texts[stage].confirm} locked={locked}
                    submit={() => void release()} close={() => setStage(undefined)}>
                    <p>{texts[stage].hint}</p>
                </Confirm>
            ) : <div class="buttons"><button type="button" class="button" onClick={() => setStage('ask')}>{texts.release}</button></div>}
        </li>
    );
}

function OpenCheckouts() {
    const [shown, setShown] = useState(step);
    const [outcome, setOutcome] = useState<'released' | 'being_paid'>();
    const answer = useFresh(`checkouts ${shown}`, options => read_checkouts(shown, options)), checkouts = answer.value;
    return (
        <section class="card cases checkouts">
            <h2>{texts.checkouts}</h2>
            <p class="soft">{texts.checkouts_hint}</p>
            <Trouble {...answer} />
            {outcome && <Notice kind={outcome === 'released' ? 'info' : 'warn'}>{texts[outcome]}</Notice>}
            {checkouts?.length === 0 && <div class="empty"><p>{texts.no_checkouts}</p></div>}
            <ul>{checkouts?.slice(0, shown).map(checkout => <OpenCheckout key={checkout.checkout} checkout={checkout} report={setOutcome} />)}</ul>
            <More shown={checkouts && checkouts.length > shown} more={() => setShown(shown + step)} />
        </section>
    );
}

export function PaymentsPage() {
    return <div class="narrow"><PageHead title={texts.title} /><div class="stack"><StrayPayments /><OpenCheckouts /></div></div>;
}
