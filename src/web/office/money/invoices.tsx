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
import {staff_request} from '../base/session';
import {day_text} from '../base/shop';
import {PeriodChoice, is_valid, usual_periods} from './takings';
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
            <PageHead title={texts.title} hint={texts.hint} />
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
