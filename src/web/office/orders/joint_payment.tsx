/** One payment for several orders, as when a school settles its invoices with one transfer. */
import type {JSX} from 'preact';
import {useEffect, useState} from 'preact/hooks';
import type {Order} from '../../common/api';
import {Notice} from '../../common/parts';
import {act, forget_result, useAction} from '../base/actions';
import {Choice, Confirm, OrderLinks, OrderProblem, staff_methods, sums_text} from '../base/order_parts';
import {Shop, day_of, today} from '../base/shop';
import {t} from '../base/texts';

const words = t.joint_payment, subject = 'joint payment';
/** The most orders that the shop accepts in one joint payment. */
export const paid_at_once_max = 100;

interface Paid { order: number; amount?: number }
interface JointPaymentProps { orders: Order[]; chosen: number[]; choose: (numbers: number[]) => void; shop: Shop }

function Report({orders}: {orders: Paid[]}): JSX.Element {
    const numbers = (is_paid: boolean): number[] => orders.filter(({amount}) => (amount !== undefined) === is_paid).map(({order}) => order);
    const paid = numbers(true), refused = numbers(false);
    return (
        <>
            {paid.length > 0 && <Notice kind="info"><p>{words.paid} <OrderLinks orders={paid} /></p></Notice>}
            {refused.length > 0 && <Notice kind="warn"><p>{words.refused} <OrderLinks orders={refused} /></p></Notice>}
        </>
    );
}

/** The form that pays the `chosen` orders. It ignores chosen numbers that are not in `orders`. */
export function JointPayment({orders, chosen, choose, shop}: JointPaymentProps): JSX.Element {
    const {sent, result} = useAction(subject), locked = Boolean(sent), methods = staff_methods(shop);
    const [is_open, setOpen] = useState(false), [method, setMethod] = useState('bank' in methods ? 'bank' : Object.keys(methods)[0]!), [day, setDay] = useState(today);
    const marked = orders.filter(({order}) => chosen.includes(order)), all = orders.slice(0, paid_at_once_max).map(({order}) => order);
    const total = sums_text(marked, ({balance = 0}) => balance), has_all = marked.length >= all.length;
    useEffect(() => {
        if (!result?.answer) return;
        setOpen(false);
        choose([]);
    }, [result]);
    useEffect(() => () => forget_result(subject), []);
    const submit = (): void => act(subject, {name: 'pay', method: 'POST', path: 'v1/order-payments', expected: 'orders',
        body: {orders: marked.map(({order}) => order), balances: marked.map(({balance = 0}) => balance), method, date: day && day !== today() ? day : undefined}});
    return (
        <>
            {orders.length > 0 && (
                <div class="buttons selection">
                    <label class="option"><input type="checkbox" name="all" checked={has_all} disabled={locked} onChange={() => choose(has_all ? [] : all)} />{t.packing.select_all}</label>
                    {marked.length > 0 && !is_open && <button type="button" class="button main" onClick={() => setOpen(true)}>{words.button(total)}</button>}
                </div>
            )}
            <div class="stack joint-payment">
                {is_open && marked.length > 0 && (
                    <Confirm title={words.pay(total)} button={words.pay_button} submit={submit} close={() => setOpen(false)} locked={locked}>
                        <p>{words.hint} <OrderLinks orders={marked.map(({order}) => order)} /></p>
                        <Choice name="method" label={t.orders.facts.payment} options={methods} value={method} change={setMethod} locked={locked} />
                        <div class="labelled">
                            <label for="date">{words.paid_on}</label>
                            <input id="date" name="date" class="field" type="date" required min={marked.map(({at}) => day_of(at)).sort().at(-1)} max={today()} value={day}
                                readOnly={locked} onInput={event => setDay(event.currentTarget.value)} />
                        </div>
                    </Confirm>
                )}
                {result && (result.problem ? <OrderProblem problem={result.problem} /> : <Report orders={result.answer!['orders'] as Paid[]} />)}
            </div>
        </>
    );
}
