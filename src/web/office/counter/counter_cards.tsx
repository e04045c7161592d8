/** Gift cards at the counter: showing a balance, selling a card and topping one up. */
import type {JSX} from 'preact';
import {useEffect, useLayoutEffect, useState} from 'preact/hooks';
import {link} from '../../common/route';
import {price} from '../../common/settings';
import {Line, book_of} from '../scanning/scans';
import {card_name, is_code, look_up_card, new_code, plain_code} from '../base/gift_cards';
import {parse_isbn, parse_price, price_text} from '../base/numbers';
import {Trouble, useFresh} from '../base/order_parts';
import {focus_scanner} from '../base/parts';
import {t} from '../base/texts';
import {CounterField, card_code, focus_field, list, set_sold_cards, sold_cards} from './counter_paying';

const words = t.counter;

/** A scan that matches no book may be a gift card. If so, removes it from the list and shows its balance. */
function useScannedCard(lines: Line[], show: (code: string) => void): void {
    const line = lines.find(({books, code}) => books?.length === 0 && is_code(code) && !parse_isbn(code));
    useEffect(() => {
        if (!line) return;
        look_up_card(line.code).then(() => { list.remove(line.id); show(line.code); }, () => null);
    }, [line?.id]);
}

export function SoldCards(): JSX.Element | null {
    const cards = sold_cards(list.state.use().form);
    if (cards.length === 0) return null;
    return (
        <ul class="card padded tenders sold-cards">
            {cards.map(({code, amount}) => (
                <li key={code}>
                    <span>{card_name({last4: code.slice(-4)})}</span><span class="number">{price(amount)}</span>
                    <button type="button" class="remove" aria-label={`${t.remove}: ${card_name({last4: code.slice(-4)})}`} onClick={() => set_sold_cards(cards.filter(other => other.code !== code))}>×</button>
                </li>
            ))}
        </ul>
    );
}

export function CardForm(): JSX.Element {
    const typed = card_code.use(), [asked, setAsked] = useState(''), [amount, setAmount] = useState(''), [is_checked, setChecked] = useState(false);
    const ask = (code: string): void => { card_code.value = code; setAsked(code); };
    const {lines} = list.state.use();
    useScannedCard(lines, ask);
    useLayoutEffect(() => { card_code.value = ''; }, [lines.some(book_of)]); // the next customer must not pay with this card
    const is_asked = asked === typed && is_code(typed), found = useFresh(is_asked ? `card ${typed}` : null, options => look_up_card(typed, options));
    const card = is_asked && found.current ? found.value : undefined, money = parse_price(amount), is_bad = typed.trim() !== '' && !is_code(typed);
    const add = (): void => {
        setChecked(is_bad || !money);
        if (is_bad || !money) return;
        const code = plain_code(typed) || new_code();
        set_sold_cards([...sold_cards(list.state.value.form).filter(other => other.code !== code), {code, amount: money}]);
        ask('');
        setAmount('');
        focus_scanner();
    };
    return (
        <section class="card padded counter-cards" aria-label={words.cards}>
            <CounterField name="card-code" data-code label={words.card_code} hint={words.new_code} value={typed} change={text => { card_code.value = text; }}
                problem={is_bad && (is_checked || asked === typed) ? words.bad_code : undefined} done={() => { ask(card_code.value); focus_field('[name=card-amount]'); }} />
            <CounterField name="card-amount" label={`${words.card_amount} (F6)`} value={amount} inputMode="decimal" change={setAmount} done={add}
                problem={is_checked && !money ? t.bad_price(amount.trim(), price_text(2500)) : undefined} />
            <button type="button" class="button" onClick={add}>{words.sell_card}</button>
            <div role="status">
                {card && <p><strong>{words.card_has(card_name(card), price(card.balance))}</strong> <a href={link({cards: card.card})}>{words.open_card}</a></p>}
                {is_asked && (found.refused?.status === 404 ? <p>{words.unused_code}</p> : <Trouble {...found} />)}
            </div>
        </section>
    );
}
