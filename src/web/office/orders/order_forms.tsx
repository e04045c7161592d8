/** The forms with which the staff confirms an action on an order. The order says which are possible, and with how much money. */
import type {FunctionComponent} from 'preact';
import {useEffect, useState} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Order} from '../../common/api';
import {is_too_long, tidy} from '../../common/customer';
import {full_title} from '../../common/order';
import {Notice} from '../../common/parts';
import {prices_in, rate_text} from '../../common/settings';
import type {Action} from '../base/actions';
import {card_name, useCardCode} from '../base/gift_cards';
import {count_text, parse_isbn, parse_price, price_text} from '../base/numbers';
import order_routes from './order_actions.json';
import {Choice, Confirm, is_plain, method_label, staff_methods, sum} from '../base/order_parts';
import {CopiesLine, Tick, TickProps, copies_within, useChecked} from './order_inputs';
import {Field} from '../base/parts';
import {address_parts, usePerson} from '../base/person';
import {Change, staff_request} from '../base/session';
import {Shop, day_of, today} from '../base/shop';
import {t} from '../base/texts';

export interface FormProps {
    order: Order;
    shop: Shop;
    collected: boolean;
    locked: boolean;
    refusal?: string; ///< the type of the problem with which the shop has refused the form
    /** Makes the request of the form's action. `expected` is as in an Action, `ending` follows the action's path, and `other` replaces members. */
    send: (body?: object, expected?: string | null, ending?: string, other?: Partial<Action>) => void;
    close: () => void;
}

/** The payment's form shows this refusal as a question. */
export const unclear_payment = 'urn:bookstored:unclear-payment';

const texts = t.orders.forms;

const length_problem = (member: string, text: string) => is_too_long(member, tidy(text)) ? t.too_long : undefined;

interface Money { method?: string; amount?: number }
const money_text = (order: Order, all: Money[]) => all.map(({method = '', amount = 0}) => `${method_label(method)} ${prices_in(order)(amount)}`).join(', ');
const way_back = (order: Order) => order.payment_id ? texts.back_to_card : order.payments?.some(({card}) => card) ? texts.back_to_gift_card : texts.back_by_hand;

/** Adds to each line a label and its `name` for requests: the item, or the line number if any item has several lines. */
function named_lines(order: Order) {
    const by_line = new Set(order.lines.map(({item}) => item)).size < order.lines.length;
    return order.lines.map((line, at) => ({
        ...line, id: by_line ? at + 1 : line.item, name: by_line ? {line: at + 1} : {item: line.item},
        label: by_line ? `${full_title(line)} · ${prices_in(order)(line.cost)}` : full_title(line),
    }));
}

/** The lines and the shipping whose limit is above 0. `limits` has one amount for each line, then one for the shipping. */
const parts_within = (order: Order, limits: number[] = []) =>
    [...named_lines(order), {name: {shipping: true}, label: t.orders.bill.shipping}].map(({name, label}, at) => ({name, label, most: limits[at] ?? 0})).filter(({most}) => most > 0);

const by_index = (parts: {label: string}[]) => Object.fromEntries(parts.map(({label}, index) => [index, label]));

/** An amount in the order's currency, which follows `suggested` until the staff types another. An empty field is 0. */
function useAmount({decimals}: Order, suggested: number) {
    const [typed, setTyped] = useState<string>();
    const usual = suggested > 0 ? price_text(suggested, undefined, decimals) : '', value = typed ?? usual, change = (text: string) => setTyped(text === usual ? undefined : text);
    const amount = parse_price(value.trim() || '0', decimals);
    return {amount, is_typed: typed !== undefined, field: {value, change, inputMode: 'decimal' as const}, unreadable: t.bad_price(value.trim(), price_text(1250, undefined, decimals))};
}

const Restock = (props: TickProps) => <Tick name="restock" label={texts.restock} hint={texts.restock_hint} {...props} />;

/** A list of fixed reasons. Typed text could hold personal data, which the journal would keep after the customer is erased. */
function useReason(kind: keyof typeof texts.reasons, locked: boolean) {
    const [reason, change] = useState('');
    const field = (
        <div class="labelled">
            <label for="reason">{t.why}</label>
            <select id="reason" name="reason" class="field" value={reason} disabled={locked} onChange={event => change(event.currentTarget.value)}>
                <option value="">–</option>
                {Object.values(texts.reasons[kind]).map(text => <option key={text} value={text}>{text}</option>)}
            </select>
        </div>
    );
    return {reason: reason || undefined, field};
}

function Pay({order, shop, collected, refusal, send, ...rest}: FormProps) {
    const {balance = 0} = order, price = prices_in(order), methods = staff_methods(shop);
    const [method, setMethod] = useState([...collected ? ['cash', 'card'] : [], 'bank', 'card'].find(usual => usual in methods) ?? 'cash');
    const [day, setDay] = useState(today), date = day && day !== today() ? day : undefined;
    const is_untouched = !order.paid && !order.adjustments && !order.lines.some(line => line.returned); // a cancelled order has no balance to suggest
    const {amount, is_typed, field, unreadable} = useAmount(order, is_untouched ? balance || order.total : balance);
    const [purpose, setPurpose] = useState(''), asks = purpose !== '' || refusal === unclear_payment;
    useEffect(() => {
        if (!asks || purpose || rest.locked) return;
        document.querySelector<HTMLElement>('[name=purpose]')?.focus({preventScroll: true});
        document.querySelector('.action .notice')?.scrollIntoView({block: 'center'}); // the button is right below
    }, [asks, rest.locked]);
    const card = useCardCode('pays'), by_card = method === 'gift_card';
    // A gift card pays what it can, unless the staff has typed an amount.
    const money = () => by_card ? {amount: is_typed ? amount : undefined, ...card.members()} : {amount, date};
    const {checked, submit} = useChecked(Boolean(amount) && (!by_card || card.is_valid), () => send({...money(), method, ...purpose && {for_returns: purpose === 'returns'}}));
    const hint = order.status === 'cancelled' ? (order.actions?.includes('pay') ? texts.reopens : texts.stays_cancelled)
        : !amount || amount === balance ? undefined : amount < balance ? texts.too_little : texts.overpays;
    return (
        <Confirm {...rest} title={amount ? texts.pay(price(amount)) : t.orders.actions.pay} button={texts.pay_button} blocked={asks && !purpose} submit={submit}>
            <Choice name="method" label={t.orders.facts.payment} options={{...methods, gift_card: method_label('gift_card')}} value={method} change={setMethod} locked={rest.locked} />
            {by_card && card.field(checked, rest.locked)}
            <Field name="amount" label={t.orders.bill.amount} {...field} hint={hint} locked={rest.locked}
                problem={!checked || amount ? undefined : amount === 0 ? t.required : unreadable} />
            <div class="labelled" hidden={by_card}>
                <label for="date">{texts.paid_on}</label>
                <input id="date" name="date" class="field" type="date" required min={day_of(order.at)} max={today()} value={day} readOnly={rest.locked} onInput={event => setDay(event.currentTarget.value)} />
            </div>
            {asks && (
                <Notice kind="warn">
                    <p>{texts.payment_purpose}</p>
                    <Choice name="purpose" label={texts.payment_purpose} options={texts.payment_purposes} value={purpose} change={setPurpose} locked={rest.locked} />
                </Notice>
            )}
        </Confirm>
    );
}

function UndoPayment({order, send, ...rest}: FormProps) {
    const amount = prices_in(order)(order.payments?.at(-1)?.amount ?? order.paid ?? 0);
    return <Confirm {...rest} dangerous title={texts.undo_payment(amount)} button={texts.undo_button} submit={() => send()}><p>{texts.undo_hint}</p></Confirm>;
}

function Ready({order: {customer}, send, ...rest}: FormProps) {
    return (
        <Confirm {...rest} title={texts.ready} button={texts.ready_button} submit={() => send({})}>
            <p>{customer?.email ? texts.ready_hint : `${texts.no_email} ${customer?.phone ?? ''}`}</p>
        </Confirm>
    );
}

function useTracking(order: Order, locked: boolean, send: (tracking: string) => void) {
    const [tracking, setTracking] = useState(order.tracking ?? '');
    const is_book = (tracking.length >= 13 || tracking.includes('-')) && parse_isbn(tracking) !== undefined;
    const problem = is_book ? texts.tracking_is_isbn : length_problem('tracking', tracking), {submit} = useChecked(!problem, () => send(tidy(tracking)));
    return {submit, field: <Field name="tracking" data-scanner label={t.orders.facts.tracking} hint={texts.tracking_hint} value={tracking} change={setTracking} problem={problem} locked={locked} />};
}

function Ship({order, collected, send, ...rest}: FormProps) {
    const {due = 0} = order, {submit, field} = useTracking(order, rest.locked, tracking => send(tracking ? {tracking} : {}));
    return (
        <Confirm {...rest} title={collected ? texts.hand_over : texts.ship} button={collected ? texts.hand_over_button : texts.ship_button} submit={submit}>
            {order.due_days ? !order.invoices?.length && <p class="soft">{t.terms.invoice_follows}</p>
                : due > 0 && <Notice kind="warn">{texts.still_unpaid(prices_in(order)(due))}</Notice>}
            {!collected && field}
        </Confirm>
    );
}

function CorrectTracking({order, send, ...rest}: FormProps) {
    const {submit, field} = useTracking(order, rest.locked, tracking => send({tracking}));
    return <Confirm {...rest} title={t.orders.actions.correct_tracking} button={t.save} submit={submit}>{field}</Confirm>;
}

function Cancel({order, send, ...rest}: FormProps) {
    const {reason, field} = useReason('cancel', rest.locked), {refundable = 0} = order;
    const [restock, setRestock] = useState(true);
    const [is_repaid, setRepaid] = useState(false);
    const can_wait = refundable > 0 && (order.payments?.some(({method, card}) => method !== 'stripe' && !card) ?? !order.payment_id);
    const submit = () => send({reason, ...!restock && {restock}, ...can_wait && !is_repaid && {refund: 'later'}});
    return (
        <Confirm {...rest} dangerous title={texts.cancel} button={texts.cancel_button} submit={submit}>
            {refundable > 0 && <p>{texts.gets_back(prices_in(order)(refundable))} {(order.payment_id || !can_wait) && way_back(order)} {can_wait && texts.back_later}</p>}
            {field}
            <Restock value={restock} change={setRestock} locked={rest.locked} />
            {can_wait && <Tick name="repaid" label={texts.repaid} value={is_repaid} change={setRepaid} locked={rest.locked} />}
        </Confirm>
    );
}

/** The money that the order still has by each method, beginning with the last payment. */
function refundable_tenders(order: Order) {
    const {payments = [], refunded_to = []} = order, methods = new Set(payments.map(({method}) => method).reverse());
    const by = (method: string | undefined, list: Money[]) => sum(list.map(one => one.method === method ? one.amount ?? 0 : 0));
    return money_text(order, [...methods].map(method => ({method, amount: by(method, payments) - by(method, refunded_to)})).filter(({amount}) => amount > 0));
}

/** The way in which money goes back. For a sale with several tenders, the staff must choose. */
function useRefundMethod({order, shop}: Pick<FormProps, 'order' | 'shop'>) {
    const offered = staff_methods(shop), paid = [...new Set(order.payments?.map(one => one.method ?? ''))], is_mixed = order.at_counter && paid.length > 1;
    const [method, setMethod] = useState(is_mixed ? undefined : '');
    const card = useCardCode('gets'), is_credit = method === 'gift_card';
    return {
        /** Call `members` once for each request: for store credit without a code, each call generates a new code. */
        members: () => ({method: method || undefined, ...is_credit && card.members()}),
        is_chosen: method !== undefined && (!is_credit || card.is_valid), hint: is_credit ? texts.credit_hint : method ? texts.back_by_hand : way_back(order),
        field: (checked: boolean, locked: boolean) => !is_plain(order) && !order.test && (
            <>
                <Choice name="method" label={texts.refund} options={{'': texts.as_paid, ...offered, gift_card: texts.store_credit}} value={method ?? 'none'} change={setMethod} locked={locked} />
                {is_credit && card.field(checked, locked)}
                {paid.length > 1 && method === '' && <p class="soft">{texts.last_first(refundable_tenders(order))}</p>}
                {checked && method === undefined && <Notice kind="warn">{texts.choose_method}</Notice>}
            </>
        ),
    };
}

/** The refund of a return of `copies`, a query such as lines=3:2. The shop suggests an amount, and the staff decides. Without `copies`, the suggestion is `usual`. */
function useRefund(order: Order, way_hint: string, copies?: string, usual = 0) {
    const {refundable: most = 0} = order, price = prices_in(order);
    const path = copies && most > 0 ? `v1/orders/${order.order}/suggested-refund?${copies}` : null;
    const suggested = useAnswer(path && `${path} ${most}`, (_, options) => staff_request<{refund: number}>(path!, options));
    const {amount, is_typed, field, unreadable} = useAmount(order, suggested.current ? suggested.value!.refund : usual);
    const refund = most > 0 ? amount : 0, problem = refund === undefined ? unreadable : refund > most ? texts.too_much(price(most)) : undefined;
    const hint = [texts.refund_hint(price(most)), order.shipping && texts.with_shipping(price(order.shipping + (order.added_tax?.at(-1) ?? 0))), way_hint].filter(Boolean).join(' ');
    return {
        refund, problem, is_emptied: is_typed && amount === 0, shown: refund && !problem ? price(refund) : '',
        blocked: path !== null && !suggested.current && !is_typed,
        field: (checked: boolean, locked: boolean, other_problem?: string) => most > 0 && (
            <>
                <Field name="refund" label={texts.refund} {...field} hint={hint} problem={checked ? problem ?? other_problem : undefined} locked={locked} />
                {!is_typed && (suggested.trouble || suggested.refused) && <Notice kind="warn">{texts.no_suggestion}</Notice>}
            </>
        ),
    };
}

/** Takes copies back, or out of an order that is still open. Their price is refunded now, owed, or kept. */
function Return({order, send, ...rest}: FormProps) {
    const [typed, setTyped] = useState<Record<number, string>>({});
    const [restock, setRestock] = useState(true), [money, setMoney] = useState('now'), can_owe = !is_plain(order);
    const offered = named_lines(order).map(line => ({...line, most: line.quantity - (line.returned ?? 0)})).filter(line => line.most > 0);
    const counts = offered.map(line => copies_within(line.most, typed[line.id]));
    const chosen = offered.map((line, index) => ({...line, quantity: counts[index] ?? 0})).filter(line => line.quantity > 0), lines = chosen.map(({name, quantity}) => ({...name, quantity}));
    const count = sum(lines.map(line => line.quantity)), copies = t.copies(count, count_text(count));
    const is_unpaid = order.payment === 'unpaid', words = order.status === 'open' ? texts.remove : texts.take_back, has_money = Boolean(order.refundable), is_now = money === 'now';
    const way = useRefundMethod({order, ...rest}), query = `${chosen[0]?.name.line ? 'line' : 'lines'}=${chosen.map(({id, quantity}) => `${id}:${quantity}`).join()}`;
    const {refund, problem, is_emptied, shown, blocked, field} = useRefund(order, way.hint, count > 0 ? query : undefined);
    const body = () => ({lines, restock, ...is_now ? {refund, ...refund && way.members()} : {refund: money === 'owed' ? 'later' : 0}});
    const lacks_amount = is_emptied && has_money && !is_unpaid ? texts.lacks_amount : undefined;
    const {checked, submit} = useChecked(!(is_now && (problem || lacks_amount || (refund && !way.is_chosen))) && count > 0 && !counts.includes(undefined), () => send(body()));
    const {now, owed, kept} = texts.return_money;
    return (
        <Confirm {...rest} title={words.title} button={is_now && shown ? words.with_refund(copies, shown) : words.button(copies)} blocked={is_now && blocked} submit={submit}>
            <ul class="returned">
                {offered.map(line => <CopiesLine key={line.id} id={line.id} title={full_title(line)} most={line.most} typed={typed[line.id]} locked={rest.locked}
                    hint={`${texts.at_most(t.copies(line.most, count_text(line.most)))} · ${prices_in(order)(line.cost)}`} change={text => setTyped({...typed, [line.id]: text})} />)}
            </ul>
            <Restock value={restock} change={setRestock} locked={rest.locked} />
            {has_money && !is_unpaid && <Choice name="money" label={texts.refund} options={{now, ...can_owe && {owed}, kept}} value={money} change={setMoney} locked={rest.locked} />}
            {is_now ? <>{field(checked, rest.locked, lacks_amount)}{has_money && way.field(checked, rest.locked)}</> : <p class="soft">{money === 'owed' ? texts.owed_hint : texts.kept_hint}</p>}
            {is_unpaid && <p class="soft">{texts.lowers_debt}</p>}
            {checked && count === 0 && <Notice kind="warn">{texts.empty_return}</Notice>}
        </Confirm>
    );
}

/** A refund for a book or the shipping also lowers that charge, so that the tax and the papers match the refund. */
function Refund({order, send, ...rest}: FormProps) {
    const way = useRefundMethod({order, ...rest}), title = t.orders.actions.refund, price = prices_in(order), {balance = 0, refundable = 0} = order;
    const asks = Boolean(order.actions?.includes('adjust') && order.repayable);
    // A debt comes first: a lower price for the book that is owed would pay for that book twice.
    const owed = -balance, parts = asks && owed === 0 ? parts_within(order, order.repayable) : [], [picked, pick] = useState<string>();
    const debt = useRefund(order, way.hint, asks ? undefined : 'lines=', asks ? owed : 0);
    const purpose = picked ?? (!asks || owed > 0 ? 'debt' : ''), part = purpose === '' ? undefined : parts[Number(purpose)];
    const {amount, field, unreadable} = useAmount(order, 0), most = Math.min(part?.most ?? 0, refundable), is_net = order.added_tax !== undefined;
    const wrong = amount === undefined ? unreadable : amount === 0 ? t.required : amount > most ? texts.refund_hint(price(most)) : undefined;
    const beyond_debt = asks && (debt.refund ?? 0) > owed ? texts.beyond_debt(price(owed)) : undefined;
    const {checked, submit} = useChecked(way.is_chosen && (part ? !wrong : purpose === 'debt' && !debt.problem && !beyond_debt && debt.refund !== 0), () => part
        ? send({...part.name, amount: -amount!, refund: way.members()}, 'order', '', {path: `v1/orders/${order.order}/${order_routes.adjust.path}`})
        : send({lines: [], refund: debt.refund, ...way.members()}));
    const button = part ? !wrong && (is_net ? texts.refund_net_button : texts.refund_button)(price(amount!)) : purpose === 'debt' && debt.shown && texts.refund_button(debt.shown);
    return (
        <Confirm {...rest} title={asks ? texts.refund_for : title} button={button || title} blocked={!part && debt.blocked} submit={submit}>
            {asks && <Choice name="purpose" label={texts.refund_for} options={{...by_index(parts), ...owed > 0 && {debt: texts.for_debt(price(owed))}}} value={purpose} change={pick} locked={rest.locked} />}
            {purpose === 'debt' && debt.field(checked, rest.locked, beyond_debt)}
            {part && <Field name="refund" label={texts.refund} {...field} hint={`${is_net ? texts.lowers_net : texts.lowers_price} ${way.hint}`} problem={checked ? wrong : undefined} locked={rest.locked} />}
            {purpose !== '' && way.field(checked, rest.locked)}
            {checked && !part && (purpose === '' || debt.refund === 0) && <Notice kind="warn">{purpose === '' ? texts.choose_purpose : texts.empty_refund}</Notice>}
        </Confirm>
    );
}

function Adjust({order, send, ...rest}: FormProps) {
    const price = prices_in(order), {amount, field, unreadable} = useAmount(order, 0), {reason, field: why} = useReason('adjust', rest.locked);
    const parts = parts_within(order, order.adjustable), [chosen, choose] = useState('0'), {name, most = 0} = parts[Number(chosen)] ?? {};
    const wrong = amount === undefined ? unreadable : amount === 0 ? t.required : amount > most ? texts.refund_hint(price(most)) : undefined;
    const {checked, submit} = useChecked(!wrong, () => send({...name, amount: -amount!, reason}));
    return (
        <Confirm {...rest} title={t.orders.actions.adjust} button={wrong ? t.orders.actions.adjust : texts.adjust_button(price(amount!))} submit={submit}>
            <Choice name="part" label={t.orders.actions.adjust} options={by_index(parts)} value={chosen} change={choose} locked={rest.locked} />
            <Field name="amount" label={texts.lower_by} {...field} hint={order.added_tax ? texts.adjust_net_hint : texts.adjust_hint} problem={checked ? wrong : undefined} locked={rest.locked} />
            {why}
        </Confirm>
    );
}

/** Ends the customer's debt, or keeps a surplus. */
function WriteOff({order, send, ...rest}: FormProps) {
    const {reason, field} = useReason('write_off', rest.locked), {balance = 0} = order, keeps = balance < 0;
    return (
        <Confirm {...rest} dangerous title={(keeps ? texts.keep : texts.write_off)(prices_in(order)(Math.abs(balance)))} button={keeps ? texts.keep_button : texts.write_off_button} submit={() => send({write_off: true, reason})}>
            <p>{keeps ? texts.keep_hint : texts.write_off_hint}</p>
            {!keeps && field}
        </Confirm>
    );
}

const SettleWithdrawal = ({send, ...rest}: FormProps) =>
    <Confirm {...rest} title={t.orders.actions.settle_withdrawal} button={texts.settle_button} submit={() => send({})}><p>{texts.settle_hint}</p></Confirm>;

function CorrectTaxClass({order, shop, send, ...rest}: FormProps) {
    const lines = named_lines(order).map(line => ({...line, label: `${line.label} · ${rate_text(line.tax_rate ?? '0')}`})), title = t.orders.actions.correct_tax_class;
    const [chosen, choose] = useState('0'), [tax_class, setClass] = useState(''), classes = shop.checkout?.tax_classes ?? [];
    return (
        <Confirm {...rest} title={title} button={title} blocked={tax_class === ''} submit={() => send({...lines[Number(chosen)]!.name, tax_class})}>
            <Choice name="part" label={t.book} options={by_index(lines)} value={chosen} change={choose} locked={rest.locked} />
            <p><strong>{t.fields.tax_class}</strong></p>
            {classes.length > 0 ? <Choice name="tax_class" label={t.fields.tax_class} options={Object.fromEntries(classes.map(name => [name, name]))} value={tax_class} change={setClass} locked={rest.locked} />
                : <Field name="tax_class" label={t.fields.tax_class} value={tax_class} change={setClass} locked={rest.locked} />}
            <p class="soft">{order.added_tax ? texts.tax_class_net_hint : texts.tax_class_hint}</p>
        </Confirm>
    );
}

function UndoRefund({order, ids = order.undoable_refunds ?? [], send, ...rest}: FormProps & {ids?: string[]}) {
    const price = prices_in(order), [id, choose] = useState(ids.at(-1) ?? '');
    const options = Object.fromEntries((order.refunds ?? []).filter(one => ids.includes(one.id)).map(one => [one.id, `${price(one.amount)} · ${method_label(one.method!)}`]));
    const submit = () => send(undefined, 'order', '', {name: 'undo_refund', method: 'DELETE', path: `v1/orders/${order.order}/refunds/${encodeURIComponent(id)}`});
    return (
        <Confirm {...rest} dangerous title={texts.undo_refund} button={texts.undo_button} blocked={!(id in options)} submit={submit}>
            <Choice name="refund" label={texts.refund} options={options} value={id} change={choose} locked={rest.locked} />
            <p>{texts.undo_hint} {texts.undo_refund_hint}</p>
        </Confirm>
    );
}

/** The refunds that go back with the last step, and are therefore not offered alone. */
const refunds_in_step = ({refunds = [], undoable_refunds = []}: Order) =>
    refunds.filter(({id, method}) => method && method !== 'stripe' && !undoable_refunds.includes(id)).map(({id}) => id);

/** The texts for the undoing of a step, as the shop names it. */
export const undoing_of = (step: string | undefined, collected: boolean, {at_counter}: Order) =>
    (t.orders.undoing as Record<string, typeof t.orders.undoing.shipment | undefined>)[step !== 'shipment' ? step ?? '' : at_counter ? 'sale' : collected ? 'hand_over' : step];

/** To the staff, a price that was lowered for a refund is that refund. */
export const undo_label = (order: Order, collected: boolean) =>
    undoing_of(order.undoes === 'adjustment' && refunds_in_step(order).length > 0 ? 'refund' : order.undoes, collected, order)?.button ?? t.orders.actions.undo;

export const GiveBack = ({order}: {order: Order}) => order.give_back && (
    <Notice kind="warn">
        <p><strong>{texts.give_back(money_text(order, order.give_back))}</strong></p>
        {order.gift_cards?.map(card => <p key={card.card}>{texts.void_card(card_name(card), prices_in(order)(card.amount))}</p>)}
    </Notice>
);

function Undo(props: FormProps) {
    const {order, collected, refusal, send, ...rest} = props, is_void = order.at_counter && order.undoes === 'shipment';
    // Only the refusal tells that the step's copies are gone.
    const [is_money_only, setMoneyOnly] = useState(false), ids = refunds_in_step(order);
    if (is_money_only) return <UndoRefund {...props} ids={ids} />;
    return (
        <Confirm {...rest} dangerous title={undo_label(order, collected)} button={texts.undo_button} submit={() => send({})}>
            <p>{is_void ? texts.void_hint : `${texts.undo_hint} ${texts.undo_step}`}</p>
            <GiveBack order={order} />
            {(order.undoes === 'return' || order.undoes === 'cancellation') && <p>{texts.undo_copies}</p>}
            {refusal && ids.length > 0 && <p><button type="button" class="button" onClick={() => setMoneyOnly(true)}>{t.orders.actions.undo_refund}</button></p>}
        </Confirm>
    );
}

/** A replacement keeps its recipient, unless the staff names another. */
function Invoice({order: {customer, lines, tax = []}, replace = false, send, ...rest}: FormProps & {replace?: boolean}) {
    const [has_recipient, setRecipient] = useState(!replace), known = customer?.billing ?? customer;
    const person = usePerson(['name', 'tax_number', ...address_parts], {name: known?.name, tax_number: customer?.billing?.tax_number, ...known?.address}, customer || replace ? 'name' : 'nothing');
    const {checked, submit} = useChecked(!has_recipient || person.is_valid, () => send({billing: has_recipient ? person.body() : undefined, ...replace && {replace}}, 'number'));
    // Untaxed shipping alone needs no reason.
    const lacks_reason = tax.some(({rate, note}) => Number(rate) === 0 && !note && lines.some(line => (line.tax_rate ?? rate) === rate));
    return (
        <Confirm {...rest} title={replace ? t.orders.actions.replace_invoice : texts.invoice} button={replace ? t.orders.actions.replace_invoice : texts.invoice_button} submit={submit}>
            <p class="soft">{replace ? texts.replace_hint : texts.invoice_hint}</p>
            {lacks_reason && <Notice kind="warn">{texts.no_tax_note}</Notice>}
            {replace && <Tick name="recipient" label={texts.other_recipient} value={has_recipient} change={setRecipient} locked={rest.locked} />}
            {has_recipient && person.fields(checked, rest.locked)}
        </Confirm>
    );
}

const ReplaceInvoice = (props: FormProps) => <Invoice {...props} replace />;

function Correct({order, send, ...rest}: FormProps) {
    const [first] = useState(order.customer!), {address, ...contact} = order.customer ?? first; // a colleague may erase it meanwhile
    const person = usePerson(['name', 'email', 'phone', ...address ? address_parts : [], 'reference', ...order.exempt ? ['tax_exempt' as const] : []],
        {...contact, ...address}, address ? 'address' : first.name ? 'name' : 'nothing');
    const {checked, submit} = useChecked(person.is_valid, () => send(person.patch()));
    return (
        <Confirm {...rest} title={texts.correct} button={t.save} submit={submit}>
            {person.fields(checked, rest.locked)}
            {address && (order.added_tax || person.country !== address.country) && <p class="soft small">{order.added_tax ? texts.address_hint : texts.country_hint}</p>}
        </Confirm>
    );
}

function Erase({order, send, ...rest}: FormProps) {
    const [is_whole, setWhole] = useState(false), has_invoices = Boolean(order.invoices?.length);
    const can_keep = order.customer !== undefined, keeps = can_keep && has_invoices && !is_whole;
    return (
        <Confirm {...rest} dangerous title={texts.erase} button={texts.erase_button} submit={() => send(undefined, null, keeps ? '?keep=invoices' : '')}>
            <p>{texts.erase_hint} {texts.final}</p>
            {has_invoices && can_keep && <Tick name="invoices" label={texts.erase_recipients} hint={texts.recipients_hint} value={is_whole} change={setWhole} locked={rest.locked} />}
            {has_invoices && !keeps && <Notice kind="warn">{texts.erase_invoice}</Notice>}
        </Confirm>
    );
}

/** A name in an order's `actions`. `scripts/build dev openapi` writes their routes from the table in order_actions.hpp. */
type RouteName = keyof typeof order_routes;
type WithMembers = {[Name in RouteName]: 'members' extends keyof typeof order_routes[Name] ? Name : never}[RouteName];
type Form = FunctionComponent<FormProps>;

/** In the order of their buttons. An action whose body has members needs a form. Others only ask for confirmation, and come last. */
const forms: Record<WithMembers, Form> & Partial<Record<RouteName, Form>> = {
    pay: Pay, ready: Ready, ship: Ship, return: Return, refund: Refund, cancel: Cancel, invoice: Invoice, correct_tracking: CorrectTracking,
    pay_more: Pay, undo_payment: UndoPayment, adjust: Adjust, write_off: WriteOff, replace_invoice: ReplaceInvoice, undo: Undo,
    settle_withdrawal: SettleWithdrawal, correct_tax_class: CorrectTaxClass,
};

const confirmation = (label: string): Form => ({send, ...rest}) => <Confirm {...rest} title={label} button={label} submit={() => send()}>{null}</Confirm>;

/** `path` follows that of the order. */
interface OfferedAction { method: Change['method']; path: string; Form: Form }

const routed_actions = Object.fromEntries((Object.keys({...forms, ...order_routes}) as RouteName[])
    .map(name => [name, {...order_routes[name], Form: forms[name] ?? confirmation(t.orders.actions[name])}])) as Record<RouteName, OfferedAction>;

export const order_actions = {...routed_actions, undo_refund: {method: 'DELETE', path: 'refunds/', Form: UndoRefund} satisfies OfferedAction};

export const customer_actions = {
    correct: {method: 'PATCH', path: 'customer', Form: Correct},
    erase: {method: 'DELETE', path: 'customer', Form: Erase},
} satisfies Record<string, OfferedAction>;
