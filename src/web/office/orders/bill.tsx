/** The lines and the money of an order or a quote. */
import type {Order} from '../../common/api';
import {added_tax, full_title} from '../../common/order';
import {link} from '../../common/route';
import {prices_in, rate_text} from '../../common/settings';
import {arrival_text} from '../base/fields';
import {PrintCards, card_name} from '../base/gift_cards';
import {count_text} from '../base/numbers';
import {sum} from '../base/order_parts';
import {t} from '../base/texts';

/** One row for the lines into which a discount has split a book. Their prices differ by a cent, and `cost` is the first. */
function rows_of(lines: Order['lines']) {
    const rows: (Order['lines'][number] & {amount: number})[] = [];
    for (const line of lines) {
        const last = rows.at(-1), amount = line.cost * line.quantity;
        if (last?.item !== line.item || Math.abs(last.cost - line.cost) > 1) rows.push({...line, amount});
        else Object.assign(last, {quantity: last.quantity + line.quantity, amount: last.amount + amount,
            returned: (last.returned ?? 0) + (line.returned ?? 0), waiting: (last.waiting ?? 0) + (line.waiting ?? 0), arrives: last.arrives ?? line.arrives});
    }
    return rows;
}

export function Bill(order: Pick<Order, 'lines' | 'total'> & Partial<Order>) {
    const {bill} = t.orders, {tax = [], gross_by_rate, paid = 0, refunded = 0, balance = 0, due = 0} = order, price = prices_in(order), reduced = order.reduced_total;
    const added = added_tax(order, bill.added_tax), surplus = sum(order.adjustments?.map(one => one.surplus ?? 0) ?? []);
    const moved = (all: {card?: number; last4?: string; amount?: number}[] = [], sign = 1) => all.filter(one => one.card).map(one => ({...one, change: sign * one.amount!}));
    const cards = [...moved(order.status === 'cancelled' ? [] : order.gift_cards), ...moved(order.payments, -1), ...moved(order.refunds)];
    const row = (label: string, amount: number, kind = '') => <div key={label} class={kind}><dt>{label}</dt><dd>{price(amount)}</dd></div>;
    return (
        <div class="bill">
            <table>
                <thead><tr><th>{t.book}</th><th class="amount">{bill.quantity}</th><th class="amount wide">{t.fields.cost}</th><th class="amount">{bill.amount}</th></tr></thead>
                <tbody>
                    {rows_of(order.lines).map(({item, title, variant, quantity, cost, amount, list_cost, returned = 0, waiting = 0, arrives}, at) => (
                        <tr key={at}>
                            <td>
                                <bdi>{order.order ? <a href={link({book: item})}>{full_title({title, variant})}</a> : full_title({title, variant})}</bdi>
                                {Boolean(list_cost) && <p class="soft small">{bill.list_price(price(list_cost!))}</p>}
                                {waiting > 0 && <p class="small awaits">{t.waiting.awaited(count_text(waiting))} · {arrival_text(arrives)}</p>}
                                {returned > 0 && <p class="soft small">{(order.status === 'completed' ? bill.returned : bill.removed)(count_text(returned))}</p>}
                            </td>
                            <td class="amount">{count_text(quantity)}</td>
                            <td class="amount wide">{amount !== cost * quantity && '≈ '}{price(cost)}</td>
                            <td class="amount">{price(amount)}</td>
                        </tr>
                    ))}
                </tbody>
            </table>
            <dl>
                {order.shipping ? row(bill.shipping, order.shipping) : null}
                {added && row(added.label, added.amount)}
                {row(bill.total, order.total, 'total')}
                {reduced === undefined && !added && tax.map(({rate, amount}, index) => row(gross_by_rate ? bill.tax_in(rate_text(rate), price(gross_by_rate[index]!)) : bill.tax(rate_text(rate)), amount, 'soft'))}
                {reduced !== undefined && [row(reduced > order.total ? bill.further_tax : bill.reductions, reduced - order.total), row(bill.reduced, reduced, 'total')]}
                {paid > 0 && order.payment && row(t.orders.pills.paid, paid)}
                {refunded > 0 && row(bill.refunded, -refunded)}
                {surplus > 0 && row(bill.surplus, surplus)}
                {balance < 0 ? row(bill.owed, -balance, 'total balance') : order.order && due > 0 && row(bill.owing, due, 'total balance')}
            </dl>
            {(order.code || order.exempt) && <p class="soft small bill-terms">{[order.code && t.terms.with_code(order.code), order.exempt && t.terms.exempt].filter(Boolean).join(' · ')}</p>}
            {cards.length > 0 && (
                <div class="buttons">
                    <PrintCards cards={[...order.gift_cards ?? [], ...order.refunds ?? []]} />
                    {cards.map((one, at) => <a key={at} href={link({cards: one.card!})}>{card_name(one)} {one.change > 0 && '+'}{price(one.change)}</a>)}
                </div>
            )}
        </div>
    );
}
