/** The forms for the shop window: logo, colour, the home page, and pages in Markdown. */
import '../../common/prose.css';
import {useEffect, useRef, useState} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Book, Page, Problem} from '../../common/api';
import {tidy} from '../../common/customer';
import {Notice} from '../../common/parts';
import {Refusal, pause} from '../../common/request';
import {link} from '../../common/route';
import {signal} from '../../common/signal';
import {byte_count} from '../base/fields';
import {ImageButtons, after_uploads} from '../books/images';
import {BookFinder} from '../scanning/scanning';
import {BookName, Card, Explained, Field} from '../base/parts';
import {make_unstored, persist, personal, staff_request} from '../base/session';
import {edit, name_from} from './settings_draft';
import {Mistake, Section, Text} from './settings_parts';
import {t} from '../base/texts';

const words = t.window, {fields, errors} = t.settings;
const usual_colour = '#1f5b4c';
const preview_pause_ms = 250;
const picks_max = 24, title_bytes_max = 100, markdown_bytes_max = 50_000;

/** Relative links in a preview belong to the shop, not to the back office. */
function open_in_shop(event: MouseEvent): void {
    const address = (event.target as Element).closest('a')?.getAttribute('href');
    event.preventDefault();
    if (address) open(new URL(address, new URL('.', location.href)), '_blank', 'noreferrer');
}

/** The frontend renders the preview as it renders the page, so HTML in the text stays text. */
function Markdown(field: {name: string; label: string; lines: number; value: string; problem?: string; change: (text: string) => void}) {
    const is_too_long = byte_count(field.value) > markdown_bytes_max, latest = useRef(field);
    latest.current = field; // the owner may type during an upload
    const {value: preview, refused, trouble} = useAnswer<{html: string}>(is_too_long ? null : field.value, async (markdown, options) => {
        await pause(preview_pause_ms);
        return options.signal?.aborted || !markdown.trim() ? {html: ''} : staff_request('v1/page-previews', {...options, method: 'POST', body: {markdown}});
    });
    return (
        <>
            <Field {...field} hint={words.markdown} problem={is_too_long ? t.too_long : field.problem} />
            <ImageButtons kind="picture" change={url => latest.current.change(`${latest.current.value}\n\n![](${url})`.trimStart())} />
            {trouble && <Notice kind="warn">{t.trouble}</Notice>}
            <Explained problem={refused} />
            {preview?.html && (
                <section class="preview" aria-label={words.preview}>
                    <p class="soft small">{words.preview}</p>
                    <div class="prose" onClick={open_in_shop} dangerouslySetInnerHTML={{__html: preview.html}} />
                </section>
            )}
        </>
    );
}

function Picks({form: {picks}, mistakes}: Section) {
    const books = useAnswer<{books: Book[]}>(picks.length > 0 ? `v1/books?ids=${picks.join()}` : null, staff_request).value?.books;
    const latest = useRef(picks);
    latest.current = picks; // a scanner is faster than the look-ups
    const row = (id: number, index: number) => {
        const book = books?.find(one => one.id === id), title = book?.title ?? t.book_number(id), others = picks.filter(other => other !== id);
        return (
            <li key={id}>
                {book ? <BookName book={book} /> : <span>{title}</span>}
                {index > 0 && <button type="button" class="remove" aria-label={words.move_up(title)} onClick={() => edit('picks', [...others.slice(0, index - 1), id, ...others.slice(index - 1)])}>↑</button>}
                <button type="button" class="remove" aria-label={t.settings.remove_named(title)} onClick={() => edit('picks', others)}>×</button>
            </li>
        );
    };
    return (
        <Card title={fields.picks}>
            {picks.length > 0 && <ol class="picks">{picks.map(row)}</ol>}
            {picks.length < picks_max ? <BookFinder add={({id}) => edit('picks', [...new Set([...latest.current, id])])} /> : <p class="soft">{words.picks_max(picks_max)}</p>}
            <Mistake text={Object.entries(mistakes).find(([path]) => path.startsWith('picks'))?.[1]} />
        </Card>
    );
}

export function ShopWindow(section: Section) {
    const {form: {logo, colour, welcome}, mistakes} = section;
    return (
        <>
            <div class="row">
                <Card title={fields.logo}>
                    {logo && <img class="logo" src={logo} alt={fields.logo} />}
                    <ImageButtons kind="logo" present={logo} change={url => edit('logo', url)} />
                    <Mistake text={mistakes['logo']} />
                </Card>
                <Card title={fields.colour}>
                    <div class="buttons">
                        <input type="color" class="field" name="colour" aria-label={fields.colour} value={colour || usual_colour} onInput={event => edit('colour', event.currentTarget.value)} />
                        {colour && <button type="button" class="button compact quiet" onClick={() => edit('colour', '')}>{words.usual_colour}</button>}
                    </div>
                    <p class="soft small">{words.about_colour}</p>
                </Card>
            </div>
            <Card><Markdown name="welcome" label={fields.welcome} lines={4} value={welcome} problem={mistakes['welcome']} change={text => edit('welcome', text)} /></Card>
            <Picks {...section} />
            <Card><Text member="new_arrivals" inputMode="numeric" {...section} /></Card>
        </>
    );
}
ShopWindow.members = ['logo', 'colour', 'welcome', 'picks', 'new_arrivals'];

/** A new page has no `version`. */
interface Draft extends Pick<Page, 'title' | 'markdown'> { name: string; version?: number }
interface Report { is_sent?: boolean; done?: string; mistakes?: Partial<Draft>; theirs?: Draft; problem?: Problem }

const draft = personal<Draft | null>('office-page', null, (value): value is Draft => value instanceof Object && 'markdown' in value);
const report = signal<Report>({});

/** Null if there is no such page. */
function read_page(name: string): Promise<Draft | null> {
    return persist(() => staff_request<Draft>(`v1/pages/${name}`)).catch((refusal: Refusal) => refusal.status === 404 ? null : Promise.reject(refusal));
}

/** Locks the forms until `action` has its report. */
async function act(action: () => Promise<Report>): Promise<void> {
    report.value = {is_sent: true};
    report.value = await action().catch(({problem}: Refusal) => ({problem}));
}

async function save_page(page: Draft): Promise<Report> {
    const {name, markdown, version} = page, title = tidy(page.title), mistakes: Partial<Draft> = {};
    if (!/^[a-z\d-]{1,40}$/.test(name)) mistakes.name = words.bad_name;
    if (!title || byte_count(title) > title_bytes_max) mistakes.title = title ? t.too_long : errors.required;
    if (!markdown.trim() || byte_count(markdown) > markdown_bytes_max) mistakes.markdown = markdown.trim() ? t.too_long : errors.required;
    if (Object.keys(mistakes).length > 0) return {mistakes};
    const {problem} = await make_unstored<Page>({method: 'PUT', path: `v1/pages/${name}`, body: {title, markdown}, version}, 'name');
    if (!problem) {
        draft.value = null;
        return {done: t.saved};
    }
    if (problem.status !== 412 && problem.status !== 404) return {problem};
    if (version === undefined) return {mistakes: {name: words.name_taken}};
    const theirs = await read_page(name);
    draft.value = {...page, version: theirs?.version};
    return {theirs: theirs ?? {name, title: words.removed, markdown: ''}};
}

async function remove_page({name}: Draft): Promise<Report> {
    const {problem} = await make_unstored({method: 'DELETE', path: `v1/pages/${name}`}, null);
    if (problem && problem.status !== 404) return {problem};
    draft.value = null;
    return {done: words.removed};
}

const suggested: Record<string, {title: string; hint: string} | undefined> = words.suggested;

function PageForm({page}: {page: Draft}) {
    const {is_sent, mistakes, theirs, problem} = report.use(), is_new = page.version === undefined;
    const change = (members: Partial<Draft>) => { if (draft.value) draft.value = {...draft.value, ...members}; };
    // The shop finds the suggested pages by their names.
    const [is_named, setNamed] = useState(page.name !== '');
    useEffect(() => { document.querySelector<HTMLElement>(mistakes ? '[aria-invalid=true]' : '[name=title]')?.focus(); }, [is_sent]);
    return (
        <form class="stack" onSubmit={event => { event.preventDefault(); after_uploads(() => { if (draft.value && !report.value.is_sent) void act(() => save_page(draft.value!)); }); }}>
            <Card>
                <div class="row">
                    <Field name="title" label={t.fields.title} hint={suggested[page.name]?.hint} value={page.title} problem={mistakes?.title} change={title => change({title, ...!is_named && {name: name_from(title, 40)}})} />
                    <Field name="name" label={words.name} hint={`?page=${page.name}`} value={page.name} problem={mistakes?.name} locked={!is_new} change={name => { setNamed(true); change({name}); }} />
                </div>
                <Markdown name="markdown" label={words.text} lines={12} value={page.markdown} problem={mistakes?.markdown} change={markdown => change({markdown})} />
            </Card>
            <div class="save-bar floating">
                <Explained problem={problem} />
                {theirs && (
                    <Notice kind="warn">
                        <p>{t.settings.conflict}</p>
                        <label>{theirs.title}{theirs.markdown && <textarea class="field" readOnly rows={3} value={theirs.markdown} />}</label>
                        <p>{t.conflict_advice}</p>
                    </Notice>
                )}
                <div class="buttons">
                    {!is_new && <button type="button" class="button quiet" onClick={() => { if (confirm(words.ask_removal(page.title))) void act(() => remove_page(page)); }}>{words.remove}</button>}
                    <button type="button" class="button quiet" onClick={() => { draft.value = null; report.value = {}; }}>{t.discard}</button>
                    <button class="button main">{t.save}</button>
                </div>
            </div>
        </form>
    );
}

function PageList() {
    const {value, refused, trouble} = useAnswer<{pages: Pick<Page, 'name' | 'title'>[]}>('v1/pages', staff_request), {done, problem} = report.use();
    if (!value) return trouble ? <Notice kind="warn">{t.trouble}</Notice> : <Explained problem={refused} />;
    const begin = (name: string, title: string) => act(async () => {
        draft.value = (name ? await read_page(name) : null) ?? {name, title, markdown: ''};
        return {};
    });
    const row = (name: string, title: string, exists: boolean) => (
        <li key={name}>
            <div>{exists ? <a href={`./${link({page: name})}`} target="_blank"><strong>{title}</strong></a> : <strong>{title}</strong>}<p class="soft small">{suggested[name]?.hint}</p></div>
            <button type="button" class="button compact" aria-label={`${exists ? words.edit : words.write}: ${title}`} onClick={() => begin(name, title)}>{exists ? words.edit : words.write}</button>
        </li>
    );
    return (
        <>
            {done && <Notice kind="info">{done}</Notice>}
            <Explained problem={problem} />
            <p class="soft">{words.about_pages}</p>
            <ul class="card people">
                {value.pages.map(({name, title}) => row(name, title, true))}
                {Object.entries(words.suggested).filter(([name]) => !value.pages.some(page => page.name === name)).map(([name, {title}]) => row(name, title, false))}
            </ul>
            <p><button type="button" class="button" onClick={() => begin('', '')}>{words.add}</button></p>
        </>
    );
}

export function OwnersPages() {
    const page = draft.use(), {is_sent} = report.use();
    useEffect(() => () => { if (report.value.done) report.value = {}; }, []);
    return <fieldset class="stack" disabled={is_sent}>{page ? <PageForm page={page} /> : <PageList />}</fieldset>;
}
