/** The owner's list of invoices and credit notes: those of a period, or the one with a number. */
import {useAnswer} from '../../common/answer';
import type {operations} from '../../common/api';
import {read_list} from '../../common/list';
import {invoice_kind} from '../../common/order';
import {Notice} from '../../common/parts';
import {link} from '../../common/route';
import {prices_in} from '../../common/settings';
import {Trouble, sums_text} from '../base/order_parts';
import {Search} from '../orders/orders';
import {More, PageHead} from '../base/parts';
import {usePlace, useSteps} from '../base/place';
import {price_text} from '../base/numbers';
import {persist, staff_request} from '../base/session';
import {day_text} from '../base/shop';
import {PeriodChoice, is_valid, usual_periods} from './takings';
import {csv_name, save_csv} from '../uploads/csv';
import {t} from '../base/texts';

type ListedInvoice = operations['listInvoices']['responses'][200]['content']['application/json']['invoices'][number];

const step = 100;
const texts = t.invoices;

function Row({paper}: {paper: ListedInvoice}) {
    const {number, order, day, billing, corrects, test, total} = paper;
    return (
        <li>
            <div><a href={link({order, print: number})}>{t.papers[invoice_kind(paper)](number)}</a><p class="soft small">{day_text(day)}</p></div>
            <div class="contents">
                <p><bdi>{billing?.name ?? t.orders.erased}</bdi></p>
                <p class="soft small"><a class="own" href={link({order})}>{t.orders.order(order)}</a>{corrects && ` · ${texts.corrects(corrects)}`}</p>
            </div>
            <span class="pills">{test && <span class="pill warn">{t.orders.pills.test}</span>}</span>
            <p class="sum number">{prices_in(paper)(total)}</p>
        </li>
    );
}

/** The columns of `bookstorectl export invoices`, with one row for each rate. */
async function download(period: Record<string, string>) {
    const path = `v1/invoices?${new URLSearchParams({...period, limit: String(Number.MAX_SAFE_INTEGER)})}`;
    const {items} = await persist(() => read_list<ListedInvoice>('invoices', path, {}, staff_request));
    const rows = items.flatMap(({number, day, order, corrects = '', billing, country, tax, total, currency, decimals}) =>
        (tax.length > 0 ? tax : [{rate: '', net: total, amount: 0, gross: total}]).map(({rate, net, amount, gross}) => [
            csv_name(number), day, order, ...[corrects, billing?.name ?? '', billing?.tax_number ?? ''].map(csv_name), country, rate,
            ...[net, amount, gross].map(money => price_text(money, '.', decimals)), currency]));
    save_csv(texts.file, [['number', 'date', 'order', 'corrects', 'recipient', 'tax_number', 'country', 'rate', 'net', 'tax', 'gross', 'currency'], ...rows]);
}

function InvoiceList({filter}: {filter: Record<string, string>}) {
    const [steps, show_more] = useSteps();
    const answer = useAnswer(`v1/invoices?${new URLSearchParams({...filter, limit: String(steps * step)})}`,
        (path, options) => read_list<ListedInvoice>('invoices', path, options, staff_request));
    const {items, has_more} = answer.value ?? {}, real = items?.filter(paper => !paper.test) ?? [];
    usePlace(items !== undefined);
    return (
        <>
            <Trouble {...answer} />
            {items?.length === 0 && <div class="empty"><p>{filter['number'] ? texts.nothing_found : texts.empty}</p></div>}
            {items && <ul class="orders">{items.map(paper => <Row key={paper.id} paper={paper} />)}</ul>}
            {real.length > 0 && <p class="list-sum number">{texts.sum(sums_text(real, paper => paper.total))}</p>}
            <More shown={has_more} more={show_more} />
        </>
    );
}

export function InvoicesPage({query}: {query: URLSearchParams}) {
    const from = query.get('from'), to = query.get('to'), words = query.get('q') ?? '';
    const period = from === null || to === null ? usual_periods().month : {from, to};
    const filter: Record<string, string> = words ? {number: words.toUpperCase()} : {...period};
    return (
        <>
            <PageHead title={texts.title} hint={texts.hint}>
                {!words && <button type="button" class="button" disabled={!is_valid(period)} onClick={() => void download(filter)}>{t.worth.download}</button>}
            </PageHead>
            <div class="stack">
                {!words && <PeriodChoice period={period} page={{invoices: ''}} />}
                <section class="card invoices">
                    <div class="tools"><Search page="invoices" words={words} label={texts.search} /></div>
                    {is_valid(period) ? <InvoiceList key={JSON.stringify(filter)} filter={filter} /> : <Notice kind="warn">{t.takings.bad_period}</Notice>}
                </section>
            </div>
        </>
    );
}
