/** The takings of a period: by day, book, tax rate, country and method, and as a file for the accountant. */
import type {ComponentChildren} from 'preact';
import {useState} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {SalesFigures} from '../../common/api';
import {place_name} from '../../common/customer';
import {Notice} from '../../common/parts';
import {Options} from '../../common/request';
import {go, link, route} from '../../common/route';
import {Currency, prices_in, rate_text} from '../../common/settings';
import {BarPlot, long_days} from './bar_plot';
import {Download, Figure, day_at, is_day, report_ms} from './reports';
import {count_text} from '../base/numbers';
import {Trouble} from '../base/order_parts';
import {More, PageHead} from '../base/parts';
import {staff_request} from '../base/session';
import {today, useShop} from '../base/shop';
import {t} from '../base/texts';

interface Report<Row> extends Currency { rows: (Row & SalesFigures)[]; total: SalesFigures; test?: SalesFigures; other_currencies?: string[] }
/** Both days belong to it. They are written as 2026-12-31. */
interface Period { from: string; to: string }

const days_max = 366;
const day_ms = 86_400_000;
const step = 10;
const no_rate = 'none', no_country = 'none';
const texts = t.takings;

const length_of = ({from, to}: Period) => (Date.parse(to) - Date.parse(from)) / day_ms + 1;
export const is_valid = (period: Period) => is_day(period.from) && is_day(period.to) && length_of(period) >= 1 && length_of(period) <= days_max;

export function usual_periods(): Record<keyof typeof texts.periods, Period> {
    const to = today(), [year = 0, month = 0, day = 0] = to.split('-').map(Number);
    const on = (y: number, m: number, d: number) => day_at(Date.UTC(y, m - 1, d));
    return {
        days: {from: on(year, month, day - 29), to},
        today: {from: to, to},
        month: {from: on(year, month, 1), to: on(year, month + 1, 0)},
        last_month: {from: on(year, month - 1, 1), to: on(year, month, 0)},
        year: {from: on(year, 1, 1), to: on(year, 12, 31)},
        last_year: {from: on(year - 1, 1, 1), to: on(year - 1, 12, 31)},
    };
}

/** Without `currency`, a report has the orders in the shop's present one. */
type Asked = Period & {currency?: string; basis?: 'supply'};
const report_path = (period: Asked, by: string) => `v1/reports/sales?${new URLSearchParams({...period, by})}`;

/** The figures of test orders: the report with them, less the report without them. */
function tests_of<Row>(all: Report<Row>, real: Report<Row>): Report<Row> {
    const names = ['takings', 'refunds', 'tax', 'copies'] as const, key_of = (row: object) => JSON.stringify(row, ['day', 'item', 'rate', 'country', 'method']);
    const real_rows = new Map(real.rows.map(row => [key_of(row), row]));
    const rows = all.rows.map(row => ({...row, ...Object.fromEntries(names.map(name => [name, row[name] - (real_rows.get(key_of(row))?.[name] ?? 0)]))}));
    return {...all, rows: rows.filter(row => names.some(name => row[name])), total: all.test ?? {takings: 0, refunds: 0, tax: 0, copies: 0}, other_currencies: undefined};
}

/** Reads the reports of a period, by payment method and of gift cards only if it has no `basis`. `of_tests` selects test orders. */
async function read_reports(period: Asked, options: Options, of_tests = false) {
    const read = async <Row,>(by: string) => {
        const ask = (query = '') => staff_request<Report<Row>>(report_path(period, by) + query, {...options, timeout_ms: report_ms});
        return of_tests ? tests_of(await ask('&test=true'), await ask()) : ask();
    };
    const by_method = (by: string) => !period.basis && read<{method: keyof typeof t.money_methods}>(by);
    const [days, books, rates, countries, methods, cards] = await Promise.all([
        read<{day: string}>('day'), read<{item: number; title: string}>('book'), read<{rate: string}>('tax'),
        read<{country: string; rate: string}>('country'), by_method('method'), by_method('gift-cards'),
    ]);
    return {period, days, books, rates, countries, methods, cards};
}

/** `page` has the other parameters of the address. */
export function PeriodChoice({period, page, children}: {period: Period; page: Record<string, string>; children?: ComponentChildren}) {
    const usual = Object.entries(usual_periods());
    const choose = (next: Period) => go(link({...page, ...next}), {replace: true});
    const chosen = usual.find(([, {from, to}]) => from === period.from && to === period.to)?.[0] ?? '';
    const day_field = (name: keyof Period) => (
        <div class="labelled">
            <label for={name}>{texts[name]}</label>
            <input id={name} name={name} class="field" type="date" value={period[name]} onChange={event => choose({...period, [name]: event.currentTarget.value})} />
        </div>
    );
    return (
        <div class="period">
            <div class="labelled">
                <label for="period">{texts.period}</label>
                <select id="period" class="field" value={chosen} onChange={event => choose(Object.fromEntries(usual)[event.currentTarget.value] ?? period)}>
                    {usual.map(([name]) => <option key={name} value={name}>{texts.periods[name as keyof typeof texts.periods]}</option>)}
                    {chosen === '' && <option value="">{texts.other_period}</option>}
                </select>
            </div>
            {day_field('from')}{day_field('to')}{children}
        </div>
    );
}

function DayPlot({days, unit}: {days: (Omit<SalesFigures, 'tax'> & {day: string})[]; unit: Currency}) {
    const price = prices_in(unit);
    const bars = days.map(({day, takings, refunds}) => ({
        day, up: takings, down: refunds, reading: <><span class="in">{texts.takings} {price(takings)}</span><span class="out">{texts.refunds} {price(refunds)}</span></>,
    }));
    return (
        <BarPlot title={texts.by_day} unit={unit} bars={bars}>
            <thead><tr><th>{texts.day}</th><th class="amount">{t.how_many}</th><th class="amount">{texts.takings}</th><th class="amount">{texts.refunds}</th></tr></thead>
            <tbody>
                {days.filter(({takings, refunds, copies}) => takings || refunds || copies).map(({day, takings, refunds, copies}) => (
                    <tr key={day}>
                        <td>{long_days.format(new Date(day))}</td><td class="amount" data-label={t.how_many}>{count_text(copies)}</td>
                        <td class="amount" data-label={texts.takings}>{price(takings)}</td><td class="amount" data-label={texts.refunds}>{price(refunds)}</td>
                    </tr>
                ))}
            </tbody>
        </BarPlot>
    );
}

function BestSellers({rows, ...currency}: Report<{item: number; title: string}>) {
    const [shown, setShown] = useState(step), price = prices_in(currency);
    return (
        <section class="card best-sellers">
            <h2>{texts.best_sellers}</h2>
            <table>
                <thead><tr><th>{t.book}</th><th class="amount">{t.how_many}</th><th class="amount">{texts.after_refunds}</th></tr></thead>
                <tbody>
                    {rows.slice(0, shown).map(({item, title, copies, takings, refunds}) => (
                        <tr key={item}><td><a href={link({book: item})}>{title}</a></td><td class="amount">{count_text(copies)}</td><td class="amount">{price(takings - refunds)}</td></tr>
                    ))}
                </tbody>
            </table>
            <More shown={rows.length > shown} more={() => setShown(shown + 2 * step)} />
        </section>
    );
}

const country_label = (code: string) => code === no_country ? texts.no_country : code === 'unknown' ? texts.unknown_country : place_name(code);
const rate_label = ({rate}: {rate: string}) => rate === no_rate ? texts.no_rate : rate === 'exempt' ? t.terms.exempt : rate_text(rate);

function Sums<Row>({name, report, label}: {name: keyof typeof texts.sums; report: Report<Row>; label: (row: Row) => string}) {
    const price = prices_in(report);
    return (
        <section class={`card shares ${name}`}>
            <h2>{texts.sums[name].title}</h2>
            <table>
                <thead><tr><th>{texts.sums[name].column}</th><th class="amount">{texts.after_refunds}</th><th class="amount">{texts.tax}</th></tr></thead>
                <tbody>
                    {report.rows.map(row => (
                        <tr key={label(row)}><td>{label(row)}</td><td class="amount">{price(row.takings - row.refunds)}</td><td class="amount">{price(row.tax)}</td></tr>
                    ))}
                </tbody>
            </table>
        </section>
    );
}

function Figures({period, days, books, rates, countries, methods, cards}: Awaited<ReturnType<typeof read_reports>>) {
    const {takings, refunds, tax, copies} = days.total, has_rates = rates.rows.some(row => row.rate !== no_rate);
    const price = prices_in(days);
    const by_day = new Map(days.rows.map(row => [row.day, row]));
    const all_days = Array.from({length: length_of(period)}, (_, index) => day_at(Date.parse(period.from) + index * day_ms))
        .map(day => by_day.get(day) ?? {day, takings: 0, refunds: 0, copies: 0});
    const figure = (label: string, text: string) => <Figure label={label} text={text} />;
    return (
        <>
            {days.other_currencies?.map(currency => <Notice key={currency} kind="info"><a href={link({takings: '', ...period, currency})}>{texts.other_currency(currency)}</a></Notice>)}
            <ul class="counts sums">
                {figure(texts.takings, price(takings))}
                {figure(texts.refunds, price(refunds))}
                {has_rates ? figure(texts.tax_included, price(tax)) : figure(texts.after_refunds, price(takings - refunds))}
                {figure(t.how_many, count_text(copies))}
            </ul>
            {takings === 0 && refunds === 0 && copies === 0 ? <section class="card empty"><p>{texts.nothing}</p></section> : (
                <>
                    <DayPlot key={`${period.from} ${period.to}`} days={all_days} unit={days} />
                    <div class={has_rates || methods ? 'columns halves' : 'stack'}>
                        <BestSellers {...books} />
                        <div class="stack">
                            {has_rates && <Sums name="rates" report={rates} label={rate_label} />}
                            {countries.rows.some(row => row.country !== no_country) && <Sums name="countries" report={countries}
                                label={row => `${country_label(row.country)} · ${rate_label(row)}`} />}
                            {methods && <Sums name="methods" report={methods} label={row => t.money_methods[row.method]} />}
                        </div>
                    </div>
                </>
            )}
            {cards && cards.rows.length > 0 && <Sums name="cards" report={cards} label={row => t.money_methods[row.method]} />}
        </>
    );
}

export function TakingsPage({from, to}: {from: string | null; to: string | null}) {
    const currency = route.use().get('currency');
    const basis = route.use().get('basis') === 'supply' ? {basis: 'supply' as const} : undefined;
    const days = from === null || to === null ? usual_periods().days : {from, to, ...currency && {currency}}, period = {...days, ...basis}, valid = is_valid(period);
    const answer = useAnswer(valid ? JSON.stringify(period) : null, (_, options) => read_reports(period, options));
    const tests = useAnswer(useShop()?.checkout?.test_mode && valid ? JSON.stringify(period) : null, (_, options) => read_reports(period, options, true));
    return (
        <>
            <PageHead title={texts.title} hint={basis ? texts.supply_hint : texts.hint}>
                <a class="button" href="?invoices">{t.invoices.title}</a>
                <a class="button" href={link({margins: '', from: days.from, to: days.to})}>{t.worth.margins}</a>
                <Download path={valid ? report_path(period, 'day') : null} name={`${basis ? texts.supply_file : texts.file}-${days.from}-${days.to}`} label={texts.download} />
            </PageHead>
            <div class="stack takings">
                <PeriodChoice period={days} page={{takings: '', ...basis}}>
                    <div class="labelled basis">
                        <label for="basis">{texts.basis}</label>
                        <select id="basis" class="field" value={basis?.basis ?? 'money'} onChange={event => go(link({takings: '', ...days, basis: event.currentTarget.value}), {replace: true})}>
                            {Object.entries(texts.bases).map(([name, label]) => <option key={name} value={name}>{label}</option>)}
                        </select>
                    </div>
                </PeriodChoice>
                {valid ? <Trouble {...answer} /> : <Notice kind="warn">{texts.bad_period}</Notice>}
                {valid && answer.value && <div class={answer.current ? 'stack' : 'stack outdated'} aria-busy={!answer.current}><Figures {...answer.value} /></div>}
                {tests.current && tests.value?.days.test && (
                    <section class="stack tests"><h2>{texts.tests}</h2><Notice kind="warn">{texts.about_tests}</Notice><Figures {...tests.value} /></section>
                )}
            </div>
        </>
    );
}
