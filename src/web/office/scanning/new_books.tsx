/** Scanned books that the shop does not have yet. A look-up names them, and the staff adds a price for each and one topic for all. */
import {JSX} from 'preact';
import {useEffect} from 'preact/hooks';
import type {Book, Problem} from '../../common/api';
import {Cover} from '../../common/cover';
import {link} from '../../common/route';
import {signal} from '../../common/signal';
import {parse_field} from '../base/fields';
import {begin_with_isbn, type_into} from '../books/drafts';
import {Lookup, details_of, look_up, repeat_failed_lookups, useLookups} from './lookups';
import {parse_isbn, parse_price} from '../base/numbers';
import {Explained, Field, TopicList, focus_scanner} from '../base/parts';
import {Line, ScanList, books_by_id, scan_lists} from './scans';
import {make_unstored, persist, personal} from '../base/session';
import {allows_free} from '../base/questions';
import {t} from '../base/texts';

const words = t.lookups;

/** The prices by ISBN, and the topic. */
const typed = personal<Record<string, string>>('office-new-books', {}, (value): value is Record<string, string> => value instanceof Object);
const adding = signal<{is_sent?: boolean; was_tried?: boolean; problem?: Problem}>({});

const is_new = ({books, code}: Line): boolean => books?.length === 0 && parse_isbn(code) === code;
const has_price = ({code}: Line): boolean => Boolean(typed.value[code]?.trim());
const named_lines = (list: ScanList): Line[] => list.lines.filter(line => is_new(line) && details_of(line.code)?.title);

/** The new books for which a price is typed. */
export function usePricedLines(list: ScanList): Line[] {
    useLookups();
    typed.use();
    return named_lines(list).filter(has_price);
}

/** Returns a function that gives the selling price that is typed for an ISBN. */
export function useTypedCosts(): (isbn: string) => number | undefined {
    const texts = typed.use();
    return isbn => parse_price(texts[isbn] ?? '');
}

/** Gives the form of a new book the texts that are typed for it in the list. */
function fill_form(isbn: string, from: string): void {
    const {lines = [], form = {}} = from === 'delivery' ? scan_lists.delivery.state.value : {};
    const texts = {cost: typed.value[isbn], topic: typed.value['topic'], supplier: form['supplier'], purchase_price: lines.find(line => line.code === isbn)?.price};
    begin_with_isbn(isbn);
    for (const [name, text] of Object.entries(texts)) if (text) type_into('new', undefined, name as keyof typeof texts, text);
}

function forget(name: string): void {
    typed.value = Object.fromEntries(Object.entries(typed.value).filter(([one]) => one !== name));
}

/** The shop takes an ISBN only once, so a repetition after a reload adds no second book. */
async function add_book(list: ScanList, isbn: string, members: object): Promise<Problem | undefined> {
    const body = {...details_of(isbn), incomplete: undefined, isbn, stock: 0, ...members};
    const outcome = await make_unstored<Book>({method: 'POST', path: 'v1/books', body}, 'version');
    const other = outcome.problem?.type.endsWith(':isbn-taken') && outcome.problem.item;
    const books = !outcome.problem ? [outcome.answer] : other ? await persist(() => books_by_id([other])).catch(() => []) : [];
    if (books.length === 0) return outcome.problem;
    list.lines = list.lines.map(line => line.code === isbn ? {...line, books} : line);
    forget(isbn);
    return undefined;
}

/** Adds the books that have a price, without copies. False if one of them is not added. */
export async function add_new_books(list: ScanList): Promise<boolean> {
    const topic = parse_field('topic', typed.value['topic'] ?? '');
    const priced = named_lines(list).filter(has_price).reverse().map(({code}) => ({code, cost: parse_field('cost', typed.value[code]!)}));
    if (adding.value.is_sent) return false;
    if (priced.length === 0) return true;
    const is_valid = !topic.problem && priced.every(({cost}) => !cost.problem);
    adding.value = {is_sent: is_valid, was_tried: true};
    if (!is_valid) {
        setTimeout(() => document.querySelector<HTMLElement>('.labelled [aria-invalid=true]')?.focus());
        return false;
    }
    const free = priced.filter(({cost}) => cost.value === 0).map(({code}) => details_of(code)!.title!);
    if (free.length > 0 && !await allows_free(free)) {
        adding.value = {};
        return false;
    }
    let problem: Problem | undefined;
    for (const {code, cost} of priced) problem ??= await add_book(list, code, {topic: topic.value, cost: cost.value, supplier: list.state.value.form?.['supplier']?.trim() || undefined});
    if (!list.lines.some(is_new)) forget('topic');
    adding.value = {problem};
    return !problem;
}

export function LookupNews({lookup: {details, state}, again}: {lookup: Lookup; again: () => void}): JSX.Element | null {
    const text = state ? state !== 'no_source' && words[state] : details?.incomplete && words.incomplete;
    if (!text) return null;
    const may_repeat = state === 'failed' || !state;
    return <p class="small lookup-news" role="status">{text} {may_repeat && <button type="button" class="leave-out" onClick={again}>{words.again}</button>}</p>;
}

/** Enter leads to the next price that is missing, and then to the scanner. */
function next_price(event: KeyboardEvent): void {
    if (event.key !== 'Enter') return;
    const fields = [...document.querySelectorAll<HTMLInputElement>('.new-book input')], at = fields.indexOf(event.target as HTMLInputElement);
    const next = [...fields.slice(at + 1), ...fields.slice(0, Math.max(at, 0))].find(field => !field.value);
    if (next) next.focus();
    else focus_scanner();
}

export function NewBook({isbn, from}: {isbn: string; from: string}): JSX.Element {
    const lookup = useLookups()(isbn), {title, authors = [], publisher, published, cover} = lookup.details ?? {};
    const price = typed.use()[isbn] ?? '', {is_sent, was_tried} = adding.use();
    useEffect(() => look_up(isbn), [isbn]);
    return (
        <div class="new-book">
            {title && (
                <div class="book-name">
                    <Cover id={0} title={title} cover={cover} />
                    <div><strong><bdi>{title}</bdi></strong><p class="small"><bdi>{[authors.join(', '), publisher, published].filter(Boolean).join(' · ')}</bdi></p></div>
                </div>
            )}
            <LookupNews lookup={lookup} again={() => { look_up(isbn, true); repeat_failed_lookups(); }} />
            {(title || lookup.state === 'asking') && (
                <Field name={`price-${isbn}`} label={t.fields.cost} inputMode="decimal" value={price} locked={is_sent} onKeyDown={next_price}
                    problem={was_tried && price.trim() ? parse_field('cost', price).problem : undefined} change={text => { typed.value = {...typed.value, [isbn]: text}; }} />
            )}
            <p><a class={title ? 'small' : 'button'} href={link({new: '', isbn, from})} onClick={() => fill_form(isbn, from)}>{title ? words.edit : t.add_this}</a></p>
        </div>
    );
}

export function NewBooks({list}: {list: ScanList}): JSX.Element | null {
    list.state.use();
    const priced = usePricedLines(list), topic = typed.value['topic'] ?? '', {is_sent, was_tried, problem} = adding.use();
    if (named_lines(list).length === 0) return null;
    return (
        <section class="card padded new-books">
            <Field name="new-topic" label={words.topic} hint={words.topic_hint} list="topics" value={topic} locked={is_sent} onKeyDown={next_price}
                problem={was_tried ? parse_field('topic', topic).problem : undefined} change={text => { typed.value = {...typed.value, topic: text}; }} />
            <TopicList />
            <Explained problem={problem} />
            {priced.length > 0 && (
                <p><button type="button" class="button" aria-disabled={is_sent} onClick={() => { focus_scanner(); void add_new_books(list); }}>{is_sent ? t.saving : words.add(priced.length)}</button></p>
            )}
        </section>
    );
}
