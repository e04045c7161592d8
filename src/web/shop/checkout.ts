/** Buying the cart, exactly once and at the total that the page shows. The purchase is stored with its key before the first
 *  request, and the request is repeated with the same key until the shop itself answers: after a lost answer, after a page of a
 *  proxy, at another frontend, and after the page was closed. */
import type {Order, Problem} from '../common/api';
import {full_title} from '../common/order';
import {Refusal, request_keyed, send_once} from '../common/request';
import {signal} from '../common/signal';
import {retention_ms} from '../common/settings';
import {adds_tax} from './choices';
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

/** Does nothing while a purchase is under way. `quoted` is the total with the tax on top of the prices. */
export function buy(quoted?: number) {
    if (progress.value.state === 'sent') return;
    if (purchase.value) return resume();
    if (cart.value.lines.length === 0) return;
    purchase.value = {...cart.value, since: Date.now(), total: quoted};
    void finish(purchase.value, false);
}

/** Continues a purchase that has no answer yet, from a closed page or another tab. */
export function resume() {
    if (purchase.value) void finish(purchase.value, true);
}

async function finish({key, lines, since, total: expected = total(lines)}: Purchase, sent_before: boolean) {
    const body = {lines: lines.map(({item, quantity}) => ({item, quantity})), expected_total: expected};
    const send = (attempts: number) => {
        progress.value = {state: 'sent', attempts};
        return request_keyed<Order>('v1/orders', key, {method: 'POST', body});
    };
    const is_final = ({decided, temporary}: Refusal, is_open: boolean) => decided || (!temporary && (!is_open || lines.length > lines_max));
    const {answer: order, refusal} = await send_once({send, until: since + retention_ms, sent_before, is_final});
    if (refusal?.problem.type === 'urn:bookstored:total-changed') return end(key, {state: 'repriced', before: expected, problem: refusal.problem});
    if (refusal) return end(key, {state: 'refused', problem: refusal.problem}, {keep_key: !refusal.decided});
    if (order) remember({...order, key, expected, titles: order.lines.map(full_title)});
    else if (purchase.value?.key === key) unanswered.value = key; // else another tab has had the answer
    end(key, order ? {state: 'bought', order: order.order} : {state: 'idle'});
}

function end(key: string, outcome: Progress, {keep_key = false} = {}) {
    const ended = purchase.value;
    if (ended?.key === key) { // else another tab has done this
        const bought = (item: number) => outcome.state === 'bought' ? ended.lines.find(line => line.item === item)?.quantity ?? 0 : 0;
        // Also after a refusal: the shop remembers that with the old key.
        if (!keep_key) set_lines(cart.value.lines.map(line => ({...line, quantity: line.quantity - bought(line.item)})));
        if (outcome.state === 'repriced') outcome.problem.lines?.forEach(({item, cost}) => set_cost(item, cost));
        // The owner may have begun to add tax since this page was loaded.
        if (outcome.state === 'repriced' && outcome.problem.total !== total(outcome.problem.lines ?? [])) adds_tax.value = true;
        purchase.value = null;
    }
    progress.value = outcome;
}
