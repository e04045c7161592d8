/** The cart, a plain purchase's order, and all orders of this browser. */
import {useEffect, useState} from 'preact/hooks';
import {useAnswer} from '../common/answer';
import type {Book, CheckoutChoices, Order, Quote} from '../common/api';
import {buy, progress} from './checkout';
import {Unavailable} from './checkout_form';
import {about, adds_tax, choices, delivery_name, has_checkout, is_closed, with_choices} from './choices';
import {Cover} from '../common/cover';
import {country_name} from '../common/customer';
import {CodeEntry, useCodeQuote} from './discount_code';
import {added_tax, full_title, saving_of} from '../common/order';
import {Heading, Notice} from '../common/parts';
import {available, order_link, ordering} from './ordering';
import {Arrival, BindingButton, LineCover, Stepper, StillBuying, Trouble} from './parts';
import {link} from '../common/route';
import {request} from '../common/request';
import {date, price} from '../common/settings';
import {Bought, Line, attempt, cart, copies, forget_orders, form, orders, purchase, set_cost, set_quantity, total} from './stored';
import {t} from './texts';

function CartLine({line}: {line: Line}) {
    const {value: book} = useAnswer<Book>(`v1/books/${line.item}`);
    // Only when the book was read: a refused purchase or another tab may know a newer price.
    useEffect(() => { if (book && book.cost !== line.cost) set_cost(line.item, book.cost); }, [book]);
    const [first_cost] = useState(line.cost);
    const is_unlisted = book?.listed === false || book?.counter_only === true;
    const stock = is_unlisted ? 0 : book ? available(book) : Infinity;
    const title = full_title({...book ?? line, title: line.title});
    return (
        <li class="line">
            <a href={link({book: line.item})} tabIndex={-1} aria-hidden="true"><Cover id={line.item} title={line.title} cover={book?.cover} /></a>
            <div>
                <h2 class="line-title" dir="auto"><a href={link({book: line.item})}>{title}</a></h2>
                <p class="soft number">{price(line.cost)}</p>
                {line.cost !== first_cost && <p class="stock low number">{t.former_price(price(first_cost))}</p>}
                {book && stock >= line.quantity && <Arrival quantity={line.quantity} waiting={line.quantity - available({...book, orderable: 0})} arrives={book.arrives} published={book.published} />}
                {stock < line.quantity && <p class="stock none">{is_unlisted ? t.not_for_sale : stock === 0 ? t.sold_out : t.few_left(stock)}</p>}
            </div>
            <Stepper title={title} quantity={line.quantity} most={stock} change={quantity => set_quantity(line.item, quantity)} />
            <p class="line-total number">{price(line.cost * line.quantity)}</p>
        </li>
    );
}

/** What has become of the purchase, unless it has led to an order. */
function Outcome({sum}: {sum?: number}) {
    const now = progress.use();
    const {lines} = cart.use();
    if (now.state === 'sent' && now.attempts > 0) return <StillBuying attempts={now.attempts} />;
    if (now.state === 'repriced' && sum !== undefined && now.problem.total === sum)
        return <Notice kind="warn"><p><strong>{t.refused}</strong></p><p>{t.new_total(price(sum), price(now.before))}</p></Notice>;
    if (now.state !== 'refused') return null;
    const reasons: Record<string, string> = {'urn:bookstored:key-reused': t.try_again, 'urn:bookstored:unknown-item': t.remove_unlisted};
    const reason = reasons[now.problem.type] ?? now.problem.detail;
    const title = (item: number) => full_title(lines.find(line => line.item === item) ?? {title: String(item)});
    return (
        <Notice kind="bad">
            <p><strong>{t.refused}</strong></p>
            {now.problem.short?.map(({item, stock}) => <p key={item}>{t.short_of(title(item), stock)}</p>) ?? <p>{reason}</p>}
        </Notice>
    );
}

/** For the delivery that becomes free first, to the country that the checkout would show. */
function FreeShipping({offered, sum}: {offered: CheckoutChoices; sum: number}) {
    const typed = form.use(), country_for = (delivery: string) => with_choices({...typed, delivery}, offered).country;
    const [offer] = offered.deliveries.filter(line => line.free_from && (line.price || line.per_further_copy) && line.countries.includes(country_for(line.name)))
        .sort((a, b) => a.free_from! - b.free_from!);
    if (!offer?.free_from) return null;
    return (
        <div class="free-shipping small">
            <p role="status">{sum < offer.free_from ? t.free_shipping_lacks(price(offer.free_from - sum)) : t.free_shipping}</p>
            <progress value={sum} max={offer.free_from} aria-hidden="true" />
            <p class="soft">{offer.label || delivery_name(offer.name)} · {country_name(country_for(offer.name))}</p>
        </div>
    );
}

/** `sum` is the price of the books after the discount code is applied. */
function ToCheckout({lines, sum}: {lines: Line[]; sum: number}) {
    const offered = choices.use(), most = offered?.copies_max || Infinity;
    if (about.use().paused) return null;
    if (copies(lines) > most) return <Notice kind="warn">{t.copies_max(most)}</Notice>;
    return (
        <>
            <p class="hint soft small">{t.delivery_follows} {offered?.prices && t.tax_is_added}</p>
            {offered && <FreeShipping offered={offered} sum={sum} />}
            <a class="button main" href="?checkout">{t.to_checkout}</a>
        </>
    );
}

/** The total of a plain purchase. With tax on top of the prices only the shop knows it, so `sum` is undefined until its quote has come. */
function usePlainTotal() {
    const {key, lines} = cart.use(), pending = purchase.use();
    const is_quoted = adds_tax.use() && !has_checkout && !is_closed && !pending && lines.length > 0;
    const body = {lines: lines.map(({item, quantity}) => ({item, quantity}))};
    const {value, current, trouble, refused} = useAnswer<Quote>(is_quoted ? `${key} ${total(lines)}` : null, (_, options) => request('v1/quotes', {...options, method: 'POST', body}));
    if (!is_quoted) return {sum: pending?.total ?? total(pending?.lines ?? lines)};
    return current && value ? {sum: value.total, added: added_tax(value, t.tax)} : {trouble, refused};
}

const TaxRow = ({added}: {added?: {label: string; amount: number}}) =>
    added ? <p class="added-tax"><span>{added.label}</span><span class="number">{price(added.amount)}</span></p> : null;

export function CartPage() {
    const is_ordering = attempt.use() !== null;
    const {lines} = cart.use();
    const pending = purchase.use();
    const buying = progress.use().state === 'sent';
    const shown = pending?.lines ?? lines; // the button continues a purchase of another tab
    const {sum, added, refused, trouble = false} = usePlainTotal();
    const coded = useCodeQuote(), saved = has_checkout && coded.current ? saving_of(coded.value!.lines) : 0;
    // A line that was removed had the focus.
    useEffect(() => { if (document.activeElement === document.body) document.querySelector('h1')!.focus({preventScroll: true}); }, [shown.length]);
    return (
        <>
            <Heading>{t.cart}</Heading>
            <Outcome sum={sum} />
            <Trouble shown={trouble} />
            {refused && <Unavailable problem={refused} />}
            {shown.length === 0
                ? <p class="empty">{t.empty_cart} <a href={location.pathname}>{t.browse}</a></p>
                : (
                    <div class="checkout">
                        <ul class="card lines" inert={buying || pending !== null || is_ordering}>{shown.map(line => <CartLine key={line.item} line={line} />)}</ul>
                        <section class="card summary">
                            {has_checkout && !pending && !is_ordering && <CodeEntry refused={coded.refused} />}
                            {saved > 0 && <TaxRow added={{label: t.code.discount, amount: -saved}} />}
                            <TaxRow added={added} />
                            <p class="sum"><span>{has_checkout || sum === undefined ? t.subtotal : t.total}</span><span class="number">{price((sum ?? total(shown)) - saved)}</span></p>
                            {has_checkout && !pending
                                ? <ToCheckout lines={lines} sum={total(lines) - saved} />
                                : !is_closed && <BindingButton disabled={buying || sum === undefined} press={() => buy(sum)}>{buying ? t.buying : sum === undefined ? t.order_now : t.buy(price(sum))}</BindingButton>}
                        </section>
                    </div>
                )}
        </>
    );
}

export function OrderPage({number}: {number: number}) {
    const known = orders.use().find(order => order.order === number);
    const {value: order, refused, trouble} = useAnswer<Order>(known ? `v1/orders/${number}` : null,
        (path, options) => request(path, {...options, headers: {'Idempotency-Key': known!.key}}));
    const now = progress.use();
    const is_new = now.state === 'bought' && now.order === number;
    useEffect(() => () => { if (progress.value.state === 'bought') progress.value = {state: 'idle'}; }, []);
    if (!known || refused) return <><Heading>{t.order(number)}</Heading><p>{t.foreign_order}</p></>;
    return (
        <>
            <Heading>{is_new ? t.thanks : t.order(number)}</Heading>
            <p class="soft">{is_new && `${t.order(number)} · `}{date(known.at)}</p>
            {known.expected !== known.total && <Notice kind="warn">{t.price_changed(price(known.expected))}</Notice>}
            <Trouble shown={trouble} text={t.cannot_show_orders} />
            <div class="card receipt">
                <ul>
                    {order?.lines.map(line => (
                        <li key={line.item}>
                            <LineCover {...line} />
                            <span><a href={link({book: line.item})}>{line.title}</a><br /><span class="soft number">{line.quantity} × {price(line.cost)}</span></span>
                            <span class="number">{price(line.quantity * line.cost)}</span>
                        </li>
                    ))}
                </ul>
                <TaxRow added={order && added_tax(order, t.tax)} />
                <p class="sum"><span>{t.total}</span><span class="number">{price(known.total)}</span></p>
            </div>
            <p class="after"><a class="button" href={location.pathname}>{t.browse}</a> <a class="button" href="?orders">{t.orders}</a></p>
        </>
    );
}

function OrderList({all}: {all: Bought[]}) {
    return (
        <ul class="card orders">
            {all.map(order => (
                <li key={order.order}>
                    <a href={order.checkout === undefined ? link({order: order.order}) : order_link(order.order, order.key)}>
                        <span><strong>{t.order(order.order)}</strong><br /><span class="soft small">{date(order.at)}</span></span>
                        <span class="titles">{order.titles.join(', ')}</span>
                        <span class="number">{price(order.total)}</span>
                    </a>
                </li>
            ))}
        </ul>
    );
}

/** For a shared computer: the key of an order opens its name and address. */
function Forgetting() {
    const [is_asked, setAsked] = useState(false);
    const forget = () => {
        forget_orders();
        if (ordering.value.state === 'ordered') ordering.value = {state: 'idle'};
        document.querySelector('h1')!.focus();
    };
    return (
        <div class="fact forgetting">
            <p><button type="button" class="button compact" aria-expanded={is_asked} onClick={() => setAsked(!is_asked)}>{t.forget.begin}</button></p>
            {is_asked && <><p>{t.forget.question}</p><p><button type="button" class="button main" onClick={forget}>{t.forget.confirm}</button></p></>}
        </div>
    );
}

export function OrdersPage() {
    const all = orders.use();
    return (
        <>
            <Heading>{t.orders}</Heading>
            {all.length === 0
                ? <p class="empty">{t.no_orders} <a href={location.pathname}>{t.browse}</a></p>
                : <><p class="soft">{t.orders_here}</p><OrderList all={all} /><Forgetting /></>}
        </>
    );
}

/** Leads to the order, whose page takes the withdrawal. */
export function WithdrawPage() {
    const all = orders.use().filter(order => order.checkout !== undefined), {email} = about.use();
    const texts = t.withdrawal, notice = document.documentElement.dataset['withdrawal'];
    return (
        <div class="owners-page">
            <Heading>{texts.title}</Heading>
            {all.length > 0 && <><p>{texts.choose}</p><OrderList all={all} /></>}
            <div class="prose">
                <p>{texts.by_link}</p>
                <p>{texts.by_letter} {email && <a href={`mailto:${email}?subject=${encodeURIComponent(texts.title)}`}>{email}</a>}</p>
                {notice && <p><a href={notice}>{texts.notice}</a></p>}
            </div>
        </div>
    );
}
