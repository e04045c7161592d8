/** Goods at the counter: the buttons for those without a barcode, and the form that adds an item during a sale. */
import {useEffect, useRef, useState} from 'preact/hooks';
import type {Book} from '../../common/api';
import {read_list} from '../../common/list';
import {full_title} from '../../common/order';
import {random_key} from '../../common/request';
import {price} from '../../common/settings';
import {act, forget_result, useAction} from '../base/actions';
import {spellings_of} from '../scanning/codes';
import {CounterField, focus_field, list} from './counter_paying';
import {parse_field} from '../base/fields';
import {parse_isbn} from '../base/numbers';
import {useFresh} from '../base/order_parts';
import {Explained, TopicList, focus_scanner} from '../base/parts';
import {Line, book_of} from '../scanning/scans';
import {staff_request} from '../base/session';
import {allows_free} from '../base/questions';
import {t} from '../base/texts';

const words = t.counter;

export function useButtons() {
    const {value} = useFresh('buttons', options => read_list<Book>('books', `v1/books?untracked=true&limit=${Infinity}`, options, staff_request));
    return value?.items.filter(book => !book.sku && !book.isbn) ?? [];
}

type Found = Partial<Pick<Book, 'title' | 'authors' | 'publisher' | 'published' | 'description' | 'cover'>>;

/** Asks once. The clerk types whatever does not come. */
function useLookUp(isbn?: string) {
    const [found, setFound] = useState<Found>({});
    useEffect(() => { if (isbn) staff_request<Found>('v1/book-lookups', {method: 'POST', body: {isbn}, timeout_ms: 30_000}).then(setFound, () => null); }, [isbn]);
    return found;
}

/** The form for a new item. It takes the barcode of `line`; an ISBN makes it an ordinary book.
 *  Without `line`, the item gets a button and may lack a price. */
export function NewGoods({line, classes, close}: {line?: Line; classes: string[]; close?: () => void}) {
    const isbn = line && parse_isbn(line.code), subject = `goods ${line?.id ?? 'button'}`, {sent, result} = useAction(subject);
    const {title: found_title = '', authors, publisher, published, description, cover} = useLookUp(isbn), box = useRef<HTMLDivElement>(null);
    const [typed, setTyped] = useState<Record<string, string>>({}), [has_stock, setHasStock] = useState(Boolean(isbn)), [is_checked, setChecked] = useState(false);
    const texts = {title: typed['title'] ?? found_title, cost: typed['cost'] ?? '', topic: typed['topic'] ?? (isbn ? words.book_topic : words.topic)}, locked = Boolean(sent);
    const title = parse_field('title', texts.title), cost = parse_field('cost', texts.cost.trim() || (line ? '' : '0')), topic = parse_field('topic', texts.topic);
    const asks_class = classes.length > 1 && !isbn, lacks_class = asks_class && !typed['tax_class']; // the default class is that of books
    const focus = (name: string) => box.current!.querySelector<HTMLElement>(`[name=${name}]`)!.focus();
    const add = async () => {
        setChecked(true);
        if (title.problem || cost.problem || topic.problem || lacks_class) return focus(title.problem ? 'title' : cost.problem ? 'cost' : topic.problem ? 'topic' : 'tax_class');
        if (isbn && cost.value === 0 && !await allows_free([texts.title])) return focus('cost');
        const codes = isbn ? {isbn, authors, publisher, published, description, cover} : {sku: line?.code};
        act(subject, {name: 'add', method: 'POST', path: 'v1/books', expected: 'id', body: {
            title: title.value, cost: cost.value, topic: topic.value, tax_class: typed['tax_class'], ...codes, counter_only: !isbn, untracked: !has_stock, stock: has_stock ? line!.copies : 0,
        }});
        focus_scanner();
    };
    useEffect(() => {
        if (result?.problem?.type.endsWith('-taken')) list.resume(); // a colleague was faster
        if (!result?.answer) return;
        const codes = line ? spellings_of(line.code) : [];
        list.lines = list.lines.map(one => !book_of(one) && codes.includes(one.code) ? {...one, books: [result.answer as Book]} : one);
        close?.();
    }, [result]);
    useEffect(() => {
        if (!line) focus('title');
        return () => forget_result(subject);
    }, []);
    const change = (name: string) => (text: string) => setTyped(all => ({...all, [name]: text}));
    return (
        <div ref={box} class={texts.title ? 'stack new-goods titled' : 'stack new-goods'}>
            <div class="row">
                <CounterField name="title" label={isbn ? t.fields.title : words.name} value={texts.title} hint={authors?.join(', ')} problem={is_checked ? title.problem : undefined}
                    locked={locked} change={change('title')} done={() => focus('cost')} />
                <CounterField name="cost" label={t.fields.cost} value={texts.cost} inputMode="decimal" hint={line ? undefined : words.open_price} problem={is_checked ? cost.problem : undefined}
                    locked={locked} change={change('cost')} done={() => lacks_class ? focus('tax_class') : add()} />
                {isbn && <><CounterField name="topic" label={t.fields.topic} list="topics" value={texts.topic} problem={is_checked ? topic.problem : undefined}
                    locked={locked} change={change('topic')} done={add} /><TopicList /></>}
                {classes.length > 1 && (
                    <div class="labelled">
                        <label for={subject}>{t.fields.tax_class}</label>
                        <select id={subject} name="tax_class" class="field" disabled={locked} aria-invalid={is_checked && lacks_class} onChange={event => change('tax_class')(event.currentTarget.value)}
                            onKeyDown={event => { if (event.key === 'Enter') { event.preventDefault(); void add(); } }}>
                            {asks_class && <option value="">–</option>}
                            {classes.map(name => <option key={name} value={name}>{name}</option>)}
                        </select>
                    </div>
                )}
            </div>
            <div class="buttons">
                <button type="button" class="button" aria-disabled={locked} onClick={add}>{locked ? t.saving : words.add}</button>
                {close && <button type="button" class="button quiet" disabled={locked} onClick={close}>{t.orders.back}</button>}
                {line && !isbn && <label class="option"><input type="checkbox" name="has_stock" checked={has_stock} disabled={locked} onChange={() => setHasStock(!has_stock)} />{words.has_stock}</label>}
            </div>
            <Explained problem={result?.problem} />
        </div>
    );
}

export function GoodsButtons({buttons, classes}: {buttons: Book[]; classes: string[]}) {
    const [is_adding, setAdding] = useState(false), [asked, setAsked] = useState<string>();
    useEffect(() => { if (asked) focus_field('.scanned [name=price]'); }, [asked]);
    const press = (book: Book) => {
        const id = random_key();
        list.lines = [{id, code: '', copies: 1, books: [book], ...book.cost === 0 && {price: ''}}, ...list.lines];
        if (book.cost === 0) setAsked(id);
        else focus_scanner();
    };
    return (
        <section class="card padded goods" aria-label={words.goods}>
            {is_adding ? <NewGoods classes={classes} close={() => { setAdding(false); focus_scanner(); }} /> : (
                <div class="buttons">
                    {buttons.map(book => <button key={book.id} type="button" class="button" onClick={() => press(book)}>{full_title(book)}{book.cost > 0 && ` · ${price(book.cost)}`}</button>)}
                    <button type="button" class="button quiet" onClick={() => setAdding(true)}>{words.new_button}</button>
                </div>
            )}
        </section>
    );
}
