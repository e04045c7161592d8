/** The owner's unsaved settings. A save sends only the changed members, so it keeps another owner's changes to the rest. */
import type {Delivery, FieldError, Problem, Settings} from '../../common/api';
import {place_name, tidy} from '../../common/customer';
import {Refusal} from '../../common/request';
import {locale} from '../../common/settings';
import {signal, stored} from '../../common/signal';
import {parse_price, price_text} from '../base/numbers';
import {make_unstored, persist, personal, staff_request} from '../base/session';
import {CodeRow, code_row, codes_of} from './code_rows';
import {TaxRow, tax_of, tax_row, with_open_questions} from './settings_tax';
import {reload_shop} from '../base/shop';
import {t} from '../base/texts';

/** All other members are typed as text: a string, a number, or a list with one line for each string. */
const not_typed = ['version', 'services', 'paused', 'withdrawal', 'payments', 'staff_payments', 'picks', 'deliveries', 'taxes', 'codes'] as const;

export type TextMember = Exclude<keyof Settings, typeof not_typed[number]>;
export type DeliveryText = 'label' | 'days' | 'tracking_url' | 'price' | 'per_further_copy' | 'free_from';
/** A new row has no `name` until it is saved. */
export type DeliveryRow = Record<DeliveryText, string> & {name: string; is_shipped: boolean; countries: string[]};
/** The settings as they are typed. */
export type Form = Record<TextMember, string> & {paused: boolean; withdrawal: boolean; payments: string[]; staff_payments: string[]; picks: number[]; deliveries: DeliveryRow[]; taxes: TaxRow[]; codes: CodeRow[]};
export type Member = keyof Form;
/** Sentences by the path of their field, such as deliveries.0.price. */
type Mistakes = Record<string, string>;

interface Draft { base: Settings; edits: Partial<Form> }
interface Saving { state?: 'sent' | 'saved'; mistakes?: Mistakes; conflicts?: Member[]; problem?: Problem }

const is_draft = (value: unknown): value is Draft => value instanceof Object && 'base' in value && 'edits' in value;
export const draft = personal<Draft | null>('office-settings', null, is_draft);
const is_reloading = stored('office-settings-saved', false, value => typeof value === 'boolean', 'sessionStorage');
export const saving = signal<Saving>(is_reloading.value ? {state: 'saved'} : {});
is_reloading.value = false;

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

export function form_of(settings: Settings): Form {
    const typed = Object.fromEntries(Object.entries(settings).filter(([member]) => !is_in(not_typed, member)).map(([member, value]) => [member, [value].flat().join('\n')]));
    const {paused, withdrawal = true, payments, staff_payments = [], picks = [], redirects = [], codes = [], deliveries, taxes} = settings;
    return {
        ...typed as Record<TextMember, string>, paused, withdrawal, payments, staff_payments, picks, deliveries: deliveries.map(delivery_row),
        taxes: taxes.map(tax_row), codes: codes.map(code_row), redirects: redirects.map(({from, to}) => `${from.replaceAll(' ', '%20')} ${to}`).join('\n'),
    };
}

/** The Latin letters that are no other letter with an accent. German also spells its umlauts out. */
const spellings: Record<string, string> = {
    ß: 'ss', æ: 'ae', œ: 'oe', ø: 'o', ł: 'l', đ: 'd', ð: 'd', þ: 'th', ħ: 'h', ı: 'i', ...locale.startsWith('de') && {ä: 'ae', ö: 'oe', ü: 'ue'},
};

/** The title in small letters from a to z, digits and hyphens. Empty for a title in another script. */
export function name_from(title: string, length_max: number) {
    const letters = [...title.normalize('NFKC').toLowerCase()].map(letter => spellings[letter] ?? letter).join('').normalize('NFD').replace(/\p{M}/gu, '');
    return letters.match(/[a-z\d]+/g)?.join('-').slice(0, length_max).replace(/-$/, '') ?? '';
}

/** Rows with one label share a name: customers see one choice, whose price depends on the country. */
function name_for(row: DeliveryRow, others: {name: string; label?: string}[]) {
    const twin = others.find(other => other.name && other.label === tidy(row.label));
    if (twin) return twin.name;
    const stem = name_from(row.label, 24) || 'delivery';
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

function taxes_of({taxes, prices}: Form, mistakes: Mistakes) {
    return with_open_questions(taxes, prices === 'without-tax').map((row, index) => {
        const tax = tax_of(row);
        if (!tax.rate) mistakes[`taxes.${index}.rate`] = t.settings.errors.rate;
        if (row.place === 'state' && tax.countries.length === 0) mistakes[`taxes.${index}.countries`] = t.settings.errors.required;
        return tax;
    });
}

const lines_of = (text: string) => text.split('\n').map(line => line.trim()).filter(Boolean);
const line_mistake = (line: string, sentence: string) => `${t.quoted_cell(line)} – ${sentence}`;

/** Each line has two addresses: typed with a space, or pasted from a spreadsheet or a CSV file, perhaps below its header. */
function redirect_rows(text: string) {
    return lines_of(text).filter((line, index) => index > 0 || line.includes('/') || !/[\t,;]/.test(line)).map(line => {
        const cells = line.replaceAll('"', '').split(line.includes('\t') ? /\s*\t\s*/ : /\s*[\s,;]\s*(?=[/?]|https?:)/);
        return {line, cells};
    });
}

function redirects_of(text: string, mistakes: Mistakes) {
    const home = new URL('.', location.href).href;
    return redirect_rows(text).map(({line, cells: [from = '', to = '', further]}) => {
        if (!to || further) mistakes['redirects'] ??= line_mistake(line, t.settings.bad_redirect);
        return {from, to: to.startsWith(home) ? to.slice(home.length - 1) : to.replace(/^\?/, '/?')};
    });
}

function value_of(member: Member, form: Form, base: Settings, mistakes: Mistakes) {
    if (member === 'deliveries') return deliveries_of(form.deliveries, mistakes);
    if (member === 'redirects') return redirects_of(form.redirects, mistakes);
    if (member === 'codes') return codes_of(form.codes, mistakes);
    if (member === 'taxes') return taxes_of(form, mistakes);
    if (is_in(not_typed, member)) return form[member];
    if (Array.isArray(base[member])) return form[member].split('\n').map(tidy).filter(Boolean);
    if (typeof base[member] !== 'number') return form[member].trim();
    if (!/^\d{1,9}$/.test(form[member].trim())) mistakes[member] = t.settings.bad_number;
    return Number(form[member]);
}

export function sentence_for({field, code, detail, min = 0, max = 0, value = ''}: FieldError) {
    const shown = /\.(price|per_further_copy|free_from|minimum)$/.test(field) ? price_text : String;
    if (code === 'range') return t.settings.out_of_range(shown(min), shown(max));
    if (code === 'duplicate' && field.startsWith('codes.')) return t.settings.codes.duplicate;
    if (code === 'too-many') return t.settings.too_many(max);
    if (code === 'no-rate' && value) return t.settings.no_rate_in(area_name(value));
    return (t.settings.errors as Mistakes)[code] ?? detail;
}

/** A list that is typed as one text has one field, so its mistake quotes the line. */
function mistake_of(error: FieldError, edits: Partial<Form>): [string, string] {
    const [member = '', index] = error.field.split('.'), text = edits[member as Member];
    const lines = typeof text !== 'string' ? [] : member === 'redirects' ? redirect_rows(text).map(row => row.line) : lines_of(text), line = lines[Number(index)];
    return line ? [member, line_mistake(line, error.code === 'duplicate' ? t.settings.repeated_line : sentence_for(error))] : [error.field, sentence_for(error)];
}

const read_settings = () => persist(() => staff_request<Settings>('v1/settings'));

/** Unsaved edits keep the version and the values that they began with, so that a save notices what has changed since. */
export async function load_settings() {
    try {
        const latest = await read_settings(), {base, edits} = draft.value ?? {base: latest, edits: {}}, edited = Object.keys(edits) as Member[];
        const kept = edited.length > 0 ? [...edited, 'version' as const] : [];
        draft.value = {base: {...latest, ...Object.fromEntries(kept.map(member => [member, base[member]]))}, edits};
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

/** The merge patch for those of `members` that are edited. */
export function patch_of({base, edits}: Draft, members: Member[]) {
    const form = {...form_of(base), ...edits}, mistakes: Mistakes = {};
    if ('prices' in edits) taxes_of(form, mistakes); // tax on top raises new questions
    return {body: Object.fromEntries(members.filter(member => member in edits).map(member => [member, value_of(member, form, base, mistakes)])), mistakes};
}

async function send({base, edits}: Draft): Promise<Saving> {
    const members = Object.keys(edits) as Member[], {body, mistakes} = patch_of({base, edits}, members);
    if (Object.keys(mistakes).length > 0) return {mistakes};
    const outcome = await make_unstored<Settings>({method: 'PATCH', path: 'v1/settings', body, version: base.version}, 'version');
    if (!outcome.problem) {
        draft.value = {base: outcome.answer, edits: {}};
        reload_shop();
        if (!('locale' in edits || 'cover_origins' in edits)) return {state: 'saved'};
        // The server writes both into the page. The new page says that they are saved.
        is_reloading.value = true;
        location.reload();
        return {state: 'sent'};
    }
    const {status, errors} = outcome.problem as Problem & {errors?: FieldError[]};
    if (errors) return {mistakes: Object.fromEntries(errors.map(error => mistake_of(error, edits)).reverse())};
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
