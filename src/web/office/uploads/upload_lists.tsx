/** The lists of the upload page: surprises, rows that need an answer, the copies of a delivery or a count, and earlier imports. */
import {useState} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Book, Import, JournalEntry, Problem} from '../../common/api';
import {edition_label, full_title} from '../../common/order';
import {Notice} from '../../common/parts';
import {link} from '../../common/route';
import {price} from '../../common/settings';
import type {Answers, Purpose} from './book_file';
import {shown_value} from '../base/fields';
import {count_text} from '../base/numbers';
import {Explained, Paged} from '../base/parts';
import {make_unstored, staff_request} from '../base/session';
import {time_text} from '../base/shop';
import {t} from '../base/texts';
import {has_terms} from '../stock/invoice';
import {useRowDetails} from '../stock/purchase';
import {Matches, OrderCopies, Preview, Row, by_line, has_doubtful_id, name_of, purchase_text, revise} from './upload';
import {LeaveOut} from './upload_remarks';


export function Surprises({preview: {differing, added, same}}: {preview: Preview}) {
    const draw = ({line, book, former, surprises = []}: Row) => (
        <tr key={line}>
            <td>{former?.title ?? name_of(book)}{line > 0 && <LeaveOut line={line} />}</td>
            <td>
                {surprises.map(kind => <p key={kind}>{(t.surprises as Record<string, string>)[kind]}</p>)}
                {surprises.includes('purchase_price') && <p><strong>{purchase_text({line, book, former})}</strong></p>}
                {former && surprises.some(kind => kind.startsWith('price')) && <strong>{shown_value(former, 'cost')} → {shown_value(book, 'cost')}</strong>}
            </td>
        </tr>
    );
    return <Paged title={t.look_first} kind="surprises" all={[...differing, ...added, ...same].filter(row => row.surprises)} heads={[t.book, t.why]} draw={page => page.map(draw)} />;
}

const edition_of = (book: Partial<Book>) =>
    [book.authors?.join(', '), edition_label(book), book.publisher, book.published, book.isbn, book.sku, book.cost !== undefined && shown_value(book, 'cost')].filter(Boolean).join(' · ');

function OpenRow({row: {line, book, reason, candidates = []}, match, choose}: {row: Row; match?: number; choose: (item: number) => void}) {
    const {value} = useAnswer<{books: Book[]}>(`v1/books?ids=${candidates.join()}`);
    const option = (item: number, title: string, details?: string) => (
        <label key={item} class="option">
            <input type="radio" name={`line-${line}`} checked={match === item} onChange={() => choose(item)} />
            <span>{title}<br /><span class="soft small">{details}</span></span>
        </label>
    );
    return (
        <tr>
            <td>{book.title}<p class="soft small">{t.row} {line} · {edition_of(book)}</p>{reason === 'outdated' && <p class="small">{t.row_reasons.outdated}</p>}</td>
            <td>{value?.books.map(known => option(known.id, known.title, edition_of(known)))}{reason !== 'outdated' && option(0, t.which.new_book)}</td>
        </tr>
    );
}

export function OpenRows({preview: {open, matches: given}}: {preview: Preview}) {
    const [matches, setMatches] = useState(given);
    if (open.length === 0) return null;
    const compare = (chosen: Matches) => {
        setMatches(chosen);
        revise({}, chosen);
    };
    const by_id = open.filter(has_doubtful_id), outdated = open.filter(row => row.reason === 'outdated');
    const confirm_all = (rows: Row[]) => compare({...Object.fromEntries(rows.map(row => [row.line, row.candidates![0]!])), ...matches});
    return (
        <>
            {by_id.length > 0 && <Notice kind="warn">{t.which.ids}</Notice>}
            {outdated.length > 0 && <Notice kind="warn">{t.which.outdated}</Notice>}
            <Paged title={outdated.length === open.length ? t.which.outdated_title : t.which.title} kind="open" all={open} heads={[t.which.in_file, t.which.in_shop]}
                draw={page => page.map(row => <OpenRow key={row.line} row={row} match={matches[row.line]} choose={item => setMatches({...matches, [row.line]: item})} />)} />
            <div class="buttons">
                <button type="button" class="button main" disabled={matches === given} onClick={() => compare(matches)}>{t.which.take}</button>
                {by_id.length > 1 && <button type="button" class="button" onClick={() => confirm_all(by_id)}>{t.which.trust_ids}</button>}
                {outdated.length > 1 && <button type="button" class="button" onClick={() => confirm_all(outdated)}>{t.which.take_outdated}</button>}
                <span class="soft">{t.which.hint}</span>
            </div>
        </>
    );
}

function terms_text(book: Row['book']) {
    if ((book.purchase_total ?? book.purchase_price) === 0) return t.purchase.free;
    return book.purchase_total === undefined ? `${t.fields.purchase_price} ${shown_value(book, 'purchase_price')}` : t.purchase.total_of_line(price(book.purchase_total));
}

/** `stock`: draws the copies, and the stock before and after. The copies for `orders` do not go on sale. */
function QuantityRows({rows, stock, orders = []}: {rows: Row[]; stock: boolean; orders?: OrderCopies[]}) {
    const ids = rows.flatMap(row => row.item ?? []);
    const {value} = useAnswer<{books: Book[]}>(ids.length > 0 ? `v1/books?ids=${[...new Set(ids)].join()}` : null);
    return rows.map(({line, item, book, result, reason, former, booked, stock: after = book.stock ?? 0}) => {
        const known = value?.books.find(({id}) => id === item);
        const on_sale = (copies: number) => Math.max(0, orders.reduce((left, line) => left - (line.item === item ? line.quantity : 0), copies));
        const before = reason === 'repeated' ? on_sale(after - (book.stock ?? 0)) : former?.stock ?? 0;
        return (
            <tr key={line}>
                <td>
                    {full_title(known ?? {...book, title: former?.title ?? name_of(book) ?? ''})} {result === 'added' && <span class="pill good">{t.counts.added}</span>}
                    {stock && has_terms(book) && <p class="small">{terms_text(book)}</p>}
                    {stock ? line > 0 && <LeaveOut line={line} /> : <p class="soft small">{t.row} {line}</p>}
                </td>
                {stock && <td class="amount">{booked !== undefined && `${count_text(booked)} → `}{count_text(book.stock ?? 0)}</td>}
                {stock && <td class="amount">{result === 'same' || booked === book.stock ? t.counts.same : <>{count_text(before)} → <strong>{count_text(on_sale(after))}</strong></>}</td>}
            </tr>
        );
    });
}

export function Quantities({preview: {differing, added, same, put_aside, correction, recount}, purpose}: {preview: Preview; purpose: 'delivery' | 'count'}) {
    const rows = [...differing, ...added].sort(by_line), is_count = purpose === 'count';
    return (
        <>
            <Paged title={t.purposes[purpose].rows} kind="quantities" all={is_count ? [...rows, ...same].filter(row => !recount?.some(({id}) => id === row.item)) : rows} heads={[t.book, t.how_many, t.fields.stock]}
                draw={page => <QuantityRows rows={page} stock orders={put_aside} />} />
            <Paged title={t.not_delivered} kind="missing" all={is_count || correction ? [] : same} heads={[t.book]} draw={page => <QuantityRows rows={page} stock={false} />} />
        </>
    );
}

/** Copies that the undoing of the last delivery could not take back would count twice, unless the note corrects it. */
export const may_be_corrected_note = ({deliveries}: Preview, {replaces}: Answers) => replaces === undefined && deliveries?.[0]?.gone !== undefined;

/** The reason of an import's first entry, which names its file and its invoice. */
function useName(id?: number) {
    const [first] = useRowDetails<{entries: JournalEntry[]}>(id ? `v1/journal?after=${id - 1}&limit=1` : null)?.entries ?? [];
    return first?.import?.id === id ? first?.reason : undefined;
}

const ImportName = ({id}: Import) => <p><bdi>{useName(id)}</bdi></p>;

/** Each name costs a request. */
const named_deliveries_max = 20;

function CorrectedDelivery({delivery: {id, at, by, undone}, is_named}: {delivery: Import; is_named: boolean}) {
    const name = useName(is_named ? id : undefined);
    return <option value={id}>{[t.imports.corrects(time_text(at)), name, by, undone && t.imports.undo_entry].filter(Boolean).join(' · ')}</option>;
}

/** Asks whether the note corrects an earlier delivery. */
export function Replaces({preview, answers}: {preview: Preview; answers: Answers}) {
    const originals = preview.deliveries?.filter(one => !one.replaces) ?? [], is_open = may_be_corrected_note(preview, answers);
    return originals.length > 0 && (
        <div class="labelled">
            {is_open && <Notice kind="warn">{t.imports.ask_correction}</Notice>}
            <label for="replaces">{t.imports.note_is}</label>
            <select id="replaces" class="field" value={is_open ? '' : answers.replaces ?? 0} onChange={event => revise({replaces: Number(event.currentTarget.value)})}>
                {is_open && <option value="" disabled />}
                <option value={0}>{t.imports.new_delivery}</option>
                {originals.map((one, index) => <CorrectedDelivery key={one.id} delivery={one} is_named={index < named_deliveries_max} />)}
            </select>
            {preview.correction && <p class="small soft">{t.imports.correction_hint}</p>}
        </div>
    );
}

function Undone({kept, from_orders, gone}: Import) {
    const {value} = useAnswer<{books: Book[]}>(gone ? `v1/books?ids=${gone.map(({item}) => item).join()}` : null);
    return (
        <div class="undone" role="status">
            <p>{t.imports.undone} {kept > 0 && t.imports.kept(count_text(kept))}</p>
            {!!from_orders && <p><a href="?orders=books">{t.imports.from_orders(count_text(from_orders))}</a></p>}
            {gone && <p>{t.imports.gone}</p>}
            {gone?.map(({item, quantity}) => <p key={item}>{count_text(quantity)} × <a href={link({book: item})}>{value?.books.find(({id}) => id === item)?.title ?? t.book_number(item)}</a></p>)}
        </div>
    );
}

/** The button that undoes an import, and then the outcome. */
export function Undo({id, known}: {id: number; known?: Import}) {
    const [{now = known, busy, problem}, setState] = useState<{now?: Import; busy?: boolean; problem?: Problem}>({});
    const undo = async () => {
        if (!confirm(t.imports.really)) return;
        setState({busy: true});
        for (let undone = false; !undone;) {
            const outcome = await make_unstored<Import>({method: 'POST', path: `v1/imports/${id}/undo`, body: {}}, 'undone');
            if (outcome.problem) return setState({problem: outcome.problem});
            undone = outcome.answer.undone;
            setState({now: outcome.answer, busy: !undone});
        }
    };
    if (now?.undone) return <Undone {...now} />;
    if (busy) return <p role="status">{t.imports.undoing(count_text(now?.reverted ?? 0))}</p>;
    return (
        <>
            <button type="button" class="button" onClick={() => void undo()}>{now && now.pending < now.last ? t.imports.finish : t.imports.undo}</button>
            <Explained problem={problem} />
        </>
    );
}

export function EarlierImports() {
    const {value} = useAnswer<{imports: Import[]}>('v1/imports', staff_request);
    const draw = (one: Import) => (
        <tr key={one.id}>
            <td><strong>{one.replaces ? t.imports.correction : t.purposes[(one.purpose ?? 'catalogue') as Purpose].name}</strong> · {time_text(one.at)}{one.by && ` · ${one.by}`}<ImportName {...one} /><p class="soft small">{t.import_counts(count_text(one.added), count_text(one.updated))}</p></td>
            <td><Undo id={one.id} known={one} /></td>
        </tr>
    );
    return <Paged title={t.imports.title} kind="imports" all={value?.imports ?? []} heads={[t.imports.saved, t.change]} draw={page => page.map(draw)} />;
}
