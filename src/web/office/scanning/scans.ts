/** A list of scanned books: of a sale, a telephone order, a delivery, a shelf count or a return to a supplier. A scan enters the list at once,
 *  and its book is looked up afterwards. The browser stores the list, so it outlives its page and a reload. */
import type {Book, JournalEntry, Problem, Settings} from '../../common/api';
import {Refusal, random_key} from '../../common/request';
import {signal} from '../../common/signal';
import {after_success} from '../base/actions';
import {books_with_sku, is_special_copy, readings_of} from './codes';
import {FoundCard, find_card} from '../base/gift_cards';
import {parse_isbn, parse_percent, parse_price} from '../base/numbers';
import {ask, questions_of, sentences_of} from '../base/questions';
import {Change, Key, make, new_key, persist, personal, staff_request} from '../base/session';
import {t} from '../base/texts';
import {Served, orders_could_help, remember_put_aside, stock_change} from '../base/waiting';

export interface Line {
    id: string;
    code: string;   ///< as scanned or typed, or the 13 digits of an ISBN; empty when the book was chosen by hand
    scanned?: string; ///< an ISBN as it was scanned, because a SKU may look like one
    is_typed?: boolean; ///< by a person. A scan is never searched for, because it may be a gift card's code.
    last4?: string; ///< of the gift card with this code
    copies: number;
    mistyped?: string; ///< typed for `copies`, but no number; it holds up the booking
    price?: string; ///< of one copy, as typed; in a delivery, its purchase price
    discount?: string; ///< as typed
    total?: string; ///< in a delivery, the purchase price of all copies, as typed
    delivery?: number; ///< in a return, the delivery that the staff has chosen
    version?: number; ///< of the book, when its count began
    at?: number;    ///< the time of the first scan
    books?: Book[]; ///< those with this code; undefined until the shop has answered
}

/** A part payment of a sale. Only a gift card has a `code`; the card is not charged until the sale is made. */
export interface Tender { method: string; amount: number; code?: string }

interface State {
    lines: Line[]; ///< the latest first
    note: string;
    form?: Record<string, string>; ///< the other fields of the list's page
    returned?: number; ///< the number of the latest booked return to a supplier
    tenders?: Tender[]; ///< that have paid a part of a sale
    give_back?: Tender[]; ///< the part payments of abandoned sales, which the clerk must give back
    recount?: Book[]; ///< they changed between their count and its booking
    key?: Key;
    /** These lines were sent and have no answer yet. Further scans go to `lines`. */
    sent?: {lines: Line[]; note: string; takes?: boolean; confirm?: string; body?: object} & Pick<State, 'form' | 'tenders'>;
    /** The unfinished sales of other customers. */
    parked?: Pick<State, 'lines' | 'form' | 'tenders' | 'key'>[];
}

/** The shop's limits for one request. */
const lookups_max = 100, changes_max = 500;
const late_ms = 1000;

/** An ISBN alone does not name a used or signed copy. */
export const book_of = ({books = [], code}: Line) => books.length === 1 && !(books[0]!.isbn === code && is_special_copy(books[0]!)) ? books[0] : undefined;
export const copies_in = (lines: Line[]) => lines.reduce((sum, line) => sum + line.copies, 0);
export const is_mistyped = (line: Line) => line.mistyped !== undefined;
/** The lines of the next booking. The others stay in the list. */
export const ready_lines = (lines: Line[]) => lines.filter(line => book_of(line) && !book_of(line)!.untracked).slice(-changes_max);
export const counts_of = (lines: Line[]) => ready_lines(lines).map(line => `${book_of(line)!.id}:${line.copies}`).join();

export interface PurchaseTerms { purchase_price?: number; purchase_discount?: string; purchase_total?: number }

/** The purchase price, total or discount to send for a delivered line. `for_all` is the default discount.
 *  Undefined if a text is unreadable. */
export function purchase_terms({price = '', discount = '', total = ''}: Pick<Line, 'price' | 'discount' | 'total'>, for_all = ''): PurchaseTerms | undefined {
    const percent = discount.trim() || for_all.trim(), amount = parse_price(price.trim() || total), purchase_discount = parse_percent(percent);
    if (price.trim() || total.trim()) return amount === undefined ? undefined : price.trim() ? {purchase_price: amount} : {purchase_total: amount};
    return !percent ? {} : purchase_discount === undefined ? undefined : {purchase_discount};
}

/** Joins the lines of one book, and those of one code, at the place of the first.
 *  `asks_each`: the scans of a code that may mean several books stay apart, because one copy may be new and the next one used.
 *  So does a line with its own price, because the next copy may be undamaged. */
function joined(lines: Line[], asks_each = false) {
    const result = new Map<number | string, Line>();
    for (const line of lines) {
        const has_own_price = asks_each && (line.price ?? line.discount) !== undefined;
        const name = has_own_price ? line.id : book_of(line)?.id ?? (asks_each && (!line.books || line.books.length > 1) ? line.id : line.code), first = result.get(name);
        const mistyped = first?.mistyped ?? line.mistyped, {price, discount, total} = first?.price || first?.discount || first?.total ? first : line;
        const version = line.version ?? first?.version ?? book_of(line)?.version;
        result.set(name, first ? {...first, id: line.id, delivery: first.delivery ?? line.delivery, code: first.code || line.code, copies: first.copies + line.copies, mistyped, price, discount, total, version, at: line.at ?? first.at} : {...line, version});
    }
    return [...result.values()];
}

interface Meaning { books: Book[]; card?: FoundCard; discount?: string }

async function discount_code(text: string) {
    const {codes = []} = await staff_request<Settings>('v1/settings'), readings = readings_of(text).map(reading => reading.toUpperCase());
    return codes.find(({code}) => readings.includes(code.toUpperCase()))?.code;
}

/** By code: its books, or else its gift card, or else its discount. A typed word is no discount code, because it may be a title. */
async function meanings_of(lines: Line[], takes_discounts: boolean) {
    const isbns = lines.map(line => line.code).filter(parse_isbn);
    const by_isbn = isbns.length === 0 ? [] : [...(await staff_request<{books: Book[]}>(`v1/books?isbn=${isbns.join()}`)).books];
    const found = new Map<string, Meaning>();
    for (const {code, scanned = code, is_typed} of lines) {
        const with_isbn = by_isbn.filter(book => book.isbn === code), books = with_isbn.length > 0 ? with_isbn : await books_with_sku(scanned);
        const is_other = books.length === 0 && !parse_isbn(code), card = is_other ? await find_card(scanned) : undefined;
        found.set(code, {books, card, discount: is_other && !card && takes_discounts && !is_typed ? await discount_code(scanned) : undefined});
    }
    return found;
}

export async function books_by_id(ids: number[]) {
    const books: Book[] = [], rest = [...new Set(ids)];
    while (rest.length > 0) books.push(...(await staff_request<{books: Book[]}>(`v1/books?ids=${rest.splice(0, lookups_max).join()}`)).books);
    return books;
}

/** True if the journal shows a change to `item` since `time`. The Date header converts `time` to the shop's clock. */
async function has_changed_since(item: number, time: number) {
    const read = async (response: Response) => ({...await response.json(), now: Date.parse(response.headers.get('Date') ?? '')});
    for (let after = 0; ;) {
        const {entries, next, now} = await staff_request<{entries: JournalEntry[]; next: number; now: number}>(`v1/journal?item=${item}&after=${after}&limit=1000`, {read});
        const since = now - (Date.now() - time) - 1000; // allow a second, because the shop's times may be rounded down
        if (entries.some(({type, at}) => type !== 'book.added' && !(Date.parse(at) < since))) return true;
        if (entries.length === 0) return false;
        after = next;
    }
}

/** Returns the books that have changed since their scan. The version check alone misses a sale between
 *  the scan and the look-up, which can be late if the page was offline. */
async function outdated_counts(lines: Line[], found: Map<string, Meaning>) {
    const outdated: Book[] = [];
    for (const {code, at = Date.now()} of lines)
        for (const book of found.get(code)?.books ?? []) if (await persist(() => has_changed_since(book.id, at)).catch(() => true)) outdated.push(book);
    return outdated;
}

const is_state = (value: unknown): value is State => value instanceof Object && Array.isArray((value as State).lines);

/** The gift card that the customer at the counter has handed over. Only a scanned one has `card`. */
export const offered_card = signal<{code: string; card?: FoundCard}>({code: ''});
export const forget_card = () => { offered_card.value = {code: ''}; };

export class ScanList {
    readonly state;
    /** The result of the latest booking. `short`: these books have fewer copies than open orders hold.
     *  The question about them covers only the booking with the counts_of() in `counted`. */
    readonly report = signal<{booked?: Line[]; problem?: Problem; short?: Book[]; counted?: string}>({});
    private is_looking_up = false;

    /** `page` is the query of the list's page. */
    constructor(readonly kind: string, readonly page = kind, area: 'localStorage' | 'sessionStorage' = 'sessionStorage') {
        this.state = personal<State>(`office-${kind}`, {lines: [], note: ''}, is_state, area);
    }

    get lines() { return this.state.value.lines; }
    set lines(lines: Line[]) { this.change({lines: joined(lines, this.kind === 'counter')}); }

    clear() {
        const {tenders = [], give_back = []} = this.state.value;
        this.change({lines: [], note: '', form: undefined, tenders: undefined, recount: undefined, give_back: [...give_back, ...tenders.filter(({code}) => !code)]});
    }

    change(change: Partial<State>) {
        // The next customer must not pay with this card.
        if (this.kind === 'counter' && change.lines && change.lines.some(book_of) !== this.lines.some(book_of)) forget_card();
        this.state.value = {...this.state.value, ...change};
    }

    set_form(changed: Record<string, string>) { this.change({form: {...this.state.value.form, ...changed}}); }

    scan(text: string, is_typed = false) {
        const code = parse_isbn(text) ?? text, {books, last4} = this.lines.find(line => line.code === code) ?? {};
        this.lines = [{id: random_key(), code, scanned: text, is_typed, at: Date.now(), copies: 1, books, last4}, ...this.lines];
        if (this.report.value.booked) this.report.value = {};
        void this.look_up();
    }

    edit(id: string, change: Partial<Line>) { this.lines = this.lines.map(line => line.id === id ? {...line, ...change} : line); }

    /** The line loses its code, so that the next scan of this ISBN asks for the variant again. */
    choose(id: string, book: Book) { this.edit(id, {code: '', books: [book]}); }

    remove(id: string) {
        this.lines = this.lines.filter(line => line.id !== id);
        // The next customer gets neither the discount nor the tenders.
        if (this.kind === 'counter' && this.lines.length === 0 && (this.state.value.form?.['cards'] ?? '[]') === '[]') this.clear();
    }

    lower({id, copies}: Line, by: number) {
        if (copies > by) this.edit(id, {copies: copies - by});
        else this.remove(id);
    }

    /** Continues after a reload, and asks again for the codes that name no book: their books may have been added. */
    resume() {
        this.lines = this.lines.map(line => book_of(line) ? line : {...line, books: undefined});
        void this.look_up();
        void this.renew();
    }

    /** Reads the known books again, for their stock and prices. */
    async renew() {
        const books = await persist(() => books_by_id(this.lines.flatMap(line => book_of(line)?.id ?? []))).catch(() => []);
        if (books.length > 0) this.lines = this.lines.map(line => ({...line, books: line.books?.map(book => books.find(({id, version}) => id === book.id && version >= book.version) ?? book)}));
        return books;
    }

    private async look_up() {
        if (this.is_looking_up) return;
        this.is_looking_up = true;
        for (;;) {
            const lines = this.lines.filter(line => !line.books).slice(-lookups_max);
            if (lines.length === 0) break;
            let has_failed = false;
            const found = await persist(failures => { has_failed = failures > 0; return meanings_of(lines, this.kind === 'counter' || this.kind === 'order'); })
                .catch(({problem}: Refusal) => { this.report.value = {problem}; });
            if (!found) break;
            const outdated = this.kind === 'count' ? await outdated_counts(lines.filter(({at = Infinity}) => has_failed || Date.now() - at > late_ms), found) : [], {recount = []} = this.state.value;
            const is_outdated = ({code, books}: Line) => !books && found.get(code)?.books.some(book => outdated.includes(book));
            if (outdated.length > 0) this.change({recount: [...outdated, ...recount.filter(({id}) => !outdated.some(book => book.id === id))]});
            this.take(this.lines.filter(line => !is_outdated(line)), found);
        }
        this.is_looking_up = false;
    }

    /** Gives the lines their books. A discount code leaves the list, and so does a gift card at the counter. */
    private take(lines: Line[], found: Map<string, Meaning>) {
        const terms = lines.filter(({code}) => found.get(code)?.discount ?? (this.kind === 'counter' && found.get(code)?.card)).reverse();
        this.lines = lines.filter(line => !terms.includes(line)).map(line => {
            const meaning = found.get(line.code);
            return meaning ? {...line, books: meaning.books, last4: meaning.card?.last4} : line;
        });
        for (const {card, discount} of terms.map(({code}) => found.get(code)!)) {
            if (card) offered_card.value = {code: card.code, card};
            else this.set_form({code: discount!});
        }
    }
}

type StockKind = 'delivery' | 'count' | 'returns';

export const stock_texts = {delivery: t.delivery, count: t.count};

function change_of(kind: StockKind, {lines, note, takes, form = {}}: NonNullable<State['sent']>): Change {
    const item_of = (line: Line) => book_of(line)!.id;
    if (kind === 'returns') {
        return {method: 'POST', path: 'v1/supplier-returns', body: {
            supplier: form['supplier']?.trim() || undefined, reason: note.trim() || undefined, clear_minimum: form['clear_minimum'] ? true : undefined,
            lines: lines.map(line => ({item: item_of(line), quantity: line.copies, delivery: line.delivery})),
        }};
    }
    return stock_change({
        reason: [stock_texts[kind].reason, form['supplier']?.trim(), note.trim()].filter(Boolean).join(' '),
        changes: lines.map(line => ({item: item_of(line), ...kind === 'count' ? {counted: line.copies, version: line.version} : {delta: line.copies, ...purchase_terms(line, form['discount'])}})),
        ...kind === 'delivery' && {delivery: true},
    }, takes);
}

/** A list that changes the stock. All tabs share it, and it outlives them. */
export class StockList<Kind extends StockKind = 'delivery' | 'count'> extends ScanList {
    private followed_key = '';

    constructor(override readonly kind: Kind) { super(kind, kind, 'localStorage'); }

    /** True if a typed purchase price or discount is not a valid number. */
    get has_bad_terms() { return [...this.lines, {discount: this.state.value.form?.['discount']}].some(one => !purchase_terms(one)); }

    /** Continues a booking that had no answer before a reload, or in another tab, which may be closed by now. */
    resume_booking() { if (this.state.value.sent) void this.finish(true); }

    /** Books the lines whose book is known. Does nothing while a booking or a look-up is under way, or a number is mistyped. */
    book(takes = false) {
        const {lines, note, form, sent, key} = this.state.value;
        const ready = ready_lines(lines);
        if (sent || ready.length === 0 || this.has_bad_terms || lines.some(line => !line.books || is_mistyped(line))) return;
        const rest = lines.filter(line => !ready.includes(line));
        this.change({lines: rest, ...rest.length === 0 && {note: '', form: undefined}, returned: undefined, sent: {lines: ready, note, form, takes}, key: key ?? new_key()});
        this.report.value = {};
        void this.finish(key !== undefined);
    }

    private async finish(sent_before: boolean): Promise<void> {
        const sent = this.state.value.sent!, key = this.state.value.key!;
        if (this.followed_key === key.key) return;
        this.followed_key = key.key;
        const change = change_of(this.kind, sent);
        const outcome = await make<Served & {books: Book[]; number?: number}>(
            {...change, path: sent.confirm ? `${change.path}?confirm=${sent.confirm}` : change.path}, key, this.kind === 'returns' ? 'number' : 'books', sent_before);
        const questions = questions_of(outcome.problem), is_confirmed = questions.length > 0 && await ask(sentences_of(outcome.problem!, change));
        this.followed_key = '';
        if (is_confirmed && this.state.value.key?.key === key.key) {
            this.change({sent: {...sent, confirm: [sent.confirm ?? [], questions].flat().join()}, key: new_key()});
            return this.finish(false);
        }
        if (!outcome.problem) remember_put_aside(outcome.answer, key.key);
        if (this.state.value.sent && this.state.value.key?.key === key.key) { // else another tab has had the answer
            const result = outcome.problem ? {lines: joined([...this.lines, ...sent.lines]), note: sent.note, form: sent.form} : {returned: outcome.answer.number};
            this.change({...result, sent: undefined, key: outcome.problem && outcome.open_key});
        }
        if (questions.length > 0 || (this.kind === 'count' && this.ask_again(sent.lines, outcome.problem))) return;
        const {problem} = outcome, short = sent.lines.map(line => book_of(line)!).filter(({id}) => problem?.short?.some(({item}) => item === id));
        this.report.value = !problem ? {booked: sent.lines} : orders_could_help(change, problem) ? {short, counted: counts_of(sent.lines)} : {problem};
    }

    /** Takes the books that have changed since their count out of the list. The other counts stay. False: there are none. */
    private ask_again(counted: Line[], problem?: Problem) {
        const books = counted.map(line => book_of(line)!), outdated = problem?.type.endsWith(':count-outdated') ? books.filter(({id}) => problem.items?.includes(id)) : [];
        const is_among = (some: Book[], book?: Book) => some.some(({id}) => id === book?.id);
        const earlier = this.state.value.recount?.filter(book => !is_among(problem ? outdated : books, book)) ?? [];
        this.change({lines: this.lines.filter(line => !is_among(outdated, book_of(line))), recount: [...outdated, ...earlier]});
        return outdated.length > 0;
    }
}

export const scan_lists = {
    delivery: new StockList('delivery'), count: new StockList('count'), returns: new StockList('returns'),
    counter: new ScanList('counter', 'counter', 'localStorage'), order: new ScanList('order', 'order=new'), picks: new ScanList('picks', 'settings=window'),
};

/** The subject of the action that places a telephone order. Its answer may come while another page is shown. */
export const new_order = 'new order';
after_success.set(new_order, () => scan_lists.order.clear());
