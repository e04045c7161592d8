/** The checkout: who orders, delivery, payment, and the quote with the button. */
import {ComponentChildren} from 'preact';
import {useEffect, useMemo, useState} from 'preact/hooks';
import {Answer, useAnswer} from '../common/answer';
import type {Book, CheckoutChoices, Quote} from '../common/api';
import {all_countries, country_name, states_of, tidy} from '../common/customer';
import {full_title} from '../common/order';
import {Heading, Notice} from '../common/parts';
import {request} from '../common/request';
import {locale, price} from '../common/settings';
import {about, address_fields, billing_fields, choices, countries_of, days_text, delivery_name, fields_of, has_checkout, is_optional, label_of, load_choices, mistake_in, offers_of, offers_withdrawal, part_of, payments_for, with_choices} from './choices';
import {CodeEntry, code_problem, set_code} from './discount_code';
import {GiftCardEntry, card_problem} from './gift_card';
import {ordering, place_order, resume_checkout, unfinished} from './ordering';
import {Bill, BindingButton, LegalLinks, StillBuying, TestMark, Trouble, day_text, useCannotSell, waits} from './parts';
import {PaymentOutcome, PaymentPage} from './payment';
import {Form, attempt, cart, change_form, form, payments, set_lines, total as sum_of} from './stored';
import {t} from './texts';

function change(field: keyof Form, value: string) {
    change_form({[field]: value});
    // The outcome was that of another total.
    if (['delivery', 'country', 'state', 'postal_code', 'gift_card'].includes(field) && ordering.value.state === 'refused') ordering.value = {state: 'idle'};
}

const autocomplete: Record<string, string> = {
    name: 'name',
    email: 'email',
    phone: 'tel',
    line1: 'address-line1',
    line2: 'address-line2',
    postal_code: 'postal-code',
    city: 'address-level2',
    state: 'address-level1',
    country: 'country',
};

interface Part {
    filled: Form;
    offered: CheckoutChoices;
    checked: boolean; ///< the customer has pressed the button, so mistakes are shown
}

type Pair = [value: string, label: string];

/** With `options`, the customer chooses the text from a list. */
function TextField({field, filled, checked, options = []}: Part & {field: keyof Form; options?: Pair[]}) {
    const mistake = checked ? mistake_in(field, filled) : '';
    const optional = is_optional(field, filled), part = part_of(field);
    const shared = {
        class: 'field', id: field, name: field, value: filled[field] ?? '', autocomplete: part === field ? autocomplete[part] : autocomplete[part] && `billing ${autocomplete[part]}`,
        'aria-required': !optional, 'aria-invalid': mistake !== '', 'aria-describedby': mistake ? `${field}-mistake` : undefined,
    };
    return (
        <p class={`entry ${['postal_code', 'city', 'state'].includes(part) ? part : field}`}>
            <label for={field}>{label_of(field, filled)}{optional && <span class="soft"> ({t.optional})</span>}</label>
            {options.length > 0
                ? <select {...shared} onChange={event => change(field, event.currentTarget.value)}>
                    <option value="">{t.choose}</option>
                    {options.map(([value, label]) => <option key={value} value={value}>{label}</option>)}
                </select>
                : <input {...shared} type={(field === 'email' ? 'email' : field === 'phone' ? 'tel' : 'text') as 'text'} spellcheck={false}
                    onInput={event => change(field, event.currentTarget.value)} />}
            {mistake && <span class="mistake" id={`${field}-mistake`}>{mistake}</span>}
        </p>
    );
}

/** Another recipient for the invoice. */
function Billing(part: Part) {
    const {filled} = part;
    const countries = useMemo(() => filled.billing ? all_countries().map((code): Pair => [code, country_name(code)]) : [], [filled.billing]);
    return (
        <div class="entries">
            <label class="entry tick">
                <input type="checkbox" name="billing" checked={Boolean(filled.billing)} onChange={event => change('billing', event.currentTarget.checked ? 'yes' : '')} />
                {t.other_billing}
            </label>
            {billing_fields(filled).map(field => <TextField key={field} field={field} options={field === 'billing_country' ? countries : []} {...part} />)}
        </div>
    );
}

function Option({field, value, filled, title, aside, children}:
    {field: 'delivery' | 'payment'; value: string; filled: Form; title: string; aside?: ComponentChildren; children: ComponentChildren}) {
    return (
        <label class="option">
            <input type="radio" name={field} value={value} checked={filled[field] === value} onChange={() => change(field, value)} />
            <strong>{title}</strong>
            <span class="number">{aside}</span>
            <span class="soft small about">{children}</span>
        </label>
    );
}

const by_name = (codes: string[]) => [...codes].sort((a, b) => country_name(a).localeCompare(country_name(b), locale));
const countries_named_max = 4;

/** The chosen delivery shows the price of `quote`, and the others their tariff. */
function Deliveries({filled, offered, quote}: Part & {quote?: Quote}) {
    const option = (name: string) => {
        const offers = offers_of(offered, name), countries = countries_of(offered, name);
        const exact = offers.find(offer => offers.length === 1 || offer.countries.includes(filled.country));
        const quoted = name === filled.delivery ? quote?.shipping : undefined;
        const cost = quoted ?? exact?.price ?? Math.min(...offers.map(offer => offer.price));
        const {days, free_from, per_further_copy} = exact ?? {};
        const terms = [
            days && days_text(days),
            per_further_copy && t.per_further_copy(price(per_further_copy)),
            free_from && t.free_from(price(free_from)),
        ].filter(Boolean).join(' · ');
        return (
            <Option key={name} field="delivery" value={name} filled={filled} title={exact?.label || delivery_name(name)}
                aside={!exact ? t.from(price(cost)) : cost === 0 ? t.free : price(cost)}>
                {countries.length === 0 ? offered.pickup?.join('\n')
                    : countries.length > countries_named_max ? t.to_countries(countries.length) : by_name(countries).map(country_name).join(', ')}
                {terms && <span class="terms">{terms}</span>}
            </Option>
        );
    };
    return <div class="card options">{[...new Set(offered.deliveries.map(({name}) => name))].map(option)}</div>;
}

function Address(part: Part) {
    const {filled, offered} = part;
    const states = states_of(offered, filled.country).map(({code, names}): Pair => [code, names.at(locale.startsWith('fr') ? -1 : 0)!]).sort((a, b) => a[1].localeCompare(b[1], locale));
    return (
        <fieldset class="entries">
            <legend><h2>{t.address}</h2></legend>
            <p class="entry">
                <label for="country">{t.fields['country']}</label>
                <select class="field" id="country" name="country" autocomplete="country" value={filled.country} onChange={event => change('country', event.currentTarget.value)}>
                    {by_name(countries_of(offered, filled.delivery)).map(code => <option key={code} value={code}>{country_name(code)}</option>)}
                </select>
            </p>
            {address_fields(filled).map(field => <TextField key={field} field={field} options={field === 'state' ? states : []} {...part} />)}
        </fieldset>
    );
}

/** `is_covered`: a gift card pays the whole total. */
function Methods({filled, offered, is_covered}: Part & {is_covered: boolean}) {
    const by_transfer = Boolean(offered.bank_details?.length);
    const later = filled.country === '' ? (by_transfer ? t.collection_or_transfer : t.on_collection) : by_transfer ? t.by_transfer : t.pay_later;
    return (
        <div class="card options">
            {payments_for(offered, filled.country).map(method => method === 'stripe'
                ? <Option key={method} field="payment" value={method} filled={filled} title={t.pay_online} aside={offered.test_mode && <span class="pill warn">{t.test}</span>}>{is_covered ? t.gift_card.pays_all : t.about_online}</Option>
                : <Option key={method} field="payment" value={method} filled={filled} title={later}>{is_covered ? t.gift_card.pays_all : t.about_later}</Option>)}
        </div>
    );
}

/** The quote's refusal. It is more recent than that of the checkout. */
export function Unavailable({problem}: {problem: NonNullable<Answer<Quote>['refused']>}) {
    const {lines} = cart.use();
    const now = ordering.use();
    // The refusal names only the stock, without the copies that can be ordered.
    const short = problem.short ?? [], paths = has_checkout ? short.map(({item}) => `v1/books/${item}`) : [];
    const books = useAnswer(paths.join(), (_, options) => Promise.all(paths.map(path => request<Book>(path, options)))).value;
    const left = (item: number) => (short.find(line => line.item === item)?.stock ?? Infinity) + (books?.find(({id}) => id === item)?.orderable ?? 0);
    const available = lines.map(line => ({...line, quantity: Math.min(line.quantity, left(line.item))}));
    const is_about_code = code_problem(problem) ?? (problem.type === 'urn:bookstored:too-many-codes' && form.value.code);
    const take_available = () => {
        ordering.value = {state: 'idle'};
        set_lines(available);
    };
    return (
        <Notice kind="warn">
            {now.state === 'refused' && now.is_certain && <p><strong>{t.not_ordered}</strong></p>}
            {problem.short
                ? lines.filter(line => left(line.item) < line.quantity).map(line => <p key={line.item}>{t.short_of(full_title(line), left(line.item))}</p>)
                : <p>{problem.type === 'urn:bookstored:unknown-item' ? t.remove_unlisted : code_problem(problem) ?? card_problem(problem) ?? problem.detail}</p>}
            <p class="buttons">
                {problem.short && available.some(line => line.quantity > 0) && <button type="button" class="button compact" onClick={take_available}>{t.take_available}</button>}
                {is_about_code ? <button type="button" class="button compact" onClick={() => set_code('')}>{t.code.remove}</button>
                    : card_problem(problem) ? <button type="button" class="button compact" onClick={() => change('gift_card', '')}>{t.gift_card.remove}</button>
                    : <a class="button compact" href="?cart">{t.change_cart}</a>}
            </p>
        </Notice>
    );
}

/** The outcome of the last press of the button. */
function Outcome({quote}: {quote: Quote | undefined}) {
    const now = ordering.use(), total = quote?.total;
    if (now.state === 'sent' && now.attempts > 0) return <StillBuying attempts={now.attempts} />;
    if (now.state !== 'refused') return null;
    if (now.problem.type === 'urn:bookstored:key-reused') return <Notice kind="warn">{t.maybe_ordered}</Notice>;
    const reasons: Record<string, string> = {
        'urn:bookstored:total-changed': total === undefined || total === now.total ? t.try_again : t.new_total(price(total), price(now.total)),
        'urn:bookstored:card-balance': quote ? t.gift_card.changed(price(quote.gift_card?.amount ?? 0), price(quote.due ?? quote.total)) : t.gift_card.spent,
        'urn:bookstored:out-of-stock': waits(quote?.lines) ? t.wait_instead : t.try_again,
        'urn:bookstored:unknown-item': t.try_again,
        'urn:bookstored:refused-before': t.try_again,
        'urn:bookstored:shop-paused': t.closed,
        'urn:bookstored:too-many': t.too_many,
        'urn:bookstored:stripe-away': t.stripe_away,
        'urn:bookstored:payment-refused': t.payment_refused,
    };
    return <Notice kind="warn"><p><strong>{now.is_certain ? t.not_ordered : t.not_accepted}</strong></p><p>{reasons[now.problem.type] ?? code_problem(now.problem) ?? card_problem(now.problem) ?? now.problem.detail}</p></Notice>;
}

/** The fields of the address that decide the tax. */
const tax_fields = (filled: Form, offered: CheckoutChoices) => offered.tax_by_address ? address_fields(filled).filter(field => field === 'state' || field === 'postal_code') : [];

/** Asks again whenever the cart, the delivery or the place changes, and after a refusal, which renews the cart's key. */
function useQuote(filled: Form, offered: CheckoutChoices, is_wanted: boolean) {
    const {delivery, country} = filled;
    const place = Object.fromEntries(tax_fields(filled, offered).filter(field => !mistake_in(field, filled)).map(field => [field, tidy(filled[field] ?? '')]));
    const {key, lines} = cart.use(), {payment, code, gift_card} = filled;
    const codes = (code || gift_card) && {payment, code: code || undefined, gift_card: gift_card || undefined}; // both leave Stripe's minimum to pay
    const body = {lines: lines.map(({item, quantity}) => ({item, quantity, wait: true})), delivery, ...country && {country}, ...place, ...codes};
    return useAnswer<Quote>(is_wanted ? `${key} ${delivery} ${country} ${JSON.stringify([place, codes])}` : null, (_, options) => request('v1/quotes', {...options, method: 'POST', body}));
}

/** Presses "Use" for a discount code and a gift card that are only typed. Returns whether there was one. */
function apply_typed_codes(): boolean {
    const typed = [...document.querySelectorAll<HTMLInputElement>('#code, #gift_card')].filter(field => field.value.trim() !== '');
    for (const field of typed) field.parentElement!.querySelector('button')!.click();
    typed[0]?.focus();
    return typed.length > 0;
}

function CheckoutForm({offered}: {offered: CheckoutChoices}) {
    const pending = attempt.use();
    const typed = form.use();
    const {key, lines} = cart.use();
    const [checked, setChecked] = useState(false);
    const filled = pending?.form ?? with_choices(typed, offered);
    const lacks_state = filled.state === '' && states_of(offered, filled.country).length > 0; // the shop would refuse the quote
    const asked = useQuote(filled, offered, !pending && !lacks_state);
    const answer: Answer<Quote> = lacks_state ? {current: false, trouble: false} : asked;
    const lacks_tax = Boolean(offered.prices) && tax_fields(filled, offered).some(field => mistake_in(field, filled));
    const quote = pending?.quote ?? answer.value;
    const is_current = answer.current && !pending;
    const {paused = false} = about.use();
    const cannot_sell = useCannotSell('') && !pending;
    // The owner may have changed the choices since this page was loaded.
    const is_refused = ordering.use().state === 'refused' || answer.refused !== undefined;
    useEffect(() => { if (is_refused) void load_choices(); }, [is_refused]);
    const part = {filled, offered, checked};
    const submit = () => {
        const wrong = fields_of(filled).find(field => mistake_in(field, filled));
        const had_codes = apply_typed_codes(); // the customer must see the new total before ordering
        setChecked(true);
        if (wrong) document.getElementById(wrong)!.focus();
        else if (quote && !had_codes) place_order(filled, quote);
    };
    const due = quote?.due ?? quote?.total, total = due && !lacks_tax ? price(due) : undefined;
    const embargo = quote?.lines.map(line => line.embargo ?? '').sort().at(-1);
    const is_covered = due === 0 && quote!.total > 0 && !lacks_tax;
    const binding_text = is_covered ? t.gift_card.order(price(quote!.total)) : total ? (filled.payment === 'stripe' ? t.order_and_pay : t.order_pay_later)(total) : t.order_now;
    return (
        <div class="checkout wide">
            {/* Without a submit button, Enter in a field does not order. */}
            <form noValidate onSubmit={event => event.preventDefault()}>
                <fieldset class="steps" disabled={pending !== null}>
                    <fieldset class="entries">
                        <legend><h2>{t.contact}</h2></legend>
                        <TextField field="name" {...part} />
                        <TextField field="email" {...part} />
                        <TextField field="phone" {...part} />
                    </fieldset>
                    <fieldset><legend><h2>{t.delivery}</h2></legend><Deliveries {...part} quote={is_current ? quote : undefined} /></fieldset>
                    {filled.country !== '' && <Address {...part} />}
                    <Billing {...part} />
                    <fieldset><legend><h2>{t.payment}</h2></legend><Methods {...part} is_covered={is_covered} /></fieldset>
                    <CodeEntry />
                    {/* A refusal renews the key, and the entry then forgets the balance that it has read. */}
                    <GiftCardEntry key={key} code={filled.gift_card} change={code => change('gift_card', code)} />
                    <div class="entries"><TextField field="note" {...part} /></div>
                </fieldset>
            </form>
            <section class="card summary" aria-labelledby="summary">
                <div class="summary-head"><h2 id="summary">{t.your_order}</h2><a href="?cart" class="small">{t.change_cart}</a></div>
                {quote && <Bill {...quote} is_subtotal={lacks_tax} delivery={filled.delivery} before={lines} is_stale={!pending && !answer.current} />}
                {lacks_state && <Bill lines={lines} total={sum_of(lines)} is_subtotal />}
                {(lacks_tax || lacks_state) && <p class="soft small">{lacks_tax ? t.tax_follows : t.total_follows}</p>}
            </section>
            {/* The button follows all choices, on every screen. */}
            <div class="summary confirm">
                {cannot_sell ? <Notice kind="warn"><p><strong>{t.cannot_sell}</strong></p><p>{t.order_later}</p></Notice> : <Trouble shown={!pending && answer.trouble} />}
                {answer.refused && !pending ? <Unavailable problem={answer.refused} /> : <Outcome quote={is_current ? quote : undefined} />}
                {waits(quote?.lines) && <Notice kind="info">{t.order_waits}</Notice>}
                {embargo && <Notice kind="info">{t.embargo(day_text(embargo))}</Notice>}
                {filled.payment === 'stripe' && <TestMark />}
                <LegalLinks />
                <BindingButton disabled={!(is_current || lacks_state) || paused || cannot_sell} press={submit}>
                    {pending ? t.ordering : !offers_withdrawal() ? [t.place_order, total].filter(Boolean).join(' · ') : binding_text}
                </BindingButton>
            </div>
        </div>
    );
}

export function CheckoutPage() {
    const offered = choices.use();
    const pending = attempt.use();
    const now = ordering.use();
    const payment = unfinished(payments.use());
    const {lines} = cart.use();
    useEffect(resume_checkout, [pending]); // of another tab
    if (now.state === 'leaving') return <><Heading>{t.payment}</Heading><p role="status">{t.leaving} <a href={now.url}>{t.pay_on}</a></p></>;
    if (payment && !pending) return <PaymentPage id={payment.checkout} is_back />;
    return (
        <div class="narrow">
            <Heading>{t.checkout}</Heading>
            <PaymentOutcome />
            {lines.length === 0 && !pending
                ? <p class="empty">{t.empty_cart} <a href={location.pathname}>{t.browse}</a></p>
                : offered ? <CheckoutForm offered={offered} /> : <p class="soft" role="status">{t.loading}</p>}
        </div>
    );
}
