/** The import of a file. The shop reads it into rows and judges them in a dry run. The rows that change something are then
 *  sent in batches, each with a key of its own, to the books that the dry run has found. */
import type {Book, Import, Problem} from '../../common/api';
import {Refusal} from '../../common/request';
import {price} from '../../common/settings';
import {signal} from '../../common/signal';
import {Answers, Contents, Remark, Unreadable, field_label, lists_quantities, read_as_remembered, remember_answers, sentence_of} from './book_file';
import {Correction, differences, read_booked} from './booked';
import {books_by_id} from '../scanning/scans';
import {Taxes, line_total, unit_price} from '../stock/invoice';
import {price_question} from '../stock/purchase';
import {byte_count, shown_value} from '../base/fields';
import {key_for, make, persist, staff_request} from '../base/session';
import {ask, confirmed, questions_of} from '../base/questions';
import {t} from '../base/texts';
import {remember_put_aside} from '../base/waiting';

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
export interface OrderCopies { order: number; item: number; quantity: number }
interface Moved { put_aside: OrderCopies[]; taken_from_orders: OrderCopies[] }
interface Imported extends Partial<Moved> { results: Result[]; import?: number; checksum?: number }
/** `match`: the book that the row means; 0: a new one. `booked`: its copies in the delivery that is corrected. */
export interface Row extends Partial<Result> { line: number; book: Contents['rows'][0]['book']; match?: number; booked?: number }
export interface Refused { line: number; reason: string; title?: string }

/** Row::match by line. */
export type Matches = Record<number, number>;

export interface Preview extends Moved {
    matches: Matches;
    open: Row[]; ///< they are left out until the staff chooses a book
    added: Row[];
    differing: Row[];
    same: Row[];
    unknown: Row[]; ///< they are left out unless Answers::add_new
    lacking: string[]; ///< 'topic' and 'price', if new books need them
    refused: Refused[];
    refused_count: number; ///< the shop names only the first rows
    remarks: Remark[];
    lacks_held: boolean; ///< a count has fewer copies than open orders hold
    contents: Contents;
    checksums: number[]; ///< a delivery's checksum after each batch
    same_delivery?: Import; ///< it has booked the same copies of the same books
    deliveries?: Import[]; ///< with their corrections, the latest first
    correction?: Correction;
    totals?: (number | undefined)[]; ///< what each line of a delivery note costs, if it has a price
    recount?: Book[]; ///< they have changed since the first preview of the count, and are left out
}

export type Step =
    | {name: 'reading' | 'too large'}
    | {name: 'unreadable'; problem?: Unreadable}
    | {name: 'comparing' | 'saving'; done: number; total: number}
    | {name: 'preview'; preview: Preview; outdated?: boolean}
    | {name: 'saved'; added: number; updated: number; id?: number; refused: Refused[]; stopped: boolean; problem?: Problem};

export const upload = signal<{file: File; answers: Answers; step: Step} | null>(null);

/** What the staff has typed about a delivery note. */
export const invoice = signal({supplier: '', number: ''});

/** By file of a count: the version of each book at its first preview. */
const counted_versions = new WeakMap<File, Map<number, number>>();

export const file_bytes_max = Number(document.documentElement.dataset['uploadBytes']);

/** The shop takes 500 books and 512 KiB, but a large batch holds up checkouts on a narrow link between its hosts. */
const batch_books_max = 500, batch_bytes_max = 64 << 10, checksums_max = 1000;

/** The rows that have found one book are a group. */
function by_book(rows: Row[]) {
    const groups = new Map<number | Row, Row[]>();
    for (const row of rows) groups.set(row.item ?? row, [...groups.get(row.item ?? row) ?? [], row]);
    return [...groups.values()];
}

/** Keeps each group in one batch, because only the shop knows how its rows combine. */
function* batches(rows: Row[]) {
    let batch: Row[] = [], bytes = 0;
    for (const group of by_book(rows)) {
        const size = byte_count(JSON.stringify(group.map(row => row.book)));
        if (batch.length > 0 && (batch.length + group.length > batch_books_max || bytes + size > batch_bytes_max)) {
            yield batch;
            [batch, bytes] = [[], 0];
        }
        batch.push(...group);
        bytes += size;
    }
    if (batch.length > 0) yield batch;
}

export const by_line = (a: {line: number}, b: {line: number}) => a.line - b.line;

/** Otherwise a new book without an id could get the id of a later row, which would then overwrite it. */
const ids_first = (rows: Row[]) => [...rows].sort((a, b) => Number(!a.book.id) - Number(!b.book.id) || by_line(a, b));

export const name_of = (book: Row['book']) => book.title ?? book.isbn ?? book.sku;

const refusal_of = ({line, book, reason = '', problem = ''}: Row): Refused =>
    ({line, title: name_of(book), reason: (t.row_reasons as Record<string, string>)[reason] ?? problem});

/** The id in the file may be another system's, which would turn the book into another one. */
export const has_doubtful_id = (row: Row) => row.reason === 'other_book' || row.surprises?.includes('other_title');

/** The staff decides about a doubtful id and an outdated row. Of the rows about one book, only quantities all count. */
function as_shown(row: Row, {purpose}: Answers): Row {
    if (has_doubtful_id(row) || row.reason === 'outdated') return {...row, result: 'refused', candidates: row.candidates ?? [row.item!]};
    if (purpose === 'prices' && row.book.keeps_cost && row.result === 'updated') return {...row, result: 'refused', reason: 'unclear_price'};
    return row.reason === 'repeated' && !lists_quantities(purpose) ? {...row, result: 'refused'} : row;
}

/** The remarks under the shop's titles. A doubtful price is a question only if it would change a book. */
function remarks_of({remarks = []}: Contents, rows: Row[]): Remark[] {
    const found = new Map(remarks.map(remark => [remark.line, remark]));
    for (const {line, book, former, reason} of rows) {
        const remark = found.get(line), name = former?.title ?? name_of(book) ?? '';
        if (reason === 'unclear_price') found.set(line, {line, book: name, number: shown_value(book, 'cost'), text: remark?.text ?? '', outcome: 'asked'});
        else if (remark) found.set(line, {...remark, book: name || remark.book, outcome: remark.outcome === 'asked' ? 'read' : remark.outcome});
    }
    return [...found.values()].sort(by_line);
}

function preview_of(contents: Contents, rows: Row[], matches: Matches): Omit<Preview, keyof Moved | 'checksums'> {
    const having = (result: Result['result']) => rows.filter(row => row.result === result);
    const lacks = (member: string) => rows.some(({reason, book}) => (reason === 'needs_topic' || reason === 'needs_price') && !(member in {...contents.defaults, ...book}));
    const unread = (contents.problems ?? []).map(problem => ({line: problem.line, reason: sentence_of(problem), title: problem.field && field_label(problem.field)}));
    return {
        matches,
        open: rows.filter(row => row.candidates),
        added: having('added'),
        differing: having('updated'),
        same: having('same'),
        unknown: rows.filter(row => row.reason === 'unknown'),
        lacking: [...lacks('topic') ? ['topic'] : [], ...lacks('cost') ? ['price'] : []],
        refused: [...unread, ...having('refused').filter(row => !row.candidates).map(refusal_of)].sort(by_line),
        refused_count: (contents.refused ?? 0) + having('refused').length,
        remarks: remarks_of(contents, rows),
        lacks_held: rows.some(row => row.reason === 'held'),
        contents,
    };
}

function body_of(batch: Row[], {defaults, counts_shelf}: Contents, {purpose, add_new, counted = counts_shelf, take_from_orders}: Answers, correction?: Correction) {
    const matches = batch.flatMap(({match, booked}, row) => match === undefined ? [] : [{row, item: match || undefined, booked}]);
    const books = batch.map(({book}) => purpose === 'prices' ? {...book, keeps_cost: undefined} : book); // as_shown() asks instead
    return {books, defaults, ...correction, ...take_from_orders && {take_from_orders}, counted, matches, ...purpose !== 'catalogue' && {purpose, add_new}};
}

const dry_run = (body: object) => staff_request<Imported>('v1/book-batches?dry_run=true', {method: 'POST', body, timeout_ms: 20_000});

/** Leaves out each line of `if_known` whose book the shop does not have. The preview of a price list adds no book. */
async function without_unknown(contents: Contents): Promise<Contents> {
    const {if_known = [], rows, problems, refused = 0, remarks} = contents, unknown = new Set<number>();
    for (const batch of batches(if_known)) {
        const {results} = await persist(() => dry_run({purpose: 'prices', books: batch.map(row => row.book)}));
        for (const [index, {reason, item}] of results.entries())
            if (reason === 'unknown' || (reason === 'repeated' && !item)) unknown.add(batch[index].line);
    }
    const counts = ({line}: {line: number}) => !unknown.has(line), kept = rows.filter(counts);
    return {
        ...contents,
        rows: kept,
        problems: problems?.filter(counts),
        refused: refused - (unknown.size - (rows.length - kept.length)),
        remarks: remarks?.map(remark => counts(remark) ? remark : {...remark, outcome: 'left-out'}),
    };
}

/** The amounts of a delivery note's lines. A discount is off the row's own list price, or else off the book's. */
async function line_totals(rows: Row[], {defaults}: Contents) {
    const delivered = rows.filter(({result, book}) => result !== 'refused' && book.stock), discounted = delivered.filter(row => row.book.purchase_discount);
    const taxes = discounted.length > 0 ? await persist(() => staff_request<Taxes>('v1/settings')) : undefined;
    const known = new Map((await persist(() => books_by_id(discounted.flatMap(row => row.item ?? [])))).map(book => [book.id, book]));
    const list_price = ({item = 0, book}: Row) => ({...known.get(item) ?? {...defaults, ...book}, ...book.cost !== undefined && !book.keeps_cost && {cost: book.cost}});
    return new Map(delivered.map(row => [row, line_total(row.book, row.book.stock!, list_price(row), taxes)]));
}

/** The books of a count that have changed since its first preview. A row of the shop's own export has its version already. */
async function changed_books(file: File, rows: Row[]) {
    const versions = counted_versions.get(file) ?? new Map<number, number>();
    counted_versions.set(file, versions);
    const books = await persist(() => books_by_id(rows.flatMap(({item, book, result}) => item && !book.exported && result !== 'refused' ? item : [])));
    for (const {id, version} of books) if (!versions.has(id)) versions.set(id, version);
    return books.filter(({id, version}) => versions.get(id) !== version);
}

/** Changes nothing in the shop. Stops when another file is chosen. A preview stays on the page until the next one is ready. */
export async function examine(file: File, answers: Answers, matches: Matches = {}) {
    const former = upload.value?.file === file ? upload.value.step : undefined;
    const meanwhile = (step: Step): Step => former?.name === 'preview' ? {name: 'preview', preview: {...former.preview, matches}, outdated: true} : step;
    const show = (step: Step) => { if (upload.value?.answers === answers) upload.value = {file, answers, step}; };
    if (!former) invoice.value = {supplier: '', number: ''};
    upload.value = {file, answers, step: meanwhile({name: 'reading'})};
    // The shop would close the connection, and a browser that is still sending shows no reason.
    if (file.size > file_bytes_max) return show({name: 'too large'});
    try {
        const is_catalogue = answers.purpose === 'catalogue';
        const contents = await without_unknown(await read_as_remembered(file, answers));
        // The staff's answer replaces what the row says about its book's id and version.
        const rows = contents.rows.map(row => row.line in matches ? {...row, book: {...row.book, id: undefined, exported: undefined}, match: matches[row.line]} : row);
        const {imports} = answers.purpose === 'delivery' ? await persist(() => staff_request<{imports: Import[]}>('v1/imports')) : {imports: []};
        const replaced = answers.replaces ? await read_booked(answers.replaces, imports) : undefined;
        const correction = replaced?.correction;
        const moved: Moved = {put_aside: [], taken_from_orders: []};
        const judge = async (given: Row[]) => {
            const judged: Row[] = [];
            const checksums: number[] = []; // after each batch, where an earlier attempt may have ended
            for (const batch of batches(given)) {
                if (upload.value?.answers !== answers) break;
                show(meanwhile({name: 'comparing', done: judged.length, total: given.length}));
                const answer = await persist(() => dry_run({...body_of(batch, contents, answers, correction), ...is_catalogue && {update: true, update_stock: true}}));
                judged.push(...batch.map(({line, book, match, booked}, index) => ({line, book, match, booked, ...answer.results[index]})));
                for (const list of ['put_aside', 'taken_from_orders'] as const)
                    moved[list] = [...moved[list].filter(({item}) => !answer.results.some(one => one.item === item)), ...answer[list] ?? []];
                if (answer.checksum) checksums.push(((checksums.at(-1) ?? 0) + answer.checksum) % 2 ** 32);
            }
            return {groups: by_book(judged), checksums};
        };
        // The shop sees one batch at a time, so it gets the rows that share a book again, together.
        const {groups, checksums} = await judge(ids_first(rows)), shared = await judge(groups.filter(group => group.length > 1).flat());
        let judged = by_book([...groups.filter(group => group.length === 1), ...shared.groups].flat()).flatMap(group => {
            const holder = group.find(row => row.reason === undefined); // a row that has lost one book may have found a taken one
            return group.map(row => as_shown(row === holder ? row : {reason: 'repeated', ...row}, answers));
        });
        const totals = await line_totals(answers.purpose === 'delivery' ? judged : [], contents);
        const recount = answers.purpose === 'count' ? await changed_books(file, judged) : undefined;
        if (replaced) {
            const is_known = (row: Row) => row.item && row.result !== 'refused';
            moved.put_aside = [];
            const {changed, unclear} = differences(judged.filter(is_known), replaced.copies, totals), changes = await judge(changed);
            judged = [...judged.filter(row => !is_known(row)), ...unclear, ...changes.groups.flat()];
        }
        const corrected = ({id}: Import) => imports.reduce((sum, one) => (one.replaces ?? one.id) === id && !one.undone ? (sum + (one.checksum ?? 0)) % 2 ** 32 : sum, 0);
        const same_delivery = replaced ? undefined : imports.find(one => !one.undone && !one.replaces && [one.checksum ?? -1, corrected(one)].some(sum => checksums.includes(sum)));
        show({name: 'preview', preview: {...preview_of(contents, judged.sort(by_line), matches), ...moved, correction, totals: [...totals.values()], recount, checksums, same_delivery, deliveries: imports.filter(one => one.purpose === 'delivery')}});
    } catch (failure) {
        show({name: 'unreadable', problem: failure instanceof Refusal ? failure.problem : undefined});
    }
}

/** Examines the file again, with further answers. */
export function revise(change: Partial<Answers>, matches?: Matches) {
    const {file, answers, step} = upload.value!;
    void examine(file, {...answers, ...change}, matches ?? (step.name === 'preview' ? step.preview.matches : {}));
}

/** `chosen`: the members that known books take from a catalogue. A count also records the books whose stock is right. */
export function rows_to_save(preview: Preview, {purpose}: Answers, chosen: string[]) {
    const is_taken = (row: Row) => purpose !== 'catalogue' || row.changed?.some(member => chosen.includes(member));
    const outdated = new Set<number | undefined>(preview.recount?.map(book => book.id));
    return ids_first([...preview.added, ...preview.differing.filter(is_taken), ...purpose === 'count' ? preview.same : []].filter(row => !outdated.has(row.item)));
}

/** With `fields`, the shop also takes what the dry run has kept from a known book, such as a title in capitals. */
function as_previewed({item, book, changed = []}: Row): Row['book'] {
    const given = {purchase_price: book.purchase_total && book.stock ? unit_price(book.purchase_total, book.stock) : undefined, ...book};
    // The shop values the stock at a new purchase price only if the row has that stock, changed or not.
    const members = changed.includes('purchase_price') ? [...changed, 'purchase_discount', ...book.exported ? [] : ['stock']] : changed;
    return {id: item, ...Object.fromEntries(Object.entries(given).filter(([member]) => members.includes(member)))};
}

/** Gives the first row of each counted book its version, so that the shop refuses the count if a sale comes just before it. */
function with_versions(rows: Row[], file: File): Row[] {
    const versions = new Map(counted_versions.get(file));
    return rows.map(row => {
        if (!row.item) return row;
        const book = {id: row.item, stock: row.book.stock, exported: versions.get(row.item)};
        versions.delete(row.item);
        return {...row, book};
    });
}

/** The book of a row, and the purchase price of one copy. */
export function purchase_text({book, former}: Row) {
    const copies = book.stock || 1, total = line_total(book, copies), title = former?.title ?? name_of(book) ?? '';
    return total === undefined ? title : t.purchase.of_one_copy(title, price(unit_price(total, copies)));
}

const reason_bytes_max = 200;

/** The reason names the import in the books' histories and among the earlier imports. */
function terms_of({purpose}: Answers, chosen: string[], file: File) {
    const typed = [invoice.value.supplier.trim(), invoice.value.number.trim()].filter(Boolean).join(' ');
    const letters = [...`${lists_quantities(purpose) ? t[purpose].reason : t.imports.entry} ${typed ? `${typed} · ` : ''}${file.name}`.replace(/\p{C}/gu, '')].slice(0, reason_bytes_max);
    while (byte_count(letters.join('')) > reason_bytes_max) letters.pop();
    return {reason: letters.join('').trim(), ...purpose === 'catalogue' && chosen.length > 0 && {fields: chosen}};
}

/** Does nothing unless a current preview is shown. */
export async function save_upload(chosen: string[]) {
    if (upload.value?.step.name !== 'preview' || upload.value.step.outdated) return;
    const {file, answers, step: {preview}} = upload.value;
    const has_fields = answers.purpose === 'catalogue', is_count = answers.purpose === 'count', saved: Row[] = [];
    const wanted = rows_to_save(preview, answers, chosen);
    // Ask before the first batch, so that a "No" leaves no half of the file in the shop.
    const dear = wanted.filter(row => row.surprises?.includes('purchase_price') && (!has_fields || !row.item || chosen.includes('purchase_price')));
    if (dear.length > 0 && !await ask([price_question(dear.map(purchase_text))])) return;
    if (upload.value?.answers !== answers || upload.value.step.name !== 'preview') return;
    upload.value = {file, answers, step: {name: 'saving', done: 0, total: wanted.length}};
    const changed = is_count ? await changed_books(file, wanted).catch(() => []) : [];
    if (changed.length > 0) return void (upload.value = {file, answers, step: {name: 'preview', preview: {...preview, recount: [...changed, ...preview.recount ?? []]}}});

    const adds_versions = is_count && !wanted.some(row => row.book.exported), supplier = invoice.value.supplier.trim();
    const contents = {...preview.contents, ...adds_versions && {counts_shelf: true}, ...supplier && {defaults: {...preview.contents.defaults, supplier}}};
    // With a match, the shop would not notice that a counted book has changed since the preview.
    const match_of = (row: Row) => is_count && (row.book.exported || (adds_versions && row.item)) ? undefined : row.item ?? 0;
    const rows = (adds_versions ? with_versions(wanted, file) : wanted).map(row => ({...row, match: match_of(row), book: has_fields && row.item ? as_previewed(row) : row.book}));
    let problem: Problem | undefined, id: number | undefined, stopped = false;
    for (const batch of batches(rows)) {
        upload.value = {file, answers, step: {name: 'saving', done: saved.length, total: rows.length}};
        const body = {...body_of(batch, contents, answers, preview.correction), ...terms_of(answers, chosen, file), import: id,
            ...!id && preview.checksums.length > 1 && {checksums: preview.checksums.slice(-checksums_max)}};
        const change = {method: 'POST' as const, path: dear.length > 0 ? 'v1/book-batches?confirm=purchase-price' : 'v1/book-batches', body};
        let key = key_for(change), outcome = await make<Imported>(change, key, 'results');
        if (outcome.problem && questions_of(outcome.problem).length > 0) {
            const answered = await confirmed(change, outcome.problem);
            if (!answered && saved.length === 0) return void (upload.value = {file, answers, step: {name: 'preview', preview}});
            if (answered) outcome = await make<Imported>(answered, key = key_for(answered), 'results');
        }
        if (!outcome.problem) remember_put_aside(outcome.answer, key.key);
        problem = outcome.problem;
        const results = outcome.problem ? [] : batch.map((row, index) => ({...row, ...outcome.answer.results[index]}));
        const refused = results.filter(row => row.result === 'refused' && row.reason !== 'other_row');
        // The shop takes all rows of such a batch, or none.
        stopped = problem !== undefined || (lists_quantities(answers.purpose) && refused.length > 0);
        saved.push(...stopped ? refused : results);
        if (outcome.problem || stopped) break;
        id = outcome.answer.import ?? id;
    }
    if (!stopped) remember_answers(file, preview.contents, answers);
    const having = (result: Result['result']) => saved.filter(row => row.result === result);
    const open = preview.open.map(row => refusal_of({...row, reason: row.reason === 'outdated' ? row.reason : 'ambiguous'}));
    const outdated = new Set([...preview.recount?.map(book => book.id) ?? [], ...saved.filter(row => adds_versions && row.reason === 'outdated').map(row => row.item)]);
    const recount = [...preview.differing, ...preview.same].filter(row => outdated.has(row.item)).map(row => ({line: row.line, title: row.former?.title ?? name_of(row.book), reason: t.row_reasons.recount}));
    const refused = [...preview.refused, ...open, ...recount, ...having('refused').filter(row => !outdated.has(row.item)).map(refusal_of)];
    upload.value = {file, answers, step: {name: 'saved', added: having('added').length, updated: having('updated').length, id, refused, stopped, problem}};
}

// A reload would end the import halfway.
addEventListener('beforeunload', event => { if (upload.value?.step.name === 'saving') event.preventDefault(); });
