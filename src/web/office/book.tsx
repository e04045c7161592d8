/** The page of one book, and that of a new one. */
import {useEffect, useLayoutEffect, useState} from 'preact/hooks';
import {useAnswer} from '../common/answer';
import type {Book} from '../common/api';
import {Cover, is_uploaded, useAllowed} from '../common/cover';
import {Notice} from '../common/parts';
import {go, link} from '../common/route';
import {DraftId, change_draft, change_stock, discard, edited_fields, save, set_listed, set_report, type_into, useDraft} from './drafts';
import {FieldName, shown_value, text_of} from './fields';
import {ImageButtons} from './images';
import {Movements} from './movements';
import {count_text} from './numbers';
import {Card, Explained, Field, PageHead, TopicList} from './parts';
import {useShop} from './shop';
import {t} from './texts';

const input_modes = {cost: 'decimal', stock: 'numeric', cover: 'url'} as const;

/** A scanner ends an ISBN or a SKU with Enter, which must not save the form. */
const ignore_enter = (event: KeyboardEvent) => { if (event.key === 'Enter') event.preventDefault(); };

function SaveReport({id}: {id: DraftId}) {
    const {draft, report: {action, done, problem, conflicts}} = useDraft(id);
    if (action !== 'save') return null;
    if (done) return <Notice kind="info">{t.saved}</Notice>;
    if (!conflicts || !draft.base) return <Explained problem={problem} />;
    return (
        <Notice kind="warn">
            <p>{t.conflict}</p>
            {conflicts.map(name => <p key={name}>{t.fields[name]} → <strong>{shown_value(draft.base!, name)}</strong></p>)}
            <p>{t.conflict_advice}</p>
        </Notice>
    );
}

function BookForm({id, book, with_stock = false}: {id: DraftId; book?: Book; with_stock?: boolean}) {
    const {draft, report} = useDraft(id);
    const text = (name: FieldName) => draft.typed[name] ?? text_of(draft.base ?? book, name);
    const is_cover_hidden = !useAllowed(text('cover')) && text('cover') !== '';
    const classes = useShop()?.checkout?.tax_classes ?? [];
    const is_class_unknown = classes.length > 0 && !['', ...classes].some(known => known.toLowerCase() === text('tax_class').trim().toLowerCase());
    const is_edited = edited_fields(draft).length > 0;
    useEffect(() => { if (report.invalid) document.querySelector<HTMLElement>('[aria-invalid=true]')?.focus(); }, [report.invalid]);
    const field = (name: FieldName) => (
        <Field name={name} label={t.fields[name]} value={text(name)} change={typed => type_into(id, book, name, typed)}
            hint={name === 'cover' && is_cover_hidden ? t.cover_hidden : t.hints[name]} problem={report.invalid?.[name]} locked={Boolean(draft.sent)}
            lines={name === 'description' ? 5 : undefined} list={name === 'topic' ? 'topics' : name === 'tax_class' ? 'tax-classes' : undefined}
            inputMode={input_modes[name as keyof typeof input_modes]} onKeyDown={name === 'isbn' || name === 'sku' ? ignore_enter : undefined} />
    );
    return (
        <form class="stack book-form" onSubmit={event => { event.preventDefault(); save(id); }}>
            <Card>
                {field('title')}
                {field('authors')}
                <div class="row">{field('topic')}{field('cost')}{with_stock && field('stock')}</div>
                {field('description')}
            </Card>
            <Card>
                <div class="listing">
                    <Cover id={book?.id ?? 0} title={text('title')} cover={text('cover')} />
                    <div class="stack">
                        <ImageButtons kind="cover" present={text('cover')} locked={Boolean(draft.sent)} change={url => type_into(id, book, 'cover', url)} />
                        {!is_uploaded(text('cover')) && field('cover')}
                    </div>
                </div>
            </Card>
            <Card title={t.edition}>
                <div class="row">{field('isbn')}{field('variant')}</div>
                <div class="row">{field('sku')}{field('condition')}</div>
                <div class="row">{field('publisher')}{field('published')}</div>
                {field('tax_class')}
                <datalist id="tax-classes">{classes.map(name => <option key={name} value={name} />)}</datalist>
                {is_class_unknown && <Notice kind="warn">{t.unknown_tax_class(classes.join(', '))}</Notice>}
            </Card>
            <TopicList />
            <div class={is_edited || report.action === 'save' ? 'save-bar floating' : 'save-bar'}>
                <SaveReport id={id} />
                <div class="buttons">
                    {is_edited && <span class="soft">{t.unsaved}</span>}
                    {is_edited && <button type="button" class="button" disabled={Boolean(draft.sent)} onClick={() => discard(id)}>{t.discard}</button>}
                    <button class="button main" aria-disabled={Boolean(draft.sent) || !is_edited}>
                        {draft.sent?.action === 'save' ? t.saving : id === 'new' ? t.add_book : t.save}
                    </button>
                </div>
            </div>
        </form>
    );
}

function Stock({book}: {book: Book}) {
    const {draft, report} = useDraft(book.id);
    const locked = Boolean(draft.sent);
    return (
        <Card title={t.fields.stock}>
            <p class="figure number">{t.copies(book.stock, count_text(book.stock))}</p>
            {book.reserved ? <p class="reserved"><span class="pill lead">{t.reserved(count_text(book.reserved))}</span> <span class="soft small">{t.reserved_hint}</span></p> : null}
            <Field name="copies" label={t.how_many} inputMode="numeric" value={draft.copies ?? ''} change={copies => change_draft(book.id, {copies})}
                problem={report.invalid?.copies} locked={locked} />
            <Field name="reason" label={t.why} hint={t.why_hint} value={draft.reason ?? ''} change={reason => change_draft(book.id, {reason})} locked={locked} />
            <div class="buttons">
                <button type="button" class="button" aria-disabled={locked} onClick={() => change_stock(book.id, 1)}>+ {t.put_in}</button>
                <button type="button" class="button" aria-disabled={locked} onClick={() => change_stock(book.id, -1)}>− {t.take_out}</button>
            </div>
            {report.action === 'stock' && (report.done ? <Notice kind="info">{t.saved}</Notice> : <Explained problem={report.problem} />)}
        </Card>
    );
}

function Listing({book}: {book: Book}) {
    const {draft, report} = useDraft(book.id);
    const is_listed = book.listed !== false;
    return (
        <Card>
            <div class="listing">
                <Cover {...book} />
                <div role="status">
                    <p><span class={is_listed ? 'pill good' : 'pill warn'}>{is_listed ? t.listed : t.unlisted}</span></p>
                    <p class="soft small">{is_listed ? t.listed_hint : t.unlisted_hint}</p>
                </div>
            </div>
            <button type="button" class="button" aria-disabled={Boolean(draft.sent)} onClick={() => set_listed(book.id, !is_listed)}>{is_listed ? t.unlist : t.relist}</button>
            {report.action === 'list' && <Explained problem={report.problem} />}
        </Card>
    );
}

export function BookPage({id}: {id: number}) {
    const {value, refused, trouble} = useAnswer<Book>(`v1/books/${id}`);
    const {report} = useDraft(id);
    const book = report.book && report.book.version > (value?.version ?? 0) ? report.book : value;
    useEffect(() => () => set_report(id, {}), []);
    if (refused) return <PageHead title={t.no_such_book} />;
    if (!book) return trouble ? <Notice kind="warn">{t.trouble}</Notice> : null;
    return (
        <>
            <PageHead title={book.title} hint={`${t.book_number(book.id)} · ${t.copies(book.stock, count_text(book.stock))}`}>
                <a class="button" href={`./${link({book: book.id})}`} target="_blank">{t.view_in_shop}</a>
            </PageHead>
            <div class="columns">
                <BookForm id={id} book={book} />
                <div class="stack"><Listing book={book} /><Stock book={book} /></div>
                <Movements book={book} />
            </div>
        </>
    );
}

/** `from`: the delivery or the count in which the ISBN was scanned. That list brings the copies, so the form asks for none. */
export function NewBookPage({isbn, from}: {isbn: string | null; from?: string}) {
    const {report} = useDraft('new');
    const [earlier] = useState(report); // of a book that was added while another page was shown
    useLayoutEffect(() => {
        if (isbn) type_into('new', undefined, 'isbn', isbn);
        if (from) type_into('new', undefined, 'stock', '');
        set_report('new', {});
    }, []);
    useEffect(() => {
        if (report === earlier || !report.done || !report.book) return;
        set_report('new', {});
        set_report(report.book.id, report);
        go(from ? `?${from}` : link({book: report.book.id}), {replace: true});
        scrollTo(0, 0);
    }, [report]);
    return <div class="narrow"><PageHead title={t.add_book} hint={t.add_hint} /><BookForm id="new" with_stock={!from} /></div>;
}
