/** The money in this browser's till since its last closing, the forms that move and count it, and the closings. */
import type {JSX} from 'preact';
import {useEffect, useState} from 'preact/hooks';
import type {Till, TillClosing} from '../../common/api';
import {Notice} from '../../common/parts';
import type {Options} from '../../common/request';
import {link} from '../../common/route';
import {price} from '../../common/settings';
import {useTicks} from '../orders/orders';
import {Papers, read_page} from '../orders/papers';
import {act, forget_result, useAction} from '../base/actions';
import {parse_price} from '../base/numbers';
import {Choice, Trouble, method_label, useFresh} from '../base/order_parts';
import {Field, More, PageHead, Switch} from '../base/parts';
import {explainers} from '../base/questions';
import {staff_request, till} from '../base/session';
import {time_text} from '../base/shop';
import {t} from '../base/texts';
import {type Money, MoneyForm, useMoney} from './money_form';
import {Download, Figure, report_ms} from './reports';

const words = t.till;
const path_of = (name: string): string => `v1/tills/${encodeURIComponent(name)}`;
const read_slowly = <T, >(path: string, options: Options): Promise<T> => staff_request<T>(path, {...options, timeout_ms: report_ms});

explainers.push((question, {path, body}) => {
    if (question !== 'large-amount' || !path.startsWith('v1/tills/')) return false;
    const {counted, amount} = body as {counted?: number; amount: number};
    return counted === undefined ? words.too_much_out(price(-amount)) : words.far_off(price(counted));
});

function Period({now}: {now: Till}): JSX.Element {
    return (
        <>
            {now.open ? <ul class="counts sums"><Figure label={words.opening} text={price(now.opening)} /><Figure label={words.expected} text={price(now.expected)} /></ul>
                : <Notice kind="info">{words.not_open}</Notice>}
            {now.methods.length + now.movements.length > 0 && (
                <section class="card rows till-period">
                    {now.since && <h2>{words.since(time_text(now.since))}</h2>}
                    <table>
                        <thead><tr><th>{words.method}</th>{[words.takings, words.refunds, t.counter.cards].map(head => <th key={head} class="amount">{head}</th>)}</tr></thead>
                        <tbody>
                            {now.methods.map(({method, takings, refunds, gift_cards_sold, gift_cards_paid_out}) => (
                                <tr key={method}><td>{method_label(method)}</td>{[takings, refunds, gift_cards_sold - gift_cards_paid_out].map((amount, at) => <td key={at} class="amount">{price(amount)}</td>)}</tr>
                            ))}
                            {now.movements.map(({amount, reason, bank, by}, at) => (
                                <tr key={at}><td colSpan={3}><bdi>{[amount < 0 ? words.out : words.in, bank && words.bank, reason, by].filter(Boolean).join(' · ')}</bdi></td><td class="amount">{price(amount)}</td></tr>
                            ))}
                        </tbody>
                    </table>
                </section>
            )}
        </>
    );
}

function Movement({name}: {name: string}): JSX.Element {
    const money = useMoney('amount', t.orders.bill.amount), [way, setWay] = useState('out'), [reason, setReason] = useState(''), [bank, setBank] = useState(false);
    const send = (): void => act('till movement', {name, method: 'POST', path: `${path_of(name)}/movements`, body: {amount: way === 'out' ? -money.amount! : money.amount, reason, bank}, expected: 'amount'});
    return (
        <MoneyForm subject="till movement" title={words.move} button={way === 'out' ? words.out : words.in} money={money} send={send} clear={() => { setReason(''); setBank(false); }}>
            <Choice name="way" label={words.move} options={{out: words.out, in: words.in}} value={way} change={setWay} locked={false} />
            {money.field}
            <Field name="reason" label={words.reason} hint={words.reason_hint} value={reason} change={setReason} />
            <Switch name="bank" label={words.bank} hint={words.bank_hint} checked={bank} change={setBank} />
        </MoneyForm>
    );
}

/** `now` was read after the count was typed. */
function Closing({name, counted, now}: {name: string; counted: Money; now?: Till}): JSX.Element {
    const [typed, setTyped] = useState(''), left = parse_price(typed);
    const problem = typed.trim() === '' ? undefined : left === undefined ? counted.unreadable(typed) : left > (counted.amount ?? Infinity) ? words.too_much_left : undefined;
    const difference = now?.open && counted.amount !== undefined ? counted.amount - now.expected : undefined;
    const made = useAction('till closing').result?.answer as TillClosing | undefined;
    const send = (): void => {
        if (!problem) act('till closing', {name, method: 'POST', path: `${path_of(name)}/closings`, body: {counted: counted.amount, left}, expected: 'closing'});
    };
    const done = made && (
        <>
            <p><strong>{words.closed(made.closing)}</strong> {made.difference !== undefined && `${words.difference} ${price(made.difference)}`}</p>
            <div class="buttons"><a class="button" href={link({till: made.name, closing: made.closing})}>{t.papers.print}</a></div>
        </>
    );
    return (
        <MoneyForm subject="till closing" title={words.close} button={words.close} money={counted} send={send} clear={() => setTyped('')} done={done}>
            {counted.field}
            <p role="status" class={difference ? 'invalid' : undefined}>{difference !== undefined && <strong>{words.difference} {price(difference)}</strong>}</p>
            <Field name="left" label={words.left} hint={words.left_hint} inputMode="decimal" value={typed} change={setTyped} problem={problem} />
        </MoneyForm>
    );
}

function TillChoice({names}: {names: string[]}): JSX.Element {
    const [typed, setTyped] = useState(till.value), name = typed.trim(), is_name = /^[A-Za-z0-9][\w. -]{0,39}$/.test(name);
    return (
        <form class="card padded stack" aria-label={words.choose} onSubmit={event => { event.preventDefault(); if (is_name) till.value = name; }}>
            <h2>{words.choose}</h2>
            <Field name="till" label={words.name} hint={words.name_hint} list="tills" value={typed} change={setTyped} problem={is_name ? undefined : words.bad_name} />
            <datalist id="tills">{names.map(one => <option key={one} value={one} />)}</datalist>
            <div class="buttons"><button class="button">{words.use}</button></div>
        </form>
    );
}

async function read_closings(name: string, pages: number, options: Options): Promise<{closings: TillClosing[]; next: number | null}> {
    const closings: TillClosing[] = [];
    let next: number | null = 0;
    for (let page = 0; page < pages && next !== null; ++page) {
        const answer: {closings: TillClosing[]; next: number | null} = await read_slowly(`${path_of(name)}/closings?sort=newest&after=${next}`, options);
        closings.push(...answer.closings);
        next = answer.next;
    }
    return {closings, next};
}

function Closings({name}: {name: string}): JSX.Element | null {
    const [pages, setPages] = useState(1), {value} = useFresh(`closings ${name} ${pages}`, options => read_closings(name, pages, options));
    if (!value?.closings.length) return null;
    return (
        <section class="card rows closings">
            <h2>{words.closings(name)}</h2>
            <table>
                <thead><tr><th>{words.when}</th><th class="amount wide">{words.expected}</th><th class="amount">{words.counted}</th><th class="amount">{words.difference}</th></tr></thead>
                <tbody>
                    {value.closings.map(({closing, at, by, expected, counted, difference}) => (
                        <tr key={closing}>
                            <td><a href={link({till: name, closing})}>{words.closing(closing)}</a><p class="soft small">{time_text(at)}{by && <> · <bdi>{by}</bdi></>}</p></td>
                            <td class="amount wide">{difference === undefined ? '–' : price(expected)}</td>
                            <td class="amount">{price(counted)}</td>
                            <td class={difference ? 'amount invalid' : 'amount'}>{difference === undefined ? '–' : price(difference)}</td>
                        </tr>
                    ))}
                </tbody>
            </table>
            <More shown={value.next !== null} more={() => setPages(pages + 1)} />
            <div class="more"><Download path={`${path_of(name)}/closings?sort=oldest`} name={`closings-${name}`} /></div>
        </section>
    );
}

export function TillPage({is_owner}: {is_owner: boolean}): JSX.Element {
    const name = till.use(), counted = useMoney('counted', words.counted, 0), {amount} = counted;
    // Other devices go on selling, so each new count is compared with a new reading.
    const answer = useFresh(`till ${name} ${amount} ${useTicks()}`, async options => ({name, amount, till: await read_slowly<Till>(path_of(name), options)}));
    const now = answer.value?.name === name ? answer.value.till : undefined;
    const tills = useFresh('tills', options => read_slowly<{tills: Till[]}>('v1/tills', options)).value?.tills ?? [];
    useEffect(() => () => ['till movement', 'till closing'].forEach(forget_result), [name]);
    return (
        <>
            <PageHead title={words.title(now?.name ?? name)} hint={words.hint}>
                {now?.last_closing && <a class="button" href={link({till: now.name, closing: now.last_closing})}>{words.last_closing}</a>}
                <a class="button" href="?cards">{t.counter.cards}</a>
            </PageHead>
            <div class="till">
                <div class="stack">
                    <Trouble {...answer} />
                    {now && <Period now={now} />}
                    {is_owner && tills.filter(one => one.since).map(one => <Closings key={one.name} name={one.name} />)}
                </div>
                <div class="stack"><Closing name={name} counted={counted} now={answer.value?.amount === amount ? now : undefined} /><Movement name={name} /><TillChoice names={tills.map(one => one.name)} /></div>
            </div>
        </>
    );
}

export const ClosingPaper = ({name, closing}: {name: string; closing: number}): JSX.Element =>
    <Papers title={`${words.title(name)} · ${words.closing(closing)}`} back="?till" read={async options => ({page: await read_page(`${path_of(name)}/closings/${closing}/paper`, options)})} />;
