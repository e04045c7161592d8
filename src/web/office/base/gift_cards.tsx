/** The codes of gift cards. The shop keeps only their hashes, so this tab remembers the new ones until they are printed. */
import type {JSX} from 'preact';
import type {GiftCard} from '../../common/api';
import type {Options} from '../../common/request';
import {link} from '../../common/route';
import {personal, staff_request} from './session';
import {t} from './texts';

type Named = Partial<Pick<GiftCard, 'card' | 'last4'>>;

/** The characters of a code, without look-alikes. There are 32, so a random byte picks each equally often. */
const signs = 'ABCDEFGHJKLMNPQRSTUVWXYZ23456789';
const remembered_max = 50;
const made_codes = personal<string[]>('office-codes', [], Array.isArray, 'sessionStorage');

export const plain_code = (typed: string): string => typed.replace(/[ -]/g, '').toUpperCase();
export const is_code = (typed: string): boolean => /^[A-Z0-9]{6,64}$/.test(plain_code(typed));

/** The web shop accepts only gift card codes that pass this test. */
const is_hard_to_guess = (code: string): boolean => code.length >= 12 && code.replace(/\d/g, '').length >= 6;

export function new_code(): string {
    const code = Array.from(crypto.getRandomValues(new Uint8Array(16)), byte => signs[byte % signs.length]).join('');
    if (!is_hard_to_guess(code)) return new_code();
    made_codes.value = [...made_codes.value.slice(1 - remembered_max), code];
    return code;
}

export const made_code = (last4 = ''): string | undefined => made_codes.value.filter(code => code.slice(-4) === last4).at(-1);

export const look_up_card = (code: string, options: Options = {}): Promise<GiftCard> =>
    staff_request<GiftCard>('v1/gift-card-lookups', {...options, method: 'POST', body: {code}});

/** The texts for which is_secret_code() was true. */
export const secret_codes = new Set<string>();

/** True if `text` is the code of a card that can pay online. Keep such codes out of URLs, which proxies log. */
export const is_secret_code = async (text: string): Promise<boolean> =>
    is_code(text) && is_hard_to_guess(plain_code(text)) && look_up_card(text).then(() => Boolean(secret_codes.add(text)), () => false);

export const card_name = ({last4 = ''}: Named): string => t.counter.card_name(last4);

/** A button for each of `cards` whose code this tab has made. `from` is the query of the page to come back to. */
export const PrintCards = ({cards = [], from = location.search.slice(1)}: {cards?: Named[]; from?: string}): JSX.Element => (
    <>
        {cards.filter(({card, last4}, at) => made_code(last4) && cards.findIndex(other => other.card === card) === at).map(one =>
            <a key={one.card} class="button" href={link({cards: one.card!, print: one.last4!, back: from})}>{t.counter.print_card(card_name(one))}</a>)}
    </>
);
