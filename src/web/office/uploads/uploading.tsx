/** The page that imports a file: say what it is, choose it, answer what it lacks, see the preview, confirm. */
import {useLayoutEffect, useState} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Book} from '../../common/api';
import {edition_label} from '../../common/order';
import {Notice} from '../../common/parts';
import {go, link} from '../../common/route';
import {Answers, Column, Contents, Header, Purpose, Unreadable, empty_fields, field_label, lists_quantities, note_text, purposes, remember_columns, remembered_columns, translated, without_options} from './book_file';
import {FieldName, field_names, label_of, parse_field, shown_value} from '../base/fields';
import {count_text} from '../base/numbers';
import {Card, Explained, Field, PageHead, Paged, Switch, TopicList} from '../base/parts';
import {time_text} from '../base/shop';
import {t} from '../base/texts';
import {Preview, Refused, Row, Step, examine, file_bytes_max, invoice, name_of, revise, rows_to_save, save_upload, upload} from './upload';
import {EarlierImports, OpenRows, Quantities, Replaces, Surprises, Undo, may_be_corrected_note} from './upload_lists';
import {CopiesOfOrders, LeaveOut, Remarks} from './upload_remarks';
import {PutAside, ShortBooks} from '../base/waiting';
import {InvoiceTotal, SupplierField, useSupply} from '../stock/purchase';

function PurposeQuestion({purpose}: {purpose?: Purpose}) {
    return (
        <Card title={t.which_purpose}>
            {purposes.map(name => (
                <label key={name} class="option">
                    <input type="radio" name="purpose" value={name} checked={name === purpose} onChange={() => go(link({upload: name}), {replace: true})} />
                    <span><strong>{t.purposes[name].name}</strong><br /><span class="soft small">{t.purposes[name].hint}</span></span>
                </label>
            ))}
        </Card>
    );
}

function Chooser({purpose}: {purpose: Purpose}) {
    const choose = (files?: FileList | null) => { if (files?.[0]) void examine(files[0], {purpose}); };
    return (
        <label class="card drop" onDragOver={event => event.preventDefault()} onDrop={event => { event.preventDefault(); choose(event.dataTransfer?.files); }}>
            <input type="file" class="unseen" onChange={event => choose(event.currentTarget.files)} />
            <span class="button main">{t.choose_file}</span>
            <span class="soft">{t.file_kinds}</span>
        </label>
    );
}

/** Asks for the topic and the price if they are in `missing`, and which of the `encodings` shows a sample line correctly. */
function Questions({missing, encodings}: {missing: string[]; encodings?: Unreadable['encodings']}) {
    const {topic, price, encoding} = upload.value!.answers;
    const [answers, setAnswers] = useState({topic, price, encoding});
    const [invalid, setInvalid] = useState<Partial<Answers>>({});
    const asked = (['topic', 'price'] as const).filter(name => missing.includes(name));
    const member = (name: 'topic' | 'price'): FieldName => name === 'price' ? 'cost' : name;
    const submit = (event: SubmitEvent) => {
        event.preventDefault();
        const problems = asked.map(name => [name, parse_field(member(name), answers[name] ?? '').problem]).filter(([, problem]) => problem);
        setInvalid(Object.fromEntries(problems));
        if (problems.length === 0) revise(answers);
    };
    return (
        <form class="stack questions" onSubmit={submit}>
            {asked.map(name => (
                <Field key={name} name={name} label={t.asks[name]} hint={t.asks.hint} value={answers[name] ?? ''} problem={invalid[name]}
                    list={name === 'topic' ? 'topics' : undefined} inputMode={name === 'price' ? 'decimal' : undefined}
                    change={text => setAnswers({...answers, [name]: text})} />
            ))}
            {encodings && (
                <fieldset id="encoding" class="stack">
                    <legend>{t.asks.encoding}</legend>
                    {encodings.map(({encoding: name, text}) => (
                        <label key={name} class="option">
                            <input type="radio" name="encoding" value={name} required checked={name === answers.encoding} onChange={() => setAnswers({...answers, encoding: name})} />
                            <span><strong><bdi>{text}</bdi></strong><br /><span class="soft small">{(t.encodings as Record<string, string>)[name] ?? name}</span></span>
                        </label>
                    ))}
                    <p class="small soft">{t.asks.encoding_hint}</p>
                </fieldset>
            )}
            <TopicList />
            <div class="buttons"><button class="button main">{t.go_on}</button></div>
        </form>
    );
}

const column_fields = [...field_names.map(name => name === 'cost' ? 'price' : name), 'purchase_discount', 'purchase_total', 'listed', 'id', 'cost'];
/** In a wider file, the columns that are taken come first. */
const columns_in_order_max = 20;
const is_price = (field: string) => field === 'price' || field === 'cost';
const is_purchase = (field: string) => field.startsWith('purchase_');

/** Each column with its first values and its field. A change reads the file again. `refused`: the doubts are still open. */
function Columns({header, refused}: {header: Header & Pick<Contents, 'coded_notes'> & {code?: string}; refused?: boolean}) {
    const {columns = []} = header, remembered = remembered_columns(header);
    // A doubt about a purchase price column never causes a refusal, so ask about it only once the file is read.
    const doubts = header.doubts?.filter(({field}) => !refused || header.code === 'cost-unit' || !is_purchase(field)) ?? [];
    if (columns.length === 0) return null;
    const field_of = ({name, field}: Column) => Object.entries(remembered ?? {}).find(([, chosen]) => chosen === name)?.[0]
        ?? (refused && doubts.some(doubt => doubt.field === field) ? '' : field);
    const read_with = (chosen?: Record<string, string>) => {
        remember_columns(header, chosen);
        revise({});
    };
    const choose = (column: Column, field: string) => {
        const others = Object.entries(remembered ?? {}).filter(([other, name]) => name !== column.name && !(is_price(field) && is_price(other)));
        read_with({...Object.fromEntries(others), [field || field_of(column)]: field && column.name});
    };
    const invoice_prices = header.coded_notes?.find(({code}) => code === 'invoice-prices');
    return (
        <>
            {invoice_prices && (
                <Notice kind="warn">
                    <p>{note_text(invoice_prices)}</p>
                    <div class="buttons"><button type="button" class="button" onClick={() => read_with({...remembered, price: invoice_prices.value})}>{t.columns.selling_prices}</button></div>
                </Notice>
            )}
            {doubts.map(doubt => (
                <Notice key={doubt.field} kind="warn">
                    <p>{(is_purchase(doubt.field) ? t.columns.purchase_doubt : t.columns.doubt)(field_label(doubt.field))}</p>
                    <div class="buttons doubt">
                        {doubt.columns.map(name => <button key={name} type="button" class="button" onClick={() => read_with({...remembered, [doubt.field]: name})}>{name}</button>)}
                        {refused && doubt.field === 'stock' && upload.value!.answers.purpose === 'catalogue' && (
                            <button type="button" class="button" onClick={() => read_with({...remembered, stock: ''})}>{t.columns.unused}</button>
                        )}
                        {!refused && is_purchase(doubt.field) && <button type="button" class="button" onClick={() => read_with({...remembered, [doubt.field]: ''})}>{t.columns.none}</button>}
                    </div>
                </Notice>
            ))}
            <Paged title={t.columns.title} kind="file-columns" all={columns.length > columns_in_order_max ? [...columns].sort((a, b) => Number(!a.field) - Number(!b.field)) : columns} heads={[t.columns.column, t.columns.taken_for]}
                draw={page => page.map(column => (
                    <tr key={column.name}>
                        <td><strong>{column.name}</strong><p class="soft small">{column.values.join(' · ')}</p></td>
                        <td>
                            <select class="field" aria-label={column.name} value={field_of(column)} onChange={event => choose(column, event.currentTarget.value)}>
                                {field_of(column) !== 'remark' && <option value="">{t.columns.unused}</option>}
                                {[...new Set([...column_fields, field_of(column)])].filter(Boolean).map(field => <option key={field} value={field}>{field_label(field)}</option>)}
                            </select>
                        </td>
                    </tr>
                ))} />
            {remembered && (
                <div class="buttons"><span class="soft">{t.columns.remembered}</span><button type="button" class="button" onClick={() => read_with()}>{t.columns.forget}</button></div>
            )}
        </>
    );
}

function NotRead({problem}: {problem?: Unreadable}) {
    const {file, answers} = upload.value!;
    const missing = problem?.missing ?? [];
    const can_answer = problem?.encodings !== undefined || missing.length > 0;
    const is_unreadable = problem?.type.endsWith(':unreadable-file');
    if (!is_unreadable) {
        return (
            <Card>
                {problem && problem.status < 500 && problem.status !== 401 ? <Explained problem={problem} /> : <Notice kind="warn">{t.upload_failed}</Notice>}
                {problem?.status !== 413 && <div class="buttons"><button type="button" class="button" onClick={() => void examine(file, {...answers})}>{t.try_again}</button></div>}
            </Card>
        );
    }
    return (
        <>
            {can_answer
                ? <Card title={t.asks.title}><Questions missing={missing} encodings={problem!.encodings} /></Card>
                : <Notice kind="bad"><p>{translated(t.file_errors, problem!.code, t.unreadable)}</p><details><summary>{t.file_details}</summary><p class="reason" lang="en">{without_options(problem!.detail)}</p></details></Notice>}
            {missing.length > 0 && answers.purpose === 'catalogue' && !answers.partial && (
                <Card title={t.partial_title}>
                    <p class="soft">{t.partial_hint}</p>
                    <div class="buttons"><button type="button" class="button" onClick={() => void examine(file, {...answers, partial: true})}>{t.partial}</button></div>
                </Card>
            )}
        </>
    );
}

const supply_members = ['supplier', 'minimum', 'on_order', 'purchase_price'];

function Difference({row: {line, item, book, changed = [], stock = book.stock}, old, is_taken}: {row: Row; old?: Book; is_taken: (member: string) => boolean}) {
    const supply = useSupply(changed.some(member => supply_members.includes(member)) ? old : undefined);
    // Lists leave the description out, so the old one is not shown.
    const old_value = (member: string) => {
        const known = supply_members.includes(member) ? supply : member !== 'description' && old;
        return known ? shown_value(known, member) : '…';
    };
    return (
        <tr>
            <td><a href={link({book: item!})}>{old?.title ?? name_of(book)}</a> {old && edition_label(old) && <span class="pill">{edition_label(old)}</span>}<LeaveOut line={line} /></td>
            <td>
                {changed.map(member => (
                    <p key={member} class={is_taken(member) ? 'difference' : 'difference kept'}>
                        <span class="soft">{label_of(member)}</span>{' '}
                        <span class="old">{old_value(member)}</span> → <span class="new">{shown_value({...book, stock}, member)}</span>
                        {!is_taken(member) && <> <span class="pill">{t.not_taken}</span></>}
                    </p>
                ))}
            </td>
        </tr>
    );
}

function Differences({rows, is_taken}: {rows: Row[]; is_taken: (member: string) => boolean}) {
    const {value} = useAnswer<{books: Book[]}>(`v1/books?ids=${rows.map(row => row.item).join()}`);
    return rows.map(row => <Difference key={row.line} row={row} old={value?.books.find(({id}) => id === row.item)} is_taken={is_taken} />);
}

function RefusedRows({rows}: {rows: Refused[]}) {
    return (
        <Paged title={t.refused_rows} kind="refused" all={rows} heads={[t.row, t.why]}
            draw={page => page.map(({line, title, reason}, index) => <tr key={index}><td class="number">{line}</td><td><strong>{title}</strong><p class="reason">{reason}</p></td></tr>)} />
    );
}

/** What known books may take from a catalogue, each with the number of books in which it differs. */
function FieldChoice({preview, chosen, choose}: {preview: Preview; chosen: string[]; choose: (chosen: string[]) => void}) {
    const books = new Map<string, number>();
    for (const name of preview.differing.flatMap(({changed = []}) => changed)) books.set(name, (books.get(name) ?? 0) + 1);
    if (books.size === 0) return null;
    return (
        <>
            <h2>{t.choices.title}</h2>
            {[...books].sort(([a], [b]) => Number(b === 'cost') - Number(a === 'cost')).map(([name, count]) => (
                <label key={name} class="option">
                    <input type="checkbox" name={`take-${name}`} checked={chosen.includes(name)}
                        onChange={event => choose(event.currentTarget.checked ? [...chosen, name] : chosen.filter(other => other !== name))} />
                    <span>{label_of(name)} ({count_text(count)}){name === 'stock' && <><br /><span class="soft small">{t.choices.stock_hint}</span></>}</span>
                </label>
            ))}
        </>
    );
}

const unknown_names_max = 200;

function UnknownBooks({preview: {unknown}}: {preview: Preview}) {
    if (unknown.length === 0) return null;
    return (
        <Notice kind="warn">
            <p>{t.unknown_books(unknown.length)} {unknown.slice(0, unknown_names_max).map(row => name_of(row.book)).join(' · ')}{unknown.length > unknown_names_max && ' …'}</p>
            <div class="buttons"><button type="button" class="button" onClick={() => revise({add_new: true})}>{t.add_unknown}</button></div>
        </Notice>
    );
}

function InvoiceFields() {
    const typed = invoice.use();
    return (
        <div class="row">
            <SupplierField value={typed.supplier} hint={t.purchase.supplier_hint} change={supplier => { invoice.value = {...typed, supplier}; }} />
            <Field name="note" label={t.delivery.note} hint={t.purchase.note_hint} value={typed.number} change={number => { invoice.value = {...typed, number}; }} />
        </div>
    );
}

/** These notes stand beside the button that saves. */
const warnings = ['wrong-total', 'more-remarks', 'filtered-row', 'hidden-column', 'heading-currency', 'heading-period', 'heading-net', 'heading-no-delivery', 'price-period'];

/** A delivery or a count without some of its rows is wrong, so the staff has to say that these are left out. */
function Confirmation({preview, chosen}: {preview: Preview; chosen: string[]}) {
    const {answers, step} = upload.value!, {purpose} = answers, rows = rows_to_save(preview, answers, chosen);
    const [agreed, setAgreed] = useState<Preview>(), leaves_out = agreed === preview; // another preview refuses other rows
    const {same_delivery} = preview;
    const has_open_text = preview.remarks.some(({book, number, outcome}) => outcome === 'asked' && !book && !number);
    const asks = lists_quantities(purpose) && preview.refused_count > 0 && rows.length > 0, is_held = has_open_text || (asks && !leaves_out) || may_be_corrected_note(preview, answers);
    if (step.name === 'preview' && step.outdated) return <><p role="status">{t.reading}</p><progress aria-label={t.reading} /></>;
    const copies = rows.reduce((sum, row) => sum + (row.book.stock ?? 0), 0);
    return (
        <>
            {lists_quantities(purpose) && !preview.correction && <p><span class="figure number">{t.copies(copies, count_text(copies))}</span> <span class="soft">{t.of_books(new Set(rows.map(row => row.item ?? row)).size)}</span></p>}
            <InvoiceTotal totals={preview.totals ?? []} />
            {preview.contents.coded_notes?.filter(({code}) => warnings.includes(code)).map(note => <Notice key={note.text} kind="warn">{note_text(note)}</Notice>)}
            {same_delivery && <Notice kind="warn">{t.imports.same_delivery(time_text(same_delivery.at))}</Notice>}
            {asks && <Switch name="leave-out" label={t.leave_out(preview.refused_count)} hint={t.leave_out_hint} checked={leaves_out} change={on => setAgreed(on ? preview : undefined)} />}
            <div class="buttons confirm">
                <span class="soft">{rows.length > 0 ? t.nothing_saved_yet : t.nothing_to_save}</span>
                {rows.length > 0 && (
                    <button type="button" class="button main" disabled={is_held} onClick={() => void save_upload(chosen)}>
                        {lists_quantities(purpose) ? t[purpose].book : t.save_books(rows.length, count_text(rows.length))}
                    </button>
                )}
            </div>
        </>
    );
}

function Previewed({preview}: {preview: Preview}) {
    const {purpose, add_new, round_prices} = upload.value!.answers;
    const {added, differing, same, refused_count, contents: {defaults, coded_notes = [], lacks_titles}} = preview;
    const asked = new Set(preview.remarks.filter(({outcome}) => outcome === 'asked').map(({line}) => line)), refused = preview.refused.filter(({line}) => !asked.has(line));
    const notes = coded_notes.filter(({code}) => !['columns', 'chosen-column', 'invoice-prices', 'purchase-column', ...warnings].includes(code)).map(note_text); // these are shown above
    const empty = [...empty_fields(preview.contents), ...add_new ? preview.lacking : []];
    const [chosen, setChosen] = useState(['cost']);
    useLayoutEffect(() => { if (preview.recount?.length) scrollTo(0, 0); }, []);
    const is_taken = (member: string) => purpose !== 'catalogue' || chosen.includes(member);
    const counts = {added: added.length, differing: differing.length, same: same.length, refused: refused_count};
    const labels = {...t.counts, ...purpose === 'delivery' && t.delivery_counts};
    const new_row = ({line, book}: Row) => {
        const edition = edition_label({...book, variant: book.variant ?? book.new_variant});
        return (
            <tr key={line}>
                <td>{book.title} {edition && <span class="pill">{edition}</span>}<p class="soft small">{[book.authors?.join(', '), book.topic ?? defaults?.topic].filter(Boolean).join(' · ')}</p><LeaveOut line={line} /></td>
                {['cost', 'stock'].map(member => <td key={member} class="amount">{shown_value({stock: 0, ...defaults, ...book}, member)}</td>)}
            </tr>
        );
    };
    return (
        <>
            {!!preview.recount?.length && <ShortBooks books={preview.recount} why={t.imports.recount} />}
            <ul class="counts">
                {Object.entries(counts).map(([name, number]) => (
                    <li key={name} class={number > 0 ? `card ${name}` : 'card'}><p class="figure number">{count_text(number)}</p><p class="soft">{labels[name as keyof typeof counts]}</p></li>
                ))}
            </ul>
            <Remarks preview={preview} />
            <Surprises preview={preview} />
            <OpenRows preview={preview} />
            <UnknownBooks preview={preview} />
            {(round_prices !== undefined || preview.contents.problems?.some(({code}) => code === 'decimals')) && (
                <Card><Switch name="round-prices" label={t.remarks.round} hint="" checked={!!round_prices} change={on => revise({round_prices: on})} /></Card>
            )}
            {lacks_titles && <Notice kind="info">{t.no_titles}</Notice>}
            {empty.length > 0 && <Card title={add_new ? t.asks.new_books : t.asks.some_rows}><Questions missing={empty} /></Card>}
            <Columns header={preview.contents} />
            {lists_quantities(purpose) && <><Quantities preview={preview} purpose={purpose} /><RefusedRows rows={refused} /></>}
            <CopiesOfOrders preview={preview} takes_stock={is_taken('stock')} />
            <Card>
                {purpose === 'catalogue' && <FieldChoice preview={preview} chosen={chosen} choose={setChosen} />}
                {purpose === 'delivery' && <InvoiceFields />}
                <Replaces preview={preview} answers={upload.value!.answers} />
                <Confirmation preview={preview} chosen={chosen} />
            </Card>
            {notes.length > 0 && <Card title={t.notes}><ul class="notes soft">{notes.map(note => <li key={note} class="reason">{note}</li>)}</ul></Card>}
            {!lists_quantities(purpose) && (
                <>
                    <RefusedRows rows={refused} />
                    <Paged title={t.differing_rows} kind="differing" all={differing} heads={[t.book, t.shop_to_file]} draw={page => <Differences rows={page} is_taken={is_taken} />} />
                </>
            )}
            <Paged title={t.new_rows} kind="added" all={added} heads={[t.book, t.fields.cost, t.fields.stock]} draw={page => page.map(new_row)} />
        </>
    );
}

function StepView({step, purpose}: {step: Step; purpose: Purpose}) {
    switch (step.name) {
        case 'reading': return <Card><p role="status">{t.reading}</p><progress aria-label={t.reading} /></Card>;
        case 'too large': return <Notice kind="bad">{t.too_large(Math.floor(file_bytes_max / 2 ** 20))}</Notice>;
        case 'unreadable': return <><NotRead problem={step.problem} />{step.problem && <Columns header={step.problem} refused />}</>;
        case 'preview': return <Previewed preview={step.preview} />;
        case 'comparing':
        case 'saving': {
            const text = t.progress[step.name](count_text(step.done), count_text(step.total));
            return <Card><p>{text}</p><progress aria-label={text} value={step.done} max={step.total} /></Card>;
        }
        case 'saved': return (
            <>
                <Notice kind={step.stopped ? 'warn' : 'info'}>
                    {!step.stopped ? t.imported : purpose === 'delivery' ? t.delivery_stopped : t.import_stopped} {t.import_counts(count_text(step.added), count_text(step.updated))}
                </Notice>
                <Explained problem={step.problem} />
                <div class="buttons"><a class="button main" href="?books">{t.to_books}</a>{step.id && <Undo id={step.id} />}</div>
                <PutAside />
                <RefusedRows rows={step.refused} />
            </>
        );
    }
}

/** `chosen`: the purpose in the address. */
export function UploadPage({chosen}: {chosen: string}) {
    const now = upload.use(), purpose = purposes.find(name => name === chosen);
    // A link that names a purpose asks for another file, unless such a file is under way.
    useLayoutEffect(() => {
        if (purpose && now && now.step.name !== 'saving' && (now.answers.purpose !== purpose || now.step.name === 'saved')) upload.value = null;
    }, [purpose]);
    return (
        <div class="narrow">
            <PageHead title={t.upload} hint={now ? `${t.purposes[now.answers.purpose].name} · ${now.file.name}` : t.upload_hint}>
                {!now && <a class="button" href="?covers">{t.images.title}</a>}
                {now && now.step.name !== 'saving' && <button type="button" class="button" onClick={() => { upload.value = null; }}>{t.other_file}</button>}
            </PageHead>
            <div class="stack upload" aria-busy={now?.step.name === 'preview' && now.step.outdated}>
                {now ? <StepView step={now.step} purpose={now.answers.purpose} /> : <><PurposeQuestion purpose={purpose} />{purpose && <Chooser purpose={purpose} />}<EarlierImports /></>}
            </div>
        </div>
    );
}
