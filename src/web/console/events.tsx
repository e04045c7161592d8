/** Events in words. */
import type {Event} from '../common/api';
import {events} from './status';

const time = new Intl.DateTimeFormat(undefined, {timeStyle: 'medium', hourCycle: 'h23'});

/** 340 ms, 1.2 s, 3 min */
export function duration(ms: number) {
    if (ms < 1000) return `${Math.round(ms)} ms`;
    if (ms < 60_000) return `${(ms / 1000).toFixed(1)} s`;
    return `${Math.round(ms / 60_000)} min`;
}

/** The outcome belongs to the takeover, and comes a little later. */
function takeover(event: Event, all: Event[]) {
    const {replica, previous, group, takeover_ms} = event;
    const who = !previous ? `${replica} leads the ${group} group`
        : previous === replica ? `${replica} leads the ${group} group again`
        : `${replica} took over the ${group} group from ${previous}`;
    const after = takeover_ms == null ? '' : ` after ${duration(takeover_ms)}`;
    const failed = all.find(other => other.takeover === event.id)?.failed_purchases;
    if (failed === undefined || takeover_ms == null) return `${who}${after}.`;
    return `${who}${after}; ${failed === 0 ? 'no purchase' : failed === 1 ? '1 purchase' : `${failed} purchases`} failed.`;
}

type Description = {text: string; kind?: 'good' | 'warn' | 'bad'} | null;

function describe(event: Event, all: Event[]): Description {
    const {replica, group, after_ms} = event;
    switch (event.type) {
        case 'replica-down': return {text: `${replica} went down.`, kind: 'bad'};
        case 'replica-resyncing': return {text: `${replica} is catching up.`, kind: 'warn'};
        case 'replica-up': return {text: `${replica} is up.`, kind: 'good'};
        case 'leader-lost': return {text: `The ${group} group lost its leader, ${replica}.`, kind: 'warn'};
        case 'leader-elected': return {text: takeover(event, all), kind: 'good'};
        case 'lease-lost': return {text: 'This frontend lost the lease of its cache: reads wait.', kind: 'warn'};
        case 'lease-renewed': return {text: `Reads continue after ${duration(after_ms!)}.`, kind: 'good'};
        default: return null; // takeover-ended, and what newer servers send
    }
}

export function Events() {
    const all = events.use();
    const described = all.flatMap(event => {
        const words = describe(event, all);
        return words ? [{...event, ...words}] : [];
    }).reverse();
    return (
        <section class="card events" aria-labelledby="events">
            <h2 id="events">Events</h2>
            {described.length === 0 && <p class="soft">Nothing has happened yet.</p>}
            <ol tabIndex={0} aria-labelledby="events">
                {described.map(({id, at, text, kind}) => (
                    <li key={id} class={kind}>
                        <time dateTime={at} class="number">{time.format(new Date(at))}</time>
                        <span>{text}</span>
                    </li>
                ))}
            </ol>
        </section>
    );
}
