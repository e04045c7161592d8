/** The discount code of the cart. The quote says what it takes off. */
import type {JSX} from 'preact';
import {useEffect, useState} from 'preact/hooks';
import {Answer, useAnswer} from '../common/answer';
import type {Problem, Quote} from '../common/api';
import {Options, Refusal, request} from '../common/request';
import {price} from '../common/settings';
import {choices} from './choices';
import {ordering} from './ordering';
import {Line, cart, change_form, form, total} from './stored';
import {t} from './texts';

const words = t.code;

/** The message for a refused discount code, or undefined if the refusal has another cause. */
export function code_problem({type, reason = '', minimum = 0}: Problem): string | undefined {
    if (type !== 'urn:bookstored:code-refused') return undefined;
    return {expired: words.expired, minimum: words.minimum(price(minimum)), 'not-applicable': words.not_applicable}[reason] ?? words.unknown;
}

export function set_code(code: string): void {
    change_form({code});
    if (ordering.value.state === 'refused') ordering.value = {state: 'idle'}; // the refusal applied to the previous total
}

const ask = (lines: Line[], code: string, options?: Options): Promise<Quote> =>
    request<Quote>('v1/quotes', {...options, method: 'POST', body: {lines: lines.map(({item, quantity}) => ({item, quantity, wait: true})), code}});

/** Requests a quote for the cart with its discount code. Without a code, the answer has no value. */
export function useCodeQuote(): Answer<Quote> {
    const {key, lines} = cart.use(), {code} = form.use();
    const answer = useAnswer<Quote>(code && lines.length > 0 ? `${key} ${total(lines)} ${code}` : null, (_, options) => ask(lines, code!, options));
    return code ? answer : {current: false, trouble: false};
}

function sentence_for(problem: Problem): string {
    if (problem.type === 'urn:bookstored:too-many-codes') return t.gift_card.too_many;
    return code_problem(problem) ?? (problem.status === 400 ? words.unknown : words.change_cart);
}

/** The code field. It checks a typed code before storing it for later quotes. `refused` is the refusal of the stored code. */
export function CodeEntry({refused}: {refused?: Problem}): JSX.Element | null {
    const {code} = form.use(), is_offered = choices.use()?.discounts;
    const [typed, setTyped] = useState(''), [mistake, setMistake] = useState('');
    useEffect(() => { // drop a code that the owner has deleted: each further quote would count as a wrong guess
        if (refused?.reason !== 'unknown') return;
        set_code('');
        setMistake(words.unknown);
    }, [refused]);
    const use = async (): Promise<void> => {
        if (typed.trim() === '') return;
        try {
            set_code((await ask(cart.value.lines, typed.trim())).code ?? '');
            setMistake('');
        } catch (failure) {
            setMistake(failure instanceof Refusal && failure.status < 500 ? sentence_for(failure.problem) : t.gift_card.failed);
        }
    };
    if (code) {
        return (
            <div class="discount-code">
                <p class="gift-card">
                    <strong role="status">{words.name(code)}</strong>
                    <button type="button" class="button compact" onClick={() => { setTyped(''); set_code(''); }}>{words.remove}</button>
                </p>
                {refused && <p class="mistake" role="alert">{sentence_for(refused)}</p>}
            </div>
        );
    }
    return is_offered ? (
        <p class="entry discount-code">
            <label for="code">{words.label}</label>
            <span class="gift-card">
                <input class="field" id="code" name="code" value={typed} autocomplete="off" autocapitalize="characters" spellcheck={false} maxLength={40}
                    aria-invalid={mistake !== ''} aria-describedby="code-mistake" onInput={event => setTyped(event.currentTarget.value)} onKeyDown={event => { if (event.key === 'Enter') void use(); }} />
                <button type="button" class="button" onClick={use}>{t.gift_card.use}</button>
            </span>
            <span class="mistake" id="code-mistake" role="alert">{mistake}</span>
        </p>
    ) : null;
}
