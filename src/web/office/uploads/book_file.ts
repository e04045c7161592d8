/** The shop's reading of a file: its rows and columns, the staff's remembered answers for its layout, and the reasons in their language. */
import type {Book, Problem, Supply} from '../../common/api';
import {Refusal} from '../../common/request';
import {stored} from '../../common/signal';
import type {PurchaseTerms} from '../scanning/scans';
import {label_of} from '../base/fields';
import {parse_price, price_text} from '../base/numbers';
import {staff_request} from '../base/session';
import {t} from '../base/texts';

export interface Column { name: string; field: string; values: string[] }
export interface Header { columns?: Column[]; doubts?: {field: string; columns: string[]}[] }
interface RowProblem { line: number; field?: string; reason: string; code?: string; value?: string }
interface Note { code: string; text: string; value: string; line: number; rows: number }
export interface Remark { line: number; book: string; number: string; text: string; outcome: 'read' | 'asked' | 'not-delivered' | 'left-out' | 'text'; column?: string }

export interface Contents extends Header {
    rows: {line: number; book: Partial<Book & Supply> & PurchaseTerms & {new_variant?: string; exported?: number; keeps_cost?: boolean}}[];
    if_known?: Contents['rows']; ///< these lines and their problems count only if the shop has the book
    remarks?: Remark[];
    defaults?: Partial<Book>;
    problems?: RowProblem[];
    refused?: number;
    coded_notes?: Note[];
    counts_shelf?: boolean;
    lacks_titles?: boolean; ///< set by this page: the file could only be read as a list of changes
    recalled?: RowAnswers; ///< set by this page: the answers that earlier files of this layout have given
}

export type Unreadable = Problem & Header & {code?: string; missing?: string[]; encodings?: {encoding: string; text: string}[]};

/** The name of the column for each field that the staff has chosen; empty: none. */
export type ChosenColumns = Record<string, string>;
export const purposes = ['catalogue', 'prices', 'delivery', 'count'] as const;
export type Purpose = typeof purposes[number];
export const lists_quantities = (purpose: Purpose): purpose is 'delivery' | 'count' => purpose === 'delivery' || purpose === 'count';

/** By line, by column, or for 'all' questions: 'take', 'skip' or the copies. */
type RowAnswers = Record<string, string | undefined>;

/** The staff's answers to questions about the file. */
export interface Answers {
    purpose: Purpose;
    topic?: string;
    price?: string;
    encoding?: string;
    partial?: boolean; ///< a catalogue only changes books that the shop has
    add_new?: boolean; ///< a file with another purpose adds unknown books
    rows?: RowAnswers;
    round_prices?: boolean;
    counted?: boolean; ///< a catalogue's stock includes the copies of open orders
    take_from_orders?: boolean;
    replaces?: number; ///< the delivery that the note corrects; 0: none
}

const headers_max = 50;
/** By header, the latest first. */
const choices = stored<[string, ChosenColumns][]>('office-columns', [], (value): value is [string, ChosenColumns][] => Array.isArray(value) && value.every(Array.isArray));
const key_of = ({columns = []}: Header) => JSON.stringify(columns.map(column => column.name));

export const remembered_columns = (header: Header) => choices.value.find(([key]) => key === key_of(header))?.[1];

/** Without `chosen`, forgets the choice. */
export function remember_columns(header: Header, chosen?: ChosenColumns) {
    const others = choices.value.filter(([key]) => key !== key_of(header));
    choices.value = chosen ? [[key_of(header), chosen], ...others.slice(0, headers_max - 1)] : others;
}

/** The remembered answers for one file layout. `texts` pairs each remark with its answer, the latest first. */
interface Layout { key: string; texts: [string, string][] }
const texts_max = 100;
const layouts = stored<Layout[]>('office-layouts', [], (value): value is Layout[] =>
    Array.isArray(value) && value.every((one: Partial<Layout> | null) => Array.isArray(one?.texts) && one.texts.every(Array.isArray)));
const layout_key = (header: Header, purpose: Purpose) => purpose + key_of(header);
export const remembered_layout = (header: Header, purpose: Purpose) => layouts.value.find(({key}) => key === layout_key(header, purpose));

export function forget_layout(header: Header, purpose: Purpose) {
    layouts.value = layouts.value.filter(({key}) => key !== layout_key(header, purpose));
}

/** The remarks in columns that were a question before the staff answered, by file. */
const questions = new WeakMap<File, Map<number, Remark>>();

/** "Only 4 sent" means something else beside another quantity. */
const remark_key = ({number, text}: Remark) => `${number} ${text}`;

/** A number of copies, and an answer to a title or a heading, hold only for this file. */
export function remember_answers(file: File, header: Header, {purpose, rows = {}}: Answers) {
    const former = remembered_layout(header, purpose), asked = [...questions.get(file)?.values() ?? []];
    const texts = new Map<string, string>();
    for (const remark of asked) {
        const {line, column = ''} = remark, answer = rows[line] ?? rows[column] ?? rows['all'];
        if (answer === 'take' || answer === 'skip') texts.set(remark_key(remark), answer);
    }
    if (texts.size === 0) return;
    forget_layout(header, purpose);
    const layout = {key: layout_key(header, purpose), texts: [...texts, ...former?.texts.filter(([text]) => !texts.has(text)) ?? []].slice(0, texts_max)};
    layouts.value = [layout, ...layouts.value.slice(0, headers_max - 1)];
}

/** Reuses the answers given for earlier files on the remarks of `contents`. Remarks without an answer are still asked. */
function recall(file: File, contents: Contents, {purpose, rows = {}}: Answers): RowAnswers {
    const asked = contents.remarks?.filter(({outcome, column}) => outcome === 'asked' && column) ?? [];
    questions.set(file, new Map([...questions.get(file) ?? [], ...asked.map(remark => [remark.line, remark] as const)]));
    const layout = remembered_layout(contents, purpose), texts = new Map(layout?.texts), recalled: RowAnswers = {};
    const without_code = new Set(contents.if_known?.map(row => row.line)); // an answer would make such a line a book
    const harmless = new Set([...texts].filter(([, answer]) => answer === 'take').map(([key]) => key.slice(key.indexOf(' ') + 1)));
    const is_known = (column: string) => asked.every(remark => remark.column !== column || harmless.has(remark.text));
    for (const remark of asked.filter(({line}) => !(line in rows))) {
        const {line, column = ''} = remark, answer = texts.get(remark_key(remark));
        if (answer && !without_code.has(line)) recalled[line] = answer;
        // Despite "ignore" for a column, the shop still asks about numeric or doubtful remarks.
        else if (is_known(column) && !(column in rows)) recalled[column] = 'ignore';
    }
    return recalled;
}

function read_file(file: File, {purpose, topic, price, encoding, partial, round_prices, rows: answered}: Answers, chosen: ChosenColumns) {
    // With 'ask', a column that was chosen for an earlier file answers no remark of this one.
    const rows = Object.entries({...answered, all: answered?.['all'] ?? 'ask'}).filter(([, answer]) => answer).map(pair => pair.join('=')).join();
    const columns = Object.entries(chosen).map(pair => pair.join('=')).join();
    const cost = parse_price(price ?? '');
    const defaults = [topic?.trim() && `topic=${topic.trim()}`, cost !== undefined && `price=${price_text(cost, '.')}`].filter(Boolean).join();
    const query = new URLSearchParams({purpose, rows, ...columns && {columns}, ...defaults && {defaults}, ...encoding && {encoding}, ...partial && {partial: 'true'}, ...round_prices && {round_prices: 'true'}});
    return staff_request<Contents>(`v1/book-files?${query}`, {method: 'POST', body: file, timeout_ms: 300_000});
}

/** A file without titles may be a price list. If it is not, the first refusal has the better reason. */
async function read_books_or_changes(file: File, answers: Answers, chosen: ChosenColumns): Promise<Contents> {
    try {
        return await read_file(file, answers, chosen);
    } catch (failure) {
        const problem: Unreadable | undefined = failure instanceof Refusal ? failure.problem : undefined;
        if (answers.partial || answers.purpose !== 'catalogue' || problem?.status !== 422 || problem.missing || problem.encodings) throw failure;
        const changes = await read_file(file, {...answers, partial: true}, chosen).catch((second: unknown) => {
            const other: Unreadable | undefined = second instanceof Refusal ? second.problem : undefined;
            throw other?.encodings || other?.doubts?.length ? second : failure;
        });
        return {...changes, lacks_titles: true};
    }
}

/** The readers end some sentences with advice for the command line. */
export function without_options(sentence: string): string {
    const before = /^(.*)(?:; |\. |, or |, and ).*--(?:columns|defaults|encoding|rows|update|round-prices)\b/s.exec(sentence)?.[1];
    return before === undefined ? sentence : without_options(before);
}

/** The fields that some rows leave empty. An answer gives those rows a value. */
export const empty_fields = ({problems = []}: Contents) =>
    ['topic', 'price'].filter(name => problems.some(({field, code}) => field === name && code === 'missing'));

/** The first reading tells the header. A refusal keeps it, so that the staff can always choose again. */
async function read_with_columns(file: File, answers: Answers): Promise<Contents> {
    const first = read_books_or_changes(file, answers, {});
    const header: Header = await first.catch((failure: unknown) => failure instanceof Refusal ? failure.problem as Unreadable : {});
    const chosen = remembered_columns(header);
    if (!chosen) return first;
    return read_books_or_changes(file, answers, chosen).catch((failure: unknown) => {
        const problem: Unreadable | undefined = failure instanceof Refusal ? failure.problem : undefined;
        if (problem && key_of(problem) !== key_of(header)) problem.columns = header.columns;
        throw failure;
    });
}

export async function read_as_remembered(file: File, answers: Answers): Promise<Contents> {
    const contents = await read_with_columns(file, answers), recalled = recall(file, contents, answers);
    if (Object.keys(recalled).length === 0) return contents;
    return {...await read_with_columns(file, {...answers, rows: {...answers.rows, ...recalled}}), recalled};
}

export const field_label = (field: string) => (t.columns.fields as Record<string, string>)[field] ?? label_of(field === 'price' ? 'cost' : field);

/** `english`: the shop's own sentence, for a code that has no text here. */
export function translated(texts: object, code: string | undefined, english: string, value = '') {
    const text = (texts as Record<string, string>)[code ?? ''];
    return text === undefined ? without_options(english) : value ? `${text} ${t.quoted_cell(value)}` : text;
}

export const sentence_of = ({code, reason, value}: RowProblem) => translated(t.cell_problems, code, reason, value);

export function note_text({code, text, value, line, rows}: Note) {
    const sentence = translated(t.file_notes, code, text, code === 'default-needed' ? field_label(value) : value);
    return line > 0 && code in t.file_notes ? `${sentence} ${t.noted_rows(rows, line)}` : sentence;
}
