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
import {Sample, history_s, restart_command, samples, silent_ms, status, watch} from './status';

const count = (value: number) => value >= 10 ? Math.round(value).toLocaleString() : value.toFixed(value > 0 && value < 1 ? 1 : 0);
const share = (value: number) => `${Math.round(value * 100)} %`;
const ms = (value: number) => `${value > 0 && value < 10 ? value.toFixed(1) : Math.round(value)} ms`;

const headlines: Partial<Record<Finding['effect'], string>> = {
    'closed': 'Customers cannot reach the shop',
    'no-orders': 'The shop cannot sell',
    'some': 'The shop turns some customers away, or did in the last minute',
    'unknown': 'The shop is down, or this frontend is cut off from it',
};

function Summary({level, headline, children}: {level: 'good' | 'warn' | 'bad'; headline: string; children: preact.ComponentChildren}) {
    return <section class={`summary ${level}`} role="status" aria-live="polite"><h1>{headline}</h1>{children}</section>;
}

function Silence({for_ms}: {for_ms: number}) {
    const command = restart_command.use();
    return (
        <Summary level="bad" headline="This frontend does not answer">
            <p>
                <strong>No answer from {location.host} for <span aria-live="off">{duration(for_ms)}</span>. What follows is as it was before.</strong>{' '}
                Open the console of another frontend. If this one does not run, start it again{command ? <>: <code>{command}frontend-{status.value?.frontend.id}</code></> : '.'}
            </p>
        </Summary>
    );
}

/** Findings about refused customers stay for some minutes after the effect has ended. */
const has_ended = ({code, severity, effect}: Finding) => effect === 'none' && severity === 'error' && /^(sales-fail|overloaded|.*-at-limit)$/.test(code);

/** For a shop that is not whole, or has findings. `findings` begins with the gravest. */
function headline_of(findings: Finding[], whole: boolean) {
    if (!findings[0]) return 'The shop needs attention';
    const harm = headlines[findings[0].effect];
    if (harm) return harm;
    if (findings.some(({code}) => code.endsWith('-no-leader'))) return 'The shop waits for a leader';
    return whole && findings.every(has_ended) ? 'The shop sells again' : 'The shop sells, but needs attention';
}

function Health({status: {whole, missing, findings: all = []}}: {status: Status}) {
    const findings = gravest_first(all), [gravest] = findings;
    const wholeness = <p class="wholeness">
        {whole ? 'The shop is whole: every process serves, and every replica and tie-breaker votes.' : `The shop is not whole: ${missing.join('; ')}.`}
    </p>;
    if (whole && !gravest) return <Summary level="good" headline="All is well">{wholeness}</Summary>;
    return (
        <Summary level={gravest?.severity === 'error' && headlines[gravest.effect] ? 'bad' : 'warn'} headline={headline_of(findings, whole)}>
            {wholeness}
            <ul>
                {findings.map(finding => {
                    const {code, where, problem, remedy} = finding;
                    return <li key={code + where + problem} data-code={code}><strong>{where}: {problem}</strong>{has_ended(finding) && ' (This has ended.)'}<br />→ {remedy}</li>;
                })}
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
    const silent = silent_ms.use();
    return (
        <>
            {silent === null ? <Health status={now} /> : <Silence for_ms={silent} />}
            <Measures />
            <div class="details"><Processes status={now} /><Events /></div>
            <Orders />
        </>
    );
}

function Console() {
    const now = status.use();
    const silent = silent_ms.use();
    return (
        <>
            <header class="top">
                <p><strong>{name}</strong> <span class="soft">Console{now && ` of frontend-${now.frontend.id}, ${now.frontend.address}`}</span></p>
                <nav><a href="office">Back office: books, prices and stock</a> <a href="./">Shop</a></nav>
            </header>
            <main>{now ? <Overview status={now} /> : silent !== null && <Silence for_ms={silent} />}</main>
        </>
    );
}

void watch();
render(<Console />, document.getElementById('page')!);
