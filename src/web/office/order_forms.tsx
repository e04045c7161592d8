/** The forms with which the staff confirms an action on an order. */
import {FunctionComponent} from 'preact';
import {useEffect, useState} from 'preact/hooks';
import {country_name, is_country, is_email, is_too_long, tidy} from '../common/customer';
import {Notice} from '../common/parts';
import {price} from '../common/settings';
import {count_text, parse_copies, parse_price, price_text} from './numbers';
import {Confirm} from './order_parts';
import {Line, Order, OrderAction, copies_left, is_open, is_unpaid, owed, refundable, sum} from './order_state';
import {Field} from './parts';
import {Change} from './session';
import {t} from './texts';

export interface FormProps {
    order: Order;
    collected: boolean;
    locked: boolean;
    /** `path` follows that of the order. */
    send: (method: Change['method'], path: string, body?: object) => void;
    close: () => void;
}

const texts = t.orders.forms;

const length_problem = (member: string, text: string) => is_too_long(member, tidy(text)) ? t.too_long : undefined;
const way_back = (order: Order) => order.payment_id ? texts.back_to_card : texts.back_by_hand;

/** Problems show after the first attempt to send. Each attempt that fails moves the focus to the first of them. */
function useChecked(is_valid: boolean, send: () => void) {
    const [failures, setFailures] = useState(0);
    useEffect(() => { if (failures > 0) document.querySelector<HTMLElement>('.action [aria-invalid=true]')?.focus(); }, [failures]);
    return {checked: failures > 0, submit: () => is_valid ? send() : setFailures(failures + 1)};
}

function Pay({order, send, ...rest}: FormProps) {
    return (
        <Confirm {...rest} title={texts.pay(price(order.total))} button={texts.pay_button} submit={() => send('POST', 'payment', {})}>
            <p class="soft">{texts.final}</p>
        </Confirm>
    );
}

function Ship({order, collected, send, ...rest}: FormProps) {
    const [tracking, setTracking] = useState('');
    const problem = length_problem('tracking', tracking);
    const {submit} = useChecked(!problem, () => send('POST', 'shipment', tidy(tracking) ? {tracking: tidy(tracking)} : {}));
    return (
        <Confirm {...rest} title={collected ? texts.hand_over : texts.ship} button={collected ? texts.hand_over_button : texts.ship_button} submit={submit}>
            {is_unpaid(order) && <Notice kind="warn">{texts.still_unpaid(price(order.total))}</Notice>}
            {collected ? <p class="soft">{texts.final}</p>
                : <Field name="tracking" label={t.orders.facts.tracking} hint={texts.tracking_hint} value={tracking} change={setTracking} problem={problem} locked={rest.locked} />}
        </Confirm>
    );
}

function Cancel({order, send, ...rest}: FormProps) {
    const [reason, setReason] = useState('');
    const problem = length_problem('reason', reason);
    const {submit} = useChecked(!problem, () => send('POST', 'cancellation', tidy(reason) ? {reason: tidy(reason)} : {}));
    return (
        <Confirm {...rest} dangerous title={texts.cancel} button={texts.cancel_button} submit={submit}>
            <p>{texts.cancel_hint} {refundable(order) > 0 && `${texts.gets_back(price(refundable(order)))} ${way_back(order)}`}</p>
            <Field name="reason" label={t.why} hint={texts.reason_hint} value={reason} change={setReason} problem={problem} locked={rest.locked} />
        </Confirm>
    );
}

/** Undefined unless the text is a number of copies that the customer still has. */
function returned_copies(line: Line, typed = '0') {
    const count = parse_copies(typed.trim() || '0');
    return count !== undefined && count <= copies_left(line) ? count : undefined;
}

function ReturnedLine({line, typed = '0', change, locked}: {line: Line; typed?: string; change: (text: string) => void; locked: boolean}) {
    const count = returned_copies(line, typed), left = copies_left(line);
    return (
        <li>
            <div>
                <p>{line.title}</p>
                <p class={count === undefined ? 'small invalid' : 'small soft'}>{texts.at_most(t.copies(left, count_text(left)))} · {price(line.cost)}</p>
            </div>
            <div class="copies" role="group" aria-label={`${t.how_many}: ${line.title}`}>
                <button type="button" aria-label={t.fewer} disabled={locked || count === 0} onClick={() => change(String((count ?? 1) - 1))}>−</button>
                <input class="number" name={`copies-${line.item}`} inputMode="numeric" autocomplete="off" aria-label={t.how_many} aria-invalid={count === undefined}
                    readOnly={locked} value={typed} onFocus={event => event.currentTarget.select()} onInput={event => change(event.currentTarget.value)} />
                <button type="button" aria-label={t.another} disabled={locked || count === left} onClick={() => change(String((count ?? 0) + 1))}>+</button>
            </div>
        </li>
    );
}

/** The refund follows the price of the chosen copies until the staff types another. */
function Return({order, send, offered, ...rest}: FormProps & {offered: Line[]}) {
    const [copies, setCopies] = useState<Record<number, string>>({});
    const [restock, setRestock] = useState(true);
    const [typed, setTyped] = useState<string>();
    const counts = offered.map(line => returned_copies(line, copies[line.item]));
    const lines = offered.map(({item, cost}, index) => ({item, cost, quantity: counts[index] ?? 0})).filter(line => line.quantity > 0);
    const count = sum(lines.map(line => line.quantity)), most = refundable(order);
    const suggested = offered.length > 0 ? sum(lines.map(line => line.cost * line.quantity)) : owed(order);
    const text = typed ?? (suggested > 0 ? price_text(Math.min(suggested, most)) : '');
    const refund = most > 0 ? parse_price(text.trim() || '0') : 0;
    const problem = refund === undefined ? t.bad_price(text.trim(), price_text(1250)) : refund > most ? texts.too_much(price(most)) : undefined;
    const is_empty = count === 0 && refund === 0;
    const {checked, submit} = useChecked(!problem && !is_empty && !counts.includes(undefined),
        () => send('POST', 'returns', {lines: lines.map(({item, quantity}) => ({item, quantity})), restock, refund}));
    const hint = [texts.refund_hint(price(most)), order.shipping && texts.with_shipping(price(order.shipping)), way_back(order)].filter(Boolean).join(' ');
    const title = offered.length > 0 ? t.orders.actions.take_back : t.orders.actions.refund;
    const button = texts.return_button(count > 0 ? t.copies(count, count_text(count)) : '', refund && !problem ? price(refund) : '') || title;
    return (
        <Confirm {...rest} title={offered.length > 0 ? texts.take_back : title} button={button} submit={submit}>
            {offered.length > 0 && (
                <>
                    <ul class="returned">
                        {offered.map(line => <ReturnedLine key={line.item} line={line} typed={copies[line.item]} locked={rest.locked}
                            change={value => setCopies({...copies, [line.item]: value})} />)}
                    </ul>
                    <label class="option">
                        <input type="checkbox" name="restock" checked={restock} disabled={rest.locked} onChange={event => setRestock(event.currentTarget.checked)} />
                        <span>{texts.restock}<span class="soft small"> {texts.restock_hint}</span></span>
                    </label>
                </>
            )}
            {most > 0 && <Field name="refund" label={texts.refund} inputMode="decimal" hint={hint} value={text} change={setTyped}
                problem={checked ? problem : undefined} locked={rest.locked} />}
            {is_unpaid(order) && <p class="soft">{texts.nothing_paid}</p>}
            {checked && is_empty && <Notice kind="warn">{offered.length > 0 ? texts.empty_return : texts.empty_refund}</Notice>}
        </Confirm>
    );
}

const TakeBack = (props: FormProps) => <Return {...props} offered={props.order.lines.filter(line => copies_left(line) > 0)} />;
const Refund = (props: FormProps) => <Return {...props} offered={[]} />;

const address_parts = ['line1', 'line2', 'postal_code', 'city', 'state', 'country'] as const;
type Part = 'name' | 'email' | typeof address_parts[number];

function part_problem(part: Part, text: string) {
    if (text === '') return ['line2', 'postal_code', 'state'].includes(part) ? undefined : t.required;
    if (part === 'email' && !is_email(text)) return texts.bad_email;
    if (part === 'country' && !is_country(text)) return texts.bad_country;
    return length_problem(part, text);
}

function Correct({order, send, ...rest}: FormProps) {
    const [{name, email, address}] = useState(order.customer!); // a colleague may erase it meanwhile
    const [typed, setTyped] = useState<Partial<Record<Part, string>>>({name, email, ...address});
    const parts: Part[] = ['name', 'email', ...address ? address_parts : []];
    const value = (part: Part) => part === 'country' ? tidy(typed[part] ?? '').toUpperCase() : tidy(typed[part] ?? '');
    const {checked, submit} = useChecked(parts.every(part => !part_problem(part, value(part))), () => send('PATCH', 'customer', {
        name: value('name'), email: value('email'), ...address && {address: Object.fromEntries(address_parts.map(part => [part, value(part)]))},
    }));
    return (
        <Confirm {...rest} title={texts.correct} button={t.save} submit={submit}>
            {parts.map(part => (
                <Field key={part} name={part} label={texts.parts[part]} value={typed[part] ?? ''} change={text => setTyped({...typed, [part]: text})}
                    hint={part === 'country' ? `${country_name(value(part))} – ${texts.country_hint}` : undefined}
                    problem={checked ? part_problem(part, value(part)) : undefined} locked={rest.locked} />
            ))}
        </Confirm>
    );
}

function Erase({order, send, ...rest}: FormProps) {
    return (
        <Confirm {...rest} dangerous title={texts.erase} button={texts.erase_button} submit={() => send('DELETE', 'customer')}>
            <p>{texts.erase_hint} {texts.final}</p>
            {is_open(order) && <Notice kind="warn">{texts.erase_open}</Notice>}
        </Confirm>
    );
}

export const forms: Record<OrderAction, FunctionComponent<FormProps>> = {pay: Pay, ship: Ship, cancel: Cancel, take_back: TakeBack, refund: Refund, correct: Correct, erase: Erase};
