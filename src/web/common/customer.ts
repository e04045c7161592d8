/** A customer's name and addresses, as the shop checks them and as the pages show them. */
import type {Address, CheckoutChoices, Order} from './api';
import {locale} from './settings';

/** A pasted text may have tabs, which the shop refuses. */
export const tidy = (text: string) => text.replace(/\p{Cc}+/gu, ' ').trim();

/** The shop's limits count the bytes of UTF-8. */
const bytes_max: Record<string, number> = {email: 254, postal_code: 20};
export const is_too_long = (member: string, text: string) => new TextEncoder().encode(text).length > (bytes_max[member] ?? 200);

export const is_email = (text: string) => /^(?=[^@]{1,64}@)[\w#$&'*+/=^`{|}~-]+(\.[\w#$&'*+/=^`{|}~-]+)*@[a-z\d-]+(\.[a-z\d-]+)+$/i.test(text);

const countries = new Intl.DisplayNames(locale, {type: 'region'});
export const is_country = (code: string) => /^[A-Z]{2}$/.test(code);
export const country_name = (code: string) => is_country(code) ? countries.of(code) ?? code : code;

/** In the order of the country's post. */
export function address_lines({line1, line2 = '', postal_code = '', city, state = '', country}: Address) {
    const place = ['US', 'CA', 'AU', 'NZ'].includes(country) ? [[city, state, postal_code].filter(Boolean).join(' ')]
        : ['GB', 'IE'].includes(country) ? [city, state, postal_code] : [`${postal_code} ${city}`.trim(), state];
    return [line1, line2, ...place, country_name(country)].filter(Boolean);
}

/** The customer comes for the books. The address decides when the shop no longer offers the order's delivery. */
export function is_collected({delivery, customer}: Order, {checkout}: {checkout?: CheckoutChoices | null}) {
    const offer = checkout?.deliveries.find(({name}) => name === delivery);
    return offer ? offer.countries.length === 0 : customer !== undefined && !customer.address;
}
