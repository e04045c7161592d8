/** Buying the cart, exactly once and at the total that the page shows. The purchase is stored with its key before the first
 *  request, and the request is repeated with the same key until the shop itself answers: after a lost answer, after a page of a
 *  proxy, at another frontend, and after the page was closed. */
import type {Order, Problem} from '../common/api';
import {Refusal, repeat, request_keyed} from '../common/request';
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
    const send = async (attempts: number, body: object = {...asked, expected_total: expected}): Promise<Order | null> => {
        if (Date.now() - since >= retention_ms) return null; // the shop has forgotten the key: a repetition could buy again
        progress.value = {state: 'sent', attempts};
        sent_before ||= attempts > 0;
        return request_keyed<Order>('v1/orders', key, {method: 'POST', body}).catch((failure: Partial<Refusal>) => {
            // The page of an earlier release has sent this key without a total. The same request gets its outcome.
            if (failure.problem?.type === 'urn:bookstored:key-reused' && body !== asked) return send(attempts + 1, asked);
            throw failure;
        });
    };
    const may_be_bought = () => sent_before && lines.length <= lines_max;
    await repeat(send, ({decided, temporary}) => decided || (!temporary && !may_be_bought())).then(order => {
        if (order) remember({...order, expected, titles: order.lines.map(line => line.title)});
        else if (purchase.value?.key === key) unanswered.value = key; // else another tab has had the answer
        end(key, order ? {state: 'bought', order: order.order} : {state: 'idle'});
    }, ({problem, decided}: Refusal) => {
        if (problem.type === 'urn:bookstored:total-changed') end(key, {state: 'repriced', before: expected, problem});
        else end(key, {state: 'refused', problem}, {keep_key: !decided});
    });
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
