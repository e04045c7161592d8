/** The packing slip and the receipt of an order. The browser prints only the sheet. */
import {Heading} from '../common/parts';
import {link} from '../common/route';
import {name} from '../common/settings';
import {count_text} from './numbers';
import {Bill, PostalAddress, delivery_text} from './order_parts';
import {Order, awaits_payment, is_open, is_plain, sum} from './order_state';
import {Shop, date_text} from './shop';
import {t} from './texts';

export const paper_kinds = ['slip', 'receipt'] as const;

interface Props { order: Order; shop: Shop }

const Lines = ({lines}: {lines: string[]}) => <>{lines.map((line, index) => <p key={index}>{line}</p>)}</>;

/** Without prices, because the parcel may be a gift. */
function Contents({order}: Props) {
    const copies = sum(order.lines.map(line => line.quantity));
    return (
        <>
            <table class="packed">
                <thead><tr><th class="amount">{t.orders.bill.quantity}</th><th>{t.book}</th><th class="amount">{t.papers.book_number}</th></tr></thead>
                <tbody>
                    {order.lines.map(({item, title, quantity}) => (
                        <tr key={item}><td class="amount"><strong>{count_text(quantity)}</strong></td><td>{title}</td><td class="amount soft">{item}</td></tr>
                    ))}
                </tbody>
            </table>
            <p>{t.papers.in_all(t.copies(copies, count_text(copies)))}</p>
        </>
    );
}

function Payment({order, shop}: Props) {
    if (order.status === 'cancelled') return <p><strong>{t.orders.situations.cancelled}</strong></p>;
    if (!awaits_payment(order)) return is_plain(order) ? null : <p>{order.payment_id ? t.papers.paid_online : t.papers.paid}</p>;
    const bank = shop.checkout?.bank_details ?? [];
    return (
        <div>
            <p><strong>{t.papers.unpaid}</strong> {order.pay_by && is_open(order) && t.papers.pay_by(date_text(order.pay_by))}</p>
            {bank.length > 0 && <Lines lines={[...bank, t.papers.reference(t.orders.order(order.order))]} />}
        </div>
    );
}

export function Paper({kind, order, shop}: Props & {kind: typeof paper_kinds[number]}) {
    const {seller = [], tax_number} = shop.checkout ?? {}, is_receipt = kind === 'receipt';
    return (
        <div class="narrow stack">
            <div class="buttons paper-tools">
                <a class="button" href={link({order: order.order})}>{t.papers.back}</a>
                <button type="button" class="button main" onClick={() => print()}>{t.papers.print}</button>
            </div>
            <article class="sheet">
                <div class="letterhead">
                    <p class="name">{name}</p>
                    <div class="small">
                        <Lines lines={seller} />
                        {is_receipt && tax_number && <p>{t.papers.tax_number(tax_number)}</p>}
                    </div>
                </div>
                {order.customer && <PostalAddress {...order.customer} />}
                <div>
                    <Heading>{`${t.papers[kind]} · ${t.orders.order(order.order)}`}</Heading>
                    <p>{t.papers.ordered(date_text(order.at))}{!is_plain(order) && ` · ${delivery_text(order, shop)}`}</p>
                    {!is_receipt && order.tracking && <p>{t.orders.facts.tracking} {order.tracking}</p>}
                </div>
                {is_receipt ? <><Bill order={order} on_paper /><Payment order={order} shop={shop} /></> : <Contents order={order} shop={shop} />}
                {order.status !== 'cancelled' && <p>{t.papers.thanks}</p>}
            </article>
        </div>
    );
}
