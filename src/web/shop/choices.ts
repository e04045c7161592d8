/** The choices that a checkout offers, and the customer's form for it. */
import type {CheckoutChoices} from '../common/api';
import {ends_with_postal_code, is_email, is_too_long, postal_example, state_code, states_of, tidy} from '../common/customer';
import {repeat, request} from '../common/request';
import {locale} from '../common/settings';
import {signal} from '../common/signal';
import {complete_document} from './documents';
import type {Form} from './stored';
import {t} from './texts';

/** From the page itself, so that the cart never waits for it. */
export const has_checkout = document.documentElement.dataset['checkout'] === 'true';
/** The shop has had a checkout, and takes no payment now. */
export const is_closed = document.documentElement.dataset['checkout'] === 'closed';
/** Plain purchases get their tax on top of the prices. A checkout has `prices` in its choices. */
export const adds_tax = signal(Boolean(document.documentElement.dataset['addsTax']));
export const offers_withdrawal = () => !document.documentElement.dataset['noWithdrawal'];
export const choices = signal<CheckoutChoices | null>(null);

interface About { paused?: boolean; email?: string; time_zone?: string }
export const about = signal<About>({});

/** Asks until the shop answers. */
export const load_choices = () => repeat(async () => {
    const {checkout, ...rest} = await request<About & {checkout?: CheckoutChoices}>('v1/shop');
    about.value = rest;
    if (!checkout && (has_checkout || is_closed)) throw new Error('This frontend has no checkout.');
    if (checkout) await complete_document();
    choices.value = checkout ?? null;
}, () => false);

/** A delivery has one offer for each of its prices. */
export const offers_of = ({deliveries}: CheckoutChoices, delivery: string) => deliveries.filter(({name}) => name === delivery);
/** Empty: the delivery needs no address. */
export const countries_of = (offered: CheckoutChoices, delivery: string) => offers_of(offered, delivery).flatMap(({countries}) => countries);

/** The owner's label, or else the name. The usual names are translated. */
export function delivery_name(name: string) {
    const label = choices.value?.deliveries.find(offer => offer.name === name && offer.label)?.label;
    if (label) return label;
    return Object.hasOwn(t.deliveries, name) ? t.deliveries[name]! : name.replace(/[-_]/g, ' ').replace(/^./, first => first.toUpperCase());
}

/** `days` is the owner's text, such as "2–4" or "one week". */
export const days_text = (days: string) => /^[\d\s–-]+$/.test(days) ? days === '1' ? t.one_day : t.days(days) : days;

/** A parcel can be paid later only by transfer. A shop with no other way to pay arranges that with its customer. */
export function payments_for({payments, bank_details = []}: CheckoutChoices, country: string) {
    return country && bank_details.length === 0 && payments.includes('stripe') ? ['stripe'] : payments;
}

/** The form with choices that the shop offers. Its country is empty if the delivery needs no address. */
export function with_choices(form: Form, offered: CheckoutChoices): Form {
    const pick = (allowed: string[], ...wanted: (string | undefined)[]) => wanted.find(one => one && allowed.includes(one)) ?? allowed[0] ?? '';
    const delivery = pick(offered.deliveries.map(({name}) => name), form.delivery);
    const home = new Intl.Locale(locale).maximize().region, country = pick(countries_of(offered, delivery), form.country, home);
    const state = states_of(offered, country).length > 0 ? state_code(offered, country, form.state) ?? '' : form.state;
    const billing = form.billing ? {billing_country: form.billing_country || country || home} : {billing: ''};
    return {...form, ...billing, delivery, country, state, payment: pick(payments_for(offered, country), form.payment)};
}

/** Addresses in these countries name a state or a province. */
const with_states = ['AR', 'AU', 'BR', 'CA', 'CN', 'IN', 'JP', 'MX', 'MY', 'US'];
/** Addresses in these countries often have no postal code. */
const without_postal_codes = ['AE', 'AO', 'BO', 'BS', 'BW', 'FJ', 'GH', 'HK', 'IE', 'JM', 'MO', 'PA', 'QA', 'UG', 'ZW'];

export function address_fields({country}: Pick<Form, 'country'>): (keyof Form)[] {
    const town: (keyof Form)[] = with_states.includes(country) ? ['city', 'state'] : ['city'];
    if (country === '') return [];
    return ends_with_postal_code(country) ? ['line1', 'line2', ...town, 'postal_code'] : ['line1', 'line2', 'postal_code', ...town];
}

export function billing_fields({billing, billing_country: country = ''}: Form) {
    return billing ? ['name', 'tax_number', 'country', ...address_fields({country})].map(part => `billing_${part}` as keyof Form) : [];
}

/** The member of a customer, of an invoice's recipient or of an address that a field stands for. */
export const part_of = (field: string) => field.replace('billing_', '');
const country_for = (field: keyof Form, form: Form) => part_of(field) === field ? form.country : form.billing_country ?? '';

export const label_of = (field: keyof Form, form: Form) =>
    (country_for(field, form) === 'US' ? (t.us_fields as Record<string, string>)[part_of(field)] : undefined) ?? t.fields[field] ?? t.fields[part_of(field)];

/** The fields for text that the form shows, in their order. */
export const fields_of = (form: Form): (keyof Form)[] => ['name', 'email', 'phone', ...address_fields(form), ...billing_fields(form), 'note'];

export const is_optional = (field: keyof Form, form: Form) =>
    ['line2', 'phone', 'note', 'tax_number'].includes(part_of(field)) || (part_of(field) === 'postal_code' && without_postal_codes.includes(country_for(field, form)));

/** The mistake in a field, or an empty string. */
export function mistake_in(field: keyof Form, form: Form) {
    const text = tidy(form[field] ?? '');
    if (text === '') return is_optional(field, form) ? '' : t.missing;
    if (is_too_long(part_of(field), text)) return t.too_long;
    const example = part_of(field) === 'postal_code' && postal_example(text, country_for(field, form));
    if (example) return t.bad_postal_code(example);
    return field === 'email' && !is_email(text) ? t.bad_email : '';
}
