/** Buying the cart, exactly once and at the total that the page shows. The purchase is stored with its key before the first
 *  request, and the request is repeated with the same key until the shop itself answers: after a lost answer, after a page of a
 *  proxy, at another frontend, and after the page was closed. */
import type {Order, Problem} from '../common/api';
import {Refusal, backOff, pause, request} from '../common/request';
import {signal} from '../common/signal';
import {retention_ms} from '../common/settings';
import {Purchase, cart, purchase, remember, set_cost, set_lines, total, unanswered} from './stored';

export type Progress =
    | {state: 'idle'}
    | {state: 'sent'; attempts: number}
    | {state: 'bought'; order: number}
    | {state: 'refused'; problem: Problem}
    | {state: 'repriced'; before: number; problem: Problem};

export const progress = signal<Progress>({state: 'idle'});

/** The shop refuses every attempt with more lines. */
const lines_max = 100;

/** Does nothing while a purchase is under way. */
export function buy() {
    if (progress.value.state === 'sent') return;
    if (purchase.value) return resume();
    if (cart.value.lines.length === 0) return;
    purchase.value = {...cart.value, since: Date.now()};
    void finish(purchase.value, false);
}

/** Continues a purchase that has no answer yet, from a closed page or another tab. */
export function resume() {
    if (purchase.value) void finish(purchase.value, true);
}

async function finish({key, lines, since}: Purchase, sent_before: boolean) {
    const expected = total(lines);
    const asked = {lines: lines.map(({item, quantity}) => ({item, quantity}))};
    let key_is_known = false; // to the shop, as of the last answer: it then buys nothing new with this key
    for (let attempts = 0; Date.now() - since < retention_ms; ++attempts) {
        progress.value = {state: 'sent', attempts};
        const without_total: boolean = key_is_known;
        key_is_known = false;
        const body = without_total ? asked : {...asked, expected_total: expected};
        try {
            const order = await request<Order>('v1/orders', {method: 'POST', headers: {'Idempotency-Key': key}, body});
            if (order.key !== key) throw new Error('This answer is not from the shop.');
            remember({...order, expected, titles: order.lines.map(line => line.title)});
            return end(key, {state: 'bought', order: order.order});
        } catch (failure) {
            if (failure instanceof Refusal && !failure.temporary) {
                const {problem} = failure;
                if (problem.type === 'urn:bookstored:total-changed') return end(key, {state: 'repriced', before: expected, problem});
                if (problem.type === 'urn:bookstored:key-reused' && !without_total) {
                    // The page of an earlier release has sent this key without a total. The same request gets its outcome.
                    key_is_known = true;
                    continue;
                }
                if (failure.decided) return end(key, {state: 'refused', problem});
                const may_be_bought = (sent_before || attempts > 0) && lines.length <= lines_max;
                if (!may_be_bought) return end(key, {state: 'refused', problem}, {keep_key: true});
            }
        }
        await pause(backOff(attempts));
    }
    // The shop has forgotten the key: a repetition could buy a second time.
    if (purchase.value?.key === key) unanswered.value = key; // else another tab has had the answer
    end(key, {state: 'idle'});
}

function end(key: string, outcome: Progress, {keep_key = false} = {}) {
    const ended = purchase.value;
    if (ended?.key === key) { // else another tab has done this
        const bought = (item: number) => outcome.state === 'bought' ? ended.lines.find(line => line.item === item)?.quantity ?? 0 : 0;
        // Also after a refusal: the shop remembers that with the old key.
        if (!keep_key) set_lines(cart.value.lines.map(line => ({...line, quantity: line.quantity - bought(line.item)})));
        if (outcome.state === 'repriced') outcome.problem.lines?.forEach(({item, cost}) => set_cost(item, cost));
        purchase.value = null;
    }
    progress.value = outcome;
}
