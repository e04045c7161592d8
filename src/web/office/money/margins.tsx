/** The margin report: sales less the purchase value of the sold copies, by day, book, topic or supplier. */
import {JSX} from 'preact';
import {useAnswer} from '../../common/answer';
import type {MarginReport, MarginRow} from '../../common/api';
import {Notice} from '../../common/parts';
import {link} from '../../common/route';
import {locale, prices_in} from '../../common/settings';
import {Filter, filter_in, set_filter} from '../base/filters';
import {count_text} from '../base/numbers';
import {Trouble} from '../base/order_parts';
import {More, PageHead, Switch} from '../base/parts';
import {usePlace, useSteps} from '../base/place';
import {day_text, useShop} from '../base/shop';
import {t} from '../base/texts';
import {BarPlot} from './bar_plot';
import {Download, Figure, read_report} from './reports';
import {PeriodChoice, is_valid, usual_periods} from './takings';

const words = t.worth, {heads} = words;
const step = 50;

type Sums = MarginReport['total'];

/** The margin as a share of the sales. */
const share_of = ({margin, sales}: Sums): string => sales > 0 ? (margin / sales).toLocaleString(locale, {style: 'percent', minimumFractionDigits: 1}) : '–';
const has_value = ({copies, sales, purchase_value}: Sums): boolean => Boolean(copies || sales || purchase_value);

function name_of({item, title, topic, supplier, day}: MarginRow): JSX.Element {
    return item ? <a href={link({book: item})}><bdi>{title}</bdi></a> : <bdi>{day ? day_text(day) : topic ?? supplier ?? t.reorder.no_supplier}</bdi>;
}

function Rows({report, rows = report.rows, head}: {report: MarginReport; rows?: MarginRow[]; head: string}): JSX.Element {
    const price = prices_in(report), amounts = ['sales', 'purchase_value', 'margin'] as const;
    return (
        <>
            <thead><tr><th>{head}</th>{[t.how_many, ...amounts.map(name => heads[name]), heads.share].map(text => <th key={text} class="amount">{text}</th>)}</tr></thead>
            <tbody>
                {rows.map((row, at) => (
                    <tr key={at}>
                        <td>{name_of(row)}{row.copies_without_value !== 0 && <p class="small awaits">{words.without_value}: {count_text(row.copies_without_value)}</p>}</td>
                        <td class="amount" data-label={t.how_many}>{count_text(row.copies)}</td>
                        {amounts.map(name => <td key={name} class={row[name] < 0 ? 'amount invalid' : 'amount'} data-label={heads[name]}>{has_value(row) ? price(row[name]) : '–'}</td>)}
                        <td class="amount" data-label={heads.share}>{share_of(row)}</td>
                    </tr>
                ))}
            </tbody>
        </>
    );
}

function Days({report}: {report: MarginReport}): JSX.Element {
    const {total, rows} = report, price = prices_in(report);
    const bars = rows.map(({day, margin, sales}) => ({
        day: day!, up: margin, down: -margin,
        reading: <><span class={margin < 0 ? 'out' : 'in'}>{heads.margin} {price(margin)}</span><span>{heads.sales} {price(sales)}</span></>,
    }));
    return (
        <>
            <ul class="counts sums">
                <Figure label={heads.sales} text={price(total.sales)} />
                <Figure label={heads.purchase_value} text={price(total.purchase_value)} />
                <Figure label={heads.margin} text={price(total.margin)} />
                <Figure label={heads.share} text={share_of(total)} />
            </ul>
            {total.copies_without_value !== 0 && <Notice kind="warn">{words.sold_without_value(total.copies_without_value, count_text(total.copies_without_value))}</Notice>}
            {rows.some(has_value) && (
                <BarPlot key={`${report.from} ${report.to}`} title={words.by_day} unit={report} bars={bars}><Rows report={report} rows={rows.filter(has_value)} head={t.takings.day} /></BarPlot>
            )}
        </>
    );
}

export function MarginsPage({query}: {query: URLSearchParams}): JSX.Element {
    const from = query.get('from'), to = query.get('to'), period = from === null || to === null ? usual_periods().days : {from, to};
    const chosen = filter_in(query, 'by', 'test'), by = chosen['by'] ?? 'book', [steps, show_more] = useSteps();
    const path_by = (group: string): string | null => is_valid(period) ? `v1/reports/margins?${new URLSearchParams({...period, ...chosen, by: group})}` : null;
    const days = useAnswer(path_by('day'), (day_path, options) => read_report<MarginReport>(day_path, Infinity, options)), path = path_by(by);
    const groups = useAnswer(path && `${path} ${steps}`, (_, options) => read_report<MarginReport>(path!, steps * step, options));
    const names: Record<string, string> = {book: t.book, topic: t.fields.topic, supplier: t.fields.supplier}, is_current = days.current && groups.current;
    const offers_tests = Boolean(useShop()?.checkout?.test_mode) || 'test' in chosen;
    usePlace(days.value !== undefined && groups.value !== undefined);
    return (
        <>
            <PageHead title={words.margins} hint={words.margins_hint}><Download path={path} name={`${words.margins_file}-${period.from}-${period.to}`} /></PageHead>
            <div class="stack takings">
                <PeriodChoice period={period} page={{margins: '', ...chosen}}>
                    <Filter name="by" label={words.by} options={[['', t.book], ['topic', t.fields.topic], ['supplier', t.fields.supplier]]} />
                </PeriodChoice>
                {offers_tests && <Switch name="test" label={words.with_tests} hint={words.tests_hint} checked={'test' in chosen} change={on => set_filter({test: on ? 'true' : ''})} />}
                {path ? <Trouble {...days.refused || days.trouble ? days : groups} /> : <Notice kind="warn">{t.takings.bad_period}</Notice>}
                {path && days.value && groups.value && (
                    <div class={is_current ? 'stack' : 'stack outdated'} aria-busy={!is_current}>
                        <Days report={days.value} />
                        {groups.value.rows.length === 0 ? <p class="card empty">{t.takings.nothing}</p> : (
                            <section class="card figures margins">
                                <h2>{words.best_first}</h2>
                                <table><Rows report={groups.value} head={names[groups.value.by] ?? t.takings.day} /></table>
                                <More shown={Boolean(groups.value.next)} more={show_more} />
                            </section>
                        )}
                    </div>
                )}
            </div>
        </>
    );
}
