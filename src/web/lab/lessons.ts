/** The guided lessons. Their steps give commands to the real cluster, and their texts report what has happened. */
import type {Control, Ended} from './control';
import {flowOf, rowsOf, type Flow, type Row} from './flow';
import {exists, withRole, type Message, type Moment, type Process} from './recording';
import {count, isActive, isDisturbed, milliseconds, needsHealing, preciseMilliseconds, standingOf} from './situation';

export const glossary = {
    cache: 'a frontend’s memory of recent answers',
    lease: 'the leader’s permission to use the cache for a short time',
    leader: 'the one catalog server that decides; the others follow it',
    log: 'a server’s numbered list of all changes; a “note” is bookkeeping',
    majority: 'more than half of the servers, so only one side can have it',
    committed: 'stored by a majority, and therefore final',
    term: 'the number of a leader’s time in office; each election raises it',
    detour: 'the way through a third process, which passes messages on',
    key: 'a name that the customer makes up for one purchase',
};

/** The text of a step with the words that it needs, and what the page shows: a flow, a message, or the cluster at some time. */
export interface Outcome {text: string; words?: (keyof typeof glossary)[]; flow?: Flow; message?: Message; at_us?: number}

export interface Lesson {
    title: string;
    question: string;
    choices: string[];
    right: number; ///< of the choices
    needs?: {catalog?: number; frontend?: number}; ///< exactly so many catalog servers, at least so many frontends
    steps: string[]; ///< the labels of their buttons
    /** One outcome for each step. */
    run: (lab: Control) => AsyncGenerator<Outcome, void>;
}

const copies = 10; ///< of the book, when a lesson begins

const named = ({processes}: Moment, role: string) => withRole(processes, role);
const leaderOf = (moment: Moment) => standingOf(moment.processes, 'catalog').leader;
const rowsIn = (lab: Control, request: Ended) => rowsOf(lab.recording, request.began_us, request.ended_us);
const took = (rows: Row[], lab: Control) => preciseMilliseconds((answerIn(rows, lab).at_us - rows[0]!.at_us) / 1000);
const answerIn = (rows: Row[], lab: Control) => rows.filter(row => row.to === lab.recording.customers).at(-1) ?? rows.at(-1)!;
const toldIn = (rows: Row[], lab: Control) => answerIn(rows, lab).message![6]!;
const detoursAt = (lab: Control, moment: Moment) => lab.recording.detours(moment.time_ms * 1000);

/** Until the catalog servers that the leader reaches have the same log, and agree on a stock of at most `stock_max`. */
function settled(lab: Control, stock_max: number) {
    return lab.until(moment => {
        const leader = leaderOf(moment), last = leader?.catalog?.last, stock = leader?.stock;
        const reached = named(moment, 'catalog').filter(process => isActive(process) && !process.split_off);
        const agree = reached.every(process => process.ready && process.catalog?.commit === last && process.version === last && process.stock === stock);
        const counted = moment.purchases.checked?.bought === moment.purchases.confirmed;
        return stock !== undefined && stock <= stock_max && agree && counted && {stock, leader: leader!, at_us: moment.time_ms * 1000};
    });
}

/** Repairs every fault, stops the customers, and stocks the book. */
export async function prepare(lab: Control) {
    await lab.until(moment => moment.purchases.checked);
    if (!lab.now.resting) await lab.command('stop customers');
    if (needsHealing(lab.now.processes)) await lab.command('heal');
    for (const process of lab.now.processes.filter(exists)) {
        if (isDisturbed(process)) await lab.command(`resume ${process.name}`);
        if (!process.running) await lab.command(`restart ${process.name}`);
    }
    const serves = (process: Process) => process.ready && !process.standing && (process.catalog?.voter ?? true);
    await lab.until(moment => moment.processes.filter(exists).every(serves) && moment.purchases.waiting_ms === 0 && detoursAt(lab, moment).length === 0);
    await lab.send(`stock ${copies}`);
    await lab.until(moment => leaderOf(moment)?.stock === copies);
    await settled(lab, copies);
}

async function* cachedRead(lab: Control): AsyncGenerator<Outcome, void> {
    const [seller, reader] = named(lab.now, 'frontend').map(process => process.name);
    const lookup = async () => rowsIn(lab, await lab.send(`lookup ${reader}`));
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

async function* crash(lab: Control): AsyncGenerator<Outcome, void> {
    const {leader: old} = await settled(lab, copies), number = lab.now.processes.findIndex(process => process.name === old.name);
    const killed_us = await lab.command(`kill ${old.name}`);
    const leader = await lab.until(moment => leaderOf(moment)?.name !== old.name && leaderOf(moment));
    const since = (from_us: number) => lab.recording.between('messages', from_us, lab.now.time_ms * 1000);
    const vote = since(killed_us).filter(([, , to, , , , contents]) =>
        contents?.is === 'vote' && contents.group === 'catalog' && !contents.pre && lab.recording.name(to) === leader.name).at(-1)!;
    yield {message: vote, words: ['leader', 'term'],
        text: `The followers hear no leader any more, and their election timers run out. After ${milliseconds((vote[0] - killed_us) / 1000)}, ${leader.name} has the other’s vote and its own: two of three. It leads the next term.`};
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
}

async function* splitLeader(lab: Control): AsyncGenerator<Outcome, void> {
    const sent_us = await lab.command('buy frontend-0 split-leader');
    const lost = await lab.until(moment => moment.processes.some(process => process.split_off)
        && lab.recording.between('messages', sent_us, moment.time_ms * 1000).find(([, , , , , delay_ms, contents]) => delay_ms < 0 && contents?.entries));
    const old = lab.recording.name(lost[1]), index = count(lost[6]!.last!);
    yield {message: lost, words: ['log', 'committed'],
        text: `The network splits just as ${old} sends the purchase, entry ${index}. ${old} still believes that it leads. But only its own disk has the entry, so it must not answer.`};
    const request = await lab.answer(), majority = await settled(lab, copies - 1);
    yield {at_us: majority.at_us, words: ['committed', 'term'],
        text: `The old leader is alone: its red entry ${index} was never committed, so it has sold nothing. The other two are a majority. They elect ${majority.leader.name}, which sells the book after ${milliseconds((request.ended_us - request.began_us) / 1000)}.`};
    await lab.command('heal');
    const all = await settled(lab, copies - 1);
    yield {at_us: all.at_us, words: ['term'], text: `${old} learns of the higher term, and replaces its entry ${index} by the leader’s. One copy was sold: all three have ${all.stock} in stock.`};
}

async function* cutLink(lab: Control): AsyncGenerator<Outcome, void> {
    const {recording} = lab, leader = (await settled(lab, copies)).leader.name, frontend = 'frontend-0';
    const cut_us = await lab.command(`cut ${frontend} ${leader}`);
    const leaseMessage = (wanted: (message: Message) => boolean) => lab.until(moment =>
        recording.between('messages', cut_us, moment.time_ms * 1000).find(message => recording.kind(message) === 'lease' && wanted(message)));
    yield {message: await leaseMessage(([, from, , , , delay_ms]) => delay_ms < 0 && recording.name(from) === frontend), words: ['lease'],
        text: `${frontend} asks the leader for a new lease, and the request is lost. To ${frontend}, ${leader} looks dead. But all others hear ${leader}, so no election will help.`};
    const granted = await leaseMessage(([, , to, , , , contents]) => contents?.is === 'lease' && Boolean(contents.detour) && recording.name(to) === frontend);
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

async function* lostAnswer(lab: Control): AsyncGenerator<Outcome, void> {
    const frontends = named(lab.now, 'frontend').map(process => process.name);
    const attempt = async (words: string, phase: string) => rowsIn(lab, await lab.send(words))
        .filter(row => row.kind === 'purchase' && (row.message![4] !== 2 || row.to === lab.recording.customers))
        .map(row => ({...row, phase, label: row.message![4] === 0 ? `buy, key ${row.message![6]!.key}` : row.label}));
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
        steps: ['Kill the leader', 'Buy two copies', 'Restart it', 'See the result'], run: crash,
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
];

/** The reason why the cluster cannot run a lesson. */
export function lack({needs = {}}: Lesson, moment: Moment): string | undefined {
    const catalogs = named(moment, 'catalog').filter(process => process.standing !== 'leaving');
    if (needs.catalog && catalogs.length !== needs.catalog) return `needs ${needs.catalog} catalog servers`;
    return needs.frontend && named(moment, 'frontend').length < needs.frontend ? `needs ${needs.frontend} frontends` : undefined;
}
