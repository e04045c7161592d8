/** Changes to one book. Typed texts and a change without an answer stay in the browser, also when the tab is closed. */
import type {Book, Problem} from '../../common/api';
import {signal} from '../../common/signal';
import {FieldName, Texts, field_names, parse_field, text_of} from '../base/fields';
import {parse_copies} from '../base/numbers';
import {Change, Key, make, new_key, persist, personal, staff_request} from '../base/session';
import {t} from '../base/texts';
import {allows_free, confirmed, questions_of} from '../base/questions';
import {Options} from '../../common/request';
import {Served, orders_could_help, remember_put_aside, stock_change} from '../base/waiting';

/** The id of a book, or 'new'. */
export type DraftId = number | 'new';
type Action = 'save' | 'list' | 'stock' | 'give_up';

export interface Draft {
    typed: Texts;  ///< only the fields that were touched
    base?: Book;   ///< the book that the typed texts correct
    revalue?: boolean; ///< the copies in stock take the typed purchase price, too
    copies?: string;
    reason?: string;
    key?: Key;
    sent?: Change & {action: Action}; ///< has no answer yet; the form is locked meanwhile
}

/** The result of the latest action. */
export interface Report {
    action?: Action;
    book?: Book;
    done?: boolean;
    problem?: Problem;
    invalid?: Texts & {copies?: string};
    asks?: boolean; ///< whether open orders should give up the copies that the stock lacks
    conflicts?: FieldName[]; ///< somebody else has changed these fields, too
}

/** Every sale changes the version of a book. A correction is sent again so often while its own fields are untouched. */
const versions_max = 5;

const drafts = personal<Record<string, Draft>>('office-drafts', {}, (value): value is Record<string, Draft> => value instanceof Object);
const reports = signal<Record<string, Report>>({});

const untouched = {typed: {}, base: undefined, revalue: undefined};
const draft_of = (id: DraftId) => drafts.value[id] ?? {typed: {}};
export const useDraft = (id: DraftId) => ({draft: drafts.use()[id] ?? {typed: {}}, report: reports.use()[id] ?? {}});

export function change_draft(id: DraftId, change: Partial<Draft>) {
    const {[id]: before = {typed: {}}, ...others} = drafts.value;
    const draft = {...before, ...change};
    const is_empty = Object.keys(draft.typed).length === 0 && !draft.copies && !draft.reason && !draft.key;
    drafts.value = is_empty ? others : {...others, [id]: draft};
}

export function set_report(id: DraftId, report: Report) {
    reports.value = {...reports.value, [id]: {book: reports.value[id]?.book, ...report}};
}

export function type_into(id: DraftId, book: Book | undefined, name: FieldName, text: string, revalue = draft_of(id).revalue) {
    const {typed, base = book} = draft_of(id);
    const next = {typed: {...typed, [name]: text}, base, revalue};
    change_draft(id, edited_fields(next).length > 0 ? next : untouched);
    if (reports.value[id]?.done) set_report(id, {});
}

export function discard(id: DraftId) {
    change_draft(id, untouched);
    set_report(id, {});
}

/** The texts that were typed for another ISBN do not belong to this one. */
export function begin_with_isbn(isbn: string) {
    if ((draft_of('new').typed.isbn || isbn) !== isbn) discard('new');
    type_into('new', undefined, 'isbn', isbn);
}

export const edited_fields = ({typed, base, revalue}: Draft) =>
    field_names.filter(name => name in typed && (typed[name] !== text_of(base, name) || (revalue && name === 'purchase_price')));

/** Adds the new book, or sends the fields that were edited. */
export async function save(id: DraftId) {
    const draft = draft_of(id);
    const body: Record<string, unknown> = id === 'new' ? {stock: 0} : {};
    const invalid: Texts = {};
    for (const name of id === 'new' ? field_names : edited_fields(draft)) {
        const {value, problem} = parse_field(name, draft.typed[name] ?? '');
        if (problem) invalid[name] = problem;
        else if (value !== null || id !== 'new') body[name] = value;
    }
    if (Object.keys(invalid).length > 0) return set_report(id, {action: 'save', invalid});
    // Always revalue a book that had no purchase price: its copies may still be valued at a removed price.
    const was_unpriced = id !== 'new' && text_of(draft.base, 'purchase_price') === '';
    if ((draft.revalue || was_unpriced) && typeof body['purchase_price'] === 'number') body['revalue'] = true;
    const text = (name: FieldName) => draft.typed[name] ?? text_of(draft.base, name);
    if (body['cost'] === 0 && !text('untracked') && !await allows_free([text('title')])) return;
    if (id === 'new') send(id, 'save', {method: 'POST', path: 'v1/books', body});
    else if (Object.keys(body).length > 0) send(id, 'save', {method: 'PATCH', path: `v1/books/${id}`, body, version: draft.base!.version});
}

export function set_listed(id: number, listed: boolean) {
    send(id, 'list', {method: 'PATCH', path: `v1/books/${id}`, body: {listed}});
}

/** Takes the book out of all orders that wait for it. */
export function give_up(id: number) {
    send(id, 'give_up', {method: 'PATCH', path: `v1/books/${id}`, body: {arrives: 'never'}});
}

export function change_stock(id: number, sign: 1 | -1, takes = false) {
    const {copies = '', reason = ''} = draft_of(id);
    const count = parse_copies(copies);
    if (!count) return set_report(id, {action: 'stock', invalid: {copies: copies.trim() ? t.bad_copies(copies.trim()) : t.required}});
    send(id, 'stock', stock_change({reason: reason.trim(), changes: [{item: id, delta: sign * count}]}, takes));
}

function send(id: DraftId, action: Action, change: Change) {
    const {sent, key} = draft_of(id);
    if (sent) return;
    change_draft(id, {sent: {...change, action}, key: key ?? new_key()});
    set_report(id, {action});
    void finish(id, key !== undefined);
}

/** The keys of the changes that this tab is sending. */
const followed = new Set<string>();

/** Continues the changes that had no answer before a reload, or in another tab, which may be closed by now. */
export function resume_drafts() {
    for (const [id, {sent, key}] of Object.entries(drafts.value)) if (sent && !followed.has(key!.key)) void finish(id === 'new' ? id : Number(id), true);
}

/** The book with its supplier, purchase price, minimum and copies on order. If the book changes between the
 *  two requests, its version is outdated, so a save compares the fields. */
export async function read_book(id: number, options?: Options): Promise<Book> {
    return {...await staff_request<Book>(`v1/books/${id}`, options), ...await staff_request<object>(`v1/books/${id}/supply`, options)};
}

async function finish(id: DraftId, sent_before: boolean, versions = 1): Promise<void> {
    const draft = draft_of(id), sent = draft.sent!, {action} = sent, {key} = draft.key!;
    followed.add(key);
    const outcome = await make<Book & Served & {books: Book[]}>(sent, draft.key!, action === 'stock' ? 'books' : 'version', sent_before);
    const answered = outcome.problem ? undefined : outcome.answer, item = id === 'new' ? answered?.id : id;
    const book = item === undefined ? undefined : await persist(() => read_book(item)).catch(() => undefined);
    const is_asked = questions_of(outcome.problem).length > 0, agreed = is_asked && await confirmed(sent, outcome.problem!);
    followed.delete(key);
    // Another tab has had the answer, so the draft may be a later one.
    if (draft_of(id).key?.key !== key) return set_report(id, {action, book, done: !outcome.problem, problem: outcome.problem?.status === 412 ? undefined : outcome.problem});
    if (is_asked) {
        change_draft(id, {sent: undefined, key: undefined});
        return agreed ? send(id, action, agreed) : set_report(id, {book});
    }
    const ended = {sent: undefined, key: outcome.problem && outcome.open_key};
    if (!outcome.problem) {
        remember_put_aside(outcome.answer, key);
        change_draft(id, {...ended, ...action === 'save' && untouched, ...action === 'stock' && {copies: '', reason: ''}});
        return set_report(id, {action, book, done: true});
    }
    if (outcome.problem.status !== 412 || !book) {
        change_draft(id, ended);
        return set_report(id, {action, book, problem: outcome.problem, asks: orders_could_help(sent, outcome.problem)});
    }
    const edited = edited_fields(draft);
    const conflicts = edited.filter(name => ![text_of(draft.base, name), draft.typed[name]].includes(text_of(book, name)));
    if (conflicts.length === 0 && versions < versions_max) {
        change_draft(id, {sent: {...sent, version: book.version}, key: new_key()});
        return finish(id, false, versions + 1);
    }
    change_draft(id, {...ended, base: book, typed: Object.fromEntries(edited.map(name => [name, draft.typed[name]]))});
    set_report(id, {action, book, conflicts});
}
