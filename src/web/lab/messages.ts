/** The words for messages: a label for an arrow, and the contents in full. */
import type {Contents, Message, Recording, VoteRefusal} from './recording';
import {count, listed, milliseconds} from './situation';

/** The labels for the messages of one kind. Kinds without an entry are not shown. */
export interface Look {
    kind: string; ///< also the name of its colour in lab.css
    name: string;
    parts: [request: string, answer: string, refusal: string]; ///< for messages without contents
}
export const looks: Look[] = [
    {kind: 'purchase', name: 'purchases', parts: ['purchase', 'confirmed', 'refused']},
    {kind: 'read', name: 'reads', parts: ['read', 'answer', 'refused']},
    {kind: 'invalidation', name: 'invalidations', parts: ['drop outdated answers', 'dropped', 'refused']},
    {kind: 'replication', name: 'replication', parts: ['data for a replica', 'stored', 'refused']},
    {kind: 'vote', name: 'votes', parts: ['asks for a vote', 'votes yes', 'votes no']},
    {kind: 'lease', name: 'leases', parts: ['asks for a lease', 'lease granted', 'no lease']},
    {kind: 'heartbeat', name: 'heartbeats', parts: ['heartbeat', 'heartbeat received', 'refused']},
];

/** The words in the cells of a log. */
export const entryMeanings: Record<string, string> = {
    buy: 'a purchase',
    repeat: 'a purchase with the key of an earlier entry, so it sells nothing',
    edit: 'a change of a book',
    leader: 'the first entry of a new leader',
    config: 'a change of the group',
    record: 'copied from the catalog: orders and changes of stock',
    note: 'the shop’s own bookkeeping',
};

const refusalReasons: Record<VoteRefusal['reason'], string> = {
    term: 'your term is out of date',
    log: 'my log has entries that yours lacks',
    leader: 'I still have a leader',
    voted: 'I have already voted for another in this term',
};

/** The message has no reason. The voter writes it to its log before it answers. */
function refusalReason(recording: Recording, [at_us, voter, , , , , contents]: Message): string | undefined {
    const searched_us = 2_000_000;
    for (const [, process, part, refusal] of recording.between('changes', at_us - searched_us, at_us).reverse())
        if (part === 'refusal' && process === voter && refusal.group === contents?.group && refusal.candidate === contents.candidate)
            return refusalReasons[refusal.reason];
    return undefined;
}

type Words = [label: string, contents: string];

function entriesWords(recording: Recording, {group, first, last, term, commit, entries = []}: Required<Contents>): Words {
    const words = entries.map(([of_term], place) => recording.word(group, last - entries.length + 1 + place, of_term)!);
    const range = first === last ? `entry ${count(last)}` : `entries ${count(first)} to ${count(last)}`;
    const what = first === last ? entryMeanings[words[0]!] : `${last - first >= entries.length ? '…, ' : ''}${words.join(', ')}`;
    return [`store ${range}`, `Store ${range} (${what}). I lead in term ${term}, and the entries up to ${count(commit)} are committed.`];
}

function invalidationWords({tags, index}: Required<Contents>): Words {
    const books = tags.filter(tag => tag.startsWith('item/')).map(tag => tag.slice('item/'.length));
    const what = tags.includes('all') ? 'everything' : books.length === 0 ? 'lists' : `book${books.length > 1 ? 's' : ''} ${listed(books)}`;
    return [`drop ${what}`, `I am about to write entry ${count(index)}. Drop ${what} from your cache, with all lists that it changes.`];
}

function wordsOf(recording: Recording, message: Message, c: Required<Contents>): Words | undefined {
    const more = c.more ? ` The message has ${c.more} more purchases.` : '';
    switch (c.is) {
    case 'buy': return c.key === '' ? [`buy book ${c.book}, no key`, `Buy book ${c.book}. This request has no key, so nobody can tell whether it was sent before.`]
        : [`buy${c.book ? ` book ${c.book}` : ''}`, `Buy ${c.book ? `book ${c.book}` : 'a book'}. The key ${c.key} names this purchase, in case it is sent again.${more}`];
    case 'bought': return c.before ? [`sold before: #${c.order}`, `This key has bought already, as order #${c.order}. Nothing more is sold.`]
        : [`sold: #${c.order}`, `The purchase is made, as order #${c.order}.`];
    case 'refused': return [`refused: ${c.reason.length > 40 ? 'not now' : c.reason}`, `Refused: ${c.reason.replace(/\.$/, '')}.`];
    case 'lookup': return [`book ${c.book}?`, `Show book ${c.book}${c.index ? `, from data that has at least entry ${count(c.index)}` : ''}.`];
    case 'book': return [`${count(c.stock)} in stock${c.cached ? ', from the cache' : ''}`,
        `Book ${c.book} has ${count(c.stock)} copies in stock.${c.cached ? ' This answer is from my cache.' : ''}`];
    case 'invalidate': return invalidationWords(c);
    case 'invalidated': return ['dropped', 'I have dropped those answers, and will show nothing older than that entry.'];
    case 'entries': return entriesWords(recording, c);
    case 'heartbeat': return ['heartbeat', `I still lead in term ${c.term}. The entries up to ${count(c.commit)} are committed.`];
    case 'stored': return ['stored', `My disk has your log up to entry ${count(c.index)}. My term is ${c.term}.`];
    case 'mismatch': return ['does not fit', `Refused: this does not fit my log or my term, ${c.term}. Our logs may agree up to entry ${count(c.index)}.`];
    case 'ask-vote': return [c.pre ? 'would you vote?' : 'vote for me',
        `${c.pre ? `Would you vote for me in term ${c.term}?` : `Vote for me in term ${c.term}.`} My log ends with entry ${count(c.last)}, of term ${c.last_term}.`];
    case 'vote': return [c.pre ? 'I would' : 'my vote', c.pre ? `Yes, I would vote for you in term ${c.term}.` : `You have my vote in term ${c.term}.`];
    case 'no-vote': return ['no vote', `No vote: ${refusalReason(recording, message) ?? 'the reason was not recorded'}.`];
    case 'take-over': return ['take over', 'You have my whole log. Start an election now, and take over.'];
    case 'journal': return ['journal', `Record ${c.count === 1 ? 'this entry' : `these ${c.count} entries`} of the catalog’s journal of orders and stock.`];
    case 'ask-lease': return ['lease?', 'May I go on answering from my cache?'];
    case 'lease': return ['lease', `Use your cache for ${milliseconds(c.lease_ms)}. Until then I change no book without telling you. I lead in term ${c.term}.`];
    case 'new-leader': return ['new leader', `I lead from term ${c.term} on. Ask me for your lease.`];
    default: return undefined;
    }
}

export function describeMessage(recording: Recording, message: Message): {label: string; contents: string} {
    const [, , , , part, delay_ms, contents] = message;
    const plain = looks.find(look => look.kind === recording.kind(message))?.parts[part] ?? '';
    const [label, text] = (contents && wordsOf(recording, message, contents as Required<Contents>)) ?? [plain, plain];
    const fate = delay_ms < 0 ? ' (The message is lost.)' : delay_ms > 0 ? ` (It arrives ${milliseconds(delay_ms)} later.)` : '';
    const [from, to] = contents?.detour ?? [], begins = from === recording.name(message[1]);
    const [hop, way] = !from ? ['', ''] : begins ? [`, for ${to}`, `Pass this on to ${to}: `] : [`, from ${from}`, `${from} says: `];
    return {label: label + hop + (delay_ms < 0 ? ' (lost)' : ''), contents: way + text + fate};
}
