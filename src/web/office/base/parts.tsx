/** Parts that several pages of the back office use. */
import {ComponentChildren} from 'preact';
import {useId, useState} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Book, Problem} from '../../common/api';
import {Cover} from '../../common/cover';
import {edition_label} from '../../common/order';
import {Heading, Notice} from '../../common/parts';
import {link} from '../../common/route';
import {is_day} from './fields';
import {awaits_upgrade, forgotten} from './session';
import {day_text, today, useShop} from './shop';
import {t} from './texts';

export const focus_scanner = () => document.querySelector<HTMLElement>('[data-scanner]')?.focus({preventScroll: true});

export function save_file(file: Blob, name: string) {
    const anchor = Object.assign(document.createElement('a'), {href: URL.createObjectURL(file), download: name});
    anchor.click();
    setTimeout(() => URL.revokeObjectURL(anchor.href), 60_000);
}

export function PageHead({title, hint, children}: {title: string; hint?: string; children?: ComponentChildren}) {
    return (
        <div class="page-head">
            <div><Heading>{title}</Heading>{hint && <p class="soft">{hint}</p>}</div>
            {children && <div class="buttons">{children}</div>}
        </div>
    );
}

export function Card({title, children}: {title?: string; children: ComponentChildren}) {
    return <section class="card padded">{title && <h2>{title}</h2>}{children}</section>;
}

interface FieldProps {
    name: string;
    label: string;
    value: string;
    change: (text: string) => void;
    hint?: string;
    problem?: string;
    locked?: boolean;
    lines?: number;
    list?: string;
    placeholder?: string;
    inputMode?: 'numeric' | 'decimal' | 'url' | 'email';
    onKeyDown?: (event: KeyboardEvent) => void;
    onBlur?: () => void;
    onscan?: (event: CustomEvent<string>) => void; ///< see scanning/reader.ts
}

export function Field({label, change, hint, problem, locked, lines, list, ...rest}: FieldProps) {
    const id = useId();
    const shared = {
        ...rest, id, class: 'field', dir: 'auto' as const, autocomplete: 'off', readOnly: locked, 'aria-invalid': Boolean(problem), 'aria-describedby': `${id}-note`,
        onInput: (event: Event) => change((event.currentTarget as HTMLInputElement).value),
    };
    return (
        <div class="labelled">
            <label for={id}>{label}</label>
            {lines ? <textarea {...shared} rows={lines} /> : <input {...shared} type="text" list={list} />}
            <p id={`${id}-note`} class={problem ? 'small invalid' : 'small soft'} role={problem ? 'alert' : undefined}>{problem ?? hint}</p>
        </div>
    );
}

export function Switch({name, label, hint, checked, change}: {name: string; label: string; hint: string; checked: boolean; change: (on: boolean) => void}) {
    return (
        <label class="option">
            <input type="checkbox" name={name} checked={checked} onChange={event => change(event.currentTarget.checked)} />
            <span><strong>{label}</strong><br /><span class="soft small">{hint}</span></span>
        </label>
    );
}

/** Suggestions for a field with list="topics". */
export function TopicList() {
    const {value} = useAnswer<{topics: string[]}>('v1/topics?limit=1000');
    return <datalist id="topics">{value?.topics.map(topic => <option key={topic} value={topic} />)}</datalist>;
}

/** Cover, title and the details that tell a book from similar ones. */
export function BookName({book}: {book: Book}) {
    const codes = [book.isbn, book.sku].filter(Boolean).join(' · ');
    return (
        <div class="book-name">
            <Cover {...book} />
            <div>
                <a href={link({book: book.id})}><bdi>{book.title}</bdi></a>
                {edition_label(book) && <> <span class="pill">{edition_label(book)}</span></>}
                {book.listed === false && <> <span class="pill warn">{t.unlisted}</span></>}
                {book.counter_only && <> <span class="pill lead">{t.fields.counter_only}</span></>}
                {is_day(book.published ?? '') && book.published! > today() && <> <span class="pill warn">{t.embargo.out_on(day_text(book.published!))}</span></>}
                <p class="soft small"><bdi>{book.authors?.join(', ')}</bdi><span class="wide">{book.authors && codes && ' · '}{codes}</span></p>
            </div>
        </div>
    );
}

const sites_max = 5;

/** Empty for an uploaded picture. */
function origin_of(address = '') {
    try {
        return /^https?:/.test(address) ? new URL(address).origin : '';
    } catch {
        return '';
    }
}

/** Names the sites of those covers that the shop does not show. */
export function HiddenCovers({covers}: {covers: (string | undefined)[]}) {
    const shop = useShop(), allowed = shop?.cover_origins?.map(origin_of) ?? [];
    const sites = [...new Set(covers.map(origin_of))].filter(site => site && !allowed.includes(site));
    if (!shop || sites.length === 0) return null;
    return <Notice kind="warn"><p>{t.covers_hidden(sites.slice(0, sites_max).join(', '))} <a href="?settings=moving">{t.settings_links.title}, {t.settings_links.moving}</a></p></Notice>;
}

/** A refusal of the shop as a sentence for a bookseller. The shop's own English text follows only when there is none. */
export function Explained({problem}: {problem?: Problem & {item?: number}}) {
    if (!problem) return null;
    const type = problem.type.replace('urn:bookstored:', '');
    const sentence = type === forgotten.type ? t.forgotten : awaits_upgrade(problem) ? t.awaits_upgrade : t.problems[type] ?? t.problems[problem.status];
    return (
        <Notice kind="bad">
            <p>{sentence ?? t.refused} {type.endsWith('-taken') && problem.item && <a href={link({book: problem.item})}>{t.open_other}</a>}</p>
            {!sentence && <p lang="en">{problem.detail}</p>}
        </Notice>
    );
}

export function More({shown, more}: {shown: boolean | undefined; more: () => void}) {
    return shown ? <p class="more"><button type="button" class="button" onClick={more}>{t.more}</button></p> : null;
}

/** At most the 100 ids that one look-up takes. */
const page_rows = 20;

/** A table of a long list, which grows page by page. `draw` makes the rows of one page. */
export function Paged<T>({title, kind, all, heads, draw, children}:
    {title: string; kind: string; all: T[]; heads: string[]; draw: (page: T[]) => ComponentChildren; children?: ComponentChildren}) {
    const [pages, setPages] = useState(1);
    if (all.length === 0) return null;
    return (
        <section class={`card rows ${kind}`}>
            <h2>{title}</h2>
            <table>
                <thead><tr>{heads.map(head => <th key={head}>{head}</th>)}</tr></thead>
                {Array.from({length: pages}, (_, page) => <tbody key={page}>{draw(all.slice(page * page_rows, (page + 1) * page_rows))}</tbody>)}
            </table>
            <More shown={all.length > pages * page_rows} more={() => setPages(pages + 1)} />
            {children}
        </section>
    );
}
