/** The members of a book as texts in a form, and back. */
import type {Book, Supply} from '../../common/api';
import {is_uploaded} from '../../common/cover';
import {price, rate_text} from '../../common/settings';
import {parse_copies, parse_isbn, parse_price, price_text} from './numbers';
import {day_text, today} from './shop';
import {t} from './texts';

export const field_names = ['title', 'authors', 'topic', 'cost', 'stock', 'isbn', 'variant', 'condition', 'sku', 'publisher', 'published', 'description', 'cover', 'tax_class', 'orderable', 'arrives',
    'supplier', 'minimum', 'on_order', 'purchase_price', 'counter_only', 'untracked'] as const;
export type FieldName = typeof field_names[number];
export type Texts = Partial<Record<FieldName, string>>;

/** The shop's limits, in bytes of UTF-8. */
export const sku_bytes_max = 64;
const bytes_max: Partial<Record<FieldName, number>> =
    {title: 500, authors: 2000, topic: 100, variant: 100, condition: 100, sku: sku_bytes_max, publisher: 200, description: 20_000, cover: 500, tax_class: 50, supplier: 200};
const required: FieldName[] = ['title', 'topic', 'cost'];

export const byte_count = (text: string) => new TextEncoder().encode(text).length;

/** Semicolons separate the authors, because a name may have a comma. */
export function text_of(book: Partial<Book & Supply> | undefined, name: FieldName): string {
    if (name === 'cost' || name === 'purchase_price') return book?.[name] === undefined ? '' : price_text(book[name]);
    return name === 'authors' ? book?.authors?.join('; ') ?? '' : String(book?.[name] ?? '');
}

export const label_of = (member: string) => (t.fields as Record<string, string>)[member] ?? member;

export const is_day = (text: string) => /^\d{4}-\d\d-\d\d$/.test(text);

/** A book's `arrives` for reading. */
export function arrival_text(arrives = '') {
    if (arrives === '' || arrives === 'never') return arrives ? t.waiting.never : t.waiting.no_date;
    return is_day(arrives) ? day_text(arrives) : t.waiting.in_days(Number(arrives.split('-').at(-1)), arrives.replace('-', '–'));
}

/** The day has passed, or the days have since `ordered_at`. */
export function is_late(arrives = '', ordered_at = '') {
    if (is_day(arrives)) return arrives < today();
    return /^\d/.test(arrives) && Date.now() - Date.parse(ordered_at) > Number(arrives.split('-').at(-1)) * 86_400_000;
}

/** A day, or days such as 2-4. "never" cancels orders, so it has a button of its own. */
function parse_arrival(text: string) {
    if (is_day(text)) return text >= '2000' && new Date(text).toJSON()?.startsWith(text) ? text : undefined;
    const [, least, most = least] = /^([1-9]\d{0,2})(?:\s*[-–]\s*([1-9]\d{0,2}))?$/.exec(text) ?? [];
    return least === most ? least : Number(least) < Number(most) ? `${least}-${most}` : undefined;
}

/** A member for reading, e.g. in a comparison. */
export function shown_value(book: Partial<Book & Supply> & {purchase_discount?: string}, member: string) {
    if (member === 'listed') return book.listed === false ? t.no : t.yes;
    if (member === 'counter_only' || member === 'untracked') return book[member] ? t.yes : t.no;
    if ((member === 'cost' || member === 'purchase_price') && book[member] !== undefined) return price(book[member]);
    if (member === 'purchase_price' && book.purchase_discount) return `−${rate_text(book.purchase_discount)}`;
    if (member === 'arrives') return arrival_text(book.arrives);
    const text = text_of(book, member as FieldName);
    return text.length > 120 ? `${text.slice(0, 120)}…` : text || '–';
}

/** The value for the shop, where null removes the member; or a sentence that says what is wrong. */
export function parse_field(name: FieldName, typed: string): {value?: unknown; problem?: string} {
    const text = typed.trim();
    const checked = (value: unknown, problem: string) => value === undefined ? {problem} : {value};
    if (text === '') return required.includes(name) ? {problem: t.required} : {value: null};
    if (byte_count(text) > (bytes_max[name] ?? Infinity)) return {problem: t.too_long};
    switch (name) {
        case 'cost': case 'purchase_price': return checked(parse_price(text), t.bad_price(text, price_text(1250)));
        case 'stock': case 'orderable': case 'minimum': case 'on_order': return checked(parse_copies(text), t.bad_copies(text));
        case 'arrives': return checked(parse_arrival(text), t.waiting.bad_arrival);
        case 'isbn': return checked(parse_isbn(text), t.bad_isbn);
        case 'published': return checked(/^\d{4}(-(0[1-9]|1[0-2])(-(0[1-9]|[12]\d|3[01]))?)?$/.exec(text)?.[0], t.bad_date);
        case 'cover': return checked(is_uploaded(text) ? text : /^https?:\/\/\S+$/.exec(text)?.[0], t.bad_address);
        case 'counter_only': case 'untracked': return {value: true};
        case 'authors': return {value: text.split(';').map(author => author.trim()).filter(Boolean)};
        default: return {value: text};
    }
}
