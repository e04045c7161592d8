/** The lists of the upload page that call for a decision: surprises, rows that may mean several books, and earlier imports. */
import {useState} from 'preact/hooks';
import {useAnswer} from '../common/answer';
import type {Book, Import, Problem} from '../common/api';
import {Notice} from '../common/parts';
import {locale} from '../common/settings';
import {shown_value} from './fields';
import {count_text} from './numbers';
import {Explained, Paged} from './parts';
import {make, new_key, staff_request} from './session';
import {t} from './texts';
import {Matches, Preview, Row, examine, has_doubtful_id, upload} from './upload';

const times = new Intl.DateTimeFormat(locale, {dateStyle: 'medium', timeStyle: 'short'});

export function Surprises({preview: {differing, added}}: {preview: Preview}) {
    const draw = ({line, book, former, surprises = []}: Row) => (
        <tr key={line}>
            <td>{former?.title ?? book.title}<p class="soft small">{t.row} {line}</p></td>
            <td>
                {surprises.map(kind => <p key={kind}>{(t.surprises as Record<string, string>)[kind]}</p>)}
                {former && surprises.some(kind => kind.startsWith('price')) && <strong>{shown_value(former, 'cost')} → {shown_value(book, 'cost')}</strong>}
            </td>
        </tr>
    );
    return <Paged title={t.look_first} kind="surprises" all={[...differing, ...added].filter(row => row.surprises)} heads={[t.book, t.why]} draw={page => page.map(draw)} />;
}

const edition_of = (book: Partial<Book>) =>
    [book.authors?.join(', '), book.variant, book.publisher, book.published, book.isbn, book.cost !== undefined && shown_value(book, 'cost')].filter(Boolean).join(' · ');

function OpenRow({row: {line, book, candidates = []}, match, choose}: {row: Row; match?: number; choose: (item: number) => void}) {
    const {value} = useAnswer<{books: Book[]}>(`v1/books?ids=${candidates.join()}`);
    const option = (item: number, title: string, details?: string) => (
        <label key={item} class="option">
            <input type="radio" name={`line-${line}`} checked={match === item} onChange={() => choose(item)} />
            <span>{title}<br /><span class="soft small">{details}</span></span>
        </label>
    );
    return (
        <tr>
            <td>{book.title}<p class="soft small">{t.row} {line} · {edition_of(book)}</p></td>
            <td>{value?.books.map(known => option(known.id, known.title, edition_of(known)))}{option(0, t.which.new_book)}</td>
        </tr>
    );
}

export function OpenRows({preview: {open, contents, matches: given}}: {preview: Preview}) {
    const [matches, setMatches] = useState(given);
    if (open.length === 0) return null;
    const compare = (chosen: Matches) => void examine(upload.value!.file, {...upload.value!.answers}, chosen, contents);
    const by_id = open.filter(has_doubtful_id);
    const trust_ids = () => compare({...Object.fromEntries(by_id.map(row => [row.line, row.item!])), ...matches});
    return (
        <>
            {by_id.length > 0 && <Notice kind="warn">{t.which.ids}</Notice>}
            <Paged title={t.which.title} kind="open" all={open} heads={[t.which.in_file, t.which.in_shop]}
                draw={page => page.map(row => <OpenRow key={row.line} row={row} match={matches[row.line]} choose={item => setMatches({...matches, [row.line]: item})} />)} />
            <div class="buttons">
                <button type="button" class="button main" disabled={matches === given} onClick={() => compare(matches)}>{t.which.take}</button>
                {by_id.length > 1 && <button type="button" class="button" onClick={trust_ids}>{t.which.trust_ids}</button>}
                <span class="soft">{t.which.hint}</span>
            </div>
        </>
    );
}

/** The button that undoes an import, and then the outcome. */
export function Undo({id, known}: {id: number; known?: Import}) {
    const [{now = known, busy, problem}, setState] = useState<{now?: Import; busy?: boolean; problem?: Problem}>({});
    const undo = async () => {
        if (!confirm(t.imports.really)) return;
        setState({busy: true});
        for (let undone = false; !undone;) {
            const outcome = await make<Import>({method: 'POST', path: `v1/imports/${id}/undo`, body: {}}, new_key(), 'undone');
            if (outcome.problem) return setState({problem: outcome.problem});
            undone = outcome.answer.undone;
            setState({now: outcome.answer, busy: !undone});
        }
    };
    if (now?.undone) return <p class="undone" role="status">{t.imports.undone} {now.kept > 0 && t.imports.kept(count_text(now.kept))}</p>;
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
            <td>{times.format(new Date(one.at))}{one.by && ` · ${one.by}`}<p class="soft small">{t.import_counts(count_text(one.added), count_text(one.updated))}</p></td>
            <td><Undo id={one.id} known={one} /></td>
        </tr>
    );
    return <Paged title={t.imports.title} kind="imports" all={value?.imports ?? []} heads={[t.imports.saved, t.change]} draw={page => page.map(draw)} />;
}
