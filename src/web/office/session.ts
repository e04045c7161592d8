/** The staff's token, and requests with it. A change keeps its Idempotency-Key until the shop itself has answered. */
import type {Problem} from '../common/api';
import {Options, Refusal, random_key, repeat, request} from '../common/request';
import {retention_ms} from '../common/settings';
import {signal, stored} from '../common/signal';

/** null: not signed in. Empty: the shop needs no token. */
export const token = stored<string | null>('office-token', null, value => typeof value === 'string', 'sessionStorage');
/** The number of requests that have failed and are being repeated. */
export const repeating = signal(0);

const after_sign_in: (() => void)[] = [];
const credential = (secret: string | null): Record<string, string> => secret ? {Authorization: `Bearer ${secret}`} : {};

/** Throws unless the shop accepts the token. */
export async function sign_in(secret: string) {
    await request('v1/books?listed=false&limit=1', {headers: credential(secret)});
    token.value = secret;
    after_sign_in.splice(0).forEach(resume => resume());
}

/** One attempt. Signs out when the shop no longer accepts the token. */
export async function staff_request<T>(path: string, options: Options = {}): Promise<T> {
    const secret = token.value;
    try {
        return await request<T>(path, {...options, headers: {...credential(secret), ...options.headers}});
    } catch (failure) {
        if (failure instanceof Refusal && failure.status === 401 && token.value === secret) token.value = null;
        throw failure;
    }
}

/** Repeats `attempt` until it succeeds or the shop refuses it for good. Waits while nobody is signed in. */
export function persist<T>(attempt: (failures: number) => Promise<T>): Promise<T> {
    let failures = 0;
    const signed_in = async () => {
        if (token.value === null) await new Promise<void>(resume => after_sign_in.push(resume));
        return attempt(failures);
    };
    return repeat(signed_in, ({temporary, status}) => !temporary && status !== 401, () => { if (++failures === 1) ++repeating.value; })
        .finally(() => { if (failures > 0) --repeating.value; });
}

export interface Change {
    method: 'POST' | 'PATCH' | 'DELETE';
    path: string;
    body?: object;
    version?: number; ///< for If-Match
}

/** An Idempotency-Key and the time of its first use. */
export interface Key { key: string; since: number }
export const new_key = (): Key => ({key: random_key(), since: Date.now()});

/** `open_key`: an earlier attempt may have made the change, so the next one must use this key again. */
export type Outcome<T> = {answer: T; problem?: undefined} | {problem: Problem; open_key?: Key};

export const forgotten: Problem = {type: 'forgotten', title: '', status: 0, detail: ''};

/** Makes the change once. The shop's answer has the member `expected`, or is empty if that is null; a page of a proxy is
 *  neither. The caller stores change and key first, and calls this again with `sent_before` after a reload. */
export async function make<T extends object>({method, path, body, version}: Change, key: Key, expected: keyof T | null, sent_before = false): Promise<Outcome<T>> {
    const headers = {'Idempotency-Key': key.key, ...version !== undefined && {'If-Match': `"${version}"`}};
    let is_repetition = sent_before;
    try {
        return await persist<Outcome<T>>(async failures => {
            if (Date.now() - key.since >= retention_ms) return {problem: forgotten};
            is_repetition ||= failures > 0;
            const answer = await staff_request<T>(path, {method, headers, body, timeout_ms: 20_000});
            if (expected === null ? answer !== undefined : !(expected in answer)) throw new Error('This answer is not from the shop.');
            return {answer};
        });
    } catch (failure) {
        const {problem, decided} = failure as Refusal;
        return {problem, open_key: is_repetition && !decided ? key : undefined};
    }
}
