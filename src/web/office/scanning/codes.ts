/** Finds books by what a scanner reads: an ISBN, or the shop's own code, the SKU. */
import beginnings from '../../../shop/special_copies.json';
import type {Book} from '../../common/api';
import {Options} from '../../common/request';
import {byte_count, sku_bytes_max} from '../base/fields';
import {staff_request} from '../base/session';

/** Scanners report a UPC with its 12 digits, or as an EAN with a leading zero. */
export const spellings_of = (code: string) => /^\d{12}$/.test(code) ? [code, `0${code}`] : /^0\d{12}$/.test(code) ? [code, code.slice(1)] : [code];

/** By scanned text: what its physical keys spell on the scanner's US keyboard, if that differs. */
export const spelled_by_keys = new Map<string, string>();
export const readings_of = (text: string) => [text, spelled_by_keys.get(text) ?? []].flat();

/** None or one. */
export async function books_with_sku(sku: string, options?: Options) {
    const found = await Promise.all(readings_of(sku).flatMap(spellings_of).map(spelling => books_with_spelling(spelling, options)));
    return found.find(books => books.length > 0) ?? [];
}

/** The code stays out of the URL, which proxies log: it may be a gift card's. */
async function books_with_spelling(sku: string, options?: Options) {
    if (!sku.trim() || byte_count(sku) > sku_bytes_max) return [];
    return (await staff_request<{books: Book[]}>('v1/sku-lookups', {...options, method: 'POST', body: {sku}})).books;
}

const special_words = new RegExp(`(^| )(${beginnings})`.replaceAll(' ', '[ -/]'), 'i');

/** A used or signed copy, as is_special_copy() in the shop. The ISBN on its cover may as well be that of a new copy. */
export const is_special_copy = ({condition, variant = ''}: Book) => Boolean(condition) || special_words.test(variant);
