/** Changes of stock and prices, each made once. A change keeps its key until the shop itself has answered. The state is
 *  here and not in the form, because a search may remove the form and bring it back. */
import type {Book} from '../common/api';
import {Refusal, backOff, pause, random_key, request} from '../common/request';
import {decimals, retention_ms} from '../common/settings';
import {signal} from '../common/signal';
import {parse_copies, parse_price} from './numbers';

/** The form of one book. */
export interface Form {
    copies: string;
    price: string;
    /** The change that was sent and has no answer yet. The fields cannot be edited meanwhile. */
    sent?: {key: string; since: number};
    busy?: boolean;
    saved?: Book;
    problem?: string;
}

const attempts_max = 5;
const empty: Form = {copies: '', price: ''};
const forms = signal<Record<number, Form>>({});

export const useForm = (id: number) => forms.use()[id] ?? empty;

export function set_form(id: number, form: Form) {
    forms.value = {...forms.value, [id]: form};
}

/** Sends what was typed, or repeats the change that has no answer. Does nothing while a request is under way. */
export async function save(id: number, credential: Record<string, string>) {
    const {copies, price, sent, busy} = forms.value[id] ?? empty;
    if (busy || !(copies + price).trim()) return;
    if (sent && Date.now() - sent.since >= retention_ms)
        return set_form(id, {...empty, problem: 'The shop no longer knows this change. Reload the page and check the book.'});
    let body;
    try {
        body = {...copies.trim() && {delta: parse_copies(copies)}, ...price.trim() && {cost: parse_price(price, decimals)}};
    } catch (failure) {
        return set_form(id, {copies, price, problem: (failure as Error).message});
    }
    const sending = {copies, price, sent: sent ?? {key: random_key(), since: Date.now()}};
    set_form(id, {...sending, busy: true});
    const headers = {'Idempotency-Key': sending.sent.key, ...credential};
    for (let attempt = 1; ; ++attempt) {
        try {
            const saved = await request<Book>(`v1/books/${id}`, {method: 'PATCH', headers, body});
            if (saved.id !== id) throw new Error('The answer is not from the shop.');
            return set_form(id, {...empty, saved});
        } catch (failure) {
            const refused = failure instanceof Refusal && !failure.temporary;
            if (refused && (failure.decided || (!sent && attempt === 1))) return set_form(id, {copies, price, problem: failure.message});
            if (refused || attempt === attempts_max) {
                const reason = failure instanceof Refusal ? failure.message : 'The shop has not answered.';
                return set_form(id, {...sending, problem: `${reason} The change may have been made. Press Save again; it is made only once.`});
            }
        }
        await pause(backOff(attempt - 1));
    }
}
