/** Everything that has happened so far, as the demo program reports it: src/bookstorectl/lab/demo/demo_timeline.hpp. */
import {pause, request} from '../common/request';
import {signal} from '../common/signal';

export type Group = 'catalog' | 'order';
export const groups: Group[] = ['order', 'catalog'];

export interface Cluster {
    processes: {role: string; id: number}[]; ///< at the start
    customers?: number; ///< their number in messages; without it, the one after the last process
    book?: number;      ///< of single requests
    message_kinds: string[];
    shop: string; ///< address of a frontend
    replay: boolean;
    exports?: boolean; ///< the page takes all lessons by itself
}

/** A member of a Raft group, as it sees itself. Members name each other by their slots. */
export interface Replica {
    slot: number;
    role: 'follower' | 'pre-candidate' | 'candidate' | 'leader';
    term: number;
    leader: number | null;
    voter: boolean;
    voters: number;
    last: number; ///< index of the log's last entry
    durable: number;
    commit: number;
    terms: number[]; ///< of the last entries
    timer: [set_us: number, ends_us: number] | null; ///< for the next election
}

export interface Process {
    name: string;
    standing?: 'joining' | 'leaving' | 'retired'; ///< none: a member
    running: boolean;
    paused: boolean;
    connected: boolean;
    split_off?: boolean;
    cut?: number[]; ///< the processes to which its link is cut
    delay_ms: number;
    wiped?: boolean;
    ready: boolean;
    leads?: Record<string, number>; ///< groups, and the terms
    catalog?: Replica;
    order?: Replica;
    version?: number;
    stock?: number; ///< of the book of single requests, while the customers rest
    lease_ms?: number;
    cache?: {books: number[]};
}

export interface Purchases {
    confirmed: number;
    waiting_ms: number; ///< of the customer who has waited longest
    checked?: {age_ms: number; bought: number; sold: number; under_way: number; lost: number; extra: number; stale?: number; double?: number};
}

export interface Happening {
    at_us: number;
    process?: number; ///< none: it is about the customers
    level: string;    ///< of a log, or: action (a fault), repair, members, note, result
    command?: number; ///< the number of the command that this event reports
    text: string;
}

/** An entry of a log, with a hash of each purchase's key. */
type Entry = [term: number, word: string, ...keys: number[]];

/** src/bookstorectl/lab/demo/demo_contents.cpp says which message has which members. */
export interface Contents {
    is?: string;
    detour?: [from: string, to: string]; ///< the message is one of two hops between these processes
    group?: Group;
    term?: number;
    key?: string;
    book?: number;
    more?: number; ///< further purchases in the message
    order?: number;
    before?: boolean; ///< the key was used before
    stock?: number;
    cached?: boolean;
    reason?: string;
    index?: number;
    tags?: string[];
    first?: number;
    last?: number;
    last_term?: number;
    commit?: number;
    entries?: Entry[]; ///< the last ones
    count?: number;
    pre?: boolean;
    candidate?: number;
    lease_ms?: number;
}

/** Time in microseconds, sender, receiver, kind, part (request, answer, refusal), delay in ms; -1: lost. */
export type Message = [at_us: number, from: number, to: number, kind: number, part: number, delay_ms: number, contents?: Contents];

export interface VoteRefusal {group: Group; candidate: number; reason: 'term' | 'log' | 'leader' | 'voted'}

/** The members that have changed in a part of a process. */
export type Change = [at_us: number, process: number, part: Group, members: Partial<Replica>]
    | [at_us: number, process: number, part: 'cache', members: {books: number[]}]
    | [at_us: number, process: number, part: 'refusal', members: VoteRefusal];

export interface SingleRequest {
    number: number;
    kind: 'lookup' | 'buy' | 'stock';
    began_us?: number;
    ended_us?: number;
    status?: number; ///< 0: no answer
}

export interface Moment {
    time_ms: number;
    processes: Process[];
    messages: Message[]; ///< since the moment before
    changes: Change[];   ///< the same
    events: Happening[];
    purchases: Purchases;
    member_changes?: Partial<Record<Group, {state: 'in_progress' | 'refused'; detail: string} | null>>; ///< as its leader describes them
    resting?: boolean;       ///< the customers
    not_whole?: true; ///< by the judgement of a frontend
    no_invalidation?: boolean;
    recovering?: boolean;
    damage_allowed?: boolean; ///< a safeguard was left out since the counts began
    request?: SingleRequest; ///< the latest
}

/** Messages between two processes pass through a third. */
export type Detour = [from: number, via: number, to: number];

export const roleOf = (process: Process) => process.name.split('-')[0]!;

/** A retired process keeps its number, but is no part of the cluster. */
export const exists = (process: Process) => process.standing !== 'retired';
export const withRole = (processes: Process[], role: string) => processes.filter(process => roleOf(process) === role && exists(process));

export class Recording {
    times_ms: number[] = [];
    confirmed: number[] = [];
    events: Happening[] = [];
    latest = signal<Moment | undefined>(undefined);
    contact = signal<'good' | 'slow' | 'lost'>('good'); ///< with the demo program
    caught_up = false; ///< `follow` has read the moments from before the page was opened
    readonly customers: number;
    readonly lines: string[] = []; ///< the moments as JSON
    private parsed = new Map<number, Moment>(); ///< a few: all of them would take a lot of memory
    private words = new Map<string, string>();  ///< of log entries
    private purchases: {index: number; term: number; keys: number[]}[] = []; ///< the latest ones in the catalog's newest log

    constructor(readonly cluster: Cluster) {
        this.customers = cluster.customers ?? cluster.processes.length;
    }

    get last_ms() { return this.times_ms.at(-1) ?? 0; }

    name(process: number | undefined): string {
        return this.latest.value?.processes[process ?? this.customers]?.name ?? 'customers';
    }
    kind(message: Message): string { return this.cluster.message_kinds[message[3]]!; }
    /** The subject of a log entry, if a message has carried it. */
    word(group: Group, index: number, term: number) { return this.words.get(`${group} ${index} ${term}`); }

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
        return line === undefined ? undefined : this.parsed.get(index) ?? this.parse(index, line);
    }

    /** The last moment before the time, with the faults, repairs and changes since. */
    exactly(time_us: number): Moment | undefined {
        const index = this.index(time_us / 1000), before = this.moment(index), next = this.moment(index + 1);
        if (!before || !next) return before;
        const commanded = next.events.some(({at_us, level}) => at_us <= time_us && ['action', 'repair'].includes(level));
        const processes = before.processes.map((process, number) => {
            const {running, paused, connected, split_off, cut, delay_ms} = commanded ? next.processes[number]! : process;
            return {...process, running, paused, connected, split_off, cut, delay_ms};
        });
        for (const [at_us, number, part, members] of [...next.changes, ...this.moment(index + 2)?.changes ?? []]) {
            const process = processes[number];
            if (process && at_us <= time_us && part !== 'refusal') Object.assign(process, {[part]: {...process[part], ...members}});
        }
        return {...before, time_ms: time_us / 1000, processes};
    }

    /** The messages or changes from one time to another. */
    between<Part extends 'messages' | 'changes'>(part: Part, from_us: number, to_us: number): Moment[Part] {
        const found: (Message | Change)[] = [];
        for (let index = this.index(from_us / 1000); index <= this.index(to_us / 1000) + 2; ++index)
            for (const one of this.moment(index)?.[part] ?? []) if (one[0] >= from_us && one[0] <= to_us) found.push(one);
        return found.sort((one, other) => one[0] - other[0]) as Moment[Part];
    }

    /** The detours that messages have taken to their end just before this time, unless a direct one has followed. */
    detours(time_us: number): Detour[] {
        const recent_us = 1_500_000, found = new Map<string, Detour>();
        const names = this.latest.value?.processes.map(process => process.name) ?? [];
        for (const [, sender, to, , , delay_ms, contents] of this.between('messages', time_us - recent_us, time_us)) {
            if (delay_ms < 0) continue;
            const from = contents?.detour ? names.indexOf(contents.detour[0]) : sender;
            if (!contents?.detour) found.delete(`${from} ${to}`);
            else if (from !== sender) found.set(`${from} ${to}`, [from, sender, to]);
        }
        return [...found.values()];
    }

    /** Reads new moments for ever. */
    async follow(added: () => void) {
        const backlog_bytes = 200_000; // more moments may follow a response of this size
        for (let failures = 0; ;) {
            let size = 0;
            const late = setTimeout(() => { this.contact.value = 'slow'; }, 5000);
            try {
                const response = await fetch(`timeline?after=${this.times_ms.at(-1) ?? -1}`, {signal: AbortSignal.timeout(60_000)});
                const text = await response.text(), contact = response.ok ? 'good' : 'slow';
                size = text.length;
                failures = 0;
                if (this.contact.value !== contact) this.contact.value = contact;
                if (response.ok) this.add(text.split('\n').filter(Boolean));
                this.caught_up ||= response.ok && size < backlog_bytes;
            } catch (failure) {
                // A busy program is late, or drops a connection. One that has ended refuses them all.
                if (failure instanceof TypeError && ++failures >= 3) this.contact.value = 'lost';
            }
            clearTimeout(late);
            added();
            if (size < backlog_bytes) await pause(100);
        }
    }

    /** Recordings of earlier releases have no names and changes in their moments. */
    private parse(index: number, line: string): Moment {
        const moment = JSON.parse(line) as Moment;
        moment.changes ??= [];
        this.cluster.processes.forEach(({role, id}, number) => { moment.processes[number]!.name ??= `${role}-${id}`; });
        if (this.parsed.size > 100) this.parsed.clear();
        this.parsed.set(index, moment);
        return moment;
    }

    /** A purchase that is sent again may get a second entry, which sells nothing. Its word is "repeat". */
    private addEntry(group: Group, index: number, [term, word, ...keys]: Entry) {
        const name = `${group} ${index} ${term}`, purchases_max = 100;
        if (this.words.has(name)) return;
        // An entry of a later term replaces the one at its index, and all after that.
        if (group === 'catalog') this.purchases = this.purchases.filter(one => one.index < index || one.term >= term).slice(-purchases_max);
        const is_known = (key: number) => this.purchases.some(one => one.index < index && one.keys.includes(key));
        this.words.set(name, keys.length > 0 && keys.every(is_known) ? 'repeat' : word);
        if (keys.length > 0) this.purchases.push({index, term, keys});
    }

    add(lines: string[]) {
        for (const line of lines) {
            const moment = this.parse(this.lines.length, line);
            this.lines.push(line);
            this.times_ms.push(moment.time_ms);
            this.confirmed.push(moment.purchases.confirmed);
            this.events.push(...moment.events);
            for (const {group, last, entries} of moment.messages.flatMap(message => message[6] ?? []))
                entries?.forEach((entry, place) => this.addEntry(group!, last! - entries.length + 1 + place, entry));
        }
        if (lines.length > 0) this.latest.value = this.moment(this.lines.length - 1);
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
