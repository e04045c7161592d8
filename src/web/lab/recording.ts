/** Everything that has happened so far, as the demo program reports it: src/ctl/demo/demo_timeline.hpp. */
import {pause, request} from '../common/request';
import {signal} from '../common/signal';

export type Role = 'catalog' | 'order' | 'frontend';

export interface Cluster {
    processes: {role: Role; id: number}[];
    message_kinds: string[];
    shop: string; ///< address of a frontend
    replay: boolean;
}

export interface Process {
    running: boolean;
    paused: boolean;
    connected: boolean;
    delay_ms: number;
    ready: boolean;
    leads?: Record<string, number>; ///< groups, and the terms
    version?: number;
    lease_ms?: number;
}

export interface Purchases {
    confirmed: number;
    waiting_ms: number; ///< of the customer who has waited longest
    checked?: {age_ms: number; bought: number; sold: number; under_way: number; lost: number; extra: number};
}

export interface Happening {
    at_us: number;
    process?: number; ///< none: it is about the customers
    level: string;
    text: string;
}

/** Time in microseconds, sender, receiver, kind, part (request, answer, refusal), delay in ms; -1: lost. */
export type Message = [at_us: number, from: number, to: number, kind: number, part: number, delay_ms: number];

export interface Moment {
    time_ms: number;
    processes: Process[];
    messages: Message[]; ///< since the moment before
    events: Happening[];
    purchases: Purchases;
}

export class Recording {
    times_ms: number[] = [];
    confirmed: number[] = [];
    events: Happening[] = [];
    reachable = signal(true); ///< the demo program answers
    private lines: string[] = [];
    private parsed = new Map<number, Moment>(); ///< a few: all of them would take a lot of memory

    get last_ms() { return this.times_ms.at(-1) ?? 0; }
    get size() { return this.lines.length; }

    /** Index of the last moment at or before the time; 0 if there is none. */
    index(time_ms: number): number {
        let low = 0, high = this.times_ms.length - 1;
        while (low < high) {
            const middle = Math.ceil((low + high) / 2);
            if (this.times_ms[middle]! <= time_ms) low = middle;
            else high = middle - 1;
        }
        return Math.max(low, 0);
    }

    moment(index: number): Moment | undefined {
        const line = this.lines[index];
        if (line === undefined) return undefined;
        let moment = this.parsed.get(index);
        if (!moment) {
            moment = JSON.parse(line) as Moment;
            if (this.parsed.size > 100) this.parsed.clear();
            this.parsed.set(index, moment);
        }
        return moment;
    }

    /** Reads new moments for ever. */
    async follow(added: () => void) {
        for (;;) {
            let size = 0;
            try {
                const response = await fetch(`timeline?after=${this.times_ms.at(-1) ?? -1}`, {signal: AbortSignal.timeout(5000)});
                const text = await response.text();
                size = text.length;
                this.reachable.value = response.ok;
                if (response.ok) this.add(text.split('\n').filter(Boolean));
            } catch {
                this.reachable.value = false;
            }
            added();
            if (size < 200_000) await pause(100);
        }
    }

    private add(lines: string[]) {
        for (const line of lines) {
            const moment = JSON.parse(line) as Moment;
            this.parsed.set(this.lines.length, moment);
            this.lines.push(line);
            this.times_ms.push(moment.time_ms);
            this.confirmed.push(moment.purchases.confirmed);
            this.events.push(...moment.events);
        }
    }
}

export async function readCluster(): Promise<Cluster> {
    for (;;) {
        try {
            return await request<Cluster>('cluster');
        } catch {
            await pause(500);
        }
    }
}
