/** The forms with which the staff confirms an action on an order. The order says which are possible, and with how much money. */
import type {FunctionComponent} from 'preact';
import {useState} from 'preact/hooks';
import {useAnswer} from '../common/answer';
import type {Order} from '../common/api';
import {is_too_long, tidy} from '../common/customer';
import {full_title} from '../common/order';
import {Notice} from '../common/parts';
import {prices_in} from '../common/settings';
import {count_text, parse_price, price_text} from './numbers';
import order_routes from './order_actions.json';
import {Choice, Confirm, CopiesLine, copies_within, is_plain, sum, useChecked} from './order_parts';
import {Field} from './parts';
import {address_parts, usePerson} from './person';
import {Change, staff_request} from './session';
import {Shop, has_adjustments, today} from './shop';
import {t} from './texts';

export interface FormProps {
    order: Order;
    shop: Shop;
    collected: boolean;
    accounts: boolean; ///< the shop has the feature level for part payments and the like
    locked: boolean;
    /** Makes the request of the form's action. `expected` is as in an Action, and `ending` follows the action's path. */
    send: (body?: object, expected?: string | null, ending?: string) => void;
    close: () => void;
}

const texts = t.orders.forms;

const length_problem = (member: string, text: string) => is_too_long(member, tidy(text)) ? t.too_long : undefined;
const way_back = (order: Order) => order.payment_id ? texts.back_to_card : texts.back_by_hand;
const method_label = (method: string) => t.money_methods[method as 'cash'];
/** The labels of the ways in which the staff may take and send money. */
const staff_methods = ({checkout}: Shop) => Object.fromEntries((checkout?.staff_payments ?? ['bank', 'cash', 'card']).map(method => [method, method_label(method)]));

/** An amount in the order's currency, which follows `suggested` until the staff types another. An empty field is 0. */
function useAmount({decimals}: Order, suggested: number) {
    const [typed, change] = useState<string>();
    const value = typed ?? (suggested > 0 ? price_text(suggested, undefined, decimals) : '');
    const amount = parse_price(value.trim() || '0', decimals);
    return {amount, is_typed: typed !== undefined, field: {value, change, inputMode: 'decimal' as const}, unreadable: t.bad_price(value.trim(), price_text(1250, undefined, decimals))};
}

interface TickProps { value: boolean; change: (value: boolean) => void; locked: boolean }

function Tick({name, label, hint, value, change, locked}: TickProps & {name: string; label: string; hint?: string}) {
    return (
        <label class="option">
            <input type="checkbox" name={name} checked={value} disabled={locked} onChange={event => change(event.currentTarget.checked)} />
            <span>{label}<span class="soft small"> {hint}</span></span>
        </label>
    );
}

const Restock = (props: TickProps) => <Tick name="restock" label={texts.restock} hint={texts.restock_hint} {...props} />;

function useReason(locked: boolean) {
    const [typed, change] = useState(''), problem = length_problem('reason', typed);
    return {
        reason: tidy(typed) || undefined, problem,
        field: <Field name="reason" label={t.why} hint={texts.reason_hint} value={typed} change={change} problem={problem} locked={locked} />,
    };
}

function Pay({order, shop, collected, accounts, send, ...rest}: FormProps) {
    const {balance = 0} = order, price = prices_in(order), methods = staff_methods(shop);
    const [method, setMethod] = useState([...collected ? ['cash', 'card'] : [], 'bank', 'card'].find(usual => usual in methods) ?? 'cash');
    const [day, setDay] = useState(today), date = day && day !== today() ? day : undefined;
    const is_untouched = !order.paid && !order.adjustments && !order.lines.some(line => line.returned); // a cancelled order has no balance to suggest
    const {amount, field, unreadable} = useAmount(order, is_untouched ? balance || order.total : balance);
    const {checked, submit} = useChecked(!accounts || Boolean(amount), () => send(accounts ? {amount, method, date} : {}));
    const hint = order.status === 'cancelled' ? (order.actions?.includes('pay') ? texts.reopens : texts.stays_cancelled)
        : !amount || amount === balance ? undefined : amount < balance ? texts.too_little : texts.overpays;
    return (
        <Confirm {...rest} title={amount ? texts.pay(price(amount)) : t.orders.actions.pay} button={texts.pay_button} submit={submit}>
            {accounts && <Choice name="method" label={t.orders.facts.payment} options={methods} value={method} change={setMethod} locked={rest.locked} />}
            {accounts && <Field name="amount" label={t.orders.bill.amount} {...field} hint={hint} locked={rest.locked}
                problem={!checked || amount ? undefined : amount === 0 ? t.required : unreadable} />}
            {has_adjustments(shop) && (
                <div class="labelled">
                    <label for="date">{texts.paid_on}</label>
                    <input id="date" name="date" class="field" type="date" required min="2000-01-01" max={today()} value={day} readOnly={rest.locked} onInput={event => setDay(event.currentTarget.value)} />
                </div>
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
    const problem = length_problem('tracking', tracking);
    return {
        submit: useChecked(!problem, () => send(tidy(tracking))).submit,
        field: <Field name="tracking" label={t.orders.facts.tracking} hint={texts.tracking_hint} value={tracking} change={setTracking} problem={problem} locked={locked} />,
    };
}

function Ship({order, collected, send, ...rest}: FormProps) {
    const {balance = 0} = order, {submit, field} = useTracking(order, rest.locked, tracking => send(tracking ? {tracking} : {}));
    return (
        <Confirm {...rest} title={collected ? texts.hand_over : texts.ship} button={collected ? texts.hand_over_button : texts.ship_button} submit={submit}>
            {balance > 0 && <Notice kind="warn">{texts.still_unpaid(prices_in(order)(balance))}</Notice>}
            {!collected && field}
        </Confirm>
    );
}

function CorrectTracking({order, send, ...rest}: FormProps) {
    const {submit, field} = useTracking(order, rest.locked, tracking => send({tracking}));
    return <Confirm {...rest} title={t.orders.actions.correct_tracking} button={t.save} submit={submit}>{field}</Confirm>;
}

function Cancel({order, shop, accounts, send, ...rest}: FormProps) {
    const {reason, problem, field} = useReason(rest.locked), {refundable = 0} = order;
    const [restock, setRestock] = useState(true);
    const [is_repaid, setRepaid] = useState(false);
    const can_wait = has_adjustments(shop) && refundable > 0 && (!order.payment_id || Boolean(order.payments?.some(({method}) => method !== 'stripe')));
    const {submit} = useChecked(!problem, () => send({reason, ...!restock && {restock}, ...can_wait && !is_repaid && {refund: 'later'}}));
    return (
        <Confirm {...rest} dangerous title={texts.cancel} button={texts.cancel_button} submit={submit}>
            {refundable > 0 && <p>{texts.gets_back(prices_in(order)(refundable))} {(order.payment_id || !can_wait) && way_back(order)} {can_wait && texts.back_later}</p>}
            {field}
            <Restock value={restock} change={setRestock} locked={rest.locked || !accounts} />
            {can_wait && <Tick name="repaid" label={texts.repaid} value={is_repaid} change={setRepaid} locked={rest.locked} />}
        </Confirm>
    );
}

/** The refund of a return of `lines`. The shop suggests an amount, and the staff decides. Without `lines` there is no suggestion. */
function useRefund({order, shop, accounts}: Pick<FormProps, 'order' | 'shop' | 'accounts'>, lines?: {item: number; quantity: number}[]) {
    const [method, setMethod] = useState(''), {refundable: most = 0} = order, price = prices_in(order);
    const path = lines && most > 0 ? `v1/orders/${order.order}/suggested-refund?lines=${lines.map(({item, quantity}) => `${item}:${quantity}`).join()}` : null;
    const suggested = useAnswer(path && `${path} ${most}`, (_, options) => staff_request<{refund: number}>(path!, options));
    const {amount, is_typed, field, unreadable} = useAmount(order, suggested.current ? suggested.value!.refund : 0);
    const refund = most > 0 ? amount : 0, problem = refund === undefined ? unreadable : refund > most ? texts.too_much(price(most)) : undefined;
    const hint = [texts.refund_hint(price(most)), order.shipping && texts.with_shipping(price(order.shipping + (order.added_tax?.at(-1) ?? 0))), method ? texts.back_by_hand : way_back(order)].filter(Boolean).join(' ');
    return {
        refund, method: refund && method ? method : undefined, problem, shown: refund && !problem ? price(refund) : '',
        blocked: path !== null && !suggested.current && !is_typed,
        field: (checked: boolean, locked: boolean) => most > 0 && (
            <>
                <Field name="refund" label={texts.refund} {...field} hint={hint} problem={checked ? problem : undefined} locked={locked} />
                {!is_typed && (suggested.trouble || suggested.refused) && <Notice kind="warn">{texts.no_suggestion}</Notice>}
                {accounts && !is_plain(order) &&
                    <Choice name="method" label={texts.refund} options={{'': texts.as_paid, ...staff_methods(shop)}} value={method} change={setMethod} locked={locked} />}
            </>
        ),
    };
}

/** Takes copies back, or out of an order that is still open. */
function Return({order, send, ...rest}: FormProps) {
    const [typed, setTyped] = useState<Record<number, string>>({});
    const [restock, setRestock] = useState(true);
    const offered = order.lines.map(line => ({...line, most: line.quantity - (line.returned ?? 0)})).filter(line => line.most > 0);
    const counts = offered.map(line => copies_within(line.most, typed[line.item]));
    const lines = offered.map(({item}, index) => ({item, quantity: counts[index] ?? 0})).filter(line => line.quantity > 0);
    const count = sum(lines.map(line => line.quantity)), copies = t.copies(count, count_text(count));
    const is_unpaid = order.payment === 'unpaid', words = order.status === 'open' ? texts.remove : texts.take_back;
    const {refund, method, problem, shown, blocked, field} = useRefund({order, ...rest}, count > 0 ? lines : undefined);
    const {checked, submit} = useChecked(!problem && count > 0 && !counts.includes(undefined), () => send({lines, restock, refund, method}));
    return (
        <Confirm {...rest} title={words.title} button={shown ? words.with_refund(copies, shown) : words.button(copies)} blocked={blocked} submit={submit}>
            <ul class="returned">
                {offered.map(line => <CopiesLine key={line.item} item={line.item} title={full_title(line)} most={line.most} typed={typed[line.item]} locked={rest.locked}
                    hint={`${texts.at_most(t.copies(line.most, count_text(line.most)))} · ${prices_in(order)(line.cost)}`} change={text => setTyped({...typed, [line.item]: text})} />)}
            </ul>
            <Restock value={restock} change={setRestock} locked={rest.locked} />
            {field(checked, rest.locked)}
            {is_unpaid && rest.accounts && <p class="soft">{texts.lowers_debt}</p>}
            {checked && count === 0 && <Notice kind="warn">{texts.empty_return}</Notice>}
        </Confirm>
    );
}

function Refund({order, send, ...rest}: FormProps) {
    const {refund, method, problem, shown, blocked, field} = useRefund({order, ...rest}, []), title = t.orders.actions.refund;
    const {checked, submit} = useChecked(!problem && refund !== 0, () => send({lines: [], refund, method}));
    return (
        <Confirm {...rest} title={title} button={shown ? texts.refund_button(shown) : title} blocked={blocked} submit={submit}>
            {field(checked, rest.locked)}
            {checked && refund === 0 && <Notice kind="warn">{texts.empty_refund}</Notice>}
        </Confirm>
    );
}

function Adjust({order, send, ...rest}: FormProps) {
    const price = prices_in(order), {amount, field, unreadable} = useAmount(order, 0), {reason, problem, field: why} = useReason(rest.locked);
    const parts = [
        ...order.lines.map(line => ({item: line.item, label: full_title(line), whole: line.cost * line.quantity})),
        ...order.shipping ? [{item: undefined, label: t.orders.bill.shipping, whole: order.shipping}] : [],
    ];
    const [chosen, choose] = useState('0'), {item, whole} = parts[Number(chosen)]!;
    const most = whole + sum((order.adjustments ?? []).filter(one => !one.write_off && one.item === item).map(one => one.amount ?? 0));
    const wrong = amount === undefined ? unreadable : amount === 0 ? t.required : amount > most ? texts.refund_hint(price(most)) : undefined;
    const {checked, submit} = useChecked(!problem && !wrong, () => send({...item ? {item} : {shipping: true}, amount: -amount!, reason}));
    return (
        <Confirm {...rest} title={t.orders.actions.adjust} button={wrong ? t.orders.actions.adjust : texts.adjust_button(price(amount!))} submit={submit}>
            <Choice name="part" label={t.orders.actions.adjust} options={Object.fromEntries(parts.map(({label}, index) => [index, label]))} value={chosen} change={choose} locked={rest.locked} />
            <Field name="amount" label={texts.lower_by} {...field} hint={order.added_tax ? texts.adjust_net_hint : texts.adjust_hint} problem={checked ? wrong : undefined} locked={rest.locked} />
            {why}
        </Confirm>
    );
}

function WriteOff({order, send, ...rest}: FormProps) {
    const {reason, problem, field} = useReason(rest.locked), {submit} = useChecked(!problem, () => send({write_off: true, reason}));
    return (
        <Confirm {...rest} dangerous title={texts.write_off(prices_in(order)(order.balance ?? 0))} button={texts.write_off_button} submit={submit}>
            <p>{texts.write_off_hint}</p>
            {field}
        </Confirm>
    );
}

function UndoRefund({order, send, ...rest}: FormProps) {
    const price = prices_in(order), own = (order.refunds ?? []).filter(({method}) => method && method !== 'stripe');
    const [id, choose] = useState(own.at(-1)?.id ?? '');
    const options = Object.fromEntries(own.map(refund => [refund.id, [price(refund.amount), refund.method && method_label(refund.method)].filter(Boolean).join(' · ')]));
    return (
        <Confirm {...rest} dangerous title={texts.undo_refund} button={texts.undo_button} blocked={!(id in options)} submit={() => send(undefined, 'order', encodeURIComponent(id))}>
            <Choice name="refund" label={texts.refund} options={options} value={id} change={choose} locked={rest.locked} />
            <p>{texts.undo_hint}</p>
        </Confirm>
    );
}

/** The texts for the undoing of a step, as the shop names it. */
export const undoing_of = (step: string | undefined, collected: boolean) =>
    (t.orders.undoing as Record<string, typeof t.orders.undoing.shipment | undefined>)[step === 'shipment' && collected ? 'hand_over' : step ?? ''];

function Undo({order, collected, send, ...rest}: FormProps) {
    return (
        <Confirm {...rest} dangerous title={undoing_of(order.undoes, collected)?.button ?? t.orders.actions.undo} button={texts.undo_button} submit={() => send({})}>
            <p>{texts.undo_hint} {texts.undo_step}</p>
            {(order.undoes === 'return' || order.undoes === 'cancellation') && <p>{texts.undo_copies}</p>}
        </Confirm>
    );
}

/** A replacement keeps its recipient, unless the staff names another. */
function Invoice({order: {customer, lines, tax = []}, shop: {checkout}, replace = false, send, ...rest}: FormProps & {replace?: boolean}) {
    const [has_recipient, setRecipient] = useState(!replace), known = customer?.billing ?? customer;
    const person = usePerson(['name', 'tax_number', ...address_parts], {name: known?.name, tax_number: customer?.billing?.tax_number, ...known?.address}, customer || replace ? 'name' : 'nothing');
    const {checked, submit} = useChecked(!has_recipient || person.is_valid, () => send({billing: has_recipient ? person.body() : undefined, ...replace && {replace}}, 'number'));
    const lacking = !checkout?.seller?.length ? 'details' : !checkout.tax_number && !checkout.prices ? 'tax' : undefined;
    // Untaxed shipping alone needs no reason.
    const lacks_reason = tax.some(({rate, note}) => Number(rate) === 0 && !note && lines.some(line => (line.tax_rate ?? rate) === rate));
    return (
        <Confirm {...rest} title={replace ? t.orders.actions.replace_invoice : texts.invoice} button={replace ? t.orders.actions.replace_invoice : texts.invoice_button}
            blocked={Boolean(lacking)} submit={submit}>
            {lacking ? <Notice kind="bad"><p>{texts.invoice_lacks[lacking]} <a href={`?settings=${lacking}`}>{t.settings.title}</a></p></Notice> : (
                <>
                    <p class="soft">{replace ? texts.replace_hint : texts.invoice_hint}</p>
                    {lacks_reason && <Notice kind="warn">{texts.no_tax_note}</Notice>}
                    {replace && <Tick name="recipient" label={texts.other_recipient} value={has_recipient} change={setRecipient} locked={rest.locked} />}
                    {has_recipient && person.fields(checked, rest.locked)}
                </>
            )}
        </Confirm>
    );
}

const ReplaceInvoice = (props: FormProps) => <Invoice {...props} replace />;

function Correct({order, accounts, send, ...rest}: FormProps) {
    const [first] = useState(order.customer!), {address, ...contact} = order.customer ?? first; // a colleague may erase it meanwhile
    const person = usePerson(['name', 'email', ...accounts ? ['phone' as const] : [], ...address ? address_parts : []], {...contact, ...address}, address ? 'address' : 'name', {needs_email: !accounts});
    const {checked, submit} = useChecked(person.is_valid, () => send(person.patch()));
    return (
        <Confirm {...rest} title={texts.correct} button={t.save} submit={submit}>
            {person.fields(checked, rest.locked)}
            {address && (order.added_tax || person.country !== address.country) && <p class="soft small">{order.added_tax ? texts.address_hint : texts.country_hint}</p>}
        </Confirm>
    );
}

function Erase({order, shop, send, ...rest}: FormProps) {
    const [is_whole, setWhole] = useState(false), has_invoices = Boolean(order.invoices?.length);
    const can_keep = has_adjustments(shop) && order.customer !== undefined, keeps = can_keep && has_invoices && !is_whole;
    return (
        <Confirm {...rest} dangerous title={texts.erase} button={texts.erase_button} submit={() => send(undefined, null, keeps ? '?keep=invoices' : '')}>
            <p>{texts.erase_hint} {texts.final}</p>
            {order.status === 'open' && <Notice kind="warn">{texts.erase_open}</Notice>}
            {Boolean(order.balance) && <Notice kind="warn">{texts.erase_owing}</Notice>}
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
