/** What the console knows: the latest status, the events, and a history of both for the plots. */
import type {Event, Status} from '../common/api';
import {pause, request} from '../common/request';
import {signal} from '../common/signal';

export type Replica = Status['replicas'][number];

/** Measurements between two status requests; rates are per second. null: nothing to measure. */
export interface Sample {
    at: number; ///< seconds since 1970
    purchases: number;
    reads: number;
    hits: number | null;   ///< share of reads that the cache answered
    median: number | null; ///< of the times of purchases, in ms
    slowest: number | null; ///< all but 1 % of the purchases are faster, in ms
}

export const history_s = 300;
const interval_ms = 2000;
const reports_ms_max = 500;
const events_max = 200;

export const status = signal<Status | null>(null);
/** The time since the frontend's last answer; null while it answers. */
export const silent_ms = signal<number | null>(null);
/** The command that restarts a process, without the process's name. Empty: unknown. */
export const restart_command = signal('');
export const samples = signal<Sample[]>([]);
export const events = signal<Event[]>([]);

/** The time within which a share of the purchases ended, in ms, between two counts of the same buckets. */
function percentile(share: number, now: Status, before: Status) {
    const counts = now.purchases.times.map(({within_us, count}, i) => ({ms: (within_us ?? Infinity) / 1000, count: count - before.purchases.times[i]!.count}));
    const all = counts.at(-1)!.count;
    const at = counts.findIndex(({count}) => all > 0 && count >= share * all);
    if (at < 0) return null;
    const low = at > 0 ? counts[at - 1]! : {ms: 0, count: 0}, high = counts[at]!;
    if (high.ms === Infinity) return low.ms;
    return low.ms + (high.ms - low.ms) * (share * all - low.count) / (high.count - low.count);
}

function sample(now: Status, before: Status, seconds: number): Sample {
    const bought = now.purchases.bought - before.purchases.bought;
    const hits = now.cache.hits - before.cache.hits;
    const reads = hits + now.cache.misses - before.cache.misses;
    return {
        at: Date.now() / 1000,
        purchases: bought / seconds,
        reads: reads / seconds,
        hits: reads > 0 ? hits / reads : null,
        median: percentile(0.5, now, before),
        slowest: percentile(0.99, now, before),
    };
}

/** Counters begin at 0 when the frontend starts. */
function has_restarted(now: Status, before: Status) {
    return now.last_event < before.last_event || now.cache.hits < before.cache.hits || now.cache.misses < before.cache.misses ||
        now.purchases.times.at(-1)!.count < before.purchases.times.at(-1)!.count;
}

/** Reads the command early, while the frontend answers. Only a process without systemd has the metric. */
async function learn_restart_command() {
    const response = await fetch('metrics', {signal: AbortSignal.timeout(3000)});
    if (!response.ok) return;
    const [metric, quoted = '""'] = /^bookstored_start_info(?:\{command=(".*")\})? /m.exec(await response.text()) ?? [];
    const command = JSON.parse(quoted) as string;
    restart_command.value = metric ? command && `${command} ` : 'systemctl restart bookstored@';
}

/** The last heartbeat of each unreachable replica, as it was when calls to the replica began to fail. */
let first_heartbeats = new Map<string, string | null | undefined>();

/** Blames the network only after a new heartbeat: the last heartbeat of a dead process stays in the status. */
function without_early_blame(now: Status): Status {
    const known = first_heartbeats;
    first_heartbeats = new Map();
    const findings = now.findings?.map(finding => {
        if (finding.code !== 'replica-unreachable') return finding;
        const last = now.replicas.find(({role, id}) => finding.where.startsWith(`${role}-${id} `))?.last_seen;
        const first = known.has(finding.where) ? known.get(finding.where) : last;
        first_heartbeats.set(finding.where, first);
        return last === undefined || last !== first ? finding
            : {...finding, problem: 'has just failed to answer', remedy: 'its next heartbeat shows whether it is down'};
    });
    return {...now, findings};
}

async function update(before: Status | null, seconds: number) {
    // Refresh the findings that the status returns. Limit the wait, because a paused process delays this request.
    await Promise.race([request('v1/findings').catch(() => undefined), pause(reports_ms_max)]);
    const now = without_early_blame(await request<Status>('v1/status', {timeout_ms: 3000}));
    if (!before) await learn_restart_command().catch(() => undefined);
    if (before && has_restarted(now, before)) {
        events.value = [];
    } else if (before) {
        const oldest = Date.now() / 1000 - history_s;
        samples.value = [...samples.value.filter(({at}) => at > oldest), sample(now, before, seconds)];
    }
    const last = events.value.at(-1)?.id ?? 0;
    if (now.last_event !== last) {
        const news = await request<{events: Event[]}>(`v1/events?after=${last}`);
        events.value = [...events.value, ...news.events].slice(-events_max);
    }
    return now;
}

/** Asks every two seconds, for as long as the page is open. */
export async function watch() {
    let asked_at = performance.now(), answered_at = Date.now();
    for (;;) {
        const before = asked_at;
        asked_at = performance.now();
        try {
            status.value = await update(status.value, (asked_at - before) / 1000);
            answered_at = Date.now();
            silent_ms.value = null;
        } catch {
            silent_ms.value = Date.now() - answered_at;
        }
        await pause(asked_at + interval_ms - performance.now());
    }
}
