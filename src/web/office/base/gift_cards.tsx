/** The codes of gift cards. The shop keeps only their hashes, so this tab remembers the new ones until they are printed. */
import type {JSX} from 'preact';
import {useState} from 'preact/hooks';
import type {GiftCard} from '../../common/api';
import {Options, Refusal} from '../../common/request';
import {link} from '../../common/route';
import {price} from '../../common/settings';
import {books_with_sku, readings_of} from '../scanning/codes';
import {parse_isbn} from './numbers';
import {Choice} from './order_parts';
import {Field} from './parts';
import {personal, staff_request} from './session';
import {t} from './texts';

type Named = Partial<Pick<GiftCard, 'card' | 'last4'>>;

const words = t.counter;
/** The characters of a new code: no look-alikes, and no letters that move between keyboard layouts. */
const signs = 'BCDEFGHJKLNPRSTUVX23456789';
const remembered_max = 50;
const made_codes = personal<string[]>('office-codes', [], Array.isArray, 'sessionStorage');

export const plain_code = (typed: string): string => typed.replace(/[ -]/g, '').toUpperCase();
export const is_code = (typed: string): boolean => /^[A-Z0-9]{6,64}$/.test(plain_code(typed));

/** The web shop accepts only gift card codes that pass this test. */
const is_hard_to_guess = (code: string): boolean => code.length >= 12 && code.replace(/\d/g, '').length >= 6;

export function remember_code(code: string): string {
    made_codes.value = [...made_codes.value.filter(other => other !== code).slice(1 - remembered_max), code];
    return code;
}

export function new_code(): string {
    const code = Array.from(crypto.getRandomValues(new Uint32Array(16)), number => signs[number % signs.length]).join('');
    if (!is_hard_to_guess(code)) return new_code();
    return remember_code(code);
}

export const made_code = (last4 = ''): string | undefined => made_codes.value.filter(code => code.slice(-4) === last4).at(-1);

export type FoundCard = GiftCard & {code: string};

/** The card with this code as it was typed or, failing that, as the scanner's keys spell it. Throws Refusal. */
export async function find_card(text: string, options?: Options): Promise<FoundCard | undefined> {
    for (const code of readings_of(text).filter(is_code).map(plain_code)) {
        try {
            return {...await staff_request<GiftCard>('v1/gift-card-lookups', {...options, method: 'POST', body: {code}}), code};
        } catch (failure) {
            if (!(failure instanceof Refusal && failure.status === 404)) throw failure;
        }
    }
    return undefined;
}

export const card_name = ({last4 = ''}: Named): string => words.card_name(last4);
export const balance_text = (card: GiftCard): string => words.card_has(card_name(card), price(card.balance)) + (card.held ? ` ${words.card_is_held}` : '');

/** A button for each of `cards` whose code this tab has made. `from` is the query of the page to come back to. */
export const PrintCards = ({cards = [], from = location.search.slice(1)}: {cards?: Named[]; from?: string}): JSX.Element => (
    <>
        {cards.filter(({card, last4}, at) => made_code(last4) && cards.findIndex(other => other.card === card) === at).map(one =>
            <a key={one.card} class="button" href={link({cards: one.card!, print: one.last4!, back: from})}>{words.print_card(card_name(one))}</a>)}
    </>
);

interface CodeOptions {
    name?: string;
    /** Takes a book that was scanned into the field. Without it, the field refuses the book. */
    take_book?: (code: string) => void;
    /** Follows a scanned card, and Enter. */
    done?: () => void;
}

export interface CardCode {
    is_valid: boolean;
    /** The field is empty, so `members` makes a code. */
    is_empty: boolean;
    /** The members of a request. Call it once for each request. */
    members: () => {code: string; new?: boolean};
    /** `checked`: the form was submitted, so the field shows what is missing. */
    field: (checked: boolean, locked?: boolean) => JSX.Element;
    /** Empties the field, or fills it for a top-up of `card`. */
    reset: (card?: FoundCard) => void;
}

/** The field for the code of a card that `pays`, that `gets` money, or that is certainly `new`. A scan only fills the field.
 *  If a card gets money, the clerk says whether it is new, so that a mistyped code makes no card. */
export function useCardCode(purpose: 'pays' | 'gets' | 'new', {name = 'code', take_book, done}: CodeOptions = {}): CardCode {
    const [typed, setTyped] = useState(''), [card, setCard] = useState<FoundCard>(), [chosen, choose] = useState({code: '', kind: ''});
    const [scans, setScans] = useState(0), [is_book, setBook] = useState(false);
    const code = plain_code(typed), kind = chosen.code === code ? chosen.kind : '', is_empty = code === '' && purpose !== 'pays';
    const asks = purpose === 'gets' && is_code(code), is_bad = !is_empty && !is_code(code);
    const take_scan = async (text: string): Promise<void> => {
        setScans(count => count + 1);
        const is_item = parse_isbn(text) !== undefined || (await books_with_sku(text).catch(() => [])).length > 0;
        const found = is_item ? undefined : await find_card(text).catch(() => undefined);
        setScans(count => count - 1);
        setBook(is_item && !take_book);
        if (is_item) return take_book?.(text);
        setTyped(found?.code ?? readings_of(text).find(is_code) ?? text);
        setCard(found);
        done?.();
    };
    const follow_enter = (event: KeyboardEvent): void => {
        if (event.key !== 'Enter' || !done) return;
        event.preventDefault();
        find_card(typed).then(setCard, () => null);
        done();
    };
    return {
        is_empty, is_valid: scans === 0 && !is_bad && !(asks && !kind),
        members: () => ({code: code || new_code(), ...purpose === 'gets' && {new: kind !== 'known'}}),
        reset: known => { setTyped(known?.code ?? ''); setCard(known); setBook(false); choose({code: known?.code ?? '', kind: known ? 'known' : ''}); },
        field: (checked, locked = false) => (
            <div class="card-code">
                <Field name={name} data-code data-scanner={purpose === 'new' || take_book ? undefined : ''} label={words.card_code} value={typed} locked={locked}
                    hint={card?.code === code ? balance_text(card) : is_empty ? words.new_code : readings_of(typed).length > 1 ? words.compare_code : undefined} problem={is_book ? words.book_as_code : checked && is_bad ? words.bad_code : undefined}
                    change={text => { setTyped(text); setBook(false); }} onKeyDown={follow_enter} onscan={event => { event.preventDefault(); void take_scan(event.detail); }} />
                {asks && <Choice name={`${name}-kind`} label={words.card_code} options={{new: words.new_card, known: words.top_up}} value={kind} change={next => choose({code, kind: next})} locked={locked} />}
                {asks && checked && !kind && <p class="small invalid" role="alert">{words.new_or_known}</p>}
            </div>
        ),
    };
}
