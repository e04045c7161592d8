/** Slips, receipts and invoices, as the server makes them. The browser prints only the sheets. */
import {ComponentChildren} from 'preact';
import {useAnswer} from '../../common/answer';
import type {Order} from '../../common/api';
import {Sheets, read_papers} from '../../common/order';
import {Heading, Notice} from '../../common/parts';
import {Options} from '../../common/request';
import {link, route} from '../../common/route';
import {Trouble} from '../base/order_parts';
import {note_seen, selected_max} from './selection';
import {staff_request} from '../base/session';
import {t} from '../base/texts';

/** `next`: more slips follow after this order. `first` is printed before the sheets. */
interface Printed { page?: string; next?: number | null; first?: ComponentChildren }

export const read_page = (path: string, options: Options) => staff_request<string>(path, {...options, timeout_ms: 30_000, read: read_papers});

export const read_slips_of = async (orders: Order[], options: Options) =>
    orders.length === 0 ? undefined : read_page(`v1/papers/slips?orders=${orders.map(({order}) => order).join()}`, options);

async function read_slips(after: string | null, options: Options): Promise<Printed> {
    const query = new URLSearchParams({needs: 'packing', sort: 'number', limit: String(selected_max), ...after && {after}});
    const {orders, next} = await staff_request<{orders: Order[]; next: number | null}>(`v1/orders?${query}`, options);
    note_seen(orders);
    return {next, page: await read_slips_of(orders, options)};
}

export function Papers({title, back, read}: {title: string; back: string; read: (options: Options) => Promise<Printed>}) {
    const answer = useAnswer(title, (_, options) => read(options)), {page, next, first} = answer.value ?? {};
    return (
        <div class="narrow stack">
            <div class="buttons paper-tools">
                <Heading unseen>{title}</Heading>
                <a class="button" href={back}>{t.orders.back}</a>
                {next && <a class="button" href={link({orders: 'pack', print: 'slips', after: next})}>{t.papers.next}</a>}
                <button type="button" class="button main" disabled={!page} onClick={() => print()}>{t.papers.print}</button>
            </div>
            <Trouble {...answer} />
            {first}
            {page ? <Sheets page={page} /> : answer.value && !next && <Notice kind="info">{t.orders.tabs.pack.empty}</Notice>}
        </div>
    );
}

/** `name` is "slip", "receipt", "statement", or the number of an invoice or a credit note. The title names the file when the browser saves a PDF. */
export function PaperPage({order, name}: {order: number; name: string}) {
    const title = `${name === 'slip' || name === 'receipt' || name === 'statement' ? t.papers[name] : name} · ${t.orders.order(order)}`, from = route.value.get('from');
    const path = name === 'statement' ? name : `papers/${encodeURIComponent(name)}`;
    return <Papers title={title} back={from === 'packing' || from === 'counter' ? `?${from}` : link({order})} read={async options => ({page: await read_page(`v1/orders/${order}/${path}`, options)})} />;
}

export function SlipsPage({after}: {after: string | null}) {
    return <Papers key={after} title={t.papers.all_slips} back={link({orders: 'pack'})} read={options => read_slips(after, options)} />;
}
