/** Parts that several pages use. */
import {useState} from 'preact/hooks';
import {useAnswer} from '../common/answer';
import type {Book, Quote} from '../common/api';
import {Cover} from '../common/cover';
import {added_tax, by_item, full_title, saving_of} from '../common/order';
import {Notice} from '../common/parts';
import {request} from '../common/request';
import {Currency, locale, prices_in, rate_text} from '../common/settings';
import {about, choices, delivery_name} from './choices';
import type {Line} from './stored';
import {t} from './texts';

export function Trouble({shown, text = t.trouble}: {shown: boolean; text?: string}) {
    return shown ? <Notice kind="warn">{text}</Notice> : null;
}

/** Whether the shop cannot sell. Asks until it can, and again for each new `occasion`. */
export function useCannotSell(occasion: unknown): boolean {
    return useAnswer(String(occasion), (_, options) => request('v1/shop/ready', options)).trouble;
}

/** An attempt has failed, but it may have made the order. */
export function StillBuying({attempts}: {attempts: number}) {
    return useCannotSell(attempts)
        ? <Notice kind="warn"><p><strong>{t.cannot_sell}</strong></p><p>{t.not_confirmed}</p></Notice>
        : <Notice kind="info">{t.still_buying}</Notice>;
}

/** − 2 +, with a number that can be typed. Asking for more than the last copy says why there is no more. */
export function Stepper({title, quantity, most, change}: {title: string; quantity: number; most: number; change: (quantity: number) => void}) {
    const [is_refused, setRefused] = useState(false), is_last = quantity >= most, [typed, setTyped] = useState<string>();
    const commit = (text: string) => {
        const wanted = /^\d+$/.test(text.trim()) ? Number(text) : quantity, possible = Math.min(wanted, Math.max(most, 1));
        setTyped(undefined);
        setRefused(wanted > most);
        if (wanted !== quantity) change(possible);
    };
    return (
        <div class="stepper" role="group" aria-label={`${t.copies}: ${title}`}>
            <button type="button" aria-label={quantity === 1 ? t.remove : t.fewer} onClick={() => change(quantity - 1)}>−</button>
            <input class="number" inputMode="numeric" autocomplete="off" maxLength={4} aria-label={t.copies} value={typed ?? quantity} onFocus={event => event.currentTarget.select()}
                onInput={event => setTyped(event.currentTarget.value)} onChange={event => commit(event.currentTarget.value)} />
            <span class="unseen" aria-live="polite">{quantity}</span>
            <button type="button" aria-label={t.another} aria-disabled={is_last} onBlur={() => setRefused(false)}
                onClick={() => { setRefused(is_last); if (!is_last) change(quantity + 1); }}>+</button>
            <span class="stock low" aria-live="polite">{is_refused && is_last && (most > 0 ? t.few_left(most) : t.sold_out)}</span>
        </div>
    );
}

/** The second click of a double click, or a key that is held, must not accept a new total. */
export function BindingButton({disabled, press, children}: {disabled: boolean; press: () => void; children: string}) {
    return (
        <button type="button" class="button main" disabled={disabled}
            onClick={event => { if (event.detail < 2) press(); }}
            onKeyDown={event => { if (event.repeat && event.key === 'Enter') event.preventDefault(); }}>
            {children}
        </button>
    );
}

/** For a line of a quote or an order, which does not name its picture. */
export function LineCover({item, title}: Pick<Line, 'item' | 'title'>) {
    return <Cover id={item} title={title} cover={useAnswer<Book>(`v1/books/${item}`).value?.cover} />;
}

/** Reads a book for a line of a quote or an order, which names neither its picture nor its day of publication. */
const WithBook = ({item, draw}: {item: number; draw: (book?: Book) => preact.JSX.Element}) => draw(useAnswer<Book>(`v1/books/${item}`).value);

const today_in = (timeZone = 'UTC') => new Date().toLocaleDateString('sv', {timeZone}); // Swedish writes 2027-04-15

export const day_text = (day: string) => new Date(day).toLocaleDateString(locale, {dateStyle: 'long', timeZone: 'UTC'});

/** In the words of the book's page. */
function arrival_text(arrives: string, time_zone?: string) {
    const [least, most] = arrives.split('-'), today = today_in(time_zone);
    if (/^\d+(-\d+)?$/.test(arrives)) return most && most !== least ? t.to_order_within(least!, most) : t.to_order_in(least!);
    return /^\d/.test(arrives) && arrives >= today ? t.preorder(day_text(arrives)) : t.on_order;
}

interface WaitingLine { quantity: number; waiting?: number; arrives?: string }
export const waits = (lines: WaitingLine[] = []) => lines.some(line => line.waiting);

/** Says when the copies come that a line waits for, or when its book is out. */
export function Arrival({quantity, waiting = 0, arrives = '', published = ''}: WaitingLine & {published?: string}) {
    const {time_zone} = about.use(), comes_later = waiting > 0 && arrives.length === 10 && arrives > published;
    if (published.length === 10 && published > today_in(time_zone) && !comes_later) return <p class="stock coming">{arrival_text(published, time_zone)}</p>;
    return waiting > 0 ? <p class="stock coming">{arrival_text(arrives, time_zone)}{waiting < quantity && ` (${t.some_of(waiting, quantity)})`}</p> : null;
}

interface Amounts extends Currency {
    lines: (Line & WaitingLine & {returned?: number; list_cost?: number})[];
    code?: string;
    total: number;
    reduced_total?: number;
    gift_card?: {last4: string; amount: number}; ///< the card and the amount that it pays; only in a quote or a checkout
    due?: number;
    payments?: {last4?: string; amount?: number}[];
    delivery?: string;
    delivery_label?: string;
    shipping?: number;
    tax?: Quote['tax'];
    added_tax?: number[];
    status?: string;
    paid?: number;
    refunded?: number;
    balance?: number;
    before?: Line[];    ///< with the prices that the customer has seen
    is_stale?: boolean; ///< other amounts are on their way
    is_subtotal?: boolean; ///< the tax, and thus the total, is not known yet
}

/** The lines and sums of a quote, a checkout or an order. */
export function Bill(amounts: Amounts) {
    const {lines, total, delivery, shipping = 0, tax = [], status, paid = 0, refunded = 0, balance = 0, before = [], is_stale = false} = amounts;
    const price = prices_in(amounts), reduced = amounts.reduced_total, added = added_tax(amounts, t.tax), card = amounts.gift_card;
    const saved = amounts.code ? saving_of(lines) : 0; // has its own row, so the lines and the subtotal show list prices
    const row = (label: string, amount: string, kind = '') => <div key={label} class={kind}><dt>{label}</dt><dd class="number">{amount}</dd></div>;
    return (
        <div class="bill" aria-busy={is_stale}>
            <ul>
                {(saved > 0 ? by_item(lines) : lines).map(({item, title, variant, cost, list_cost = cost, quantity, waiting, arrives, returned = 0}, at) => {
                    const seen = before.find(line => line.item === item), former = seen?.cost ?? list_cost, each = saved > 0 ? Math.max(list_cost, cost) : cost;
                    const draw = (book?: Book) => (
                        <li>
                            <Cover id={item} title={title} cover={book?.cover} />
                            <div>
                                <p dir="auto">{full_title({title, variant: variant ?? seen?.variant})}</p>
                                <p class="soft small number">{quantity} × {price(each)}{list_cost > each && <> <s>{price(list_cost)}</s></>}{returned > 0 && ` · ${(status === 'completed' ? t.returned : t.removed)(returned)}`}</p>
                                {status !== 'cancelled' && <Arrival quantity={quantity - returned} waiting={waiting} arrives={arrives} published={status === 'completed' ? '' : book?.published} />}
                                {former !== list_cost && <p class="stock low number">{t.former_price(price(former))}</p>}
                            </div>
                            <span class="number">{price(quantity * each)}</span>
                        </li>
                    );
                    return <WithBook key={`${item} ${at}`} item={item} draw={draw} />;
                })}
            </ul>
            <dl aria-live="polite">
                {(delivery || amounts.is_subtotal) && row(t.subtotal, price(total + saved - shipping - (added?.amount ?? 0)))}
                {amounts.code && row(t.code.saves(amounts.code), price(-saved || 0))}
                {delivery && row(amounts.delivery_label ?? delivery_name(delivery), shipping === 0 ? t.free : price(shipping))}
                {!amounts.is_subtotal && [added && row(added.label, price(added.amount)), row(t.total, price(total), 'sum')]}
                {reduced === undefined && !added && tax.filter(({rate}) => Number(rate) > 0).map(({rate, amount}) => row(t.includes_tax(rate_text(rate)), price(amount), 'soft small'))}
                {reduced !== undefined && [row(reduced > total ? t.further_tax : t.reductions, price(reduced - total)), row(t.reduced, price(reduced), 'balance')]}
                {card && [row(t.gift_card.name(card.last4), price(-card.amount)), row(t.owing, price(amounts.due ?? total), 'balance')]}
                {paid > 0 && (paid !== total || refunded > 0) && row(t.states.paid, price(paid))}
                {amounts.payments?.map(({last4, amount = 0}) => last4 && row(t.gift_card.name(last4), price(amount), 'soft small'))}
                {refunded > 0 && row(t.refund, price(-refunded), 'refunded')}
                {balance !== 0 && balance !== total && row(balance > 0 ? t.owing : t.owed, price(Math.abs(balance)), 'balance')}
            </dl>
        </div>
    );
}

/** An order knows whether it `is_test`. Before the payment, the shop's present mode counts. */
export function TestMark({is_test}: {is_test?: boolean}) {
    const mode = choices.use()?.test_mode;
    return is_test ?? mode ? <p class="test-mark small">{t.test_payment}</p> : null;
}

/** They open in another tab, so that the form stays. */
export function LegalLinks() {
    const {terms, privacy, withdrawal} = document.documentElement.dataset;
    const anchor = (address: string | undefined, label: string) => address && <a href={address} target="_blank" rel="noreferrer">{label}</a>;
    if (!terms && !privacy && !withdrawal) return null;
    return <p class="legal soft small">{t.these_apply} <span class="links">{anchor(terms, t.terms)} {anchor(privacy, t.privacy)} {anchor(withdrawal, t.withdrawal.notice)}</span></p>;
}
