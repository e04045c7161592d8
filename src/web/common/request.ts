/** A request to the server that served this page. Paths are relative to the page, as in v1/books: a proxy may add a prefix. */
import type {Problem} from './api';

const own_type = 'urn:bookstored:';

/** The server answered with a problem document. An error page of a proxy is not a Refusal. */
export class Refusal extends Error {
    constructor(readonly problem: Problem) {
        super(problem.detail);
    }
    get status() { return this.problem.status; }
    /** Another attempt, perhaps at another server, may succeed. */
    get temporary() { return this.status >= 500 || this.status === 408 || this.status === 429; }
    /** The server has looked at the Idempotency-Key, so no earlier attempt with that key has changed anything. Other refusals,
     *  such as 400, 401 and a 503 of any type, concern only this attempt. */
    get decided() { return !this.temporary && this.problem.type.startsWith(own_type); }
}

async function problem_in(response: Response) {
    if (!response.headers.get('Content-Type')?.startsWith('application/problem+json')) return null;
    const problem = await response.json() as Problem;
    const is_own = problem.type === 'about:blank' || String(problem.type).startsWith(own_type);
    return is_own && problem.status === response.status && typeof problem.detail === 'string' ? problem : null;
}

export interface Options {
    method?: string;
    headers?: Record<string, string>;
    body?: unknown; ///< a Blob is sent as it is, anything else as JSON
    signal?: AbortSignal | null;
    timeout_ms?: number;
    read?: (response: Response) => Promise<unknown>; ///< replaces the reading of a successful answer as JSON
    also_read?: number; ///< a further status that counts as success
}

/** The JSON of a successful answer, if it has a body. Throws Refusal, or another error when no answer came from the server itself. */
export async function request<T>(path: string, {method = 'GET', headers = {}, body, signal, timeout_ms = 8000, read, also_read}: Options = {}): Promise<T> {
    const ended = new AbortController();
    const end = () => ended.abort();
    const timer = setTimeout(end, timeout_ms);
    signal?.addEventListener('abort', end);
    const is_file = body instanceof Blob;
    try {
        const response = await fetch(path, {
            method,
            headers: body === undefined ? headers : {'Content-Type': is_file ? 'application/octet-stream' : 'application/json', ...headers},
            body: body === undefined || is_file ? body : JSON.stringify(body),
            signal: ended.signal,
        });
        if (response.status === 204 && method === 'DELETE') return undefined as T;
        if (response.ok || response.status === also_read) return await (read ? read(response) : response.json()) as T;
        const problem = await problem_in(response);
        throw problem ? new Refusal(problem) : new Error(`A proxy answered with status ${response.status}.`);
    } finally {
        clearTimeout(timer);
        signal?.removeEventListener('abort', end);
    }
}

/** The order or checkout with this Idempotency-Key. */
export async function request_keyed<T extends {key?: string}>(path: string, key: string, options: Options) {
    const answer = await request<T>(path, {...options, headers: {'Idempotency-Key': key}});
    if (answer.key !== key) throw new Error('This answer is not from the shop.');
    return answer;
}

/** An Idempotency-Key of 128 random bits. crypto.randomUUID() exists only on pages that came over TLS. */
export function random_key() {
    return Array.from(crypto.getRandomValues(new Uint8Array(16)), byte => byte.toString(16).padStart(2, '0')).join('');
}

/** Resolves after the time, or as soon as `signal` is aborted. */
export function pause(ms: number, signal?: AbortSignal): Promise<void> {
    return new Promise(resolve => {
        const timer = setTimeout(resolve, ms);
        signal?.addEventListener('abort', () => { clearTimeout(timer); resolve(); }, {once: true});
    });
}

/** Pauses between attempts: 0.25 s at first, then twice as long each time, 4 s at most. */
export const backOff = (attempt: number) => Math.min(250 * 2 ** attempt, 4000) * (0.75 + Math.random() / 2);

/** Calls `attempt` until it returns. Throws only a Refusal that `is_final`; calls `failed` after every other failure. */
export async function repeat<T>(attempt: (failures: number) => Promise<T>, is_final: (refusal: Refusal) => boolean, failed?: () => void) {
    for (let failures = 0; ; ++failures) {
        try {
            return await attempt(failures);
        } catch (failure) {
            if (failure instanceof Refusal && is_final(failure)) throw failure;
        }
        failed?.();
        await pause(backOff(failures));
    }
}

/** A change that its caller has stored with an Idempotency-Key. */
export interface Sending<T> {
    /** One attempt with that key. */
    send: (failures: number) => Promise<T>;
    /** From this time on the shop may have forgotten the key, so another attempt could make the change again. */
    until: number;
    /** Before a reload, or by another tab. */
    sent_before?: boolean;
    /** `is_open`: this attempt or an earlier one may have made the change. */
    is_final: (refusal: Refusal, is_open: boolean) => boolean;
    /** Each attempt waits for this. */
    ready?: () => Promise<void>;
    failed?: () => void;
}

/** With neither `answer` nor `refusal`, the time was up. `is_open`: the change may have been made. */
export interface Sent<T> { answer?: T; refusal?: Refusal; is_open: boolean }

/** Repeats a change until the shop itself answers, so that it is made at most once. */
export function send_once<T>({send, until, sent_before = false, is_final, ready, failed}: Sending<T>): Promise<Sent<T>> {
    const is_open = (refusal: Refusal) => refusal.status >= 500 || (sent_before && !refusal.decided);
    return repeat<Sent<T>>(async failures => {
        if (ready) await ready();
        sent_before ||= failures > 0;
        return Date.now() >= until ? {is_open: true} : {answer: await send(failures), is_open: false};
    }, refusal => is_final(refusal, is_open(refusal)), failed).catch((refusal: Refusal) => ({refusal, is_open: is_open(refusal)}));
}
