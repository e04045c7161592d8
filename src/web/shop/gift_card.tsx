/** The gift card of a checkout. The quote says how much it pays. */
import type {JSX} from 'preact';
import {useState} from 'preact/hooks';
import type {GiftCard, Problem} from '../common/api';
import {Refusal, request} from '../common/request';
import {price} from '../common/settings';
import {t} from './texts';

const words = t.gift_card;

/** The message for a refused gift card, or undefined if the refusal has another cause. */
export const card_problem = ({type}: Problem): string | undefined => ({
    'unknown-card': words.unknown, 'too-many-codes': words.too_many, 'card-balance': words.spent, 'card-held': words.held, 'test-order': words.no_test,
})[type.replace('urn:bookstored:', '')];

/** `code` is the code of the card in use. A typed code is looked up first, so that quotes never send a wrong one. */
export function GiftCardEntry({code, change}: {code?: string; change: (code: string) => void}): JSX.Element {
    const [is_open, setOpen] = useState(false), [typed, setTyped] = useState(''), [mistake, setMistake] = useState(''), [balance, setBalance] = useState<number>();
    const use = async (): Promise<void> => {
        if (typed.trim() === '') return;
        try {
            const card = await request<GiftCard>('v1/gift-card-lookups', {method: 'POST', body: {code: typed}});
            setBalance(card.balance);
            setMistake(card.balance > 0 ? '' : words.balance(price(0)));
            if (card.balance > 0) change(typed.replace(/[ -]/g, '').toUpperCase());
        } catch (failure) {
            setMistake(failure instanceof Refusal && failure.status < 500 ? card_problem(failure.problem) ?? words.unknown : words.failed);
        }
    };
    if (code) {
        return (
            <p class="gift-card">
                <span role="status"><strong>{words.name(code.slice(-4))}</strong> {balance !== undefined && words.balance(price(balance))}</span>
                <button type="button" class="button compact" onClick={() => { setTyped(''); change(''); }}>{words.remove}</button>
            </p>
        );
    }
    return (
        <div class="entries">
            <label class="entry tick"><input type="checkbox" name="has_gift_card" checked={is_open} onChange={event => setOpen(event.currentTarget.checked)} />{words.have}</label>
            {is_open && (
                <p class="entry">
                    <label for="gift_card">{words.code}</label>
                    <span class="gift-card">
                        <input class="field" id="gift_card" name="gift_card" value={typed} autocomplete="off" autocapitalize="characters" spellcheck={false} maxLength={100}
                            aria-invalid={mistake !== ''} aria-describedby="gift_card-mistake" onInput={event => setTyped(event.currentTarget.value)} onKeyDown={event => { if (event.key === 'Enter') void use(); }} />
                        <button type="button" class="button" onClick={use}>{words.use}</button>
                    </span>
                    <span class="mistake" id="gift_card-mistake" role="alert">{mistake}</span>
                </p>
            )}
        </div>
    );
}
