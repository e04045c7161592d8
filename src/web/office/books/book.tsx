/** The page of one book, and that of a new one. */
import {useEffect, useLayoutEffect, useRef, useState} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Book} from '../../common/api';
import {Cover, is_uploaded} from '../../common/cover';
import {Notice} from '../../common/parts';
import {go, link} from '../../common/route';
import {DraftId, begin_with_isbn, change_draft, change_stock, discard, edited_fields, give_up, read_book, save, set_listed, set_report, type_into, useDraft} from './drafts';
import {FieldName, Texts, is_day, shown_value, text_of} from '../base/fields';
import {ImageButtons, after_uploads, useIsUploading} from './images';
import {detail_names, look_up, useLookups} from '../scanning/lookups';
import {Movements} from './movements';
import {LookupNews} from '../scanning/new_books';
import {scan_lists} from '../scanning/scans';
import {count_text, parse_copies, parse_isbn} from '../base/numbers';
import {Confirm} from '../base/order_parts';
import {Card, Explained, Field, HiddenCovers, PageHead, Switch, TopicList, focus_scanner} from '../base/parts';
import {useShop} from '../base/shop';
import {t} from '../base/texts';
import {PutAside, TakeQuestion} from '../base/waiting';

const input_modes = {cost: 'decimal', purchase_price: 'decimal', stock: 'numeric', orderable: 'numeric', minimum: 'numeric', on_order: 'numeric', cover: 'url'} as const;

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

/** Two fields for one member: typing into one empties the other. */
function Arrival({text, problem, locked, change}: {text: string; problem?: string; locked: boolean; change: (text: string) => void}) {
    return (
        <>
            <div class="row">
                <div class="labelled">
                    <label for="out-on">{t.waiting.out_on}</label>
                    <input id="out-on" class="field" type="date" min="2000-01-01" max="2999-12-31" readOnly={locked} value={is_day(text) ? text : ''} onInput={event => change(event.currentTarget.value)} />
                </div>
                <Field name="arrives" label={t.waiting.or_days} hint={t.settings.hints.days} value={is_day(text) || text === 'never' ? '' : text} problem={problem} locked={locked} change={change} />
            </div>
            {text === 'never' && <p class="soft">{t.waiting.about_never}</p>}
        </>
    );
}

/** Looks the form's ISBN up, and fills the empty fields. A look-up of another ISBN replaces what the former one has filled in. */
function useCompletion(id: DraftId, book: Book | undefined, text: (name: FieldName) => string, locked: boolean) {
    const [asked, setAsked] = useState<{isbn: string; is_pressed: boolean}>(), filled = useRef<Texts>({});
    const lookups = useLookups(), lookup = asked && asked.isbn === parse_isbn(text('isbn')) ? lookups(asked.isbn) : {};
    useEffect(() => {
        if (locked || lookup.state === 'asking' || (!lookup.details && !lookup.state)) return;
        for (const name of detail_names.filter(one => ['', filled.current[one]].includes(text(one).trim())))
            type_into(id, book, name, filled.current[name] = text_of(lookup.details, name));
    }, [asked, lookup.details, lookup.state]);
    const ask = (typed: string, is_pressed: boolean) => {
        const isbn = parse_isbn(typed);
        if (!isbn) return;
        look_up(isbn, is_pressed);
        setAsked({isbn, is_pressed});
    };
    const has_nothing = lookup.details && !lookup.state && !Object.values(filled.current).some(Boolean) && !detail_names.some(name => !text(name) && lookup.details![name]);
    const news = lookup.state === 'no_source' ? asked?.is_pressed && <p class="small" role="status">{t.lookups.no_source}</p>
        : has_nothing && !lookup.details!.incomplete ? <p class="small" role="status">{t.lookups.nothing_new}</p> : <LookupNews lookup={lookup} again={() => ask(text('isbn'), true)} />;
    return {ask, news};
}

function BookForm({id, book, with_stock = false, scanned}: {id: DraftId; book?: Book; with_stock?: boolean; scanned?: string | null}) {
    const {draft, report} = useDraft(id);
    const text = (name: FieldName) => draft.typed[name] ?? text_of(draft.base ?? book, name);
    const shop = useShop(), classes = shop?.checkout?.tax_classes ?? [];
    const is_class_unknown = classes.length > 0 && !['', ...classes].some(known => known.toLowerCase() === text('tax_class').trim().toLowerCase());
    const is_uploading = useIsUploading(), is_edited = is_uploading || edited_fields(draft).length > 0;
    useEffect(() => { if (report.invalid) document.querySelector<HTMLElement>('[aria-invalid=true]')?.focus(); }, [report.invalid]);
    const is_new = id === 'new', locked = Boolean(draft.sent), is_untracked = Boolean(text('untracked'));
    // Offer no choice for a book's first purchase price: it always revalues the copies in stock.
    const offers_revalue = !is_untracked && text('purchase_price').trim() !== '' && text_of(draft.base ?? book, 'purchase_price') !== '';
    const tick_revalue = (revalue: boolean) => { if (!locked) type_into(id, book, 'purchase_price', text('purchase_price'), revalue); };
    const {ask, news} = useCompletion(id, book, text, locked);
    useEffect(() => { if (scanned) ask(scanned, false); }, []);
    const on_isbn_key = (event: KeyboardEvent) => {
        if (event.key !== 'Enter' || !is_new) return;
        event.preventDefault();
        ask((event.currentTarget as HTMLInputElement).value, false);
    };
    const completion = (
        <>
            {parse_isbn(text('isbn')) && detail_names.some(name => !text(name).trim()) && (
                <p><button type="button" class="button" disabled={locked} onClick={() => ask(text('isbn'), true)}>{t.lookups.complete}</button></p>
            )}
            {news}
        </>
    );
    const tick = (name: 'counter_only' | 'untracked', on: boolean) => {
        if (locked) return;
        type_into(id, book, name, on ? 'true' : '');
        // An untracked item is always for the counter only, and has no copies.
        if (on === (name === 'untracked')) type_into(id, book, on ? 'counter_only' : 'untracked', on ? 'true' : '');
        if (on && name === 'untracked' && is_new) for (const copies of ['stock', 'minimum', 'orderable'] as const) type_into(id, book, copies, '');
    };
    const field = (name: FieldName) => (
        <Field name={name} label={t.fields[name]} value={text(name)} change={typed => type_into(id, book, name, typed)}
            hint={t.hints[name]} problem={report.invalid?.[name]} locked={Boolean(draft.sent)}
            lines={name === 'description' ? 5 : undefined} list={name === 'topic' ? 'topics' : name === 'tax_class' ? 'tax-classes' : undefined}
            inputMode={input_modes[name as keyof typeof input_modes]} onKeyDown={name === 'isbn' ? on_isbn_key : undefined}
            data-scanner={name === 'isbn' && is_new ? '' : undefined} data-code={name === 'isbn' || name === 'sku' ? '' : undefined} />
    );
    return (
        <form class="stack book-form" onSubmit={event => { event.preventDefault(); after_uploads(() => void save(id)); }}>
            <Card>
                {is_new && field('isbn')}
                {completion}
                {field('title')}
                {field('authors')}
                <div class="row">{field('topic')}{field('cost')}{with_stock && !is_untracked && field('stock')}</div>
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
                <HiddenCovers covers={[text('cover')]} />
            </Card>
            {!is_untracked && (
                <Card title={t.waiting.offer}>
                    {field('orderable')}
                    <Arrival text={text('arrives')} problem={report.invalid?.arrives} locked={Boolean(draft.sent)} change={typed => type_into(id, book, 'arrives', typed)} />
                    {Boolean(book?.waiting) && edited_fields(draft).includes('arrives') && <Notice kind="warn">{t.waiting.date_is_mailed}</Notice>}
                </Card>
            )}
            <Card title={t.edition}>
                <div class="row">{!is_new && field('isbn')}{field('variant')}</div>
                <div class="row">{field('sku')}{field('condition')}</div>
                <div class="row">{field('publisher')}{field('published')}</div>
                {field('tax_class')}
                <datalist id="tax-classes">{classes.map(name => <option key={name} value={name} />)}</datalist>
                {is_class_unknown && <Notice kind="warn">{t.unknown_tax_class(classes.join(', '))}</Notice>}
            </Card>
            <Card title={t.purchase.title}>
                <div class="row">{field('supplier')}{field('purchase_price')}</div>
                {offers_revalue && (
                    <Switch name="revalue" label={t.worth.revalue} hint={t.worth.revalue_hint} checked={Boolean(draft.revalue)} change={tick_revalue} />
                )}
                {!(is_new ? is_untracked : book?.untracked) && <div class="row">{field('minimum')}{!is_new && field('on_order')}</div>}
            </Card>
            <Card>
                {(['counter_only', 'untracked'] as const).map(name => (
                    <Switch key={name} name={name} label={t.fields[name]} hint={t.hints[name]!} checked={Boolean(text(name))} change={on => tick(name, on)} />
                ))}
            </Card>
            <TopicList />
            <div class={is_edited || report.action === 'save' ? 'save-bar floating' : 'save-bar'}>
                {!is_uploading && <SaveReport id={id} />}
                <div class="buttons">
                    {is_edited && <span class="soft">{is_uploading ? t.images.save_waits : t.unsaved}</span>}
                    {is_edited && <button type="button" class="button" disabled={locked || is_uploading} onClick={() => discard(id)}>{t.discard}</button>}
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
    const type_copies = (copies: string) => {
        change_draft(book.id, {copies});
        if (report.asks) set_report(book.id, {}); // the question was about another number
    };
    return (
        <Card title={t.fields.stock}>
            <p class="figure number">{t.copies(book.stock, count_text(book.stock))}</p>
            {book.reserved ? <p class="reserved"><span class="pill lead">{t.reserved(count_text(book.reserved))}</span> <span class="soft small">{t.reserved_hint}</span></p> : null}
            <Field name="copies" label={t.how_many} inputMode="numeric" value={draft.copies ?? ''} change={type_copies}
                problem={report.invalid?.copies} locked={locked} />
            <Field name="reason" label={t.why} hint={t.why_hint} value={draft.reason ?? ''} change={reason => change_draft(book.id, {reason})} locked={locked} />
            <div class="buttons">
                <button type="button" class="button" aria-disabled={locked} onClick={() => change_stock(book.id, 1)}>{`+ ${t.put_in}`}</button>
                <button type="button" class="button" aria-disabled={locked} onClick={() => change_stock(book.id, -1)}>{`− ${t.take_out}`}</button>
            </div>
            {report.action === 'stock' && (report.done ? <Notice kind="info">{t.saved}</Notice> : report.asks
                ? <TakeQuestion books={[book]} why={t.problems['out-of-stock']} lacking={(parse_copies(draft.copies ?? '') ?? 0) - book.stock}
                    take={() => change_stock(book.id, -1, true)} close={() => set_report(book.id, {})} /> : <Explained problem={report.problem} />)}
        </Card>
    );
}

function Awaited({book: {id, waiting = 0, arrives}}: {book: Book}) {
    const {draft, report} = useDraft(id), [asks, setAsks] = useState(false), words = t.waiting, is_reported = report.action === 'give_up';
    if (is_reported && report.done) return <Notice kind="info"><p>{words.given_up} <a href="?orders=owed">{t.orders.tabs.owed.label}</a></p></Notice>;
    return waiting > 0 && arrives !== 'never' && (
        <Card title={words.title}>
            <p><a href="?orders=books">{words.customers_wait(t.copies(waiting, count_text(waiting)))}</a></p>
            {asks ? (
                <Confirm dangerous title={words.ask_give_up} button={words.confirm_give_up} locked={Boolean(draft.sent)} submit={() => give_up(id)} close={() => setAsks(false)}>
                    <p>{words.about_give_up} {t.orders.forms.final}</p>
                </Confirm>
            ) : <button type="button" class="button" onClick={() => setAsks(true)}>{words.give_up}</button>}
            {is_reported && <Explained problem={report.problem} />}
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
                    <p class="soft small">{!is_listed ? t.unlisted_hint : book.counter_only ? t.hints['counter_only'] : t.listed_hint}</p>
                </div>
            </div>
            <button type="button" class="button" aria-disabled={Boolean(draft.sent)} onClick={() => set_listed(book.id, !is_listed)}>{is_listed ? t.unlist : t.relist}</button>
            {report.action === 'list' && <Explained problem={report.problem} />}
        </Card>
    );
}

export function BookPage({id}: {id: number}) {
    const {value, refused, trouble} = useAnswer(`book ${id}`, (_, options) => read_book(id, options));
    const {report} = useDraft(id);
    const book = report.book && report.book.version > (value?.version ?? 0) ? report.book : value;
    useEffect(() => () => set_report(id, {}), []);
    if (refused) return <PageHead title={t.no_such_book} />;
    if (!book) return trouble ? <Notice kind="warn">{t.trouble}</Notice> : null;
    return (
        <>
            <PageHead title={book.title} hint={`${t.book_number(book.id)} · ${book.untracked ? t.fields.untracked : t.copies(book.stock, count_text(book.stock))}`}>
                {!book.counter_only && <a class="button" href={`./${link({book: book.id})}`} target="_blank">{t.view_in_shop}</a>}
            </PageHead>
            <div class="columns">
                <BookForm id={id} book={book} />
                <div class="stack">
                    <Listing book={book} /><Awaited book={book} />
                    {!book.untracked && <><Stock book={book} />{report.action === 'stock' && <PutAside />}</>}
                </div>
                <Movements book={book} />
            </div>
        </>
    );
}

/** Gives the book's line in Goods in the form's purchase price. Otherwise the discount for all lines would replace that price. */
function price_delivered_line({isbn = '', sku = '', purchase_price = ''}: Texts) {
    const line = scan_lists.delivery.lines.find(({code}) => code && [parse_isbn(isbn), sku.trim()].includes(code));
    if (line && purchase_price.trim()) scan_lists.delivery.edit(line.id, {price: purchase_price, discount: undefined, total: undefined});
}

/** `from`: the query of the page on which the ISBN was scanned. That page deals with the copies, so the form asks for none. */
export function NewBookPage({isbn, from}: {isbn: string | null; from?: string}) {
    const {draft, report} = useDraft('new');
    const [earlier] = useState(report); // of a book that was added while another page was shown
    useLayoutEffect(() => {
        if (isbn) begin_with_isbn(isbn);
        else focus_scanner();
        if (from) type_into('new', undefined, 'stock', '');
        const supplier = from === 'delivery' && scan_lists.delivery.state.value.form?.['supplier'];
        if (supplier && !draft.typed.supplier) type_into('new', undefined, 'supplier', supplier);
        set_report('new', {});
    }, []);
    useEffect(() => { if (from === 'delivery' && draft.sent) price_delivered_line(draft.typed); }, [draft.sent]);
    useEffect(() => {
        if (report === earlier || !report.done || !report.book) return;
        set_report('new', {});
        set_report(report.book.id, report);
        go(from ? `?${from}` : link({book: report.book.id}), {replace: true});
        scrollTo(0, 0);
    }, [report]);
    return <div class="narrow"><PageHead title={t.add_book} hint={t.add_hint} /><BookForm id="new" with_stock={!from} scanned={isbn} /></div>;
}
