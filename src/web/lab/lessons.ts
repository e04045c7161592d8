/** The guided lessons. Their steps give commands to the real cluster, and their texts report what has happened. */
import {Interrupted, type Control, type Ended} from './control';
import {flowOf, rowsOf, type Flow, type Row} from './flow';
import {exists, groups, withRole, type Message, type Moment, type Process} from './recording';
import {agreedStock, count, isDisturbed, milliseconds, needsHealing, preciseMilliseconds, standingOf} from './situation';

export const glossary = {
    cache: 'a frontend’s memory of recent answers',
    lease: 'the leader’s permission to use the cache for a short time',
    leader: 'the one catalog server that decides; the others follow it',
    log: 'a server’s numbered list of all changes; a “note” is bookkeeping',
    majority: 'more than half of the servers, so only one side can have it',
    committed: 'stored by a majority, and therefore final',
    term: 'the number of a leader’s time in office; each election raises it',
    detour: 'the way through a third process, which passes messages on',
    invalidation: 'the leader’s order to drop an answer from a cache',
    stale: 'older than a change that was confirmed before the read began',
    recovery: 'one replica is declared the whole group, whatever it lacks; terms and order numbers then jump ahead',
    key: 'a name that the customer makes up for one purchase',
    repeat: 'the same purchase, sent again during the wait; this entry sells nothing',
};

/** The text of a step with the words that it needs, and what the page shows: a flow, a message, or the cluster at some time. */
export interface Outcome {text: string; words?: (keyof typeof glossary)[]; flow?: Flow; message?: Message; at_us?: number}

export interface Lesson {
    title: string;
    question: string;
    choices: string[];
    right: number; ///< of the choices
    fails_first?: boolean; ///< the question is about a first run without a safeguard
    needs?: {catalog?: number; order?: number; frontend?: number}; ///< exactly so many servers, at least so many frontends
    steps: string[]; ///< the labels of their buttons
    /** One outcome for each step. */
    run: (lab: Control) => AsyncGenerator<Outcome, void>;
}

/** A step that has been taken: when it began, and what it has shown. */
export interface Taken {began_us: number; outcome: Outcome}

/** A lesson that is under way, in the cluster or in a recording. */
export interface Course {
    /** Returns the time at which the lesson can begin. */
    begin: () => Promise<number>;
    /** Takes a step, and returns all so far. `repeats` is called if the lesson must begin again for that. */
    next: (repeats?: () => void) => Promise<Taken[]>;
}

const copies = 10; ///< of the book, when a lesson begins

const named = ({processes}: Moment, role: string) => withRole(processes, role);
const leaderOf = (moment: Moment) => standingOf(moment.processes, 'catalog').leader;
const rowsIn = (lab: Control, request: Ended) => rowsOf(lab.recording, request.began_us, request.ended_us);
const took = (rows: Row[], lab: Control) => preciseMilliseconds((answerIn(rows, lab).at_us - rows[0]!.at_us) / 1000);
const answerIn = (rows: Row[], lab: Control) => rows.filter(row => row.to === lab.recording.customers).at(-1) ?? rows.at(-1)!;
const toldIn = (rows: Row[], lab: Control) => answerIn(rows, lab).message![6]!;
const detoursAt = (lab: Control, moment: Moment) => lab.recording.detours(moment.time_ms * 1000);

/** Until the catalog servers agree on this stock. A lower one interrupts the lesson. */
async function settled(lab: Control, stock: number) {
    const moment = await lab.until(now => (agreedStock(now) ?? Infinity) <= stock && now.purchases.checked?.bought === now.purchases.confirmed && now);
    lab.expectStock(stock);
    return {stock, leader: leaderOf(moment)!, at_us: moment.time_ms * 1000};
}

/** Waits until every process serves, and gives the book its copies. */
async function stockUp(lab: Control) {
    const serves = (process: Process) => process.ready && !process.standing && (process.catalog?.voter ?? true) && (process.order?.voter ?? true);
    const calm = (moment: Moment) => moment.processes.filter(exists).every(serves) && moment.purchases.waiting_ms === 0 && detoursAt(lab, moment).length === 0;
    await lab.until(calm);
    await lab.send(`stock ${copies}`);
    await lab.until(moment => leaderOf(moment)?.stock === copies && calm(moment));
    await settled(lab, copies);
}

/** Repairs every fault, restores every safeguard, stops the customers, and stocks the book. */
async function prepare(lab: Control) {
    await lab.until(moment => moment.purchases.checked && !moment.recovering);
    if (!lab.now.resting) await lab.command('stop customers');
    if (needsHealing(lab.now.processes)) await lab.command('heal');
    for (const process of lab.now.processes.filter(exists)) {
        if (isDisturbed(process)) await lab.command(`resume ${process.name}`);
        if (!process.running) await lab.command(`restart ${process.name}`);
    }
    if (lab.now.no_invalidation) await lab.command('invalidation on');
    await stockUp(lab);
    if (!lab.now.damage_allowed) return;
    await lab.command('reset counts');
    await lab.until(moment => !moment.damage_allowed);
}

/**
 * The lesson in the live cluster. On a slow computer a lease may run out between two steps, or a leader change. A step then finds
 * something else than it expects, and throws. The course repairs the cluster, and takes all steps so far again, without pauses.
 * It gives up if somebody else changes the cluster after the first repair, because it would undo their work.
 */
export function liveCourse(lab: Control, lesson: Lesson, attempts_max = 5): Course {
    const now_us = () => lab.now.time_ms * 1000;
    let steps = lesson.run(lab), taken: Taken[] = [];
    const take = async () => {
        const began_us = now_us(), outcome = (await steps.next()).value!;
        taken = [...taken, {began_us, outcome: outcome.flow ? {...outcome, flow: {...outcome.flow, at_us: now_us()}} : outcome}];
    };
    const persist = async (wanted: number, repeats?: () => void) => {
        for (let attempt = 1; ; ++attempt) {
            try {
                if (wanted === 0) lab.watch();
                if (wanted === 0 || attempt > 1) await prepare(lab);
                while (taken.length < wanted) await take();
                return taken;
            } catch (failure) {
                if (attempt === attempts_max || lab.signal.aborted) throw failure;
                if (failure instanceof Interrupted && (wanted > 0 || !lab.interruption())) throw failure;
                console.info(`${lesson.title}, step ${taken.length + 1}: ${String(failure)}`);
                repeats?.();
                steps = lesson.run(lab);
                taken = [];
            }
        }
    };
    return {begin: () => persist(0).then(now_us), next: repeats => persist(taken.length + 1, repeats)};
}

/** The messages of a lookup that has shown the book. A frontend refuses while it has no lease. */
async function lookUp(lab: Control, frontend: string) {
    for (;;) {
        const request = await lab.send(`lookup ${frontend}`);
        if (request.status !== 200) continue;
        const rows = rowsIn(lab, request);
        lab.checkLookup(toldIn(rows, lab).stock!);
        return rows;
    }
}

/** The counts of a check that has begun after this call. */
async function nextCounts(lab: Control) {
    const checkAfter = (after_ms: number) => lab.until(moment => moment.time_ms - moment.purchases.checked!.age_ms > after_ms + 2 && moment);
    return (await checkAfter((await checkAfter(lab.now.time_ms)).time_ms)).purchases.checked!;
}

/** Throws unless the next check finds damage of this kind exactly if that is `expected`. */
async function damage(lab: Control, kind: 'lost' | 'stale' | 'double', expected: boolean) {
    const found = (await nextCounts(lab))[kind]!;
    if (found > 0 !== expected) throw new Error(`the count "${kind}" is ${found}`);
    return found;
}

async function* cachedRead(lab: Control): AsyncGenerator<Outcome, void> {
    const [seller, reader] = named(lab.now, 'frontend').map(process => process.name);
    const lookup = () => lookUp(lab, reader!);
    const miss = await lookup();
    yield {flow: flowOf(lab.recording, miss, ['cache miss']), words: ['cache'],
        text: `${reader} does not have the book in its cache. It asks a catalog server, answers “${toldIn(miss, lab).stock} in stock” after ${took(miss, lab)}, and keeps that answer.`};
    const hit = await lookup();
    yield {flow: flowOf(lab.recording, hit), words: ['lease'], text: toldIn(hit, lab).cached
        ? `${reader} answers from its cache, in ${took(hit, lab)}. The catalog hears nothing of it. A lease from the catalog’s leader allows that.`
        : `${reader} has lost its lease meanwhile, and with it its cache. So it asks the catalog again.`};
    const sale = rowsIn(lab, await lab.send(`buy ${seller}`));
    await settled(lab, copies - 1);
    yield {flow: flowOf(lab.recording, sale, ['invalidation']), words: ['leader', 'cache'],
        text: `Before it sells, the leader tells every frontend to drop the book from its cache (shaded). It writes the sale only when all have confirmed. So ${reader} cannot show the old stock.`};
    const after = await lookup();
    yield {flow: flowOf(lab.recording, after, ['cache miss']),
        text: `The old answer is gone, so ${reader} asks the catalog and shows ${toldIn(after, lab).stock} in stock. It never showed an outdated number.`};
}

async function* replicatedWrite(lab: Control): AsyncGenerator<Outcome, void> {
    const sale = rowsIn(lab, await lab.send('buy frontend-0')), {leader} = await settled(lab, copies - 1);
    yield {flow: flowOf(lab.recording, sale, ['log', 'majority']), words: ['leader', 'log', 'committed'],
        text: 'The leader adds the purchase to its log, and sends that entry to both followers. As soon as two of the three disks have it, the sale counts.'};
    const [first, second] = named(lab.now, 'catalog').filter(process => process.name !== leader.name).map(process => process.name);
    await lab.command(`pause ${first}`);
    await lab.send('buy frontend-0');
    const two = await settled(lab, copies - 2);
    yield {at_us: two.at_us, words: ['log', 'majority'],
        text: `${first} is paused, so its log lacks the second “buy”. The other two are a majority: they have sold the copy without it, and have ${two.stock} left.`};
    await lab.command(`pause ${second}`);
    await lab.command('buy frontend-0');
    const alone = await lab.until(moment => moment.processes.find(process => process.name === leader.name)!.catalog!.role !== 'leader' && moment);
    yield {at_us: alone.time_ms * 1000, words: ['majority'],
        text: `One of three is no majority. ${leader.name} hears nobody and stops leading. The customer waits, and the stock stays at ${two.stock}.`};
    await lab.command(`resume ${first}`);
    await lab.command(`resume ${second}`);
    await lab.answer();
    const all = await settled(lab, copies - 3);
    yield {at_us: all.at_us, text: `The waiting purchase is made. All three have the same log again, and so the same stock: ${all.stock}.`};
}

/** Takes the leader `old` away with `command`, and waits for the vote that elects the next one. */
async function replaceLeader(lab: Control, command: 'kill' | 'pause', old: Process) {
    const began_us = await lab.command(`${command} ${old.name}`);
    const leader = await lab.until(moment => leaderOf(moment)?.name !== old.name && leaderOf(moment));
    const vote = lab.recording.between('messages', began_us, lab.now.time_ms * 1000).filter(([, , to, , , , contents]) =>
        contents?.is === 'vote' && contents.group === 'catalog' && !contents.pre && lab.recording.name(to) === leader.name).at(-1)!;
    return {leader, vote, time: milliseconds((vote[0] - began_us) / 1000)};
}

async function* crash(lab: Control): AsyncGenerator<Outcome, void> {
    const {leader: old} = await settled(lab, copies), number = lab.now.processes.findIndex(process => process.name === old.name);
    const since = (from_us: number) => lab.recording.between('messages', from_us, lab.now.time_ms * 1000);
    const killed = await replaceLeader(lab, 'kill', old);
    yield {message: killed.vote, words: ['leader', 'term'],
        text: `The kernel closes the dead leader’s connections, so the followers wait for no timer. After ${killed.time}, ${killed.leader.name} has the other’s vote and its own: two of three. It leads the next term.`};
    await lab.send('buy frontend-0');
    await lab.send('buy frontend-0');
    const without = await settled(lab, copies - 2);
    yield {at_us: without.at_us, words: ['log'], text: `The two have ${without.stock} copies left. The disk of ${old.name} lacks the new entries, and still says ${old.stock}.`};
    const restarted_us = await lab.command(`restart ${old.name}`);
    const all = await settled(lab, copies - 2);
    const sent = since(restarted_us).find(([, , to, , , , contents]) => to === number && contents?.entries?.some(([, word]) => word === 'buy'));
    yield {message: sent, at_us: all.at_us, words: ['log', 'term'],
        text: `${old.name} is back with its old log and stock, and serves nobody yet. The leader finds where that log ends, and sends ${sent ? `entries ${count(sent[6]!.first!)} to ${count(sent[6]!.last!)}: only what is missing` : 'what is missing'}.`};
    yield {at_us: all.at_us, text: `${old.name} has applied the entries. It follows ${all.leader.name}, and all three have ${all.stock} in stock.`};
    const paused = await replaceLeader(lab, 'pause', all.leader);
    await lab.command(`resume ${all.leader.name}`);
    await settled(lab, copies - 2);
    yield {message: paused.vote, words: ['leader', 'term'],
        text: `A paused leader keeps its connections open, like one whose host has lost power. The followers notice only silence, and wait for their election timers: ${paused.time}, against ${killed.time} after the kill. ${all.leader.name} then resumes, and follows ${paused.leader.name}.`};
}

async function* splitLeader(lab: Control): AsyncGenerator<Outcome, void> {
    const sent_us = await lab.command('buy frontend-0 split-leader');
    const lost = await lab.until(moment => moment.processes.some(process => process.split_off)
        && lab.recording.between('messages', sent_us, moment.time_ms * 1000).find(([, , , , , delay_ms, contents]) => delay_ms < 0 && contents?.entries));
    const old = lab.recording.name(lost[1]), index = count(lost[6]!.last!);
    yield {message: lost, words: ['log', 'committed'],
        text: `The network splits just as ${old} sends the purchase, entry ${index}. ${old} still believes that it leads. But only its own disk has the entry, so it must not answer.`};
    const request = await lab.answer(), majority = await settled(lab, copies - 1);
    const {last, terms} = majority.leader.catalog!;
    const repeats = terms.some((term, place) => lab.recording.word('catalog', last - terms.length + 1 + place, term) === 'repeat');
    yield {at_us: majority.at_us, words: repeats ? ['committed', 'repeat'] : ['committed', 'term'],
        text: `The old leader is alone: its red entry ${index} was never committed, so it has sold nothing. The other two are a majority. They elect ${majority.leader.name}, which sells the book after ${milliseconds((request.ended_us - request.began_us) / 1000)}.`};
    await lab.command('heal');
    const all = await settled(lab, copies - 1);
    yield {at_us: all.at_us, words: ['term'], text: `${old} learns of the higher term, and replaces its entry ${index} by the leader’s. One copy was sold: all three have ${all.stock} in stock.`};
}

async function* cutLink(lab: Control): AsyncGenerator<Outcome, void> {
    const {recording} = lab, leader = (await settled(lab, copies)).leader.name, frontend = 'frontend-0';
    const cut_us = await lab.command(`cut ${frontend} ${leader}`);
    const leaseMessage = (wanted: (message: Message) => boolean) => lab.until(moment => {
        const found = recording.between('messages', cut_us, moment.time_ms * 1000).find(message => recording.kind(message) === 'lease' && wanted(message));
        if (!found && (leaderOf(moment)?.name ?? leader) !== leader) throw new Error('the catalog has another leader');
        return found;
    });
    const isDetouredGrant = ([, , to, , , , contents]: Message) => contents?.is === 'lease' && Boolean(contents.detour) && recording.name(to) === frontend;
    const isLostRequest = ([, from, , , , delay_ms]: Message) => delay_ms < 0 && recording.name(from) === frontend;
    // If the cut hits the answer to a request, the next request may already take the detour.
    const lost = await leaseMessage(message => isLostRequest(message) || isDetouredGrant(message));
    if (!isLostRequest(lost)) throw new Error('no request for a lease was lost');
    yield {message: lost, words: ['lease'],
        text: `${frontend} asks the leader for a new lease, and the request is lost. To ${frontend}, ${leader} looks dead. But all others hear ${leader}, so no election will help.`};
    const granted = await leaseMessage(isDetouredGrant);
    yield {message: granted, words: ['detour'],
        text: `${frontend} looks for a process that still reaches ${leader}, and finds ${recording.name(granted[1])}. ${milliseconds((granted[0] - cut_us) / 1000)} after the cut, it gets its lease on this detour.`};
    await lab.until(moment => named(moment, 'frontend')[0]!.ready);
    const sale = rowsIn(lab, await lab.send(`buy ${frontend}`));
    await settled(lab, copies - 1);
    const passed = sale.find(({phase, to, message}) => phase === 'invalidation' && message![6]!.detour && recording.name(to) === frontend);
    yield {flow: flowOf(recording, sale.filter(row => row.kind !== 'replication'), ['invalidation']), words: ['cache'],
        text: `${frontend} sells a copy in ${took(sale, lab)}. The leader must first tell it to drop the book from its cache (shaded). ${passed
            ? `${recording.name(passed.from)} passes that message on, and the answer back.` : 'That message was lost, so the leader waited until the lease had run out.'}`};
    await lab.command('heal');
    const direct = await lab.until(moment => detoursAt(lab, moment).length === 0 && moment);
    yield {at_us: direct.time_ms * 1000, text: 'Both have kept trying the link. It works again, so they leave the detour.'};
}

/** Sends a purchase. Returns only its own requests and answers, with their keys, as one phase. */
const attempter = (lab: Control) => async (words: string, phase: string) => {
    const rows = rowsIn(lab, await lab.send(words))
        .filter(row => row.kind === 'purchase' && (row.message![4] !== 2 || row.to === lab.recording.customers))
        .map(row => ({...row, phase, label: row.message![4] === 0 && row.message![6]!.key ? `buy, key ${row.message![6]!.key}` : row.label}));
    // A busy shop may refuse the only attempt. The lesson would then wait for its sale for ever.
    if (toldIn(rows, lab).is !== 'bought') throw new Error('the shop has sold nothing');
    if (words.includes('lose-answer')) await nextCounts(lab); // only a check counts this sale
    return rows;
};

async function* lostAnswer(lab: Control): AsyncGenerator<Outcome, void> {
    const frontends = named(lab.now, 'frontend').map(process => process.name), attempt = attempter(lab);
    const first = await attempt(`buy ${frontends[0]} lose-answer`, 'first try'), {key} = first[0]!.message![6]!;
    const sold = await settled(lab, copies - 1);
    yield {flow: flowOf(lab.recording, first), words: ['key'],
        text: `The shop has sold a copy, and ${sold.stock} are left. But the customer hears nothing, and cannot know whether the request or the answer was lost.`};
    const second = await attempt(`repeat ${frontends.at(-1)}`, 'same key'), same = await settled(lab, copies - 1);
    yield {flow: flowOf(lab.recording, [...first, ...second], ['same key']), words: ['key'],
        text: `The first answer was lost, so the customer asks again with the key ${key}. The catalog remembers that key: it sells nothing, and names the same order #${toldIn(second, lab).order}. Still ${same.stock} copies are left.`};
    const third = await attempt(`buy ${frontends.at(-1)}`, 'new key'), another = await settled(lab, copies - 2);
    yield {flow: flowOf(lab.recording, [...second, ...third], ['new key']),
        text: `A new key is a new purchase: order #${toldIn(third, lab).order}, and ${another.stock} copies are left. Only the key tells a repetition from a second purchase.`};
}

async function* staleRead(lab: Control): AsyncGenerator<Outcome, void> {
    const [seller, reader] = named(lab.now, 'frontend').map(process => process.name);
    const send = async (words: string) => rowsIn(lab, await lab.send(words));
    await lab.command('invalidation off');
    await stockUp(lab);
    const first = await lookUp(lab, reader!);
    yield {flow: flowOf(lab.recording, first), words: ['cache', 'invalidation'],
        text: `All processes have restarted without invalidation. ${reader} asks the catalog, answers “${toldIn(first, lab).stock} in stock”, and keeps that answer in its cache.`};
    const sale = await send(`buy ${seller}`), sold = await settled(lab, copies - 1);
    yield {flow: flowOf(lab.recording, sale), text: `${seller} sells a copy, and ${sold.stock} are left. Look for a message to ${reader}: there is none.`};
    const old = await lookUp(lab, reader!), stale = await damage(lab, 'stale', true);
    const phased = (rows: Row[], phase: string) => rows.map(row => ({...row, phase}));
    const withCustomer = (rows: Row[]) => rows.filter(row => [row.from, row.to].includes(lab.recording.customers));
    yield {flow: flowOf(lab.recording, [...phased(first, 'first read'), ...phased(withCustomer(sale), 'sale'), ...phased(old, 'stale read')], ['stale read']), words: ['stale'],
        text: `The sale was confirmed before this read began. Yet ${reader} shows ${toldIn(old, lab).stock} in stock, from its cache. The count “stale” is ${stale}.`};
    await prepare(lab);
    await lookUp(lab, reader!);
    const safe = await send(`buy ${seller}`);
    await settled(lab, copies - 1);
    if (!safe.some(row => row.phase === 'invalidation' && lab.recording.name(row.to) === reader)) throw new Error(`${reader} had no lease`);
    yield {flow: flowOf(lab.recording, safe, ['invalidation']), words: ['invalidation'],
        text: `Invalidation is on, the counts begin at 0, and ${reader} has cached “${copies} in stock” again. This time the leader tells it to drop the book (shaded) before it sells.`};
    const fresh = await lookUp(lab, reader!);
    yield {flow: flowOf(lab.recording, fresh, ['cache miss']),
        text: `${reader} must ask the catalog, and shows ${toldIn(fresh, lab).stock} in stock. The count “stale” is ${await damage(lab, 'stale', false)}.`};
}

async function* doubleOrder(lab: Control): AsyncGenerator<Outcome, void> {
    const attempt = attempter(lab);
    const first = await attempt('buy frontend-0 no-key lose-answer', 'first try');
    await settled(lab, copies - 1);
    yield {flow: flowOf(lab.recording, first), words: ['key'],
        text: `The customer sends no key, so the frontend makes one up. The shop sells a copy as order #${toldIn(first, lab).order}. The answer is lost, and that key with it.`};
    const second = await attempt('repeat frontend-0', 'second try'), twice = await settled(lab, copies - 2), double = await damage(lab, 'double', true);
    yield {flow: flowOf(lab.recording, [...first, ...second], ['second try']),
        text: `The frontend makes up another key, so the catalog sees another purchase: order #${toldIn(second, lab).order}. The customer wanted one copy and pays for two; ${twice.stock} are left. The count “double” is ${double}.`};
    await prepare(lab);
    const keyed = await attempt('buy frontend-0 lose-answer', 'first try');
    await settled(lab, copies - 1);
    yield {flow: flowOf(lab.recording, keyed), words: ['key'],
        text: `The book has ${copies} copies again, and the count “double” begins at 0. Now the customer chooses the key ${keyed[0]!.message![6]!.key}. The shop makes order #${toldIn(keyed, lab).order}, and the answer is lost again.`};
    const again = await attempt('repeat frontend-0', 'second try'), once = await settled(lab, copies - 1), none = await damage(lab, 'double', false);
    yield {flow: flowOf(lab.recording, [...keyed, ...again], ['second try']),
        text: `The catalog knows this key. It sells nothing, and names order #${toldIn(again, lab).order} again; ${once.stock} copies are left. The count “double” is ${none}.`};
}

/** Sells a copy while a catalog server is split off and an order server is dead. Both groups keep a copy of each sale, so both must miss it. */
async function sellWithoutTwo(lab: Control) {
    const servers = groups.map(group => {
        const all = named(lab.now, group).map(process => process.name), leader = standingOf(lab.now.processes, group).leader?.name;
        const behind = all.filter(name => name !== leader).at(-1)!;
        return {behind, others: all.filter(name => name !== behind)};
    });
    const [order, catalog] = servers.map(({behind}) => behind);
    await lab.command(`kill ${order}`);
    const all = rowsIn(lab, await lab.send('buy frontend-0', `split ${catalog}`));
    await settled(lab, copies - 1);
    const isLost = (row: Row) => (row.message?.[5] ?? 0) < 0, missed = (row: Row) => isLost(row) && row.kind === 'replication';
    const rows = all.filter(row => row.phase !== 'invalidation' && (missed(row) || !isLost(row))).map(row => missed(row) ? {...row, phase: 'missed'} : row);
    const killOthers = async () => {
        for (const name of servers.flatMap(({others}) => others)) await lab.command(`kill ${name}`);
        await lab.command('heal');
        await lab.command(`restart ${order}`);
        await lab.until(({processes}) => processes.some(({name, running}) => name === order && running));
    };
    return {catalog: catalog!, order: order!, servers, killOthers, number: toldIn(all, lab).order!, flow: flowOf(lab.recording, rows, ['missed'])};
}

async function* lostOrder(lab: Control): AsyncGenerator<Outcome, void> {
    const first = await sellWithoutTwo(lab), {catalog, order} = first;
    // A leader soon stops sending entries to a silent follower. The lesson then has no lost message to show.
    if (!first.flow.rows.some(row => row.phase === 'missed' && lab.recording.name(row.to) === catalog)) throw new Error(`nothing was sent to ${catalog}`);
    yield {flow: first.flow, words: ['majority', 'committed'],
        text: `${catalog} is split off and ${order} is down, so both miss this sale. The others are a majority, so the customer gets order #${first.number}.`};
    await first.killOthers();
    yield {at_us: lab.now.time_ms * 1000, words: ['majority'],
        text: `The four servers that know the sale are dead, and the two that missed it are back. One of three is no majority, so the shop sells nothing. Nothing is lost yet: their disks have the order.`};
    for (const name of [catalog, order]) {
        await lab.command(`recover ${name}`);
        await lab.until(moment => !moment.recovering);
    }
    const back = await settled(lab, copies), lost = await damage(lab, 'lost', true);
    yield {at_us: lab.now.time_ms * 1000, words: ['recovery'],
        text: `The operator does not wait, and declares ${catalog} and ${order} the whole shop. The others copy their data. The stock is ${back.stock} again, and order #${first.number} is gone. The count “lost” is ${lost}.`};
    yield {flow: first.flow,
        text: `This is the sale once more. Its entry never reached ${catalog}. A majority always includes a disk that has each committed entry, but one replica alone need not.`};
    await prepare(lab);
    const second = await sellWithoutTwo(lab);
    await second.killOthers();
    yield {at_us: lab.now.time_ms * 1000,
        text: `The counts begin at 0, and the same has happened: ${second.catalog} and ${second.order} have missed order #${second.number}, and the other four are dead. This time the operator waits.`};
    for (const {others} of second.servers) await lab.command(`restart ${others[0]}`);
    const kept = await settled(lab, copies - 1), none = await damage(lab, 'lost', false);
    yield {at_us: lab.now.time_ms * 1000, words: ['majority', 'log'],
        text: `Two of three are a majority again. ${second.catalog} cannot win with its shorter log, so ${kept.leader.name} leads and sends it the sale. Both have ${kept.stock} in stock. The count “lost” is ${none}.`};
}

export const lessons: Lesson[] = [
    {
        title: 'A cached read',
        question: `One frontend has cached “${copies} in stock”. Somebody buys a copy at another frontend. What does the first one show next?`,
        choices: [`${copies}, for a while`, `${copies - 1}, at once`], right: 1, needs: {frontend: 2},
        steps: ['Look the book up', 'Look it up again', 'Buy at the other frontend', 'Look it up once more'], run: cachedRead,
    },
    {
        title: 'A write on every replica',
        question: 'Three catalog servers each keep the whole stock. How many must have stored a sale before the customer gets an answer?',
        choices: ['One', 'Two', 'All three'], right: 1, needs: {catalog: 3},
        steps: ['Buy a copy', 'Pause a follower, and buy', 'Pause the other, and buy', 'Resume both'], run: replicatedWrite,
    },
    {
        title: 'A crash and the return',
        question: 'The catalog’s leader crashes, and the shop sells on. How does that server get up to date when it returns?',
        choices: ['It gets the changes that it missed', 'It copies all data', 'It leads again with its old data'], right: 0, needs: {catalog: 3},
        steps: ['Kill the leader', 'Buy two copies', 'Restart it', 'See the result', 'Compare: pause the leader'], run: crash,
    },
    {
        title: 'A leader on the smaller side',
        question: 'The network splits in the middle of a purchase, and the leader is alone on its side. Which side sells the book?',
        choices: ['Both', 'The leader’s', 'The other one'], right: 2, needs: {catalog: 3},
        steps: ['Buy, and split the network', 'Wait for the other side', 'Heal the network'], run: splitLeader,
    },
    {
        title: 'One cut link',
        question: 'Only the link between one frontend and the catalog’s leader is cut. What happens to the customers of that frontend?',
        choices: ['They cannot buy until it is mended', 'They wait a moment, and then buy', 'They wait for a new leader'], right: 1,
        steps: ['Cut the link', 'Wait for another way', 'Buy at that frontend', 'Heal the network'], run: cutLink,
    },
    {
        title: 'A lost answer',
        question: 'A purchase succeeds, but its answer is lost. The customer sends the same request again. How many copies are sold?',
        choices: ['None', 'One', 'Two'], right: 1,
        steps: ['Buy, and lose the answer', 'Repeat with the same key', 'Buy with a new key'], run: lostAnswer,
    },
    {
        title: 'A stale read',
        question: `Invalidation is switched off. One frontend has cached “${copies} in stock”, and somebody buys a copy at another. What does the first one show next?`,
        choices: [`${copies}`, `${copies - 1}`, 'An error'], right: 0, fails_first: true, needs: {frontend: 2},
        steps: ['Switch it off, and look the book up', 'Buy at the other frontend', 'Look it up again', 'Repeat with invalidation', 'Look it up again'], run: staleRead,
    },
    {
        title: 'A double order',
        question: 'A customer buys without a key, gets no answer, and tries again. The first try had succeeded. How many copies are sold?',
        choices: ['None', 'One', 'Two'], right: 2, fails_first: true,
        steps: ['Buy, and lose the answer', 'Try again', 'Repeat with a key', 'Try again'], run: doubleOrder,
    },
    {
        title: 'A lost order',
        question: 'Two of three servers die after a sale that the third has missed. The operator forces the third to continue alone. What happens to the order?',
        choices: ['It stays, as it was confirmed', 'It is lost', 'It returns with the other two'], right: 1, fails_first: true, needs: {catalog: 3, order: 3},
        steps: ['Buy while two servers are away', 'Kill the other four', 'Force the recovery', 'Find the cause', 'Repeat until the four are dead', 'Restart one of each group'],
        run: lostOrder,
    },
];

/** The reason why the cluster cannot run a lesson. */
export function lack({needs = {}}: Lesson, moment: Moment): string | undefined {
    for (const group of ['catalog', 'order'] as const)
        if (needs[group] && named(moment, group).filter(process => process.standing !== 'leaving').length !== needs[group]) return `needs exactly ${needs[group]} ${group} servers`;
    return needs.frontend && named(moment, 'frontend').length < needs.frontend ? `needs ${needs.frontend} frontends` : undefined;
}
