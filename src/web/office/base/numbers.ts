/** Numbers that the staff types or scans. The fields are plain text: a number field of a browser drops the comma of 12,50. */
import {currency, decimals as shop_decimals, locale, price} from '../../common/settings';

const cost_max = 10_000_000_000;
const decimal_sign = (0.5).toLocaleString(locale).includes(',') ? ',' : '.';
/** Such as USD, US$ and $. */
const currency_signs = [currency, price(0), (0).toLocaleString(locale, {style: 'currency', currency, currencyDisplay: 'narrowSymbol'})].map(text => text.replace(/\d[\d.,]*|\s/g, '').toUpperCase());

function without_currency(text: string) {
    const sign = currency_signs.find(one => text.startsWith(one) || text.endsWith(one));
    return sign ? text.replace(sign, '').trim() : text;
}

/** The cost in the smallest unit of the currency. Undefined unless the text is an amount without thousands separators. */
export function parse_price(typed: string, decimals = shop_decimals) {
    const [, whole, fraction = ''] = /^(\d+)(?:[.,](\d+))?$/.exec(without_currency(typed.trim().toUpperCase())) ?? [];
    const is_ambiguous = fraction.length === 3 && decimals !== 3;
    if (whole === undefined || is_ambiguous || /[1-9]/.test(fraction.slice(decimals))) return undefined;
    const cost = Number(whole + fraction.slice(0, decimals).padEnd(decimals, '0'));
    return cost <= cost_max ? cost : undefined;
}

/** Converts a typed percentage to the API's form, such as "42.5". Undefined if it is unreadable or above 100. */
export function parse_percent(typed: string) {
    const percent = /^(\d{1,3}(?:[.,]\d{1,3})?)\s*%?$/.exec(typed.trim())?.[1]?.replace(',', '.');
    return Number(percent) <= 100 ? percent : undefined;
}

/** A cost as parse_price() reads it. */
export const price_text = (cost: number, sign = decimal_sign, decimals = shop_decimals) => (cost / 10 ** decimals).toFixed(decimals).replace('.', sign);

/** Orders after a restore have up to 14 digits. */
export const parse_order_number = (typed: string) => /^#?(\d{1,15})$/.exec(typed.trim())?.[1];

/** At most six digits, so that a barcode in the wrong field is never a number of copies. */
export const parse_copies = (typed: string) => /^\d{1,6}$/.test(typed.trim()) ? Number(typed) : undefined;

export const count_text = (count: number) => count.toLocaleString(locale);

const weighted_sum = (digits: string, weight: (index: number) => number) =>
    [...digits].reduce((sum, digit, index) => sum + (digit === 'X' ? 10 : Number(digit)) * weight(index), 0);
const with_check_digit = (twelve: string) => twelve + (10 - weighted_sum(twelve, index => index % 2 ? 3 : 1) % 10) % 10;

/** The 13 digits of an ISBN-10 or ISBN-13 whose check digit is right. Drops the two or five digits of a second barcode,
 *  which some scanners append. */
export function parse_isbn(typed: string) {
    const code = typed.replace(/[\s-]/g, '').toUpperCase();
    if (/^\d{9}[\dX]$/.test(code)) return weighted_sum(code, index => 10 - index) % 11 === 0 ? with_check_digit(`978${code.slice(0, 9)}`) : undefined;
    const isbn = /^(97[89]\d{10})(\d{2}|\d{5})?$/.exec(code)?.[1];
    return isbn && isbn === with_check_digit(isbn.slice(0, 12)) ? isbn : undefined;
}

/** Separates an ISBN that a scanner has typed into another field from the text before it. */
export function split_scan(text: string): {rest: string; isbn?: string} {
    const length = [13, 15, 18].find(digits => new RegExp(`\\d{${digits}}$`).test(text) && parse_isbn(text.slice(-digits)));
    return length ? {rest: text.slice(0, -length), isbn: parse_isbn(text.slice(-length))} : {rest: text};
}
