import '../common/style.css';
import '../common/prose.css';
import './frame.css';
import './shop.css';
import './checkout.css';
import '../common/translated';
import {render} from 'preact';
import {useEffect, useLayoutEffect} from 'preact/hooks';
import {RenderedPage, clear_view, useSearch} from './browsing';
import {progress, resume} from './checkout';
import {CheckoutPage} from './checkout_form';
import {has_checkout, load_choices, offers_withdrawal} from './choices';
import {describe_logo} from './logo';
import {LinkedOrderPage} from './order';
import {check_payment, order_link, ordering, payment_link, resume_checkout} from './ordering';
import {Notice} from '../common/parts';
import {PaymentOutcome, PaymentPage} from './payment';
import {CartPage, OrderPage, OrdersPage, WithdrawPage} from './purchases';
import {go, link, route} from '../common/route';
import {adopt_bare_names, cart, copies, payments, unanswered} from './stored';
import {t} from './texts';

const order_address = /^#\/order\/(\d+)(?:\/(.*))?$/;
const payment_address = /^#\/checkout\/(\d+)(\/back)?$/;
const shows_checkout = () => route.value.has('checkout') || payment_address.test(location.hash);

/** Null for the pages that the frontend renders. */
function script_page(query: URLSearchParams) {
    const order = order_address.exec(location.hash), payment = payment_address.exec(location.hash);
    if (order) return <LinkedOrderPage key={order[0]} number={Number(order[1])} encoded_key={order[2] ?? ''} />;
    if (payment) return <PaymentPage key={payment[0]} id={Number(payment[1])} is_back={payment[2] !== undefined} />;
    if (has_checkout && query.has('checkout')) return <CheckoutPage />;
    if (query.has('cart') || query.has('checkout')) return <CartPage />;
    if (query.has('orders')) return <OrdersPage />;
    if (query.has('order')) return <OrderPage key={query.get('order')!} number={Number(query.get('order'))} />;
    return !query.has('withdraw') ? null : offers_withdrawal() ? <WithdrawPage /> : <OrdersPage />;
}

function Unanswered() {
    const key = unanswered.use();
    return key === '' ? null : (
        <Notice kind="warn">
            <p>{t.unknown} <span class="mono">{key}</span></p>
            <p><button type="button" class="button compact" onClick={() => { unanswered.value = ''; }}>OK</button></p>
        </Notice>
    );
}

/** Leads from the checkout to its order. On other pages, it tells how the checkout stands. */
function CheckoutNews() {
    const now = ordering.use();
    const open = payments.use();
    const query = route.use();
    useLayoutEffect(() => { if (now.state === 'ordered' && query.has('checkout')) go(order_link(now.order, now.key), {replace: true}); }, [now]);
    if (shows_checkout() || order_address.test(location.hash)) return null;
    const seen = () => { ordering.value = {state: 'idle'}; };
    return (
        <>
            {now.state === 'sent' && <Notice kind="info">{now.attempts > 0 ? t.still_buying : t.ordering}</Notice>}
            {now.state === 'refused' && <Notice kind="warn">{now.is_certain ? t.not_ordered : t.not_accepted} <a href="?checkout">{t.to_checkout}</a></Notice>}
            {now.state === 'ordered' && <Notice kind="info">{t.thanks}: <a href={order_link(now.order, now.key)} onClick={seen}>{t.order(now.order)}</a></Notice>}
            {now.state !== 'given_up' && <PaymentOutcome />}
            {open.map(payment => (
                <Notice key={payment.key} kind="info">{payment.is_sent ? t.payment_sent : t.payment_open} <a href={payment_link(payment)}>{t.show_payment}</a></Notice>
            ))}
        </>
    );
}

function Shop() {
    const query = route.use();
    const count = copies(cart.use().lines);
    const purchase = progress.use();
    const page = script_page(query);
    useSearch(query);
    useLayoutEffect(() => { if (page) clear_view(); }, [page === null]);
    useLayoutEffect(() => {
        document.querySelector('.top .count')!.textContent = count > 0 ? String(count) : '';
        for (const anchor of document.querySelectorAll<HTMLAnchorElement>('.top > nav a')) anchor.ariaCurrent = query.has(anchor.search.slice(1)) ? 'page' : null;
    });
    const elsewhere = !query.has('cart');
    useEffect(() => { if (purchase.state === 'bought' && !elsewhere) go(link({order: purchase.order}), {replace: true}); }, [purchase]);
    return (
        <>
            <Unanswered />
            {elsewhere && purchase.state === 'sent' && <Notice kind="info">{purchase.attempts > 0 ? t.still_buying : t.buying}</Notice>}
            {elsewhere && (purchase.state === 'refused' || purchase.state === 'repriced') && <Notice kind="bad">{t.refused} <a href="?cart">{t.cart}</a></Notice>}
            {purchase.state === 'bought' && !query.has('order') && elsewhere && (
                <Notice kind="info">{t.thanks}: <a href={link({order: purchase.order})}>{t.order(purchase.order)}</a></Notice>
            )}
            <CheckoutNews />
            {page ?? <RenderedPage />}
        </>
    );
}

/** The menu opens without a script. This closes it when the customer goes elsewhere. */
function watch_menu(menu: HTMLDetailsElement) {
    const is_outside = ({target}: Event) => !menu.contains(target as Node);
    addEventListener('click', event => { if (is_outside(event) || (event.target as Element).closest('a')) menu.open = false; });
    addEventListener('focusin', event => { if (is_outside(event)) menu.open = false; });
    addEventListener('popstate', () => { menu.open = false; });
    addEventListener('keydown', ({key}) => {
        if (key !== 'Escape' || !menu.open) return;
        menu.open = false;
        menu.querySelector('summary')!.focus();
    });
}

document.querySelectorAll<HTMLDetailsElement>('.menu').forEach(watch_menu);
document.querySelectorAll<HTMLImageElement>('.top .name img').forEach(describe_logo);
adopt_bare_names();
resume();
void load_choices();
resume_checkout();
// The customer may have paid without coming back.
if (!shows_checkout()) payments.value.forEach(payment => void check_payment(payment).catch(() => null));
render(<Shop />, document.getElementById('app')!);
