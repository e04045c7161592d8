/** Takings as a bar for each day. Refunds hang below the axis. */
import {useState} from 'preact/hooks';
import {Currency, decimals, locale, prices_in} from '../../common/settings';
import {count_text} from '../shared/numbers';
import {t} from '../shared/texts';

interface Day { day: string; takings: number; refunds: number; copies: number }

const labels_max = 5;
const short_days = new Intl.DateTimeFormat(locale, {day: 'numeric', month: 'short', timeZone: 'UTC'});
const long_days = new Intl.DateTimeFormat(locale, {weekday: 'short', day: 'numeric', month: 'short', year: 'numeric', timeZone: 'UTC'});

/** A round distance between lines, of which at most four cover `range`. At least one unit of the currency. */
function line_distance(unit: Currency, range: number) {
    const least = Math.max(range / 4, 10 ** (unit.decimals ?? decimals)), power = 10 ** Math.floor(Math.log10(least));
    return [1, 2, 5, 10].map(factor => factor * power).find(distance => distance >= least)!;
}

function DayTable({days, unit}: {days: Day[]; unit: Currency}) {
    const price = prices_in(unit);
    return (
        <details>
            <summary>{t.takings.as_table}</summary>
            <table>
                <thead><tr><th>{t.takings.day}</th><th class="amount wide">{t.how_many}</th><th class="amount">{t.takings.takings}</th><th class="amount">{t.takings.refunds}</th></tr></thead>
                <tbody>
                    {days.filter(({takings, refunds, copies}) => takings || refunds || copies).map(({day, takings, refunds, copies}) => (
                        <tr key={day}>
                            <td>{long_days.format(new Date(day))}</td>
                            <td class="amount wide">{count_text(copies)}</td><td class="amount">{price(takings)}</td><td class="amount">{price(refunds)}</td>
                        </tr>
                    ))}
                </tbody>
            </table>
        </details>
    );
}

/** `days` are consecutive, and at least one. The figures above the plot are those of the best day, or of the one pointed at. */
export function DayPlot({days, unit}: {days: Day[]; unit: Currency}) {
    const price = prices_in(unit);
    const [pointed, setPointed] = useState<number>();
    // A refund that fails counts as a negative one.
    const most = Math.max(...days.map(day => day.takings), 0), bottom = Math.max(...days.map(day => day.refunds), 0);
    const distance = line_distance(unit, most + bottom), top = Math.max(Math.ceil(most / distance), 1) * distance;
    const share = (amount: number) => `${100 * Math.max(amount, 0) / (top + bottom)}%`;
    const lines = Array.from({length: top / distance + Math.floor(bottom / distance) + 1}, (_, index) => top - index * distance);
    const chosen = days[pointed ?? days.findIndex(day => day.takings === most)] ?? days[0]!;
    const label_step = Math.ceil(days.length / labels_max);
    const point = (event: PointerEvent) => {
        const {left, width} = (event.currentTarget as HTMLElement).getBoundingClientRect();
        setPointed(Math.min(Math.max(Math.floor((event.clientX - left) / width * days.length), 0), days.length - 1));
    };
    return (
        <section class="card by-day">
            <h2>{t.takings.by_day}</h2>
            <p class="reading small number">
                <strong>{long_days.format(new Date(chosen.day))}</strong>
                <span class="in">{t.takings.takings} {price(chosen.takings)}</span>
                <span class="out">{t.takings.refunds} {price(chosen.refunds)}</span>
            </p>
            <div class="day-plot small soft" aria-hidden="true">
                <div class="scale number">
                    {lines.map(amount => <span key={amount} style={{top: share(top - amount)}}>{prices_in(unit, 0)(amount)}</span>)}
                </div>
                <div class="bars" onPointerMove={point} onPointerDown={point}>
                    {lines.map(amount => <hr key={amount} class={amount === 0 ? 'axis' : ''} style={{top: share(top - amount)}} />)}
                    {days.map((day, index) => (
                        <div key={day.day} class={day === chosen && days.length > 1 ? 'chosen' : ''}>
                            <i class="in" style={{bottom: share(bottom), height: share(day.takings)}} />
                            <i class="out" style={{top: share(top), height: share(day.refunds)}} />
                            {index % label_step === 0 && <span>{short_days.format(new Date(day.day))}</span>}
                        </div>
                    ))}
                </div>
            </div>
            <DayTable unit={unit} days={days} />
        </section>
    );
}
