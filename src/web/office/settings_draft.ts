/** The owner's unsaved settings. A save sends only the changed members, so it keeps another owner's changes to the rest. */
import type {Delivery, FieldError, Problem, Settings, Tax} from '../common/api';
import {place_name, tidy} from '../common/customer';
import {Refusal} from '../common/request';
import {signal, stored} from '../common/signal';
import {parse_price, price_text} from './numbers';
import {make, new_key, persist, staff_request} from './session';
import {reload_shop} from './shop';
import {t} from './texts';

/** All other members are typed as text: a string, a number, or a list with one line for each string. */
const not_typed = ['version', 'services', 'paused', 'payments', 'staff_payments', 'picks', 'deliveries', 'taxes'] as const;

export type TextMember = Exclude<keyof Settings, typeof not_typed[number]>;
export type DeliveryText = 'label' | 'days' | 'tracking_url' | 'price' | 'per_further_copy' | 'free_from';
/** A new row has no `name` until it is saved. */
export type DeliveryRow = Record<DeliveryText, string> & {name: string; is_shipped: boolean; countries: string[]};
/** `regions` and `postal_codes` are lists with commas. */
export interface TaxRow { class: string; rate: string; countries: string[]; regions?: string; postal_codes?: string; note?: string; untaxed_shipping?: boolean }
/** The settings as they are typed. */
export type Form = Record<TextMember, string> & {paused: boolean; payments: string[]; staff_payments: string[]; picks: number[]; deliveries: DeliveryRow[]; taxes: TaxRow[]};
export type Member = keyof Form;
/** Sentences by the path of their field, such as deliveries.0.price. */
type Mistakes = Record<string, string>;

interface Draft { base: Settings; edits: Partial<Form> }
interface Saving { state?: 'sent' | 'saved'; mistakes?: Mistakes; conflicts?: Member[]; problem?: Problem }

const is_draft = (value: unknown): value is Draft => value instanceof Object && 'base' in value && 'edits' in value;
export const draft = stored<Draft | null>('office-settings', null, is_draft, 'sessionStorage');
export const saving = signal<Saving>({});

const same = (a: unknown, b: unknown) => JSON.stringify(a) === JSON.stringify(b);
const is_in = <T extends string>(list: readonly T[], member: string): member is T => list.includes(member as T);
export const area_name = (code: string) => code === '*' ? t.settings.everywhere : place_name(code);

export function delivery_row({name, price, countries = [], label = '', days = '', tracking_url = '', per_further_copy, free_from}: Delivery): DeliveryRow {
    const optional = (amount?: number) => amount ? price_text(amount) : '';
    return {
        name, label, days, tracking_url, countries, is_shipped: countries.length > 0,
        price: price_text(price), per_further_copy: optional(per_further_copy), free_from: optional(free_from),
    };
}

function tax_row({countries = [], postal_codes = [], shipping, note = '', ...tax}: Tax): TaxRow {
    const regions = countries.filter(code => code.includes('-'));
    return {
        ...tax, countries: countries.filter(code => !regions.includes(code)), regions: regions.join(', '), postal_codes: postal_codes.join(', '), note,
        untaxed_shipping: shipping === false,
    };
}

/** Leaves out the members that have their default, because a shop in an upgrade refuses them. */
function tax_of({regions = '', postal_codes = '', note = '', untaxed_shipping, ...row}: TaxRow): Tax {
    const listed = (text: string) => text.toUpperCase().split(/[,;]/).map(tidy).filter(Boolean), codes = listed(postal_codes);
    return {
        class: tidy(row.class), rate: row.rate.replace(',', '.').replace('%', '').trim(), countries: [...row.countries, ...listed(regions)],
        ...codes.length > 0 && {postal_codes: codes}, ...untaxed_shipping && {shipping: false}, ...tidy(note) && {note: tidy(note)},
    };
}

export function form_of(settings: Settings): Form {
    const typed = Object.fromEntries(Object.entries(settings).filter(([member]) => !is_in(not_typed, member)).map(([member, value]) => [member, [value].flat().join('\n')]));
    const {paused, payments, staff_payments = [], picks = [], deliveries, taxes} = settings;
    return {
        ...typed as Record<TextMember, string>, paused, payments, staff_payments, picks, deliveries: deliveries.map(delivery_row),
        taxes: taxes.map(tax_row),
    };
}

/** Rows with one label share a name: customers see one choice, whose price depends on the country. */
function name_for(row: DeliveryRow, others: {name: string; label?: string}[]) {
    const twin = others.find(other => other.name && other.label === tidy(row.label));
    if (twin) return twin.name;
    const stem = row.label.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase().match(/[a-z\d]+/g)?.join('-').slice(0, 24) ?? 'delivery';
    let name = stem;
    for (let number = 2; others.some(other => other.name === name); ++number) name = `${stem}-${number}`;
    return name;
}

function deliveries_of(rows: DeliveryRow[], mistakes: Mistakes) {
    const deliveries: Delivery[] = [];
    for (const [index, row] of rows.entries()) {
        const amount = (member: DeliveryText) => {
            const parsed = member !== 'price' && row[member].trim() === '' ? 0 : parse_price(row[member]);
            if (parsed === undefined) mistakes[`deliveries.${index}.${member}`] = t.settings.bad_amount(price_text(390));
            return parsed ?? 0;
        };
        if (!row.name && !tidy(row.label)) mistakes[`deliveries.${index}.label`] = t.settings.errors.required;
        if (row.is_shipped && row.countries.length === 0) mistakes[`deliveries.${index}.countries`] = t.settings.no_country;
        deliveries.push({
            name: row.name || name_for(row, [...rows, ...deliveries]), label: tidy(row.label), days: tidy(row.days), tracking_url: tidy(row.tracking_url),
            countries: row.countries, price: amount('price'), per_further_copy: amount('per_further_copy'), free_from: amount('free_from'),
        });
    }
    return deliveries;
}

function value_of(member: Member, form: Form, base: Settings, mistakes: Mistakes) {
    if (member === 'deliveries') return deliveries_of(form.deliveries, mistakes);
    if (member === 'taxes') return form.taxes.map(tax_of);
    if (is_in(not_typed, member)) return form[member];
    if (Array.isArray(base[member])) return form[member].split('\n').map(tidy).filter(Boolean);
    if (typeof base[member] !== 'number') return form[member].trim();
    if (!/^\d{1,9}$/.test(form[member].trim())) mistakes[member] = t.settings.bad_number;
    return Number(form[member]);
}

function sentence_for({field, code, detail, min = 0, max = 0, value = ''}: FieldError) {
    const shown = /\.(price|per_further_copy|free_from)$/.test(field) ? price_text : String;
    if (code === 'range') return t.settings.out_of_range(shown(min), shown(max));
    if (code === 'too-many') return t.settings.too_many(max);
    if (code === 'no-rate' && value) return t.settings.no_rate_in(area_name(value));
    return (t.settings.errors as Mistakes)[code] ?? detail;
}

const read_settings = () => persist(() => staff_request<Settings>('v1/settings'));

/** Unsaved edits keep the settings that they began with, so that a save notices what has changed since. */
export async function load_settings() {
    try {
        const base = await read_settings();
        if (Object.keys(draft.value?.edits ?? {}).length === 0) draft.value = {base, edits: {}};
        else draft.value = {...draft.value!, base: {...draft.value!.base, services: base.services}};
    } catch (failure) {
        saving.value = {problem: (failure as Refusal).problem};
    }
}

export function edit<M extends Member>(member: M, value: Form[M]) {
    const {base} = draft.value!, edits = {...draft.value!.edits, [member]: value};
    if (same(value, form_of(base)[member])) delete edits[member];
    draft.value = {base, edits};
    const {mistakes = {}, conflicts} = saving.value;
    saving.value = {conflicts, mistakes: Object.fromEntries(Object.entries(mistakes).filter(([path]) => path.split('.')[0] !== member))};
}

/** After a conflict, only the members that both owners have changed are discarded. */
export function discard() {
    const {base, edits} = draft.value!, {conflicts} = saving.value;
    draft.value = {base, edits: Object.fromEntries(Object.entries(edits).filter(([member]) => conflicts && !is_in(conflicts, member)))};
    saving.value = {};
    void load_settings();
}

async function send({base, edits}: Draft): Promise<Saving> {
    const members = Object.keys(edits) as Member[], mistakes: Mistakes = {};
    const body = Object.fromEntries(members.map(member => [member, value_of(member, {...form_of(base), ...edits}, base, mistakes)]));
    if (Object.keys(mistakes).length > 0) return {mistakes};
    const outcome = await make<Settings>({method: 'PATCH', path: 'v1/settings', body, version: base.version}, new_key(), 'version');
    if (!outcome.problem) {
        draft.value = {base: outcome.answer, edits: {}};
        reload_shop();
        if ('locale' in edits) location.reload(); // the server writes the language into the page
        return {state: 'saved'};
    }
    const {status, errors} = outcome.problem as Problem & {errors?: FieldError[]};
    if (errors) return {mistakes: Object.fromEntries(errors.map(error => [error.field, sentence_for(error)]))};
    if (status !== 412) return {problem: outcome.problem};
    const latest = await read_settings();
    const conflicts = members.filter(member => !same(latest[member], base[member]) && !same(form_of(latest)[member], edits[member]));
    draft.value = {base: latest, edits};
    return conflicts.length > 0 ? {conflicts} : send(draft.value);
}

export async function save() {
    if (saving.value.state === 'sent' || Object.keys(draft.value!.edits).length === 0) return;
    saving.value = {state: 'sent'};
    saving.value = await send(draft.value!).catch(({problem}: Refusal) => ({problem}));
}
