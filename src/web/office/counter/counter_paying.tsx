/** The end of a sale at the counter: its total, its tenders, and the one request that makes it. */
import type {ComponentProps} from 'preact';
import {useEffect, useLayoutEffect, useState} from 'preact/hooks';
import type {GiftCard, Order} from '../../common/api';
import {added_tax, saving_of} from '../../common/order';
import {Notice} from '../../common/parts';
import {Refusal} from '../../common/request';
import {link} from '../../common/route';
import {price, rate_text} from '../../common/settings';
import {signal} from '../../common/signal';
import {ended} from '../base/actions';
import {PrintCards, balance_text, card_name, is_code, plain_code, remember_code} from '../base/gift_cards';
import {parse_price, price_text} from '../base/numbers';
import {OrderProblem, method_label, sum, useFresh} from '../base/order_parts';
import {Field, focus_scanner} from '../base/parts';
import {Line, Tender, book_of, forget_card, offered_card, scan_lists} from '../scanning/scans';
import {Change, Key, Outcome, make, new_key, personal, staff_request} from '../base/session';
import {confirmed, explainers, questions_of} from '../base/questions';
import {t} from '../base/texts';

const words = t.counter;
export const list = scan_lists.counter;
/** The shop's limit for one sale. */
const tenders_max = 20;
const parked_max = 10;
const method_keys: Record<string, string> = {cash: 'F8', card: 'F9', voucher: 'F10', gift_card: 'F7'};

/** The answer to a dry run. */
export type PricedSale = Pick<Order, 'lines' | 'tax' | 'total' | 'payments'> & {sale_total?: number};
/** Shows the balance that is left on a gift card after a payment. */
function CardLeft({card}: {card: number}) {
    const found = useFresh(`card left ${card}`, options => staff_request<{gift_cards: GiftCard[]}>(`v1/gift-cards?after=${card - 1}&limit=1`, options)).value?.gift_cards[0];
    return found ? <p><a href={link({cards: card})}>{balance_text(found)}</a></p> : null;
}

/** The answer to a sale. It lacks the order's members if only gift cards were sold. */
type MadeSale = Partial<Order>;

export const set_form = (name: string, text: string) => list.change({form: {...list.state.value.form, [name]: text}});

/** `is_made`: the page has made the code, so the card needs printing. */
interface SoldCard { code: string; amount: number; new?: boolean; is_made?: boolean }
/** The gift cards being sold. They are part of the form, so they are parked, sent and cleared with it. */
export const sold_cards = (form: Record<string, string> = {}) => JSON.parse(form['cards'] ?? '[]') as SoldCard[];
export const set_sold_cards = (cards: SoldCard[]) => set_form('cards', JSON.stringify(cards));
const has_items = ({lines, form}: {lines: Line[]; form?: Record<string, string>}) => lines.length + sold_cards(form).length > 0;

/** False if the page has no such element. */
export function focus_field(selector: string) {
    const field = document.querySelector<HTMLElement>(selector);
    field?.focus();
    if (field instanceof HTMLInputElement) field.select();
    return field !== null;
}

/** A field that calls `done` when the clerk presses Enter. */
export function CounterField({done = focus_scanner, ...field}: ComponentProps<typeof Field> & {done?: () => void}) {
    const follow_enter = (event: KeyboardEvent) => {
        if (event.key !== 'Enter' || event.isComposing) return;
        event.preventDefault(); // the key would go on to the element that gets the focus
        done();
    };
    return <Field {...field} onKeyDown={follow_enter} />;
}

/** Reads "10%" or "1.50". An amount may be at most `most`. */
export function parse_discount(typed = '', most = Infinity): {discount?: {percent: string} | {amount: number}; problem?: string} {
    const percent = /^(\d{1,3}(?:[.,]\d{1,3})?)\s*%$/.exec(typed.trim())?.[1]?.replace(',', '.'), amount = parse_price(typed);
    if (typed.trim() === '') return {};
    if (Number(percent) > 100 || (amount ?? 0) > most) return {problem: t.orders.problems['discount-above-price']};
    return percent ? {discount: {percent}} : amount !== undefined ? {discount: {amount}} : {problem: words.bad_discount(price_text(150))};
}

const term_names = ['code', 'tax_exempt', 'reference'] as const;
/** The discount code, tax exemption and reference in `form`, as members of a sale request. */
export const sale_terms = (form: Record<string, string>) => Object.fromEntries(term_names.map(name => [name, form[name]?.trim() || undefined]));

export function TermFields({form, takes_codes}: {form: Record<string, string>; takes_codes?: boolean}) {
    const field = (name: typeof term_names[number]) => <CounterField name={name} label={t.terms.fields[name]} value={form[name] ?? ''} change={text => set_form(name, text)} />;
    const [is_open, setOpen] = useState(false), is_used = Boolean(form['tax_exempt'] || form['reference']);
    return (
        <section class="card padded stack">
            {(takes_codes || form['code']) && field('code')}
            <details class="further" open={is_open || is_used} onToggle={event => setOpen(event.currentTarget.open)}>
                <summary>{t.terms.at_counter}</summary>
                <div class="stack">{field('tax_exempt')}{field('reference')}</div>
            </details>
        </section>
    );
}

/** The browser stores it before the first attempt, so that a reload repeats it with the same key. */
interface Sale { body: object; key: Key; path?: string }

const pending = personal<Sale | null>('office-sale', null, (value): value is Sale => value instanceof Object && 'body' in value);
let is_sending = false;
const latest = signal<Outcome<MadeSale> | null>(null);

async function finish(sale: Sale, sent_before: boolean): Promise<void> {
    pending.value = sale;
    latest.value = null;
    is_sending = true;
    const change: Change = {method: 'POST', path: sale.path ?? 'v1/sales', body: sale.body}, expected = 'gift_cards' in sale.body ? 'gift_cards' : 'order';
    const outcome = await make<MadeSale>(change, sale.key, expected, sent_before);
    const is_asked = questions_of(outcome.problem).length > 0, next = is_asked && await confirmed(change, outcome.problem!);
    if (next && pending.value?.key.key === sale.key.key) { // a different key means that another tab has dealt with the question
        const key = new_key();
        if (list.state.value.key?.key === sale.key.key) list.change({key});
        return finish({...sale, path: next.path, key}, false);
    }
    is_sending = false;
    if (pending.value?.key.key === sale.key.key) pending.value = null;
    const {sent, key, parked = []} = list.state.value;
    if (sent && key?.key === sale.key.key) { // else the sale is another tab's
        for (const {code, is_made} of sold_cards(sent.form)) if (is_made) remember_code(code); // perhaps a closed tab has made it
        const refused = outcome.problem && {lines: sent.lines, form: sent.form, tenders: sent.tenders, key: outcome.open_key};
        list.change({sent: undefined, key: undefined, ...refused && has_items(list.state.value) ? {parked: [...parked, refused]} : refused});
    }
    latest.value = is_asked ? null : outcome;
    ++ended.value;
}

explainers.push((question, {path, body}) => question === 'large-amount' && path.startsWith('v1/sales') && words.large_change(price((body as {tendered: number}).tendered)));

/** Continues a sale that had no answer before a reload, or in another tab, which may be closed by now. */
export function resume_sale() {
    const {sent, key} = list.state.value, sale = pending.value ?? (sent?.body && key && {body: sent.body, key});
    if (sale && !is_sending) void finish(sale, true);
}

function send(body: object) {
    const {lines, form, tenders, key: open_key} = list.state.value, key = open_key ?? new_key();
    list.change({lines: [], form: undefined, tenders: undefined, sent: {lines, note: '', form, tenders, body}, key}); // further scans belong to the next customer
    forget_card();
    void finish({body, key}, open_key !== undefined);
}

/** Parks the current sale, and resumes the parked sale at `index`, if there is one. */
function exchange(index: number) {
    const {lines, form, tenders, key, sent, parked = []} = list.state.value, next = parked[index], others = parked.filter(one => one !== next);
    if (sent) return; // An unanswered sale must keep its key, so do not switch sales.
    list.change({lines: next?.lines ?? [], form: next?.form, tenders: next?.tenders, key: next?.key, parked: has_items({lines, form}) ? [...others, {lines, form, tenders, key}] : others});
    forget_card();
    list.resume();
    focus_scanner();
}

/** The money that the clerk has taken for a sale. */
const money_taken = ({tenders = []}: {tenders?: Tender[]}) => tenders.filter(({code}) => !code);
const tenders_text = (tenders: Tender[]) => tenders.map(({method, amount}) => `${method_label(method)} ${price(amount)}`).join(', ');

/** For signing out. A sale for which money was taken waits for its clerk. */
export function drop_unpaid_sales() {
    if (money_taken(list.state.value).length === 0) list.clear();
    list.change({parked: list.state.value.parked?.filter(sale => money_taken(sale).length > 0)});
    forget_card();
}

export function ParkButton() {
    const state = list.state.use();
    return has_items(state) && (state.parked?.length ?? 0) < parked_max && <button type="button" class="button" onClick={() => exchange(-1)}>{words.park}</button>;
}

/** The sales that the clerk has parked, and any that was refused after the next customer's first scan. */
export function ParkedSale() {
    return (list.state.use().parked ?? []).map(({lines, form, tenders}, index) => (
        <Notice key={index} kind="warn">
            <p>{words.parked([...lines.map(line => book_of(line)?.title ?? line.code), ...sold_cards(form).map(({code}) => card_name({last4: code.slice(-4)}))].join(', '))}</p>
            {money_taken({tenders}).length > 0 && <p><strong>{words.paid_so_far(tenders_text(money_taken({tenders})))}</strong></p>}
            <button type="button" class="button" onClick={() => exchange(index)}>{words.show_parked}</button>
        </Notice>
    ));
}

/** Tells the clerk to give back the part payments of an abandoned sale. The shop has recorded none of them. */
export function GiveBack() {
    const {give_back = []} = list.state.use();
    return give_back.length > 0 && (
        <Notice kind="warn">
            <p><strong>{words.give_back(tenders_text(give_back))}</strong></p>
            <button type="button" class="button" onClick={() => { list.change({give_back: undefined}); focus_scanner(); }}>{words.given_back}</button>
        </Notice>
    );
}

/** The latest sale. `has_next`: the list has the next customer's books. `is_priced`: the stock has them. */
export function Receipt({has_next, is_priced}: {has_next: boolean; is_priced: boolean}) {
    const outcome = latest.use(), is_sent = pending.use() !== null;
    // On leaving the page, keep a result that has gift cards: they may still need printing.
    useEffect(() => () => { if (!latest.value?.problem && !latest.value?.answer.gift_cards) latest.value = null; }, []);
    if (is_sent) return <Notice kind="info">{t.saving} {has_next && words.not_sold}</Notice>;
    if (!outcome || outcome.problem) return is_priced && outcome?.problem.short ? null : <OrderProblem problem={outcome?.problem} />;
    const {order, total = 0, change, payments = [], gift_cards = [], gift_card_payments = []} = outcome.answer;
    const methods = [...new Set([...gift_card_payments, ...payments].map(({method = ''}) => method_label(method)))];
    return (
        <Notice kind="info">
            {change !== undefined && <p class="figure number">{words.change(price(change))}</p>}
            <p>{words.sold(price(total + sum(gift_cards.map(({amount}) => amount))), methods.join(', ') || '–')} {order && <a href={link({order})}>{t.orders.order(order)}</a>}</p>
            {gift_cards.map(card => <p key={card.card}><a href={link({cards: card.card})}>{words.card_has(card_name(card), price(card.balance))}</a></p>)}
            {[...new Set(payments.map(({card}) => card))].map(card => card && <CardLeft key={`${order} ${card}`} card={card} />)}
            <div class="buttons">
                <PrintCards cards={gift_cards} />
                {order && <a class="button" href={link({order, print: 'receipt', from: 'counter'})}>{t.papers.receipt}</a>}
                {order && <a class="button quiet" href={link({order, action: 'undo'})}>{t.orders.undoing.sale.button}</a>}
            </div>
            {has_next && <p><strong>{words.not_sold}</strong></p>}
        </Notice>
    );
}

function Total({priced, is_empty}: {priced?: PricedSale; is_empty: boolean}) {
    const bill = t.orders.bill, added = priced && added_tax(priced, bill.added_tax);
    const saved = saving_of(priced?.lines ?? []);
    return (
        <>
            <p class="soft">{bill.total}</p>
            <p class="figure number">{is_empty || priced ? price(priced?.sale_total ?? priced?.total ?? 0) : '–'}</p>
            {added && <p class="soft small">{price(priced.total - added.amount)} + {added.label} {price(added.amount)}</p>}
            {!added && priced?.tax?.map(({rate, amount}) => amount > 0 && <p key={rate} class="soft small">{bill.tax(rate_text(rate))}: {price(amount)}</p>)}
            {saved > 0 && <p class="soft small">{words.saved(price(saved))}</p>}
        </>
    );
}

/** `is_ready`: `priced` is the price of `scanned`, and no line has a question. `offered` are the shop's methods. */
interface PayingProps { sale: object; scanned: Line[]; priced?: PricedSale; is_ready: boolean; has_question: boolean; offered?: string[] }

/** Asks the shop how much the card pays after the other `tenders`. The method `rest` pays the remainder in this dry run. */
async function card_tender(sale: object, tenders: Tender[], card: {code: string; amount?: number}, rest: string): Promise<Tender> {
    const method = 'gift_card', body = {...sale, payments: [...tenders, {method, ...card}, {method: rest}]};
    const {payments = []} = await staff_request<PricedSale>('v1/sales?dry_run=true', {method: 'POST', body});
    const by_cards = (all: {method?: string; amount?: number}[]) => sum(all.map(one => one.method === method ? one.amount ?? 0 : 0));
    return {method, code: card.code, amount: by_cards(payments) - by_cards(tenders)};
}

/** An amount below the rest becomes one of several tenders. Without an amount, another method pays the rest. */
export function Paying({sale, scanned, priced, is_ready, has_question, offered = ['cash', 'card']}: PayingProps) {
    const {form = {}, tenders = []} = list.state.use(), [was_early, setEarly] = useState(false), [refusal, setRefusal] = useState<string>();
    const usual = Object.keys(method_keys).filter(method => offered.includes(method)), methods = [...usual.some(method => method !== 'voucher') ? [] : ['bank'], ...usual, 'gift_card'];
    // `card_problem` is null unless the clerk is being asked for a card's code.
    const {code} = offered_card.use(), [card_problem, setCardProblem] = useState<string | null>(null);
    const typed = form['received']?.trim(), received = typed ? parse_price(typed) : undefined, is_unreadable = Boolean(typed) && received === undefined;
    const total = priced && (priced.sale_total ?? priced.total), due = total === undefined ? undefined : total - sum(tenders.map(({amount}) => amount)), is_overpaid = due !== undefined && due < 0;
    const can_pay = pending.use() === null && is_ready && !is_overpaid && !is_unreadable;
    useEffect(() => setEarly(false), [scanned.length === 0]);
    useEffect(() => setRefusal(undefined), [typed, due]);
    useEffect(() => setCardProblem(null), [due]);
    useLayoutEffect(() => { if (card_problem !== null) focus_field('[name=paying-code]'); }, [card_problem]);
    const pay_by_card = async () => {
        const before = list.state.value, given = offered_card.value.code;
        if (!is_code(given)) return card_problem === null || given ? setCardProblem(given ? words.bad_code : '') : void focus_field('[name=paying-code]');
        if (tenders.length + 1 >= tenders_max) return setRefusal(words.pay_the_rest);
        try {
            const card = await card_tender(sale, tenders, {code: plain_code(given), amount: received}, methods[0]!);
            if (list.state.value !== before) return setEarly(true);
            if (card.amount === 0) return setCardProblem(words.card_pays_nothing);
            if (card.amount === due) return send({...sale, payments: [...tenders, card], expected_total: total});
            forget_card();
            list.change({tenders: [...tenders, card], form: {...form, received: ''}});
            focus_field('[name=received]');
        } catch (failure) {
            setCardProblem((failure instanceof Refusal && t.orders.problems[failure.problem.type.replace('urn:bookstored:', '')]) || t.refused);
        }
    };
    const pay = (method: string) => {
        const drawn = list.state.value;
        focus_scanner(); // commits a number of copies that is still being typed
        const is_current = list.lines === scanned && ['discount', 'received', 'cards', ...term_names].every(name => drawn.form?.[name] === form[name]);
        if (!can_pay || pending.value || drawn.sent || !is_current || (drawn.tenders?.length ?? 0) !== tenders.length) return setEarly(true);
        setEarly(false);
        if (method === 'gift_card' && (received ?? 0) <= due!) return void pay_by_card();
        if (received === undefined && due! > 0 && tenders.at(-1)?.method === method) { // its key may have been pressed twice
            setRefusal(t.required);
            return void focus_field('[name=received]');
        }
        if (received !== undefined && received < due!) {
            if (received === 0 || tenders.length + 1 >= tenders_max) return setRefusal(words.pay_the_rest);
            list.change({tenders: [...tenders, {method, amount: received}], form: {...form, received: ''}});
            return void focus_field('[name=received]');
        }
        if (received !== undefined && received > due! && method !== 'cash') return setRefusal(words.only_cash(price(due!)));
        const tendered = method === 'cash' && received !== undefined ? received + sum(tenders.map(one => one.method === 'cash' ? one.amount : 0)) : undefined;
        send({...sale, payments: [...tenders, {method}], tendered, expected_total: total});
    };
    useLayoutEffect(() => {
        const listener = (event: KeyboardEvent) => {
            const method = methods.find(one => method_keys[one] === event.key);
            if (method) event.preventDefault();
            if (method && !event.repeat) pay(method);
        };
        addEventListener('keydown', listener);
        return () => removeEventListener('keydown', listener);
    });
    const tender = (one: Tender, at: number) => (
        <li key={at}>
            <span>{one.code ? card_name({last4: one.code.slice(-4)}) : method_label(one.method)}</span><span class="number">{price(one.amount)}</span>
            <button type="button" class="remove" aria-label={`${t.remove}: ${method_label(one.method)}`} onClick={() => list.change({tenders: tenders.filter(other => other !== one)})}>×</button>
        </li>
    );
    return (
        <section class="card padded summary">
            <div role="status">
                <Total priced={priced} is_empty={!has_items({lines: scanned, form})} />
                {has_question && <p class="small invalid">{words.open_lines}</p>}
                {was_early && can_pay && <p class="small invalid">{words.too_early}</p>}
            </div>
            <CounterField name="discount" label={words.sale_discount} value={form['discount'] ?? ''} hint={words.discount_hint(price_text(150))}
                problem={parse_discount(form['discount']).problem} change={text => set_form('discount', text)} />
            <CounterField name="received" label={words.received} value={form['received'] ?? ''} inputMode="decimal" hint={words.received_hint}
                problem={is_unreadable ? t.bad_price(typed!, price_text(1250)) : refusal} change={text => set_form('received', text)}
                done={() => typed && methods.includes('cash') ? pay('cash') : focus_scanner()} />
            {card_problem !== null && <CounterField name="paying-code" label={words.card_code} hint={words.paying_hint} value={code} problem={card_problem || undefined}
                change={text => { offered_card.value = {code: text}; }} done={() => pay('gift_card')} />}
            {tenders.length > 0 && <ul class="tenders">{tenders.map(tender)}</ul>}
            {tenders.length > 0 && due !== undefined && <p class={is_overpaid ? 'due invalid' : 'due'} role="status">{is_overpaid ? words.overpaid : words.due(price(due))}</p>}
            {received !== undefined && due !== undefined && received > due && !is_overpaid && <p class="due">{words.change(price(received - due))}</p>}
            {methods.map(method => (
                <button key={method} type="button" class="button main" aria-disabled={!can_pay} aria-keyshortcuts={method_keys[method]} onClick={() => pay(method)}>
                    {method_label(method)}{method_keys[method] && <kbd aria-hidden="true">{method_keys[method]}</kbd>}
                </button>
            ))}
        </section>
    );
}
