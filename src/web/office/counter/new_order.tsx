/** An order that the staff takes on the telephone or at the counter. */
import {useEffect} from 'preact/hooks';
import type {Book, CheckoutChoices} from '../../common/api';
import {is_country} from '../../common/customer';
import {edition_label} from '../../common/order';
import {Notice} from '../../common/parts';
import {go, link} from '../../common/route';
import {locale} from '../../common/settings';
import {act, forget_result, useAction} from '../base/actions';
import {Choice, OrderProblem, Trouble, delivery_label} from '../base/order_parts';
import {Bill} from '../orders/bill';
import {Tick, useChecked} from '../orders/order_inputs';
import {Card, PageHead} from '../base/parts';
import {address_parts, usePerson} from '../base/person';
import {LinePrice, sale_of, useQuote} from './sale';
import {ClearButton, ScannedBooks} from '../scanning/scanning';
import {Line, new_order as subject, scan_lists} from '../scanning/scans';
import {TermsCard, terms_of} from './order_terms';
import {Unlisted} from './shortage';
import {t} from '../base/texts';

const list = scan_lists.order;
const texts = t.orders.entering;

export function NewOrderPage({offered: {deliveries, tax_by_address, discounts}}: {offered: CheckoutChoices}) {
    const {sent, result} = useAction(subject), locked = Boolean(sent);
    const {lines: scanned, form = {}} = list.state.use(), setForm = (next: Record<string, string>) => list.change({form: next});
    const {lines, known, is_valid, has_question} = sale_of(scanned);
    const variant_of = (item: number) => edition_label(known.find(({book}) => book.id === item)?.book ?? {});
    const delivery = (deliveries.find(({name}) => name === form['delivery']) ?? deliveries.find(offer => offer.countries.length === 0) ?? deliveries[0])?.name ?? '';
    const countries = deliveries.filter(({name}) => name === delivery).flatMap(offer => offer.countries), is_sent = countries.length > 0;
    const home = new Intl.Locale(locale).maximize().region ?? '';
    const has_billing = Boolean(form['billing']);
    const person = usePerson(['name', 'email', 'phone', ...is_sent ? address_parts : [], 'note'],
        {country: countries.includes(home) ? home : countries.find(is_country)}, is_sent ? 'address' : has_billing ? 'name' : 'nothing', [form, setForm]);
    const billing = usePerson(['name', 'tax_number', ...address_parts], {name: person.value('name'), country: home}, 'name', [form, setForm], 'billing_');
    const place = {country: person.country, ...tax_by_address && {state: person.value('state'), postal_code: person.value('postal_code')}};
    const terms = terms_of(form);
    const asked = {lines: lines.map(line => ({...line, wait: true})), special_order: true, delivery, payment: 'later', ...is_sent && place, ...terms.priced};
    const can_ask = lines.length > 0 && (!is_sent || (is_country(person.country) && !person.lacks_state));
    const answer = useQuote(list, can_ask ? asked : null);
    const quote = can_ask ? answer.value : undefined;
    // Only lines that the page shows as waiting may wait. If another book sells out meanwhile, the shop refuses and the page quotes again.
    const awaited = quote?.lines.filter(line => line.waiting).map(line => line.item) ?? [];
    const {checked, submit} = useChecked(is_valid && person.is_valid && (!has_billing || billing.is_valid) && terms.is_valid && answer.current, () => act(subject, {
        name: 'enter', method: 'POST', path: 'v1/checkouts', expected: 'order',
        body: {
            lines: lines.map(line => awaited.includes(line.item) ? {...line, wait: true} : line), ...awaited.length > 0 && {special_order: true},
            delivery, payment: 'later', expected_total: quote!.total, customer: has_billing ? {...person.body(), billing: billing.body()} : person.body(), ...terms.body,
        },
    }));
    useEffect(() => { if (result?.answer) go(link({order: Number(result.answer['order'])}), {replace: true}); }, [result]);
    useEffect(() => () => forget_result(subject), []);
    const labels = Object.fromEntries(deliveries.map(({name, label, countries: served}) => [name, label ?? delivery_label(name, served.length === 0)]));
    const details = (line: Line, book: Book) => <><LinePrice list={list} line={line} book={book} />{book.listed === false && <Unlisted list={list} book={book} />}</>;
    return (
        <div class="narrow">
            <PageHead title={texts.title} hint={texts.hint} />
            <div class="stack action">
                <div class="stack" inert={locked}><ScannedBooks list={list} details={details} /></div>
                <Card>
                    <Choice name="delivery" label={t.orders.facts.delivery} options={labels} value={delivery} change={name => setForm({...form, delivery: name})} locked={locked} />
                    <p class="soft small">{!is_sent && awaited.length === 0 && texts.anonymous} {texts.no_email}</p>
                    {person.fields(checked, locked)}
                    <Tick name="billing" label={texts.billing} value={has_billing} change={on => setForm({...form, billing: on ? 'yes' : ''})} locked={locked} />
                    {has_billing && billing.fields(checked, locked)}
                </Card>
                <TermsCard form={form} change={setForm} email={person.value('email')} takes_codes={discounts} locked={locked} />
                {awaited.length > 0 && <Notice kind="warn">{texts.will_wait}</Notice>}
                {quote && <section class={answer.current ? 'card' : 'card outdated'}><Bill {...quote} exempt={Boolean(form['tax_exempt']?.trim())} lines={quote.lines.map(line => ({...line, variant: variant_of(line.item)}))} /></section>}
                {can_ask && (answer.refused || answer.trouble) ? <Trouble {...answer} /> : <OrderProblem problem={result?.problem} />}
                {has_question && <p class="invalid">{t.counter.open_lines}</p>}
                <div class="buttons">
                    <button type="button" class="button main" aria-disabled={locked || !is_valid || !answer.current} onClick={submit}>{locked ? t.saving : texts.button}</button>
                    {!locked && <ClearButton list={list} label={t.discard} question={texts.really_discard} />}
                </div>
            </div>
        </div>
    );
}
