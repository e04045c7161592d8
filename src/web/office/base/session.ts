/** The staff's token, and requests with it. A change keeps its Idempotency-Key until the shop itself has answered. */
import {useAnswer} from '../../common/answer';
import type {Problem, SignIn} from '../../common/api';
import {Options, Refusal, Sending, random_key, repeat, request, send_once} from '../../common/request';
import {retention_ms} from '../../common/settings';
import {Signal, read_storage, signal, storage_name, stored} from '../../common/signal';

/** A token from a link stays on the device, because an owner can revoke it. A token of the hosts' files ends with the tab. */
const tab_token = stored<string | null>('office-token', null, value => typeof value === 'string', 'sessionStorage');
const device_token = stored<string | null>('office-device', null, value => typeof value === 'string');
export const is_personal = (secret: string | null) => secret?.startsWith('staff_') === true;

/** null: not signed in. Empty: the shop needs no token. */
export const token: Signal<string | null> = {
    get value() { return device_token.value ?? tab_token.value; },
    set value(next) {
        device_token.value = is_personal(next) ? next : null;
        tab_token.value = is_personal(next) ? null : next;
    },
    use() {
        const of_tab = tab_token.use();
        return device_token.use() ?? of_tab;
    },
};

/** The 32-bit FNV-1a hash of `text`. */
export const checksum_of = (text: string) => [...text].reduce((hash, letter) => Math.imul(hash ^ letter.codePointAt(0)!, 16777619), 2166136261);

/** The names of the people behind this browser's latest tokens. */
const names = stored<[checksum: number, name: string][]>('office-names', [], Array.isArray);
const names_max = 20;
const note_name = (secret: string, name: string) => { names.value = [...names.value.slice(1 - names_max), [checksum_of(secret), name]]; };

/** The name of a token's owner. A token from the hosts' files has none, so it gets "/<checksum>", which is no valid name. */
const person_of = (secret: string) => names.value.find(([checksum]) => checksum === checksum_of(secret))?.[1] ?? `/${checksum_of(secret)}`;

/** The first person to sign in since the page loaded. For anybody else the page sends nothing, and main.tsx reloads it. */
let user: string | undefined;
export const is_user_signed_in = () => token.value !== null && person_of(token.value) === (user ??= person_of(token.value));

/** Like stored(), with a value for each person. Use it only after a sign-in. */
export function personal<T>(...[name, initial, valid, area = 'localStorage']: Parameters<typeof stored<T>>): Signal<T> {
    let own: Signal<T> | undefined;
    const opened = () => {
        if (own) return own;
        own = stored(`${name}:${user}`, initial, valid, area);
        const unnamed = read_storage(storage_name(name), area); // adopt the value that releases before 0.6.0 stored for everybody
        if (valid(unnamed)) own.value = unnamed;
        if (unnamed !== undefined) window[area].removeItem(storage_name(name));
        return own;
    };
    return {get value() { return opened().value; }, set value(next) { opened().value = next; }, use: () => opened().use()};
}

/** The changes of this browser that have no answer yet. */
const unanswered = stored<[key: string, person: string][]>('office-unanswered', [], Array.isArray);
/** The names of the other people who have unanswered changes in this browser. An unknown name is empty. */
export const useAbsentSenders = () => [...new Set(unanswered.use().flatMap(([, person]) => person === user ? [] : person.replace(/^\/.*/, '')))];
export const forget_own_unanswered = () => { unanswered.value = unanswered.value.filter(([, person]) => person !== user); };

/** The keys of changes that a colleague has dealt with. They are never sent again, because the colleague may have entered them anew. */
const dismissed = stored<string[]>('office-dismissed', [], Array.isArray);
const dismissed_max = 100;

export function dismiss_absent_senders() {
    dismissed.value = [...dismissed.value, ...unanswered.value.flatMap(([key, person]) => person === user ? [] : key)].slice(-dismissed_max);
    unanswered.value = unanswered.value.filter(([, person]) => person === user);
}

/** The number of requests that have failed and are being repeated. */
export const repeating = signal(0);

const after_sign_in: (() => void)[] = [];
const resume_requests = () => { if (is_user_signed_in()) after_sign_in.splice(0).forEach(resume => resume()); };
// A link may be opened in another tab.
addEventListener('storage', resume_requests);
const credential = (secret: string | null): Record<string, string> => secret ? {Authorization: `Bearer ${secret}`} : {};

/** Throws unless the shop accepts the token. */
export async function sign_in(secret: string) {
    await request('v1/books?listed=false&limit=1', {headers: credential(secret)});
    if (is_personal(secret)) note_name(secret, (await request<SignIn>('v1/sign-ins/current', {headers: credential(secret)})).name);
    token.value = secret;
    resume_requests();
}

/** The person who has this token. A token of the hosts' files has none. */
export const useSignedIn = (secret: string | null) => useAnswer<SignIn>(is_personal(secret) ? 'v1/sign-ins/current' : null, staff_request);

function revoke(secret: string | null) {
    if (is_personal(secret)) repeat(() => request('v1/sign-ins/current', {method: 'DELETE', headers: credential(secret)}), ({temporary}) => !temporary).catch(() => null);
}

interface Joining { code: string; key: string }
const joining = stored<Joining | null>('office-join', null, (value): value is Joining => value instanceof Object, 'sessionStorage');
export const is_joining = (code: string) => joining.value?.code === code;

/** Exchanges the code of a link, and signs the former person out. The code works once, so the key outlives a reload. Throws Refusal. */
export async function join(code: string) {
    if (!is_joining(code)) joining.value = {code, key: random_key()};
    const headers = {'Idempotency-Key': joining.value!.key};
    const answer = await repeat(() => request<SignIn>('v1/sign-ins', {method: 'POST', headers, body: {code}}), ({temporary}) => !temporary)
        .finally(() => { joining.value = null; });
    if (token.value !== answer.token) revoke(token.value);
    if (answer.token) note_name(answer.token, answer.name);
    token.value = answer.token ?? null;
    resume_requests();
}

/** The device forgets the token at once, also while the shop does not answer. */
export function sign_out() {
    personal('office-settings', null, value => value === null).value = null; // delete the owner's draft of the settings
    personal('office-codes', null, value => value === null, 'sessionStorage').value = null; // delete the codes of new gift cards
    revoke(token.value);
    token.value = null;
}

/** For `read` of a request that the shop answers with 202 or 204 and no body. */
export async function read_accepted({status}: Response) {
    if (status !== 202 && status !== 204) throw new Error('This answer is not from the shop.');
}

const is_signed_out = ({status, problem}: Refusal) => status === 401 || problem.type === 'urn:bookstored:signed-out';

/** One attempt. Signs out when the shop no longer accepts the token. */
export async function staff_request<T>(path: string, options: Options = {}): Promise<T> {
    const secret = token.value;
    try {
        return await request<T>(path, {...options, headers: {...credential(secret), ...options.headers}});
    } catch (failure) {
        if (failure instanceof Refusal && is_signed_out(failure) && token.value === secret) token.value = null;
        throw failure;
    }
}

/** True if the change needs an upgrade to finish first. That may take days, so do not retry the change. */
export const awaits_upgrade = ({detail}: Problem) => detail.includes('needs feature level');

/** Sends a change, pausing while the page's user is signed out. `repeating` counts the changes being retried. */
function send_as_staff<T>(sending: Pick<Sending<T>, 'send' | 'until' | 'sent_before'>) {
    let failures = 0;
    return send_once({
        ...sending,
        ready: async () => { if (!is_user_signed_in()) await new Promise<void>(resume => after_sign_in.push(resume)); },
        is_final: refusal => refusal.temporary ? awaits_upgrade(refusal.problem) : !is_signed_out(refusal),
        failed: () => { if (++failures === 1) ++repeating.value; },
    }).finally(() => { if (failures > 0) --repeating.value; });
}

/** Repeats `attempt` until it succeeds or the shop refuses it for good. */
export async function persist<T>(attempt: (failures: number) => Promise<T>): Promise<T> {
    const {answer, refusal} = await send_as_staff({send: attempt, until: Infinity});
    if (refusal) throw refusal;
    return answer as T;
}

/** The name of the till in which this browser books money. */
export const till = stored('office-till', 'main', value => typeof value === 'string');

export interface Change {
    method: 'POST' | 'PUT' | 'PATCH' | 'DELETE';
    path: string;
    body?: object;
    version?: number; ///< for If-Match; a PUT without it only creates
}

/** An Idempotency-Key and the time of its first use. */
export interface Key { key: string; since: number }
export const new_key = (): Key => ({key: random_key(), since: Date.now()});

/** The keys of this page's refused changes that may have been made nevertheless, by the change as JSON. */
const open_keys = new Map<string, Key>();
/** For a change whose key nobody stores: a new key, unless the same change has left one open. */
export const key_for = (change: Change) => open_keys.get(JSON.stringify(change)) ?? new_key();

/** `open_key`: an earlier attempt may have made the change, so the next one must use this key again. */
export type Outcome<T> = {answer: T; problem?: undefined} | {problem: Problem; open_key?: Key};

export const forgotten: Problem = {type: 'forgotten', title: '', status: 0, detail: ''};

/** Makes the change once. The shop's answer has the member `expected`, or is empty if that is null; a page of a proxy is
 *  neither. The caller stores change and key first, and calls this again with `sent_before` after a reload. */
export async function make<T extends object>(change: Change, key: Key, expected: keyof T | null, sent_before = false): Promise<Outcome<T>> {
    const {method, path, body, version} = change, name = JSON.stringify(change);
    sent_before ||= open_keys.get(name) === key;
    const headers = {'Idempotency-Key': key.key, ...till.value !== 'main' && {'Bookstore-Till': till.value}, ...version !== undefined && {'If-Match': `"${version}"`}, ...version === undefined && method === 'PUT' && {'If-None-Match': '*'}};
    const others = () => unanswered.value.filter(([one]) => one !== key.key);
    unanswered.value = [...others(), [key.key, user!]];
    const {answer, refusal, is_open} = await send_as_staff({until: dismissed.value.includes(key.key) ? 0 : key.since + retention_ms, sent_before, send: async () => {
        const got = await staff_request<T>(path, {method, headers, body, timeout_ms: 20_000, read: expected === null ? read_accepted : undefined});
        if (expected === null ? got !== undefined : !(expected in got)) throw new Error('This answer is not from the shop.');
        return got;
    }});
    unanswered.value = others();
    if (refusal && is_open) open_keys.set(name, key);
    else open_keys.delete(name);
    if (refusal) return {problem: refusal.problem, open_key: is_open ? key : undefined};
    return is_open ? {problem: forgotten} : {answer: answer as T};
}

/** Like make(), for a change that is not continued after a reload. */
export const make_unstored = <T extends object>(change: Change, expected: keyof T | null) => make<T>(change, key_for(change), expected);
