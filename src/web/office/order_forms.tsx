/** The forms with which the staff confirms an action on an order. The order says which are possible, and with how much money. */
import type {FunctionComponent} from 'preact';
import {useState} from 'preact/hooks';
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
import type {Change} from './session';
import {t} from './texts';

export interface FormProps {
    order: Order;
    collected: boolean;
    accounts: boolean; ///< the shop has the feature level for part payments and the like
    locked: boolean;
    /** Makes the request of the form's action. `expected` is as in an Action. */
    send: (body?: object, expected?: string | null) => void;
    close: () => void;
}

const texts = t.orders.forms;

const length_problem = (member: string, text: string) => is_too_long(member, tidy(text)) ? t.too_long : undefined;
const way_back = (order: Order) => order.payment_id ? texts.back_to_card : texts.back_by_hand;

/** An amount in the order's currency, which follows `suggested` until the staff types another. An empty field is 0. */
function useAmount({decimals}: Order, suggested: number) {
    const [typed, change] = useState<string>();
    const value = typed ?? (suggested > 0 ? price_text(suggested, undefined, decimals) : '');
    const amount = parse_price(value.trim() || '0', decimals);
    return {amount, field: {value, change, inputMode: 'decimal' as const}, unreadable: t.bad_price(value.trim(), price_text(1250, undefined, decimals))};
}

function Restock({value, change, locked}: {value: boolean; change: (value: boolean) => void; locked: boolean}) {
    return (
        <label class="option">
            <input type="checkbox" name="restock" checked={value} disabled={locked} onChange={event => change(event.currentTarget.checked)} />
            <span>{texts.restock}<span class="soft small"> {texts.restock_hint}</span></span>
        </label>
    );
}

function Pay({order, collected, accounts, send, ...rest}: FormProps) {
    const {balance = 0} = order, price = prices_in(order), {bank, cash, card} = t.money_methods;
    const [method, setMethod] = useState(collected ? 'cash' : 'bank');
    const is_untouched = !order.paid && !order.lines.some(line => line.returned); // a cancelled order has no balance to suggest
    const {amount, field, unreadable} = useAmount(order, is_untouched ? order.total : balance);
    const {checked, submit} = useChecked(!accounts || Boolean(amount), () => send(accounts ? {amount, method} : {}));
    const hint = order.status === 'cancelled' ? texts.reopens : !amount || amount === balance ? undefined : amount < balance ? texts.too_little : texts.overpays;
    return (
        <Confirm {...rest} title={amount ? texts.pay(price(amount)) : t.orders.actions.pay} button={texts.pay_button} submit={submit}>
            {accounts && <Choice name="method" label={t.orders.facts.payment} options={{bank, cash, card}} value={method} change={setMethod} locked={rest.locked} />}
            {accounts && <Field name="amount" label={t.orders.bill.amount} {...field} hint={hint} locked={rest.locked}
                problem={!checked || amount ? undefined : amount === 0 ? t.required : unreadable} />}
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
            {collected ? <p class="soft">{texts.final}</p> : field}
        </Confirm>
    );
}

function CorrectTracking({order, send, ...rest}: FormProps) {
    const {submit, field} = useTracking(order, rest.locked, tracking => send({tracking}));
    return <Confirm {...rest} title={t.orders.actions.correct_tracking} button={t.save} submit={submit}>{field}</Confirm>;
}

function Cancel({order, accounts, send, ...rest}: FormProps) {
    const [reason, setReason] = useState('');
    const [restock, setRestock] = useState(true);
    const problem = length_problem('reason', reason), {refundable = 0} = order;
    const {submit} = useChecked(!problem, () => send({reason: tidy(reason) || undefined, ...!restock && {restock}}));
    return (
        <Confirm {...rest} dangerous title={texts.cancel} button={texts.cancel_button} submit={submit}>
            {refundable > 0 && <p>{texts.gets_back(prices_in(order)(refundable))} {way_back(order)}</p>}
            <Field name="reason" label={t.why} hint={texts.reason_hint} value={reason} change={setReason} problem={problem} locked={rest.locked} />
            <Restock value={restock} change={setRestock} locked={rest.locked || !accounts} />
        </Confirm>
    );
}

/** The refund of a return. The form only suggests an amount: the staff decides, and the shop checks. */
function useRefund(order: Order, accounts: boolean, suggested: number) {
    const [method, setMethod] = useState(''), {bank, cash, card} = t.money_methods;
    const {refundable: most = 0} = order, price = prices_in(order), {amount, field, unreadable} = useAmount(order, Math.min(suggested, most));
    const refund = most > 0 ? amount : 0, problem = refund === undefined ? unreadable : refund > most ? texts.too_much(price(most)) : undefined;
    const hint = [texts.refund_hint(price(most)), order.shipping && texts.with_shipping(price(order.shipping)), method ? texts.back_by_hand : way_back(order)].filter(Boolean).join(' ');
    return {
        refund, method: refund && method ? method : undefined, problem, shown: refund && !problem ? price(refund) : '',
        field: (checked: boolean, locked: boolean) => most > 0 && (
            <>
                <Field name="refund" label={texts.refund} {...field} hint={hint} problem={checked ? problem : undefined} locked={locked} />
                {accounts && !is_plain(order) &&
                    <Choice name="method" label={texts.refund} options={{'': texts.as_paid, bank, cash, card}} value={method} change={setMethod} locked={locked} />}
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
    const lines = offered.map(({item, cost}, index) => ({item, cost, quantity: counts[index] ?? 0})).filter(line => line.quantity > 0);
    const count = sum(lines.map(line => line.quantity)), copies = t.copies(count, count_text(count));
    const is_unpaid = order.payment === 'unpaid', words = order.status === 'open' ? texts.remove : texts.take_back;
    const {refund, method, problem, shown, field} = useRefund(order, rest.accounts, is_unpaid ? 0 : sum(lines.map(line => line.cost * line.quantity)));
    const {checked, submit} = useChecked(!problem && count > 0 && !counts.includes(undefined),
        () => send({lines: lines.map(({item, quantity}) => ({item, quantity})), restock, refund, method}));
    return (
        <Confirm {...rest} title={words.title} button={shown ? words.with_refund(copies, shown) : words.button(copies)} submit={submit}>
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
    const {refund, method, problem, shown, field} = useRefund(order, rest.accounts, -(order.balance ?? 0)), title = t.orders.actions.refund;
    const {checked, submit} = useChecked(!problem && refund !== 0, () => send({lines: [], refund, method}));
    return (
        <Confirm {...rest} title={title} button={shown ? texts.refund_button(shown) : title} submit={submit}>
            {field(checked, rest.locked)}
            {checked && refund === 0 && <Notice kind="warn">{texts.empty_refund}</Notice>}
        </Confirm>
    );
}

function Invoice({order: {customer}, send, ...rest}: FormProps) {
    const person = usePerson(['name', 'tax_number', ...address_parts], {name: customer?.name, ...customer?.address}, customer ? 'name' : 'nothing');
    const {checked, submit} = useChecked(person.is_valid, () => send({billing: person.body()}, 'number'));
    return <Confirm {...rest} title={texts.invoice} button={texts.invoice_button} submit={submit}><p class="soft">{texts.invoice_hint}</p>{person.fields(checked, rest.locked)}</Confirm>;
}

function Correct({order, accounts, send, ...rest}: FormProps) {
    const [{address, ...contact}] = useState(order.customer!); // a colleague may erase it meanwhile
    const person = usePerson(['name', 'email', ...accounts ? ['phone' as const] : [], ...address ? address_parts : []], {...contact, ...address}, address ? 'address' : 'name', !accounts);
    const {checked, submit} = useChecked(person.is_valid, () => send(person.body(null)));
    return (
        <Confirm {...rest} title={texts.correct} button={t.save} submit={submit}>
            {person.fields(checked, rest.locked)}
            {address && person.country !== address.country && <p class="soft small">{texts.country_hint}</p>}
        </Confirm>
    );
}

function Erase({order, send, ...rest}: FormProps) {
    return (
        <Confirm {...rest} dangerous title={texts.erase} button={texts.erase_button} submit={() => send(undefined, null)}>
            <p>{texts.erase_hint} {texts.final}</p>
            {order.status === 'open' && <Notice kind="warn">{texts.erase_open}</Notice>}
            {Boolean(order.balance) && <Notice kind="warn">{texts.erase_owing}</Notice>}
            {Boolean(order.invoices?.length) && <Notice kind="warn">{texts.erase_invoice}</Notice>}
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
    pay_more: Pay, undo_payment: UndoPayment,
};

const confirmation = (label: string): Form => ({send, ...rest}) => <Confirm {...rest} title={label} button={label} submit={() => send()}>{null}</Confirm>;

/** `path` follows that of the order. */
interface OfferedAction { method: Change['method']; path: string; Form: Form }

export const order_actions = Object.fromEntries((Object.keys({...forms, ...order_routes}) as RouteName[])
    .map(name => [name, {...order_routes[name], Form: forms[name] ?? confirmation(t.orders.actions[name])}])) as Record<RouteName, OfferedAction>;

export const customer_actions = {
    correct: {method: 'PATCH', path: 'customer', Form: Correct},
    erase: {method: 'DELETE', path: 'customer', Form: Erase},
} satisfies Record<string, OfferedAction>;
