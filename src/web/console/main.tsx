import '../common/style.css';
import './console.css';
import {render} from 'preact';
import {gravest_first} from '../common/findings';
import {Plot} from '../common/plot';
import {name} from '../common/settings';
import {Events, duration} from './events';
import {Orders} from './orders';
import {Processes} from './processes';
import type {Finding, Status} from '../common/api';
import {Sample, history_s, restart_command, samples, silent_since, status, watch} from './status';

const count = (value: number) => value >= 10 ? Math.round(value).toLocaleString() : value.toFixed(value > 0 && value < 1 ? 1 : 0);
const share = (value: number) => `${Math.round(value * 100)} %`;
const ms = (value: number) => `${value > 0 && value < 10 ? value.toFixed(1) : Math.round(value)} ms`;

const headlines: Partial<Record<Finding['effect'], string>> = {
    'closed': 'Customers cannot reach the shop',
    'no-orders': 'The shop cannot sell',
    'some': 'The shop turns some customers away',
    'unknown': 'The shop is down, or this frontend is cut off from it',
};

function Summary({level, headline, children}: {level: 'good' | 'warn' | 'bad'; headline: string; children: preact.ComponentChildren}) {
    return <section class={`summary ${level}`} role="status" aria-live="polite"><h1>{headline}</h1>{children}</section>;
}

function Silence({since}: {since: number}) {
    const command = restart_command.use();
    return (
        <Summary level="bad" headline="This frontend does not answer">
            <p>
                <strong>No answer from {location.host} for {duration(Date.now() - since)}. What follows is as it was before.</strong>{' '}
                Open the console of another frontend, and start this one again{command ? <>: <code>{command}frontend-{status.value?.frontend.id}</code></> : '.'}
            </p>
        </Summary>
    );
}

function Findings({all}: {all: Finding[]}) {
    const findings = gravest_first(all), [gravest] = findings;
    if (!gravest) return <Summary level="good" headline="All is well"><p>Every process is up, and the shop sells.</p></Summary>;
    const harm = headlines[gravest.effect];
    const elects = findings.some(({code}) => code.endsWith('-no-leader'));
    return (
        <Summary level={harm && gravest.severity === 'error' ? 'bad' : 'warn'} headline={harm ?? (elects ? 'The shop waits for a leader' : 'The shop sells, but needs attention')}>
            <ul>
                {findings.map(({code, where, problem, remedy}) => (
                    <li key={code + where + problem} data-code={code}><strong>{where}: {problem}</strong><br />→ {remedy}</li>
                ))}
            </ul>
        </Summary>
    );
}

/** The latest value in large type, its plot, and a name for every line in it. */
function Measure({title, value, lines, format, most}: {title: string; value: string; most?: number; format: (value: number) => string; lines: {label: string; colour: string; of: (sample: Sample) => number | null; filled?: boolean}[]}) {
    const all = samples.use();
    return (
        <figure class="card measure">
            <figcaption>
                <h2>{title}</h2>
                <p class="now number">{value}</p>
                {lines.length > 1 && <ul class="legend small">{lines.map(({label, colour}) => <li key={label}><i style={{background: `var(${colour})`}} />{label}</li>)}</ul>}
            </figcaption>
            <Plot most={most} series={lines} seconds={history_s} format={format} data={[all.map(({at}) => at), ...lines.map(({of}) => all.map(of))]} />
        </figure>
    );
}

function Measures() {
    const now = samples.use().at(-1);
    return (
        <div class="measures">
            <Measure title="Purchases" value={now ? `${count(now.purchases)} / s` : '–'} format={count}
                lines={[{label: 'Purchases', colour: '--plot-1', of: sample => sample.purchases, filled: true}]} />
            <Measure title="Purchase time" value={now?.median != null ? ms(now.median) : '–'} format={ms}
                lines={[{label: 'Median', colour: '--plot-1', of: sample => sample.median}, {label: 'Slowest 1 %', colour: '--plot-2', of: sample => sample.slowest}]} />
            <Measure title="Reads" value={now ? `${count(now.reads)} / s` : '–'} format={count}
                lines={[{label: 'Reads', colour: '--plot-3', of: sample => sample.reads, filled: true}]} />
            <Measure title="Reads from the cache" value={now?.hits != null ? share(now.hits) : '–'} format={share} most={1}
                lines={[{label: 'From the cache', colour: '--plot-3', of: sample => sample.hits, filled: true}]} />
        </div>
    );
}

function Overview({status: now}: {status: Status}) {
    const silent = silent_since.use();
    return (
        <>
            {silent === null ? <Findings all={now.findings ?? []} /> : <Silence since={silent} />}
            <Measures />
            <div class="details"><Processes status={now} /><Events /></div>
            <Orders />
        </>
    );
}

function Console() {
    const now = status.use();
    const silent = silent_since.use();
    return (
        <>
            <header class="top">
                <p><strong>{name}</strong> <span class="soft">Console{now && ` of frontend-${now.frontend.id}, ${now.frontend.address}`}</span></p>
                <nav><a href="office">Back office: books, prices and stock</a> <a href="./">Shop</a></nav>
            </header>
            <main>{now ? <Overview status={now} /> : silent !== null && <Silence since={silent} />}</main>
        </>
    );
}

void watch();
render(<Console />, document.getElementById('page')!);
