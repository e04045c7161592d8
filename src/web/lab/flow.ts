/** The way of a single request: the messages and decisions that belong to it, in their order. */
import {describeMessage} from './messages';
import {withRole, type Message, type Recording} from './recording';
import {count, ledTerm, majorityOf} from './situation';

type Phase = 'request' | 'cache miss' | 'invalidation' | 'log' | 'majority' | 'election' | 'answer';

/** A message, or a decision of the process `from`. */
export interface Row {
    at_us: number;
    from: number;
    to: number;
    phase: string; ///< a Phase, or a lesson's name for these rows
    kind: string; ///< of the message
    label: string;
    contents: string;
    message?: Message;
    times: number; ///< equal messages share a row
}

export interface Flow {
    rows: Row[];
    lanes: number[]; ///< processes, from left to right
    leader?: number; ///< of the catalog, at the end
    stressed?: string[]; ///< phases
    at_us?: number;      ///< the time that the page shows with the whole flow; else that of the last row
}

/** A follower that is no part of the majority may store the entry after the customer has the answer. */
export const late_us = 500_000;
const rows_max = 60;

const buysIn = (message: Message) => message[6]?.group === 'catalog' && Boolean(message[6].entries?.some(([, word]) => word === 'buy'));

/** The phase that a request between two processes begins; nothing when it is no part of the single request. */
function phaseOfRequest(recording: Recording, message: Message, keyless: boolean): Phase | undefined {
    const contents = message[6];
    if (contents?.is === 'buy') return contents.key!.startsWith('lab-') || keyless ? 'request' : undefined;
    if (contents?.is === 'lookup' && contents.book === recording.cluster.book) return message[1] === recording.customers ? 'request' : 'cache miss';
    if (contents?.is === 'invalidate') return 'invalidation';
    if (contents?.is === 'ask-vote' && contents.group === 'catalog' && !contents.pre) return 'election';
    return buysIn(message) ? 'log' : undefined;
}

function messageRows(recording: Recording, began_us: number, ended_us: number): Row[] {
    const rows: Row[] = [], asked = new Map<string, Row>();
    const messages = recording.between('messages', began_us, ended_us + late_us);
    const keyless = messages.some(message => message[6]?.key === ''); // the frontend then makes one up
    for (const message of messages) {
        const [at_us, from, to, , part, , contents] = message, kind = recording.kind(message);
        const [sender, receiver] = contents?.detour ?? [recording.name(from), recording.name(to)];
        const request = asked.get(`${kind} ${receiver} ${sender}`);
        let phase: string | undefined;
        if (part === 0 && at_us <= ended_us) phase = phaseOfRequest(recording, message, keyless);
        else if (part === 0 || !request || !contents?.is || contents.pre) continue;
        else if (request.phase === 'log') phase = contents.is === 'stored' && contents.index! >= request.message![6]!.last! ? 'majority' : undefined;
        else phase = request.phase === 'request' && (part === 1 || to === recording.customers) ? 'answer' : request.phase;
        if (!phase) continue;
        const row = {at_us, from, to, phase, kind, message, times: 1, ...describeMessage(recording, message)};
        if (part === 0) asked.set(`${kind} ${sender} ${receiver}`, row);
        else if (receiver === recording.name(to)) asked.delete(`${kind} ${receiver} ${sender}`);
        rows.push(row);
    }
    return rows;
}

/** When a leader has appended an entry that these rows announce or carry, and when it has committed it. */
function decisionRows(recording: Recording, messages: Row[], began_us: number, ended_us: number): Row[] {
    const entries = new Map<string, [leader: number, index: number]>();
    for (const {from, phase, message} of messages) {
        const index = message![4] !== 0 ? undefined : phase === 'invalidation' ? message![6]!.index : phase === 'log' ? message![6]!.last : undefined;
        if (index !== undefined) entries.set(`${from} ${index}`, [from, index]);
    }
    const changes = recording.between('changes', began_us, ended_us);
    return [...entries.values()].flatMap(([leader, index]) => (['last', 'commit'] as const).flatMap(member => {
        const at_us = changes.find(([, process, part, members]) => process === leader && part === 'catalog' && (members[member] ?? 0) >= index)?.[0];
        const replica = at_us === undefined ? undefined : recording.exactly(at_us)?.processes[leader]?.catalog;
        if (replica?.role !== 'leader') return [];
        const majority = `${majorityOf(replica.voters)} of ${replica.voters}`;
        const words = member === 'last'
            ? {phase: 'log', label: `appends entry ${count(index)}`, contents: `The purchase becomes entry ${count(index)} of the leader’s log. It does not count yet.`}
            : {phase: 'majority', label: `committed: ${majority} suffice`, contents: `${majority} disks are a majority. Entry ${count(index)} is committed: no later leader can lack it.`};
        return [{at_us: at_us!, from: leader, to: leader, kind: 'replication', times: 1, ...words}];
    }));
}

/** Retries can be many: equal messages share the row of the first. */
function condensed(rows: Row[]): Row[] {
    const first = new Map<string, Row>();
    for (const row of rows) {
        const key = `${row.from} ${row.to} ${row.label}`, earlier = first.get(key);
        if (earlier) earlier.times += 1;
        else first.set(key, row);
    }
    return [...first.values()].slice(0, rows_max);
}

export function flowOf(recording: Recording, rows: Row[], stressed?: string[]): Flow {
    const processes = recording.exactly(rows.at(-1)?.at_us ?? 0)?.processes ?? [];
    const involved = new Set(rows.flatMap(({from, to}) => [from, to]));
    const of = (role: string) => withRole(processes, role).map(process => processes.indexOf(process));
    const catalogs = of('catalog'), shown = catalogs.some(number => involved.has(number)) ? catalogs.filter(number => involved.has(number)) : catalogs;
    const terms = processes.map(process => ledTerm(process, 'catalog') ?? 0), leader = terms.indexOf(Math.max(...terms, 1));
    const lanes = [recording.customers, ...[...of('frontend'), ...of('order')].filter(number => involved.has(number)),
        ...shown.sort((one, other) => Number(other === leader) - Number(one === leader))];
    return {rows, lanes, leader, stressed};
}

export function rowsOf(recording: Recording, began_us: number, ended_us: number): Row[] {
    const messages = messageRows(recording, began_us, ended_us);
    const rows = condensed([...messages, ...decisionRows(recording, messages, began_us, ended_us)].sort((one, other) => one.at_us - other.at_us));
    // A slow follower's messages stay in the phase that has begun meanwhile.
    const order = ['log', 'majority', 'answer'];
    rows.forEach((row, place) => {
        const before = rows[place - 1]?.phase ?? '';
        if (row.kind === 'replication' && row.message && order.indexOf(before) > order.indexOf(row.phase)) row.phase = before;
    });
    return rows;
}
