/** A customer's name and addresses, as the shop checks them and as the pages show them. */
import type {CheckoutChoices, Order} from './api';
import {locale} from './settings';

/** A pasted text may have tabs, which the shop refuses. */
export const tidy = (text: string) => text.replace(/\p{Cc}+/gu, ' ').trim();

/** The shop's limits count the bytes of UTF-8. */
const bytes_max: Record<string, number> = {email: 254, postal_code: 20, phone: 40, tax_number: 40, note: 1000};
export const is_too_long = (member: string, text: string) => new TextEncoder().encode(text).length > (bytes_max[member] ?? 200);

export const is_email = (text: string) => /^(?=[^@]{1,64}@)[\w#$&'*+/=^`{|}~-]+(\.[\w#$&'*+/=^`{|}~-]+)*@[\p{L}\p{M}\d-]+(\.[\p{L}\p{M}\d-]+)+$/u.test(text);

const countries = new Intl.DisplayNames(locale, {type: 'region'});
export const is_country = (code: string) => /^[A-Z]{2}$/.test(code);
export const country_name = (code: string) => is_country(code) ? countries.of(code) ?? code : code;

/** Browsers name regions, but do not list them. Some of their regions are not in ISO 3166. */
export function all_countries() {
    const letters = [...'ABCDEFGHIJKLMNOPQRSTUVWXYZ'];
    return letters.flatMap(first => letters.map(second => first + second))
        .filter(code => country_name(code) !== code && new Intl.Locale(`und-${code}`).region === code && !/AC|CP|CQ|DG|EA|EU|EZ|IC|QO|TA|UN|X.|ZZ/.test(code))
        .sort((a, b) => country_name(a).localeCompare(country_name(b), locale));
}

/** Also for a region, such as US-MA. */
export const place_name = (code: string) => code.split('-').map((part, index) => index === 0 ? country_name(part) : part).join(', ');

/** The states or provinces of a country, if its addresses need one for the tax. A code is such as MA, and `names` are English and French. */
export const states_of = (offered: CheckoutChoices | undefined, country: string) =>
    (offered?.regions ?? []).filter(({code}) => code.startsWith(`${country}-`)).map(({code, name}) => ({code: code.slice(3), names: name.split('/')}));

/** The code of the state whose code or name is typed. */
export function state_code(offered: CheckoutChoices | undefined, country: string, typed: string) {
    const plain = (text: string) => text.normalize('NFD').replace(/[\p{M}\s.-]/gu, '').toUpperCase();
    return states_of(offered, country).find(({code, names}) => [code, country + code, ...names].map(plain).includes(plain(typed)))?.code;
}

export const ends_with_postal_code = (country: string) => ['AU', 'CA', 'GB', 'IE', 'IN', 'NZ', 'PR', 'US', 'ZA'].includes(country);

/** The recipient of a customer's invoice, line by line. */
export function billing_lines({name, address, tax_number}: NonNullable<NonNullable<Order['customer']>['billing']>) {
    const {line1, line2, postal_code, city, state, country = ''} = address ?? {};
    const town = state ? [`${city},`, state, postal_code] : ends_with_postal_code(country) ? [city, postal_code] : [postal_code, city];
    return [name, line1, line2, town.filter(Boolean).join(' '), country_name(country), tax_number].filter((line): line is string => Boolean(line));
}

/** Examples of postal codes, by country. A digit stands for any digit, and a letter for any letter. */
const postal_examples: [countries: string, ...examples: string[]][] = [
    ['AT AU BE BG CH CY DK HU LI LU LV NO NZ SI ZA', '1234'],
    ['DE EE ES FI FR HR IT LT MX', '12345'],
    ['CZ GR SE SK', '123 45'],
    ['CN IN RO SG', '123456'],
    ['US', '12345', '12345-6789'],
    ['GB', 'LS1 1AA', 'M1 1AA', 'M11 1AA', 'LS11 1AA', 'W1A 1AA', 'EC1A 1AA'],
    ['BR', '12345-678'], ['CA', 'K1A 0B1'], ['JP', '123-4567'], ['NL', '1234 AB'], ['PL', '12-345'], ['PT', '1234-567'],
];
const shape = (code: string) => code.normalize('NFKC').replace(/^[a-z]{1,2}-|[\s-]/gi, '').replace(/\d/g, '0').replace(/[a-z]/gi, 'A');

/** An example of the country's postal codes, if `code` does not look like one. A prefix such as "LV-" is allowed. */
export function postal_example(code: string, country: string) {
    const [, ...examples] = postal_examples.find(([codes]) => codes.split(' ').includes(country)) ?? [];
    return examples.some(example => shape(example) === shape(code)) ? undefined : examples[0];
}
