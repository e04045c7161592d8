/** Changes to orders and payments. A change without an answer stays in the tab, also over a reload or a new sign-in. */
import type {Problem} from '../../common/api';
import {signal, stored} from '../../common/signal';
import {Change, Key, make, new_key} from './session';

/** `expected` is a member of the shop's answer; null: the answer is empty. */
export interface Action extends Change { name: string; expected: string | null; then_refund?: Refund; is_second?: boolean }

/** Follows an action that lowers a charge. Without `amount`, it is what the action has taken off the order's `balance`. */
interface Refund { path: string; method?: string; amount?: number; balance: number }

/** Without `sent`, an earlier attempt may have made a change, and the next one uses its key. */
interface Pending { key: Key; sent?: Action }

/** The result of the latest action. `lacks_refund`: the charge is lowered, but its refund is not recorded. */
export interface Result { name: string; problem?: Problem; answer?: Record<string, unknown>; lacks_refund?: boolean }

/** Both are by subject, such as "order 12". */
const pending = stored<Record<string, Pending>>('office-actions', {}, (value): value is Record<string, Pending> => value instanceof Object, 'sessionStorage');
const results = signal<Record<string, Result>>({});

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

function refund_after({name, then_refund}: Action, lowered: Record<string, unknown>): Action | undefined {
    const refund = then_refund ? then_refund.amount ?? then_refund.balance - Number(lowered['balance'] ?? 0) : 0;
    return refund > 0 ? {name, method: 'POST', path: then_refund!.path, body: {lines: [], refund, method: then_refund!.method}, expected: 'order', is_second: true} : undefined;
}

async function finish(subject: string, action: Action, key: Key, sent_before: boolean): Promise<void> {
    const outcome = await make<Record<string, unknown>>(action, key, action.expected, sent_before);
    const next = !outcome.problem && refund_after(action, outcome.answer);
    if (next) {
        const next_key = new_key();
        pending.value = replaced(pending.value, subject, {key: next_key, sent: next});
        return finish(subject, next, next_key, false);
    }
    if (!outcome.problem) after_success.get(subject)?.();
    const open_key = outcome.problem && outcome.open_key;
    pending.value = replaced(pending.value, subject, open_key && {key: open_key});
    results.value = replaced(results.value, subject, {name: action.name, ...outcome, lacks_refund: outcome.problem ? action.is_second : action.then_refund !== undefined});
    ++ended.value;
}
