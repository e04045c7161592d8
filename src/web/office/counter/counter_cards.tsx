/** Gift cards at the counter: showing a balance, selling a card and topping one up. */
import type {JSX} from 'preact';
import {useLayoutEffect, useState} from 'preact/hooks';
import {Notice} from '../../common/parts';
import {link} from '../../common/route';
import {price} from '../../common/settings';
import {book_of, forget_card, offered_card} from '../scanning/scans';
import {ended} from '../base/actions';
import {CardCode, balance_text, card_name, useCardCode} from '../base/gift_cards';
import {parse_price, price_text} from '../base/numbers';
import {focus_scanner} from '../base/parts';
import {t} from '../base/texts';
import {CounterField, focus_field, list, set_sold_cards, sold_cards} from './counter_paying';

const words = t.counter;
const focus_amount = (): boolean => focus_field('[name=card-amount]');

/** The code of the card that gets money. No card outlasts its customer, neither this one nor the one that pays. */
export function useSoldCode(): CardCode {
    const code = useCardCode('gets', {name: 'card-code', done: focus_amount, take_book: text => { list.scan(text); focus_scanner(); }});
    useLayoutEffect(code.reset, [list.state.use().lines.some(book_of), ended.use()]);
    useLayoutEffect(forget_card, []);
    return code;
}

/** The balance of a card that was scanned into the list. */
export function ScannedCard({code}: {code: CardCode}): JSX.Element | undefined {
    const {card} = offered_card.use();
    return card && (
        <Notice kind={card.held ? 'warn' : 'info'}>
            <p class="due scanned-card">{balance_text(card)}</p>
            <div class="buttons">
                <button type="button" class="button" onClick={() => { code.reset(card); forget_card(); focus_amount(); }}>{words.top_up}</button>
                <a class="button quiet" href={link({cards: card.card})}>{words.open_card}</a>
            </div>
        </Notice>
    );
}

export function SoldCards(): JSX.Element | null {
    const cards = sold_cards(list.state.use().form);
    if (cards.length === 0) return null;
    return (
        <ul class="card padded tenders sold-cards">
            {cards.map(({code, amount, new: is_new}) => (
                <li key={code}>
                    <span>{card_name({last4: code.slice(-4)})} <span class="pill lead">{is_new ? words.new_card : words.top_up}</span></span><span class="number">{price(amount)}</span>
                    <button type="button" class="remove" aria-label={`${t.remove}: ${card_name({last4: code.slice(-4)})}`} onClick={() => set_sold_cards(cards.filter(other => other.code !== code))}>×</button>
                </li>
            ))}
        </ul>
    );
}

export function CardForm({code}: {code: CardCode}): JSX.Element {
    const [typed, setTyped] = useState(''), [is_checked, setChecked] = useState(false), amount = parse_price(typed);
    const add = (): void => {
        setChecked(!code.is_valid || !amount);
        if (!amount) return void focus_amount();
        if (!code.is_valid) return void (focus_field('[name=card-code-kind]') || focus_field('[name=card-code]'));
        const cards = sold_cards(list.state.value.form), added = {...code.members(), is_made: code.is_empty, amount: 0}, same = cards.find(other => other.code === added.code) ?? added;
        set_sold_cards([...cards.filter(other => other !== same), {...same, amount: same.amount + amount}]);
        code.reset();
        setTyped('');
        focus_scanner();
    };
    return (
        <section class="card padded counter-cards" aria-label={words.cards} onKeyDown={({key, target}) => { if (key === 'Enter' && (target as Element).matches('[type=radio]')) add(); }}>
            {code.field(is_checked)}
            <CounterField name="card-amount" label={`${words.card_amount} (F6)`} value={typed} inputMode="decimal" change={setTyped} done={add}
                problem={is_checked && !amount ? t.bad_price(typed.trim(), price_text(2500)) : undefined} />
            <button type="button" class="button" onClick={add}>{words.sell_card}</button>
        </section>
    );
}
