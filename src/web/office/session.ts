/** The staff's token, and requests with it. A change keeps its Idempotency-Key until the shop itself has answered. */
import type {Problem} from '../common/api';
import {Options, Refusal, Sending, random_key, request, send_once} from '../common/request';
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

/** Waits while nobody is signed in, and counts in `repeating`. */
function send_as_staff<T>(sending: Pick<Sending<T>, 'send' | 'until' | 'sent_before'>) {
    let failures = 0;
    return send_once({
        ...sending,
        ready: async () => { if (token.value === null) await new Promise<void>(resume => after_sign_in.push(resume)); },
        is_final: ({temporary, status}) => !temporary && status !== 401,
        failed: () => { if (++failures === 1) ++repeating.value; },
    }).finally(() => { if (failures > 0) --repeating.value; });
}

/** Repeats `attempt` until it succeeds or the shop refuses it for good. */
export async function persist<T>(attempt: (failures: number) => Promise<T>): Promise<T> {
    const {answer, refusal} = await send_as_staff({send: attempt, until: Infinity});
    if (refusal) throw refusal;
    return answer as T;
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
    const {answer, refusal, is_open} = await send_as_staff({until: key.since + retention_ms, sent_before, send: async () => {
        const got = await staff_request<T>(path, {method, headers, body, timeout_ms: 20_000});
        if (expected === null ? got !== undefined : !(expected in got)) throw new Error('This answer is not from the shop.');
        return got;
    }});
    if (refusal) return {problem: refusal.problem, open_key: is_open ? key : undefined};
    return is_open ? {problem: forgotten} : {answer: answer as T};
}
