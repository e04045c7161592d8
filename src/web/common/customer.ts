/** A customer's name and addresses, as the shop checks them and as the pages show them. */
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
