/** Changes to orders and payments. The tab keeps an unanswered change across a reload and its sender's next sign-in. */
import type {Problem} from '../../common/api';
import {signal} from '../../common/signal';
import {confirmed, questions_of} from './questions';
import {Change, Key, make, new_key, personal} from './session';

/** `expected` is a member of the shop's answer; null: the answer is empty. */
export interface Action extends Change { name: string; expected: string | null }

/** Without `sent`, an earlier attempt may have made a change, and the next one uses its key. */
interface Pending { key: Key; sent?: Action }

/** The result of the latest action. */
export interface Result { name: string; problem?: Problem; answer?: Record<string, unknown> }

/** Both are by subject, such as "order 12". */
const pending = personal<Record<string, Pending>>('office-actions', {}, (value): value is Record<string, Pending> => value instanceof Object, 'sessionStorage');
const results = signal<Record<string, Result>>({});
/** The keys of the actions that this page is sending. */
const followed = new Set<string>();

/** The number of actions that have ended. Pages read again when it changes. */
export const ended = signal(0);

/** By subject: what follows a successful action, whichever page is shown. */
export const after_success = new Map<string, () => void>();

function replaced<T>(all: Record<string, T>, subject: string, value: T | undefined) {
    const others = Object.fromEntries(Object.entries(all).filter(([name]) => name !== subject));
    return value ? {...others, [subject]: value} : others;
}

export function useAction(subject: string): {sent?: Action; result?: Result} {
    return {sent: pending.use()[subject]?.sent, result: results.use()[subject]};
}

export function forget_result(subject: string) {
    results.value = replaced(results.value, subject, undefined);
}

/** Does nothing while another action on the subject has no answer. */
export function act(subject: string, action: Action) {
    const earlier = pending.value[subject];
    if (earlier?.sent) return;
    const key = earlier?.key ?? new_key();
    pending.value = replaced(pending.value, subject, {key, sent: action});
    forget_result(subject);
    void finish(subject, action, key, earlier !== undefined);
}

/** Continues the actions that had no answer before a reload. */
export function resume_actions() {
    for (const [subject, {key, sent}] of Object.entries(pending.value)) if (sent) void finish(subject, sent, key, true);
}

async function finish(subject: string, action: Action, key: Key, sent_before: boolean): Promise<void> {
    if (followed.has(key.key)) return;
    followed.add(key.key);
    const outcome = await make<Record<string, unknown>>(action, key, action.expected, sent_before);
    const is_asked = questions_of(outcome.problem).length > 0, next = is_asked && await confirmed(action, outcome.problem!);
    followed.delete(key.key);
    if (is_asked) {
        pending.value = replaced(pending.value, subject, undefined);
        return next ? act(subject, next) : undefined;
    }
    if (!outcome.problem) after_success.get(subject)?.();
    const open_key = outcome.problem && outcome.open_key;
    pending.value = replaced(pending.value, subject, open_key && {key: open_key});
    results.value = replaced(results.value, subject, {name: action.name, ...outcome});
    ++ended.value;
}
