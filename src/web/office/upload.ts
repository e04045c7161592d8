/** The import of a file. The shop reads it into rows and judges them in a dry run. The rows that change something are then
 *  sent in batches, each with a key of its own, to the books that the dry run has found. */
import type {Book, Problem} from '../common/api';
import {Refusal} from '../common/request';
import {signal} from '../common/signal';
import {Answers, Contents, Unreadable, field_label, read_as_remembered, sentence_of} from './book_file';
import {byte_count} from './fields';
import {make, new_key, persist, staff_request} from './session';
import {t} from './texts';

interface Result {
    result: 'added' | 'same' | 'differs' | 'updated' | 'refused';
    item?: number;
    changed?: string[];
    problem?: string;
    reason?: string;
    candidates?: number[];
    surprises?: string[];
    former?: Partial<Book>;
    stock?: number;
}
interface Imported { results: Result[]; planned?: boolean; import?: number }
/** `match`: the book that the row means; 0: a new one. */
export interface Row extends Partial<Result> { line: number; book: Contents['rows'][0]['book']; match?: number }
export interface Refused { line: number; reason: string; title?: string }

/** Whether known books take these values of the file. */
export interface Choice { update: boolean; update_stock: boolean }

/** Row::match by line. */
export type Matches = Record<number, number>;

export interface Preview {
    planned: boolean; ///< false during an upgrade: the shop takes no matches yet
    matches: Matches;
    open: Row[]; ///< they are left out until the staff chooses a book
    added: Row[];
    differing: Row[];
    same: number;
    refused: Refused[];
    refused_count: number; ///< the shop names only the first rows
    contents: Contents;
}

export type Step =
    | {name: 'reading' | 'too large'}
    | {name: 'unreadable'; problem?: Unreadable}
    | {name: 'comparing' | 'saving'; done: number; total: number}
    | {name: 'preview'; preview: Preview}
    | {name: 'saved'; added: number; updated: number; id?: number; refused: Refused[]; problem?: Problem};

export const upload = signal<{file: File; answers: Answers; step: Step} | null>(null);

export const file_bytes_max = Number(document.documentElement.dataset['uploadBytes']);

/** The shop takes 500 books and 512 KiB, but a large batch holds up checkouts on a narrow link between its hosts. */
const batch_books_max = 500, batch_bytes_max = 64 << 10;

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

/** Equal for rows that name their book in the same way, as identity_of() in the shop. */
const identity_of = ({isbn, variant = '', title, authors, publisher, published}: Partial<Book>) =>
    isbn ? isbn + variant : title && JSON.stringify([title, variant, authors, publisher, published?.slice(0, 4)]).toLowerCase();

/** Otherwise a new book without an id could get the id of a later row, which would then overwrite it. */
const ids_first = (rows: Row[]) => [...rows].sort((a, b) => Number(!a.book.id) - Number(!b.book.id) || a.line - b.line);

const refusal_of = ({line, book, reason = '', problem = ''}: Row): Refused =>
    ({line, title: book.title, reason: (t.row_reasons as Record<string, string>)[reason] ?? problem});

/** The id in the file may be another system's, which would turn the book into another one. */
export const has_doubtful_id = (row: Row) => row.reason === 'other_book' || row.surprises?.includes('other_title');

/** The shop sees one batch at a time, so repeated rows are also looked for here. The one that is saved first counts. */
function preview_of(contents: Contents, judged: Row[], planned: boolean, matches: Matches): Preview {
    const first_lines = new Map<unknown, number>();
    // Rows of different batches may name one book in different ways. Only the staff can tell which one means it.
    const names = new Map<number, Set<unknown>>();
    for (const {item, book} of judged) if (item) names.set(item, (names.get(item) ?? new Set()).add(identity_of(book)));
    const is_contested = ({item = 0, book, match}: Row) => planned && match === undefined && book.id !== item && (names.get(item)?.size ?? 0) > 1;
    const rows = judged.map((row): Row => {
        if (has_doubtful_id(row) || is_contested(row)) return {...row, result: 'refused', candidates: [row.item!]};
        if (row.result === 'refused' && row.reason !== 'repeated') return row;
        const identity = identity_of({...contents.defaults, ...row.book});
        const first = first_lines.get(row.item) ?? (row.book.id && !row.book.isbn ? undefined : first_lines.get(identity));
        if (first !== undefined) return {...row, result: 'refused', reason: undefined, problem: t.repeated_row(first)};
        for (const key of [row.item, identity]) if (key) first_lines.set(key, row.line);
        return row;
    }).sort((a, b) => a.line - b.line);
    const having = (result: Result['result']) => rows.filter(row => row.result === result);
    const unread = (contents.problems ?? []).map(problem => ({line: problem.line, reason: sentence_of(problem), title: problem.field && field_label(problem.field)}));
    return {
        planned,
        matches,
        open: rows.filter(row => row.candidates),
        added: having('added'),
        differing: having('updated'),
        same: having('same').length,
        refused: [...unread, ...having('refused').filter(row => !row.candidates).map(refusal_of)].sort((a, b) => a.line - b.line),
        refused_count: (contents.refused ?? 0) + having('refused').length,
        contents,
    };
}

function body_of(batch: Row[], {defaults, counts_shelf: counted}: Contents, planned: boolean) {
    const matches = batch.flatMap(({match}, row) => match === undefined ? [] : [{row, item: match || undefined}]);
    return {books: batch.map(row => row.book), defaults, ...planned && {counted, matches}};
}

const dry_run = (body: object) => persist(() => staff_request<Imported>('v1/book-batches?dry_run=true', {method: 'POST', body, timeout_ms: 20_000}));

/** Changes nothing in the shop. Stops when another file is chosen. `read`: the file's contents, if they are known. */
export async function examine(file: File, answers: Answers = {}, matches: Matches = {}, read?: Contents) {
    const show = (step: Step) => { if (upload.value?.answers === answers) upload.value = {file, answers, step}; };
    upload.value = {file, answers, step: {name: 'reading'}};
    // The shop would close the connection, and a browser that is still sending shows no reason.
    if (file.size > file_bytes_max) return show({name: 'too large'});
    try {
        const contents = read ?? await read_as_remembered(file, answers);
        const {planned = false} = await dry_run({books: [{id: 1}]});
        const rows = contents.rows.map(row => row.line in matches ? {...row, book: {...row.book, id: undefined}, match: matches[row.line]} : row);
        const judged: Row[] = [];
        for (const batch of batches(ids_first(rows))) {
            if (upload.value?.answers !== answers) return;
            show({name: 'comparing', done: judged.length, total: rows.length});
            const {results} = await dry_run({...body_of(batch, contents, planned), update: true, update_stock: true});
            judged.push(...batch.map((row, index) => ({...row, ...results[index]})));
        }
        show({name: 'preview', preview: preview_of(contents, judged, planned, matches)});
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
    const rows = rows_to_save(preview, choice).map(row => ({...row, match: row.item ?? 0})), saved: Row[] = [];
    let problem: Problem | undefined, id: number | undefined;
    for (const batch of batches(rows)) {
        upload.value = {file, answers, step: {name: 'saving', done: saved.length, total: rows.length}};
        const body = {...body_of(batch, preview.contents, preview.planned), ...choice, import: id};
        const outcome = await make<Imported>({method: 'POST', path: 'v1/book-batches', body}, new_key(), 'results');
        problem = outcome.problem;
        if (outcome.problem) break;
        id = outcome.answer.import;
        saved.push(...batch.map((row, index) => ({...row, ...outcome.answer.results[index]})));
    }
    const having = (result: Result['result']) => saved.filter(row => row.result === result);
    const refused = [...preview.refused, ...preview.open.map(row => refusal_of({...row, reason: 'ambiguous'})), ...having('refused').map(refusal_of)];
    upload.value = {file, answers, step: {name: 'saved', added: having('added').length, updated: having('updated').length, id, refused, problem}};
}

// A reload would end the import halfway. The same file could then be uploaded again, as no book is added twice.
addEventListener('beforeunload', event => { if (upload.value?.step.name === 'saving') event.preventDefault(); });
