/** What the shop's source knows about an ISBN. Look-ups run one after the other, and nothing else waits for them. */
import type {Book} from '../../common/api';
import {Refusal} from '../../common/request';
import {signal, stored} from '../../common/signal';
import {staff_request} from '../base/session';

export const detail_names = ['title', 'authors', 'publisher', 'published', 'description', 'cover'] as const;
export type Details = Partial<Pick<Book, typeof detail_names[number]>> & {incomplete?: boolean};
type Failure = 'unknown' | 'failed' | 'no_source';
export interface Lookup { details?: Details; state?: Failure | 'asking' }

/** The shop gives up after eight seconds. After a failure that took longer than `silence_ms`, the look-ups that wait fail, too. */
const timeout_ms = 9500, silence_ms = 5000;
const kept_max = 500;

/** Outlives a reload, so that the source is not asked twice. */
const found = stored<[isbn: string, details: Details][]>('office-lookups', [], Array.isArray, 'sessionStorage');
const states = signal<Record<string, Lookup['state']>>({});
let last: Promise<unknown> = Promise.resolve(), silent_at = 0;

export const details_of = (isbn: string): Details | undefined => found.value.find(([one]) => one === isbn)?.[1];

export function useLookups(): (isbn: string) => Lookup {
    found.use();
    const all = states.use();
    return isbn => ({details: details_of(isbn), state: all[isbn]});
}

function failure_of(failure: unknown): Failure {
    if (!(failure instanceof Refusal)) return 'failed';
    return failure.problem.type.endsWith(':unknown-isbn') ? 'unknown' : failure.status === 501 ? 'no_source' : 'failed';
}

async function ask(isbn: string): Promise<Failure | undefined> {
    const began = Date.now();
    try {
        const details = await staff_request<Details>('v1/book-lookups', {method: 'POST', body: {isbn}, timeout_ms});
        found.value = [...found.value.filter(([one]) => one !== isbn).slice(1 - kept_max), [isbn, details]];
        return undefined;
    } catch (failure) {
        if (Date.now() - began > silence_ms) silent_at = Date.now();
        return failure_of(failure);
    }
}

/** Asks only once for an ISBN, unless a person wants it `again`. */
export function look_up(isbn: string, again = false): void {
    const state = states.value[isbn], details = details_of(isbn), since = Date.now();
    if (state === 'asking' || (again ? details && !details.incomplete : details ?? state)) return;
    states.value = {...states.value, [isbn]: 'asking'};
    last = last.then(async () => {
        const failure = silent_at > since ? 'failed' : await ask(isbn);
        states.value = {...states.value, [isbn]: failure};
    });
}

export function repeat_failed_lookups(): void {
    for (const [isbn, state] of Object.entries(states.value)) if (state === 'failed') look_up(isbn, true);
}
