/** Amounts of money as a bar for each day. */
import type {ComponentChildren} from 'preact';
import {useState} from 'preact/hooks';
import {Currency, decimals, locale, prices_in} from '../../common/settings';
import {t} from '../base/texts';

/** `up` is drawn above the axis and `down` below it; negative values are not drawn. `label` replaces the day's caption. */
interface Bar { day: string; label?: string; up: number; down: number; reading: ComponentChildren }

const labels_max = 5;
const short_days = new Intl.DateTimeFormat(locale, {day: 'numeric', month: 'short', timeZone: 'UTC'});
export const long_days = new Intl.DateTimeFormat(locale, {weekday: 'short', day: 'numeric', month: 'short', year: 'numeric', timeZone: 'UTC'});

/** A round distance between lines, of which at most four cover `range`. At least one unit of the currency. */
function line_distance(unit: Currency, range: number) {
    const least = Math.max(range / 4, 10 ** (unit.decimals ?? decimals)), power = 10 ** Math.floor(Math.log10(least));
    return [1, 2, 5, 10].map(factor => factor * power).find(distance => distance >= least)!;
}

/** `bars` must not be empty. The plot shows the `reading` of the bar under the pointer, else of bar `first`, else of the highest.
 *  `children` are the contents of a table with the same figures. */
export function BarPlot({title, bars, unit, first, children}: {title: string; bars: Bar[]; unit: Currency; first?: number; children: ComponentChildren}) {
    const [pointed, setPointed] = useState(first);
    const most = Math.max(...bars.map(bar => bar.up), 0), bottom = Math.max(...bars.map(bar => bar.down), 0);
    const distance = line_distance(unit, most + bottom), top = Math.max(Math.ceil(most / distance), 1) * distance;
    const share = (amount: number) => `${100 * Math.max(amount, 0) / (top + bottom)}%`;
    const lines = Array.from({length: top / distance + Math.floor(bottom / distance) + 1}, (_, index) => top - index * distance);
    const chosen = bars[pointed ?? bars.findIndex(bar => bar.up === most)] ?? bars[0]!;
    const label_step = Math.ceil(bars.length / labels_max);
    const point = (event: PointerEvent) => {
        const {left, width} = (event.currentTarget as HTMLElement).getBoundingClientRect();
        setPointed(Math.min(Math.max(Math.floor((event.clientX - left) / width * bars.length), 0), bars.length - 1));
    };
    return (
        <section class="card by-day">
            <h2>{title}</h2>
            <p class="reading small number">
                <strong>{long_days.format(new Date(chosen.day))}</strong>
                {chosen.reading}
            </p>
            <div class="day-plot small soft" aria-hidden="true">
                <div class="scale number">
                    {lines.map(amount => <span key={amount} style={{top: share(top - amount)}}>{prices_in(unit, 0)(amount)}</span>)}
                </div>
                <div class="bars" onPointerMove={point} onPointerDown={point}>
                    {lines.map(amount => <hr key={amount} class={amount === 0 ? 'axis' : ''} style={{top: share(top - amount)}} />)}
                    {bars.map((bar, index) => (
                        <div key={bar.day} class={bar === chosen && bars.length > 1 ? 'chosen' : ''}>
                            <i class="in" style={{bottom: share(bottom), height: share(bar.up)}} />
                            <i class="out" style={{top: share(top), height: share(bar.down)}} />
                            {index % label_step === 0 && <span>{bar.label ?? short_days.format(new Date(bar.day))}</span>}
                        </div>
                    ))}
                </div>
            </div>
            <details class="figures"><summary>{t.takings.as_table}</summary><table>{children}</table></details>
        </section>
    );
}
