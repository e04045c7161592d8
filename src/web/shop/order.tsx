/** The page of an order at #/order/NUMBER/KEY, which works in any browser. Browsers send no fragment to a server. */
import {ComponentChildren} from 'preact';
import {useEffect} from 'preact/hooks';
import {useAnswer} from '../common/answer';
import type {CheckoutChoices, Order} from '../common/api';
import {address_lines, is_collected} from '../common/customer';
import {Heading, Notice} from '../common/parts';
import {request} from '../common/request';
import {date, name, price} from '../common/settings';
import {choices, delivery_name} from './choices';
import {ordering} from './ordering';
import {Bill, TestMark, Trouble} from './parts';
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

function State({order: {status, payment, refunded = 0, total}, collected}: Shown) {
    const progress = status === 'cancelled' ? t.states.cancelled
        : status === 'open' ? t.states.open : payment === undefined ? t.states.completed : collected ? t.states.collected : t.states.shipped;
    return (
        <p class="states">
            <span class={`pill ${status === 'cancelled' ? 'bad' : status === 'open' ? 'lead' : 'good'}`}>{progress}</span>
            {refunded > 0 ? <span class="pill">{refunded < total ? t.states.partly_refunded : t.states.refunded}</span>
                : payment === 'paid' ? <span class="pill good">{t.states.paid}</span>
                : payment === 'unpaid' && status !== 'cancelled' && <span class="pill warn">{t.states.unpaid}</span>}
        </p>
    );
}

function HowToPay({order, offered, collected}: Shown) {
    const bank = offered?.bank_details ?? [];
    const at_counter = collected && order.status === 'open';
    const ask = at_counter ? (bank.length > 0 ? t.please_pay_either : t.please_pay_there) : bank.length > 0 ? t.please_transfer : t.please_pay;
    return (
        <Fact title={t.how_to_pay}>
            <p>{ask(price(order.total))}</p>
            {bank.length > 0 && <div class="bank"><Lines of={[...bank, `${t.reference} ${t.order(order.order)}`]} /></div>}
            {order.pay_by && order.status === 'open' && <p>{t.pay_by(date(order.pay_by))}</p>}
        </Fact>
    );
}

function Delivery({order: {delivery = '', status, customer, tracking}, offered, collected}: Shown) {
    const address = customer?.address;
    return (
        <Fact title={delivery_name(delivery)}>
            {collected && <Lines of={offered?.pickup} />}
            {collected && status === 'open' && <p>{t.name_the_number}</p>}
            {address && <Lines of={[customer.name, ...address_lines(address)]} />}
            {tracking && <p>{t.tracking} {/^https:\/\/\S+$/.test(tracking) ? <a href={tracking} rel="noreferrer">{tracking}</a> : <strong>{tracking}</strong>}</p>}
        </Fact>
    );
}

function Details(shown: Shown) {
    const {order, collected} = shown;
    const {customer, refunded = 0, refunds = []} = order;
    const is_failed = refunds.at(-1)?.failed;
    const has_delivery = order.delivery && order.status !== 'cancelled' && (collected || customer || order.tracking);
    return (
        <div class="facts">
            {order.status === 'cancelled' && <Fact title={t.states.cancelled}><p>{order.payment === 'unpaid' ? t.cancelled_unpaid : t.cancelled}</p></Fact>}
            {order.payment === 'unpaid' && order.status !== 'cancelled' && <HowToPay {...shown} />}
            {(refunded > 0 || is_failed) && (
                <Fact title={t.refund}>
                    {refunded > 0 && <p>{(order.payment_method === 'stripe' ? t.refunded_online : t.refunded)(price(refunded))}</p>}
                    {is_failed && <Notice kind="warn">{t.refund_failed(price(refunds.at(-1)!.amount))}</Notice>}
                </Fact>
            )}
            {has_delivery && <Delivery {...shown} />}
            {customer && <Fact title={t.contact}><Lines of={[customer.name, customer.email]} /></Fact>}
        </div>
    );
}

export function LinkedOrderPage({number, encoded_key}: {number: number; encoded_key: string}) {
    const key = key_in(encoded_key);
    const {value: order, refused, trouble} = useAnswer<Order>(key && `v1/orders/${number}`,
        (path, options) => request(path, {...options, headers: {'Idempotency-Key': key!}}));
    const offered = choices.use();
    const now = ordering.use();
    const is_new = now.state === 'ordered' && now.order === number;
    useEffect(() => {
        scrollTo(0, 0);
        return () => { if (ordering.value.state === 'ordered') ordering.value = {state: 'idle'}; };
    }, []);
    if (!key || refused) return <div class="single"><Heading>{t.order(number)}</Heading><p class="lead">{t.bad_link}</p></div>;
    const collected = order !== undefined && is_collected(order, {checkout: offered});
    return (
        <div class="narrow order">
            <p class="printed name">{name}</p>
            <Heading>{is_new ? t.thanks : t.order(number)}</Heading>
            <Trouble shown={trouble} />
            {order && (
                <>
                    <div class="order-head">
                        <p class="soft">{is_new && `${t.order(number)} · `}{date(order.at)}</p>
                        <State order={order} offered={offered} collected={collected} />
                    </div>
                    <div class="checkout wide">
                        <Details order={order} offered={offered} collected={collected} />
                        <section class="card summary" aria-label={t.your_order}>
                            <Bill {...order} />
                            {order.payment_method === 'stripe' && <TestMark />}
                        </section>
                    </div>
                    <p class="after soft small">{t.keep_link}</p>
                    <p class="after buttons">
                        <button type="button" class="button" onClick={() => print()}>{t.print}</button>
                        <a class="button" href={location.pathname}>{t.browse}</a>
                    </p>
                </>
            )}
        </div>
    );
}
