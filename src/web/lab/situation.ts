/** The meaning of a moment: who leads, who has a majority, and one sentence about all of it. */
import {exists, groups, withRole, type Detour, type Group, type Moment, type Process, type Recording} from './recording';

const whole = new Intl.NumberFormat('en', {maximumFractionDigits: 0});
const tenths = new Intl.NumberFormat('en', {minimumFractionDigits: 1, maximumFractionDigits: 1});
export const count = (number: number) => whole.format(number);
const counted = (number: number, thing: string) => `${count(number)} ${thing}${number === 1 ? '' : 's'}`;
/** All times on the page are milliseconds. */
export const milliseconds = (ms: number) => `${whole.format(ms)}\u00a0ms`;
export const preciseMilliseconds = (ms: number) => `${tenths.format(ms)}\u00a0ms`;
export const listed = (names: string[]) => new Intl.ListFormat('en-GB').format(names);

export const groupNames: Record<Group, string> = {catalog: 'the catalog', order: 'the order group'};
export const majorityOf = (voters: number) => Math.floor(voters / 2) + 1;

export const isActive = (process: Process) => process.running && !process.paused;
export const isDisturbed = (process: Process) => process.paused || !process.connected || process.delay_ms > 0;
export const needsHealing = (processes: Process[]) => processes.some(process => process.split_off || process.cut);

/** Each cut link once, as the numbers of its ends. */
export const cutsOf = (processes: Process[]) => processes.flatMap((process, one) =>
    (process.cut ?? []).filter(other => other > one && exists(process) && exists(processes[other]!)).map(other => [one, other] as const));

/** Directly, or on a detour through one other process. */
function reaches(processes: Process[], one: Process, other: Process): boolean {
    const linked = (from: Process, to: Process) => from.connected && to.connected && from.split_off === to.split_off && !from.cut?.includes(processes.indexOf(to));
    return linked(one, other) || processes.some(via => isActive(via) && linked(one, via) && linked(via, other));
}

/** The servers of a group, and the frontend that is its tie-breaker. */
export const membersOf = (processes: Process[], group: Group) => [
    ...withRole(processes, group),
    ...withRole(processes, 'frontend').filter(process => process[group]),
];

/** The term in which the process believes that it leads. */
export function ledTerm(process: Process, group: Group): number | undefined {
    const replica = process[group];
    if (!process.running) return undefined;
    return replica ? replica.role === 'leader' ? replica.term : undefined : process.leads?.[group];
}

export interface Standing {
    voters: number;
    together: Process[]; ///< the largest set of voters that work and reach each other
    majority: boolean;
    leader?: Process;    ///< one of them, with their highest term
    believer?: Process;  ///< believes that it leads, but cannot
}

export function standingOf(processes: Process[], group: Group): Standing {
    const members = membersOf(processes, group);
    // The voters are in the log, so the most advanced replica knows them best.
    const best = members.flatMap(process => process[group] ?? []).sort((one, other) => other.commit - one.commit || other.last - one.last)[0];
    const voters = best?.voters || members.length;
    const working = members.filter(process => isActive(process) && (process[group]?.voter ?? !best));
    const sides = working.map(one => working.filter(other => reaches(processes, one, other)));
    const together = [...sides, working.slice(0, 1)].sort((one, other) => other.length - one.length)[0]!;
    const majority = together.length >= majorityOf(voters);
    const term = Math.max(...together.map(process => process[group]?.term ?? ledTerm(process, group) ?? 0));
    const leader = majority ? together.find(process => ledTerm(process, group) === term) : undefined;
    return {voters, together, majority, leader, believer: members.find(process => process !== leader && ledTerm(process, group) !== undefined)};
}

/** The stock of the followed book, if the catalog servers that the leader reaches have applied the same log. */
export function agreedStock({processes}: Moment): number | undefined {
    const {leader} = standingOf(processes, 'catalog'), last = leader?.catalog?.last, stock = leader?.stock;
    const reached = withRole(processes, 'catalog').filter(process => isActive(process) && !process.split_off);
    return reached.every(process => process.ready && process.catalog?.commit === last && process.version === last && process.stock === stock) ? stock : undefined;
}

/** In one or two words; nothing for a process without a fault. */
export function faultOf(process: Process): string | undefined {
    if (!process.running) return 'dead';
    if (process.paused) return 'paused';
    if (!process.connected) return 'disconnected';
    if (process.split_off) return 'split off';
    return process.delay_ms > 0 ? 'slow' : undefined;
}

/** "catalog-1 is dead", "catalog-1 and order-0 are paused" */
function faults(processes: Process[]): string {
    const broken = processes.filter(faultOf), kinds = new Set(broken.map(faultOf));
    if (broken.length === 0) return '';
    if (broken.length > 3 || kinds.size > 1) return `${broken.length} processes ${kinds.size > 1 ? 'have faults' : `are ${faultOf(broken[0]!)}`}`;
    return `${listed(broken.map(process => process.name))} ${broken.length > 1 ? 'are' : 'is'} ${faultOf(broken[0]!)}`;
}

/** Whether the groups have just held several elections that no fault, repair or change of members explains. */
export function electsWithoutFault(recording: Recording): boolean {
    const span_ms = 20_000, settling_ms = 5000, now = recording.latest.value;
    const command = recording.events.filter(({level}) => ['action', 'repair', 'members'].includes(level)).at(-1);
    const before = recording.moment(recording.index(Math.max(recording.last_ms - span_ms, (command?.at_us ?? 0) / 1000 + settling_ms)));
    if (!now || !before || now.processes.filter(exists).some(faultOf) || needsHealing(now.processes)) return false;
    const term = ({processes}: Moment, group: Group) => Math.max(1, ...processes.map(process => process[group]?.term ?? 0));
    return groups.reduce((elections, group) => elections + term(now, group) - term(before, group), 0) >= 2;
}

export interface Sentence {tone: 'good' | 'warn' | 'bad'; text: string}

/** Why nothing can be sold. */
function obstacle(processes: Process[], catalog: Standing, orders: Standing, broken: string): Sentence | undefined {
    const stop = (why: string): Sentence => ({tone: 'bad', text: `${why} Nothing can be sold.`});
    if (!catalog.majority) return stop(`The catalog has no majority: ${catalog.together.length} of ${catalog.voters}.`);
    const near = (process: Process) => isActive(process) && reaches(processes, process, catalog.leader ?? catalog.together[0]!);
    const frontends = withRole(processes, 'frontend').filter(near), is_ready = frontends.some(process => process.ready);
    // Sales need only the catalog's majority, so they continue until the frontends stop using the order servers.
    const fade = (why: string): Sentence => is_ready && withRole(processes, 'order').some(near)
        ? {tone: 'bad', text: `${why} Sales end when the frontends notice that.`} : stop(why);
    if (!orders.majority) return fade(`The order servers have no majority: ${orders.together.length} of ${orders.voters}.`);
    if (!orders.together.some(near)) return fade('The order servers cannot reach the catalog.');
    if (frontends.length === 0) return stop('No frontend reaches the catalog.');
    if (!catalog.leader && catalog.believer)
        return {tone: 'warn', text: `${catalog.believer.name} believes that it leads, but no majority hears it. Purchases wait.`};
    if (!catalog.leader) return {tone: 'warn', text: 'The catalog has no leader and elects one. Purchases wait.'};
    if (!orders.leader) return {tone: 'warn', text: 'The order servers have no leader and elect one.'};
    return is_ready ? undefined : {tone: 'warn', text: `${broken && `${broken}. `}No frontend is ready. Purchases wait.`};
}

/** "catalog-3 joins the catalog, and votes when it has the log. A majority is 2 of 3." */
function memberChange({processes}: Moment, group: Group): string | undefined {
    const changing = withRole(processes, group).filter(process => process.standing), {voters} = standingOf(processes, group);
    const process = changing.find(one => one.standing === 'joining') ?? changing[0];
    if (!process) return undefined;
    const votes = process[group]?.voter;
    const what = process.standing === 'joining'
        ? votes ? 'has the log, and votes now' : 'is new: it copies the log, and has no vote yet'
        : votes ? 'retires, and votes until the others can do without it' : 'has retired, and votes no more';
    return `${process.name} ${what}. A majority is ${majorityOf(voters)} of ${voters}.`;
}

/** "frontend-0 reaches catalog-1 only through order-2". Each direction has its own detour; this names the first. */
function cutLinks(processes: Process[], detours: Detour[]): string {
    const cuts = cutsOf(processes), name = (number: number) => processes[number]!.name;
    if (cuts.length !== 1) return cuts.length === 0 ? '' : `${cuts.length} links are cut`;
    const [one, other] = cuts[0]!, detour = (start: number, end: number) => detours.find(([from, , to]) => from === start && to === end);
    const [from, via, to] = (detour(one, other) ?? detour(other, one) ?? []).map(name);
    return via ? `${from} reaches ${to} only through ${via}` : `The link between ${name(one)} and ${name(other)} is cut`;
}

function presentOf(moment: Moment, detours: Detour[], is_damaged: boolean): Sentence {
    const {purchases: {waiting_ms}, processes, resting, request} = moment;
    const catalog = standingOf(processes, 'catalog'), orders = standingOf(processes, 'order');
    const broken = faults(processes.filter(exists)) || cutLinks(processes, detours);
    const stopped = obstacle(processes, catalog, orders, broken);
    if (stopped) return stopped;
    const leader = catalog.leader!.name, noticeable_ms = 500;
    const waits = waiting_ms > noticeable_ms ? `A customer has waited for ${milliseconds(waiting_ms)}.` : '';
    if (catalog.believer)
        return {tone: 'warn', text: `${leader} leads a majority. ${catalog.believer.name} still believes that it leads, but can sell nothing.`};
    const refusing = groups.find(group => moment.member_changes?.[group]?.state === 'refused');
    if (refusing) return {tone: 'warn', text: `${broken && `${broken}. `}The leader of ${groupNames[refusing]} puts off a change of its members.`};
    if (broken) {
        const least = [catalog, orders].find(({together, voters}) => together.length < voters);
        const sells = least ? `${least.together.length} of ${least.voters} are a majority, so the shop sells.` : 'The shop sells.';
        return {tone: 'warn', text: `${broken}. ${waits || sells}`};
    }
    const change = memberChange(moment, 'catalog') ?? memberChange(moment, 'order');
    if (change) return {tone: 'warn', text: change};
    const behind = processes.filter(process => exists(process) && !process.ready).map(process => process.name);
    if (behind.length > 0) return {tone: 'warn', text: `${listed(behind.slice(0, 3))} ${behind.length > 1 ? 'catch' : 'catches'} up. ${waits || 'The shop sells.'}`};
    if (waits) return {tone: 'warn', text: waits};
    if (moment.no_invalidation) return {tone: 'warn', text: 'Invalidation is off, so caches keep outdated answers. Starting a lesson switches it on.'};
    if (resting && request?.kind === 'buy' && request.status === 0)
        return {tone: 'warn', text: 'A customer has no answer, and does not know whether the book is bought.'};
    if (moment.not_whole) return {tone: 'warn', text: 'The shop sells, but not every replica is known to vote yet.'};
    return {tone: 'good', text: `${is_damaged ? 'Now' : 'All is well:'} ${leader} leads the catalog, and ${resting ? 'the customers are stopped' : 'the shop sells'}.`};
}

/** Describes the damage counted so far, such as lost purchases, and the shop's present state. */
export function sentenceOf(moment: Moment, detours: Detour[]): Sentence {
    if (!moment.purchases.checked) return {tone: 'warn', text: 'The shop opens.'};
    const {lost, stale = 0, double = 0, extra} = moment.purchases.checked;
    const damage = [
        lost > 0 && counted(lost, 'lost purchase'),
        stale > 0 && counted(stale, 'stale read'),
        double > 0 && counted(double, 'double order'),
        extra > 0 && `${count(extra)} sold without an order`,
    ].filter(text => text !== false);
    const present = presentOf(moment, detours, damage.length > 0);
    return damage.length === 0 ? present : {tone: 'bad', text: `Damage: ${listed(damage)}. ${present.text}`};
}
