/** The terms of a school or a library on "Enter an order": a discount, an exemption, a reference and days to pay. */
import type {JSX} from 'preact';
import {useEffect} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Order} from '../../common/api';
import {is_email, is_too_long, tidy} from '../../common/customer';
import {parse_discount} from './counter_paying';
import {price_text} from '../base/numbers';
import {Card, Field} from '../base/parts';
import {staff_request} from '../base/session';
import {t} from '../base/texts';

const words = t.terms;
const due_days_max = 365;
const proposed = ['discount', 'due_days', 'tax_exempt'] as const;
type Form = Record<string, string>;
type Name = typeof proposed[number] | 'reference' | 'code';

/** `priced` holds the members for a quote request, and `body` those for a checkout request. */
interface Terms { priced: object; body: object; problems: Partial<Record<Name, string>>; is_valid: boolean }

export function terms_of(form: Form): Terms {
    const text = (name: Name): string | undefined => tidy(form[name] ?? '') || undefined;
    const {discount, problem} = parse_discount(form['discount']), days = text('due_days');
    const length_problem = (name: Name): string | undefined => is_too_long(name, text(name) ?? '') ? t.too_long : undefined;
    const problems = {
        discount: problem, tax_exempt: length_problem('tax_exempt'), reference: length_problem('reference'),
        due_days: !days || (/^[1-9]\d*$/.test(days) && Number(days) <= due_days_max) ? undefined : words.bad_days(due_days_max),
    };
    // Send a fixed reason for the tax exemption, so that typing the reason does not request a new quote.
    const priced = {discount, code: text('code'), tax_exempt: text('tax_exempt') && 'yes'};
    return {
        priced, problems, is_valid: !Object.values(problems).some(Boolean),
        body: {...priced, tax_exempt: text('tax_exempt'), reference: text('reference'), due_days: days && Number(days)},
    };
}

/** The terms to propose from an earlier order. Its reference and a discount by amount applied to that order only. */
const proposal_of = ({discount, due_days, customer}: Order): Form => ({
    discount: discount?.percent ? `${discount.percent}%` : '', due_days: String(due_days ?? ''), tax_exempt: customer?.tax_exempt ?? '',
});

/** Fills the fields that the staff has not edited from the last order of `email`. `form.proposal` records the filled-in texts. */
function useProposal(email: string, form: Form, change: (next: Form) => void): number | undefined {
    const path = is_email(email) ? `v1/orders?${new URLSearchParams({email, sort: 'newest', limit: '1'})}` : null;
    const {value, current} = useAnswer<{orders: Order[]}>(path, staff_request), last = path && current ? value?.orders[0] : undefined;
    const next = last ? proposal_of(last) : {}, is_known = current || path === null, text = JSON.stringify(next);
    useEffect(() => {
        if (!is_known || text === (form['proposal'] ?? '{}')) return;
        const former = JSON.parse(form['proposal'] ?? '{}') as Form, untouched = proposed.filter(name => (form[name] ?? '') === (former[name] ?? ''));
        change({...form, ...Object.fromEntries(untouched.map(name => [name, next[name] ?? ''])), proposal: text});
    }, [is_known, text]);
    return Object.values(next).some(Boolean) ? last?.order : undefined;
}

interface TermsProps { form: Form; change: (next: Form) => void; email: string; takes_codes?: boolean; locked: boolean }

export function TermsCard({form, change, email, takes_codes, locked}: TermsProps): JSX.Element {
    const source = useProposal(email, form, change), {problems} = terms_of(form);
    const field = (name: Name, hint?: string): JSX.Element => (
        <Field name={name} label={words.fields[name]} value={form[name] ?? ''} hint={hint} problem={problems[name]} locked={locked} change={text => change({...form, [name]: text})} />
    );
    return (
        <Card title={words.title}>
            {source !== undefined && <p class="soft" role="status">{words.proposed(source)}</p>}
            <div class="row">{field('discount', t.counter.discount_hint(price_text(150)))}{field('due_days', words.days_hint)}{takes_codes && field('code')}</div>
            <div class="row">{field('tax_exempt', words.exempt_hint)}{field('reference', words.reference_hint)}</div>
        </Card>
    );
}
