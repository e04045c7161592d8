/** What the stock is worth on a day, and at the ends of the months before it. */
import {JSX} from 'preact';
import {useAnswer} from '../../common/answer';
import type {StockMovements, StockReport} from '../../common/api';
import {Notice} from '../../common/parts';
import {Options} from '../../common/request';
import {link} from '../../common/route';
import {locale, prices_in} from '../../common/settings';
import {BarPlot} from '../money/bar_plot';
import {DayFilter, Download, Figure, day_at, is_day, month_ago, read_report, report_ms} from '../money/reports';
import {Filter, SupplierFilter, TopicFilter, filter_in} from '../base/filters';
import {count_text} from '../base/numbers';
import {Trouble} from '../base/order_parts';
import {More, PageHead} from '../base/parts';
import {usePlace, useSteps} from '../base/place';
import {staff_request} from '../base/session';
import {day_text, today} from '../base/shop';
import {t} from '../base/texts';

const words = t.worth;
const step = 50, plotted_months = 12;
const months = new Intl.DateTimeFormat(locale, {month: 'short', year: 'numeric', timeZone: 'UTC'});

export const stock_path = (filter: Record<string, string>): string => `v1/reports/stock?${new URLSearchParams(filter)}`;

type Totals = Omit<StockReport, 'rows'>;

/** Reads the totals at the month ends before `at`, oldest first, one at a time so that other reports are not held up. */
async function read_months(at: string, filter: Record<string, string>, options: Options): Promise<Totals[]> {
    const [year = 0, month = 0] = at.split('-').map(Number), reports: Totals[] = [];
    for (let before = plotted_months; before > 0 && !options.signal?.aborted; --before)
        reports.push(await read_report<StockReport>(stock_path({...filter, at: day_at(Date.UTC(year, month - before, 0))}), 1, options));
    return reports;
}

function MonthPlot({report, earlier}: {report: Totals; earlier: Totals[]}): JSX.Element {
    const all = [...earlier, report], price = prices_in(report);
    const bars = all.map(({at, total}) => ({
        day: at, label: months.format(new Date(at)), up: total.value, down: 0,
        reading: <><span class="in">{words.heads.value} {price(total.value)}</span><span>{t.copies(total.copies, count_text(total.copies))}</span></>,
    }));
    return (
        <BarPlot title={words.by_month} unit={report} bars={bars} first={earlier.length}>
            <thead><tr><th>{t.takings.day}</th><th class="amount">{t.how_many}</th><th class="amount">{words.heads.value}</th></tr></thead>
            <tbody>{all.map(({at, total}) => <tr key={at}><td>{day_text(at)}</td><td class="amount" data-label={t.how_many}>{count_text(total.copies)}</td>
                <td class="amount" data-label={words.heads.value}>{price(total.value)}</td></tr>)}</tbody>
        </BarPlot>
    );
}

export function StockTotal({report}: {report: Totals}): JSX.Element {
    const {copies, value, copies_without_value} = report.total;
    return (
        <ul class="counts sums">
            <Figure label={words.heads.value} text={copies > 0 && copies === copies_without_value ? '–' : prices_in(report)(value)} />
            <Figure label={t.how_many} text={count_text(copies)} />
            {copies_without_value > 0 && <Figure label={words.without_value} text={count_text(copies_without_value)} />}
        </ul>
    );
}

function Rows({report, more}: {report: StockReport; more: () => void}): JSX.Element {
    const price = prices_in(report), {heads} = words;
    return (
        <section class="card figures">
            <h2>{words.by_book}</h2>
            <table>
                <thead><tr><th>{t.book}</th><th>{t.fields.supplier}</th><th>{heads.last_sale}</th><th class="amount">{t.how_many}</th><th class="amount">{heads.value}</th></tr></thead>
                <tbody>
                    {report.rows.map(({item, title, isbn, topic, supplier, last_sale, copies, value}) => (
                        <tr key={item}>
                            <td><a href={link({book: item})}><bdi>{title}</bdi></a><p class="soft small">{[topic, isbn].filter(Boolean).join(' · ')}</p></td>
                            <td class="wide"><bdi>{supplier ?? '–'}</bdi></td>
                            <td class="day" data-label={heads.last_sale}>{last_sale ? day_text(last_sale) : '–'}</td>
                            <td class="amount" data-label={t.how_many}>{count_text(copies)}</td>
                            <td class="amount" data-label={heads.value}>{value === undefined ? <span class="pill warn">{words.unknown}</span> : price(value)}</td>
                        </tr>
                    ))}
                </tbody>
            </table>
            <More shown={Boolean(report.next)} more={more} />
        </section>
    );
}

const movement_names = ['opening', 'bought', 'sold', 'sent_back', 'counted', 'revalued', 'closing'] as const;

/** The movements of the whole stock in the month of `at` up to that day, or in an earlier `month`, which is named by its first day. */
function MonthsMovements({at, month}: {at: string; month: string | null}): JSX.Element {
    const from = month && is_day(month) && month < at ? month_ago(month, 0) : month_ago(at, 0), last = day_at(Date.parse(month_ago(from, -1)) - 1), to = last < at ? last : at;
    const path = `v1/reports/stock-movements?from=${from}&to=${to}`;
    const answer = useAnswer(path, (_, options) => staff_request<StockMovements>(path, {...options, timeout_ms: report_ms})), report = answer.value;
    const firsts = new Set([...Array.from({length: plotted_months + 1}, (_, back) => month_ago(at, back)), from]);
    return (
        <section class="card padded stock-movements" aria-busy={!answer.current && !answer.refused}>
            <h2>{words.movements}</h2>
            <div class="buttons">
                <Filter name="month" label={words.month} shown={from} options={[...firsts].map(first => [first, months.format(new Date(first))])} />
                <Download path={path} name={`${words.movements_file}-${from}-${to}`} />
            </div>
            <Trouble {...answer} />
            {report && (
                <>
                    <table class={answer.current ? undefined : 'outdated'}>
                        <tbody>{movement_names.map(name => <tr key={name}><th scope="row">{words.moved[name]}</th><td class="amount">{prices_in(report)(report[name])}</td></tr>)}</tbody>
                    </table>
                    <p class="soft small">{words.about_movements(day_text(report.from), day_text(report.to))}</p>
                </>
            )}
        </section>
    );
}

export function StockValuePage({query}: {query: URLSearchParams}): JSX.Element {
    const asked = query.get('at') ?? today(), at = asked > today() ? today() : asked, filter = filter_in(query, 'supplier', 'topic'), [steps, show_more] = useSteps();
    const path = is_day(at) ? stock_path({...filter, at}) : null;
    const answer = useAnswer(path && `${path} ${steps}`, (_, options) => read_report<StockReport>(`${path}&sort=value`, steps * step, options)), report = path && answer.value;
    const earlier = useAnswer(report ? path : null, (_, options) => read_months(at, filter, options));
    usePlace(Boolean(report));
    return (
        <>
            <PageHead title={words.title} hint={words.hint}>
                <a class="button" href="?margins">{words.margins}</a>
                <a class="button" href={link({unsold: '', ...filter})}>{t.returns.unsold}</a>
                <Download path={path} name={`${words.file}-${at}`} />
            </PageHead>
            <div class="stack takings">
                <div class="period"><DayFilter name="at" label={words.at} value={at} /><SupplierFilter /><TopicFilter /></div>
                {path ? <Trouble {...answer} /> : <Notice kind="warn">{words.bad_day}</Notice>}
                {report && (
                    <div class={answer.current ? 'stack' : 'stack outdated'} aria-busy={!answer.current}>
                        <StockTotal report={report} />
                        {report.total.copies_without_value > 0 && <Notice kind="warn">{words.about_without_value}</Notice>}
                        <MonthPlot key={`${path} ${earlier.current}`} report={report} earlier={earlier.current ? earlier.value! : []} />
                        <MonthsMovements at={at} month={query.get('month')} />
                        {report.rows.length > 0 ? <Rows report={report} more={show_more} /> : <p class="card empty">{words.empty}</p>}
                    </div>
                )}
            </div>
        </>
    );
}
