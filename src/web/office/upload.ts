/** The import of a file. The shop reads it into rows and judges them in a dry run. The rows that change something are then
 *  sent in batches, each with a key of its own. */
import type {Book, Problem} from '../common/api';
import {Refusal} from '../common/request';
import {signal} from '../common/signal';
import {byte_count, label_of} from './fields';
import {parse_price, price_text} from './numbers';
import {make, new_key, persist, staff_request} from './session';
import {t} from './texts';

interface Result { result: 'added' | 'same' | 'differs' | 'updated' | 'refused'; item?: number; changed?: string[]; problem?: string }
export interface Row extends Partial<Result> { line: number; book: Partial<Book> }
export interface Refused { line: number; reason: string; title?: string }

interface Contents {
    rows: Row[];
    defaults?: Partial<Book>;
    problems?: {line: number; field?: string; reason: string}[];
    refused?: number;
    notes?: string[];
    ignored_columns?: string[];
    lacks_titles?: boolean; ///< set by this page: the file could only be read as a list of changes
}

/** The staff's answers to questions about the file. `partial`: it only changes books that the shop has. */
export interface Answers { topic?: string; price?: string; encoding?: string; partial?: boolean }
/** Whether known books take these values of the file. */
export interface Choice { update: boolean; update_stock: boolean }

export interface Preview {
    added: Row[];
    differing: Row[];
    same: number;
    refused: Refused[];
    refused_count: number; ///< the shop names only the first rows
    contents: Contents;
}

export type Unreadable = Problem & {missing?: string[]; encoding?: string};

export type Step =
    | {name: 'reading' | 'too large'}
    | {name: 'unreadable'; problem?: Unreadable}
    | {name: 'comparing' | 'saving'; done: number; total: number}
    | {name: 'preview'; preview: Preview}
    | {name: 'saved'; added: number; updated: number; refused: Refused[]; problem?: Problem};

export const upload = signal<{file: File; answers: Answers; step: Step} | null>(null);

export const file_bytes_max = Number(document.documentElement.dataset['uploadBytes']);

/** The shop takes 500 books and 512 KiB; the rest is room for the defaults. */
const batch_books_max = 500, batch_bytes_max = 480 << 10;

function* batches(rows: Row[]) {
    let batch: Row[] = [], bytes = 0;
    for (const row of rows) {
        const size = byte_count(JSON.stringify(row.book)) + 1;
        if (batch.length === batch_books_max || (batch.length > 0 && bytes + size > batch_bytes_max)) {
            yield batch;
            [batch, bytes] = [[], 0];
        }
        batch.push(row);
        bytes += size;
    }
    if (batch.length > 0) yield batch;
}

function read_file(file: File, {topic, price, encoding, partial}: Answers) {
    const cost = parse_price(price ?? '');
    const defaults = [topic?.trim() && `topic=${topic.trim()}`, cost !== undefined && `price=${price_text(cost, '.')}`].filter(Boolean).join();
    const query = new URLSearchParams({...defaults && {defaults}, ...encoding && {encoding}, ...partial && {partial: 'true'}});
    return staff_request<Contents>(`v1/book-files?${query}`, {method: 'POST', body: file, timeout_ms: 300_000});
}

/** A file without titles may be a price list. If it is not, the first refusal has the better reason. */
async function read_books_or_changes(file: File, answers: Answers): Promise<Contents> {
    try {
        return await read_file(file, answers);
    } catch (failure) {
        const problem: Unreadable | undefined = failure instanceof Refusal ? failure.problem : undefined;
        if (answers.partial || problem?.status !== 422 || problem.missing || problem.encoding) throw failure;
        const changes = await read_file(file, {...answers, partial: true}).catch((second: unknown) => {
            throw second instanceof Refusal && (second.problem as Unreadable).encoding ? second : failure;
        });
        return {...changes, lacks_titles: true};
    }
}

/** The readers end some sentences with advice for the command line. */
export function without_options(sentence: string): string {
    const before = /^(.*)(?:; |\. |, or |, and ).*--(?:columns|defaults|encoding|update)\b/s.exec(sentence)?.[1];
    return before === undefined ? sentence : without_options(before);
}

/** The fields that some rows leave empty. An answer gives those rows a value. */
export const empty_fields = ({problems = []}: Contents) =>
    ['topic', 'price'].filter(name => problems.some(({field, reason}) => field === name && /is missing|must not be blank/.test(reason)));

/** The keys by which the shop looks for a row's book, and those by which it finds the book once the row is saved. */
function keys_of({item, book: {id, isbn, variant = '', title = '', authors = []}}: Row) {
    const key = (...parts: unknown[]) => JSON.stringify([...parts, variant]).toLowerCase();
    const name = key(title, authors), without_isbn = key(title, authors, 'no ISBN'), number = item ?? id;
    // Two ISBNs are two editions, but a row can give its ISBN to a book that has none.
    const sought = number ? [number] : isbn ? [key(isbn), without_isbn] : [name];
    return {sought, given: item ? [item] : [...id ? [id] : [], name, isbn ? key(isbn) : without_isbn]};
}

/** Otherwise a new book without an id could get the id of a later row, which would then overwrite it. */
const ids_first = (rows: Row[]) => [...rows].sort((a, b) => Number(!a.book.id) - Number(!b.book.id) || a.line - b.line);

const refusal_of = ({line, book, problem = ''}: Row): Refused => ({line, title: book.title, reason: problem});

/** The dry run judges each row alone, so repeated rows are found here. The one that is saved first counts. */
function preview_of(contents: Contents, judged: Row[]): Preview {
    const first_lines = new Map<number | string, number>();
    const rows = ids_first(judged).map((row): Row => {
        if (row.result === 'refused') return row;
        const {sought, given} = keys_of(row);
        const first = sought.map(key => first_lines.get(key)).find(Boolean);
        if (first !== undefined) return {...row, result: 'refused', problem: t.repeated_row(first)};
        for (const key of given) first_lines.set(key, row.line);
        return row;
    }).sort((a, b) => a.line - b.line);
    const having = (result: Result['result']) => rows.filter(row => row.result === result);
    const unread = (contents.problems ?? []).map(({line, field, reason}) => ({line, reason: reason.replace(/^isbn/, 'ISBN'), title: field && label_of(field === 'price' ? 'cost' : field)}));
    return {
        added: having('added'),
        differing: having('updated'),
        same: having('same').length,
        refused: [...unread, ...having('refused').map(refusal_of)].sort((a, b) => a.line - b.line),
        refused_count: (contents.refused ?? 0) + having('refused').length,
        contents,
    };
}

/** Changes nothing in the shop. Stops when another file is chosen. */
export async function examine(file: File, answers: Answers = {}) {
    const show = (step: Step) => { if (upload.value?.answers === answers) upload.value = {file, answers, step}; };
    upload.value = {file, answers, step: {name: 'reading'}};
    // The shop would close the connection, and a browser that is still sending shows no reason.
    if (file.size > file_bytes_max) return show({name: 'too large'});
    try {
        const contents = await read_books_or_changes(file, answers);
        const judged: Row[] = [];
        for (const batch of batches(contents.rows)) {
            if (upload.value?.answers !== answers) return;
            show({name: 'comparing', done: judged.length, total: contents.rows.length});
            const body = {books: batch.map(row => row.book), defaults: contents.defaults, update: true, update_stock: true};
            const {results} = await persist(() => staff_request<{results: Result[]}>('v1/book-batches?dry_run=true', {method: 'POST', body, timeout_ms: 20_000}));
            judged.push(...batch.map((row, index) => ({...row, ...results[index]})));
        }
        show({name: 'preview', preview: preview_of(contents, judged)});
    } catch (failure) {
        show({name: 'unreadable', problem: failure instanceof Refusal ? failure.problem : undefined});
    }
}

export const is_taken = (member: string, choice: Choice) => member === 'stock' ? choice.update_stock : choice.update;

export const rows_to_save = ({added, differing}: Preview, choice: Choice) =>
    ids_first([...added, ...differing.filter(row => row.changed?.some(member => is_taken(member, choice)))]);

/** Does nothing unless a preview is shown. */
export async function save_upload(choice: Choice) {
    if (upload.value?.step.name !== 'preview') return;
    const {file, answers, step: {preview}} = upload.value;
    const rows = rows_to_save(preview, choice), saved: Row[] = [];
    let problem: Problem | undefined;
    for (const batch of batches(rows)) {
        upload.value = {file, answers, step: {name: 'saving', done: saved.length, total: rows.length}};
        const body = {books: batch.map(row => row.book), defaults: preview.contents.defaults, ...choice};
        const outcome = await make<{results: Result[]}>({method: 'POST', path: 'v1/book-batches', body}, new_key(), 'results');
        problem = outcome.problem;
        if (outcome.problem) break;
        saved.push(...batch.map((row, index) => ({...row, ...outcome.answer.results[index]})));
    }
    const having = (result: Result['result']) => saved.filter(row => row.result === result);
    const refused = [...preview.refused, ...having('refused').map(refusal_of)];
    upload.value = {file, answers, step: {name: 'saved', added: having('added').length, updated: having('updated').length, refused, problem}};
}

// A reload would end the import halfway. The same file could then be uploaded again, as no book is added twice.
addEventListener('beforeunload', event => { if (upload.value?.step.name === 'saving') event.preventDefault(); });
