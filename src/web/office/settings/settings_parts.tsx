/** The sections of the settings, and their fields. */
import {useEffect, useId, useMemo, useState} from 'preact/hooks';
import type {ServiceCheck, Settings} from '../../common/api';
import {all_countries} from '../../common/customer';
import {Notice} from '../../common/parts';
import {translations} from '../../common/language';
import {Card, Field, Switch} from '../base/parts';
import {staff_request} from '../base/session';
import {DeliveryRow, DeliveryText, Form, TextMember, area_name, delivery_row, draft, edit} from './settings_draft';
import {Samples} from './settings_samples';
import {TaxRow, first_rows, with_open_questions} from './settings_tax';
import {t} from '../base/texts';

export interface Section { form: Form; mistakes: Record<string, string>; services: Settings['services'] }

const words = t.settings;
const limits = ['copies_max', 'unpaid_per_client_max', 'unpaid_max', 'open_per_client_max', 'open_max', 'mails_per_address_max'] as const;
const hints = words.hints as Record<string, string>;
const changed_at = <T,>(rows: T[], index: number, change: Partial<T>) => rows.map((row, at) => at === index ? {...row, ...change} : row);
export const Mistake = ({text}: {text?: string}) => text ? <p class="small invalid" role="alert">{text}</p> : null;

export function Text({member, form, mistakes, lines, inputMode}: Section & {member: TextMember; lines?: number; inputMode?: 'numeric' | 'url'}) {
    return <Field name={member} label={words.fields[member]} hint={hints[member]} value={form[member]} problem={mistakes[member]} lines={lines} inputMode={inputMode} change={text => edit(member, text)} />;
}

/** The present value stays a choice, also if it is not among `values`. */
function Choice({member, form, mistakes, values, label}: Section & {member: TextMember; values: string[]; label: (value: string) => string}) {
    const id = useId();
    return (
        <div class="labelled">
            <label for={id}>{words.fields[member]}</label>
            <select id={id} name={member} class="field" value={form[member]} aria-invalid={member in mistakes} onChange={event => edit(member, event.currentTarget.value)}>
                {[...new Set([...values, form[member]])].map(value => <option key={value} value={value}>{label(value)}</option>)}
            </select>
            <Mistake text={mistakes[member]} />
        </div>
    );
}

function Countries({name, chosen, hint, mistake, change}: {name: string; chosen: string[]; hint?: string; mistake?: string; change: (codes: string[]) => void}) {
    const id = useId(), codes = useMemo(all_countries, []);
    return (
        <div class="labelled">
            <label for={id}>{words.countries}</label>
            <div class="buttons countries">
                {chosen.map(code => (
                    <button key={code} type="button" class="button compact" aria-label={words.remove_named(area_name(code))} onClick={() => change(chosen.filter(other => other !== code))}>{`${area_name(code)} ×`}</button>
                ))}
                <select id={id} name={name} class="field" value="" aria-invalid={Boolean(mistake)} onChange={event => change([...chosen, event.currentTarget.value])}>
                    <option value="">{words.add_country}</option>
                    {['EU', '*', ...codes].filter(code => !chosen.includes(code)).map(code => <option key={code} value={code}>{area_name(code)}</option>)}
                </select>
            </div>
            {mistake ? <Mistake text={mistake} /> : <p class="small soft">{hint}</p>}
        </div>
    );
}

/** A button that tries the mail server or Stripe. The service's own words follow a failure. */
function Check({path, body, label, results}: {path: string; body: object; label: string; results: Record<string, string>}) {
    const [result, setResult] = useState<ServiceCheck | Error | 'sent'>();
    const check = () => {
        setResult('sent');
        staff_request<ServiceCheck>(`v1/settings/${path}`, {method: 'POST', body, timeout_ms: 60_000}).then(setResult, setResult);
    };
    return (
        <>
            <p><button type="button" class="button" disabled={result === 'sent'} onClick={check}>{label}</button></p>
            {result instanceof Error ? <Notice kind="bad"><p>{words.check_failed}</p><p lang="en" class="small">{result.message}</p></Notice>
                : typeof result === 'object' && (
                    <Notice kind={result.ok ? 'info' : 'bad'}>
                        <p>{results[result.code]}</p>
                        {['unreachable', 'refused'].includes(result.code) && <p lang="en" class="small">{result.detail}</p>}
                    </Notice>
                )}
        </>
    );
}

const usual_locales = ['de-AT', 'de-CH', 'de-DE', 'en-AU', 'en-CA', 'en-GB', 'en-IE', 'en-IN', 'en-NZ', 'en-US', 'fr-BE', 'fr-CA', 'fr-CH', 'fr-FR'];
const other_languages = translations().filter(language => !usual_locales.some(tag => tag.startsWith(`${language}-`)));

function language_name(tag: string) {
    try {
        return new Intl.DisplayNames(tag, {type: 'language', languageDisplay: 'standard'}).of(tag) ?? tag;
    } catch {
        return tag;
    }
}

export function Details(section: Section) {
    const to = section.form.email.trim();
    // Servers run on UTC, so only the owner's browser knows the zone of a new shop.
    const own_zone = new Intl.DateTimeFormat().resolvedOptions().timeZone, lacks_zone = section.form.time_zone === 'UTC' && /^(?!Etc)\w+\//.test(own_zone);
    const take_zone = () => edit('time_zone', own_zone);
    useEffect(() => { if (lacks_zone && draft.value?.base.version === 0 && section.form.payments.length === 0) take_zone(); }, []);
    return (
        <>
            <Card title={words.contact}>
                <Text member="name" {...section} />
                <Text member="seller" lines={3} {...section} />
                <Text member="hours" lines={2} {...section} />
                <div class="row"><Text member="email" {...section} /><Text member="phone" {...section} /></div>
                <Check path="test-mail" body={to ? {to} : {}} label={words.test_mail} results={words.mail_results} />
            </Card>
            <Card>
                <div class="row">
                    <Choice member="locale" values={[...usual_locales, ...other_languages, ...navigator.languages]} label={language_name} {...section} />
                    <Choice member="time_zone" values={['UTC', ...Intl.supportedValuesOf('timeZone')]} label={zone => zone.replaceAll('_', ' ')} {...section} />
                </div>
                {lacks_zone && <p><button type="button" class="button compact" onClick={take_zone}>{words.use_zone(own_zone.replaceAll('_', ' '))}</button></p>}
                <div class="row"><Text member="terms_url" inputMode="url" {...section} /><Text member="privacy_url" inputMode="url" {...section} /></div>
                <Switch name="withdrawal" label={words.fields.withdrawal} hint={words.hints.withdrawal} checked={section.form.withdrawal} change={on => edit('withdrawal', on)} />
            </Card>
        </>
    );
}
Details.members = ['name', 'seller', 'hours', 'email', 'phone', 'locale', 'time_zone', 'terms_url', 'privacy_url', 'withdrawal'];

function DeliveryCard({index, ...section}: Section & {index: number}) {
    const {form: {deliveries}, mistakes} = section, row = deliveries[index]!, path = `deliveries.${index}`;
    const change = (members: Partial<DeliveryRow>) => edit('deliveries', changed_at(deliveries, index, members));
    const text = (member: DeliveryText, inputMode?: 'decimal' | 'url') => (
        <Field name={`${path}.${member}`} label={words.fields[member]} hint={row.is_shipped ? hints[member] : undefined} value={row[member]} inputMode={inputMode}
            problem={mistakes[`${path}.${member}`]} change={typed => change({[member]: typed})} />
    );
    const is_named = !row.label && !['', 'post', 'pickup'].includes(row.name);
    return (
        <Card>
            <div class="card-title">
                <h2>{row.is_shipped ? words.shipping : words.collection}{is_named && `: ${row.name}`}</h2>
                <button type="button" class="button compact quiet" onClick={() => edit('deliveries', deliveries.filter(other => other !== row))}>{words.remove}</button>
            </div>
            <div class="row">{text('label')}{row.is_shipped ? text('days') : text('price', 'decimal')}</div>
            {row.is_shipped && (
                <>
                    <Countries name={`${path}.countries`} chosen={row.countries} mistake={mistakes[`${path}.countries`]} change={countries => change({countries})} />
                    <div class="row">{text('price', 'decimal')}{text('per_further_copy', 'decimal')}{text('free_from', 'decimal')}</div>
                    {text('tracking_url', 'url')}
                </>
            )}
            {row === deliveries.find(other => !other.is_shipped) && <Text member="pickup" lines={2} {...section} />}
            <Mistake text={mistakes[path] ?? mistakes[`${path}.name`] ?? (row.is_shipped ? undefined : mistakes[`${path}.countries`])} />
        </Card>
    );
}

export function Deliveries(section: Section) {
    const {deliveries} = section.form, empty = delivery_row({name: '', price: 0, per_further_copy: 0, free_from: 0, countries: []});
    return (
        <>
            {deliveries.map((_, index) => <DeliveryCard key={index} index={index} {...section} />)}
            <Mistake text={section.mistakes['deliveries']} />
            <div class="buttons">
                <button type="button" class="button" onClick={() => edit('deliveries', [...deliveries, {...empty, is_shipped: true, price: ''}])}>{words.add_shipping}</button>
                <button type="button" class="button" onClick={() => edit('deliveries', [...deliveries, {...empty, label: words.collection}])}>{words.add_collection}</button>
            </div>
            <Samples form={section.form} />
        </>
    );
}
Deliveries.members = ['deliveries', 'pickup'];

/** `taxes` also has the rows of open questions. They join the form when one of them is answered. */
function TaxCard({index, taxes, form, mistakes}: Section & {index: number; taxes: TaxRow[]}) {
    const tax = taxes[index]!, {place} = tax, path = `taxes.${index}`;
    const is_for_all = place === 'shop' && !taxes.some(other => other.class === tax.class && other.countries.includes('*'));
    const named = place && words.tax_places[is_for_all ? 'all' : place], place_mistake = mistakes[`${path}.countries`] ?? mistakes[path];
    const [is_open, setOpen] = useState(false), has_details = Boolean(tax.postal_codes || tax.note || (place !== 'state' && (tax.regions || tax.untaxed_shipping)));
    const change = (members: Partial<TaxRow>) => edit('taxes', changed_at(index < form.taxes.length ? form.taxes : taxes, index, members));
    const text = (member: 'class' | 'rate' | 'regions' | 'postal_codes' | 'note') => (
        <Field name={`${path}.${member}`} label={words.fields[member]} hint={hints[member]} value={tax[member] ?? ''} problem={mistakes[`${path}.${member}`]}
            change={typed => change({[member]: typed})} />
    );
    const shipping = <Switch name={`${path}.shipping`} label={words.untaxed_shipping} hint="" checked={Boolean(tax.untaxed_shipping)} change={on => change({untaxed_shipping: on})} />;
    return (
        <Card>
            <div class="card-title">
                <h2>{named?.title ?? words.tax_rate}</h2>
                {index < form.taxes.length && <button type="button" class="button compact quiet" onClick={() => edit('taxes', form.taxes.filter(other => other !== tax))}>{words.remove}</button>}
            </div>
            {named && <p class="soft">{named.hint}</p>}
            <div class="row">
                {place === 'state' && <Field name={`${path}.regions`} label={words.fields.regions} hint={words.hints.states} value={tax.regions ?? ''} problem={place_mistake} change={regions => change({regions})} />}
                {text('rate')}{text('class')}
            </div>
            {place === 'state' ? shipping : place ? <Mistake text={place_mistake} />
                : <Countries name={`${path}.countries`} chosen={tax.countries} hint={tax.regions ? undefined : words.tax_countries} mistake={place_mistake} change={countries => change({countries})} />}
            <details class="further" open={is_open || has_details} onToggle={event => setOpen(event.currentTarget.open)}>
                <summary>{place ? words.more_options : words.tax_details}</summary>
                <div class="stack">
                    {(!place || place === 'state') && <div class="row">{!place && text('regions')}{text('postal_codes')}</div>}
                    {text('note')}
                    {place !== 'state' && shipping}
                </div>
            </details>
        </Card>
    );
}

export function Taxes(section: Section) {
    const {form: {taxes, prices}, mistakes} = section;
    const adds_tax = prices === 'without-tax', rows = adds_tax && taxes.length === 0 ? first_rows() : with_open_questions(taxes, adds_tax);
    return (
        <>
            <Card>
                <div class="row">
                    <Text member="tax_number" {...section} />
                    <Choice member="invoices" values={['on-request', 'always']} label={value => value === 'always' ? words.invoice_always : words.invoice_on_request} {...section} />
                    <Choice member="prices" values={Object.keys(words.prices)} label={value => words.prices[value as 'with-tax']} {...section} />
                </div>
                <p class="soft">{adds_tax ? words.about_added_tax : words.about_tax}</p>
            </Card>
            {rows.map((_, index) => <TaxCard key={index} index={index} taxes={rows} {...section} />)}
            <Mistake text={mistakes['taxes']} />
            <p><button type="button" class="button" onClick={() => edit('taxes', [...rows, {class: taxes[0]?.class ?? 'books', rate: '', countries: []}])}>{words.add_rate}</button></p>
            <Samples form={section.form} />
        </>
    );
}
Taxes.members = ['taxes', 'prices', 'tax_number', 'invoices'];

export function Payments(section: Section) {
    const {form: {payments, staff_payments, bank_details, deliveries}, mistakes, services} = section;
    const method = (name: 'later' | 'stripe', hint: string) => (
        <Switch name={name} label={words.methods[name]} hint={hint} checked={payments.includes(name)}
            change={on => edit('payments', on ? [...payments, name] : payments.filter(other => other !== name))} />
    );
    return (
        <>
            <Card>
                {method('later', words.about_later)}
                <Text member="bank_details" lines={3} {...section} />
                {payments.includes('later') && !bank_details.trim() && deliveries.some(row => row.is_shipped)
                    && <Notice kind="warn">{payments.includes('stripe') ? words.later_only_collected : words.later_lacks_bank}</Notice>}
                <Text member="unpaid_days" inputMode="numeric" {...section} />
            </Card>
            <Card>
                {method('stripe', services?.stripe ? words.about_stripe : words.stripe_results['not-configured'])}
                <Mistake text={mistakes['payments']} />
                <Check path="stripe-check" body={{}} label={words.check_stripe} results={words.stripe_results} />
            </Card>
            <Card title={words.fields.staff_payments}>
                <p class="soft">{words.about_staff_payments}</p>
                {(['bank', 'cash', 'card', 'voucher'] as const).map(name => (
                    <Switch key={name} name={name} label={t.money_methods[name]} hint={name === 'voucher' ? t.counter.about_vouchers : ''} checked={staff_payments.includes(name)}
                        change={on => edit('staff_payments', on ? [...staff_payments, name] : staff_payments.filter(other => other !== name))} />
                ))}
                <Mistake text={mistakes['staff_payments'] && words.no_staff_payment} />
            </Card>
        </>
    );
}
Payments.members = ['payments', 'staff_payments', 'bank_details', 'unpaid_days'];

export function Limits(section: Section) {
    return <Card><p class="soft">{words.about_limits}</p><div class="row limits">{limits.map(member => <Text key={member} member={member} inputMode="numeric" {...section} />)}</div></Card>;
}
Limits.members = limits;

export function Moving(section: Section) {
    return (
        <>
            <Card><p class="soft">{words.about_redirects}</p><Text member="redirects" lines={8} {...section} /></Card>
            <Card><Text member="cover_origins" lines={3} {...section} /></Card>
        </>
    );
}
Moving.members = ['redirects', 'cover_origins'];

export function Holidays(section: Section) {
    return (
        <Card>
            <Text member="notice" lines={3} {...section} />
            <Switch name="paused" label={words.fields.paused} hint={words.hints.paused} checked={section.form.paused} change={on => edit('paused', on)} />
        </Card>
    );
}
Holidays.members = ['notice', 'paused'];
