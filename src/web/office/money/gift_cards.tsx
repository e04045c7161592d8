/** All gift cards, one card with its movements, and the paper with a new card's barcode. */
import type {JSX} from 'preact';
import {useEffect, useState} from 'preact/hooks';
import type {GiftCard, GiftCardHistory} from '../../common/api';
import {Notice} from '../../common/parts';
import {Options, pause} from '../../common/request';
import {link} from '../../common/route';
import {price} from '../../common/settings';
import {Papers, read_page} from '../orders/papers';
import {act, forget_result, useAction} from '../base/actions';
import {PrintCards, balance_text, card_name, find_card, is_code, made_code, plain_code, useCardCode} from '../base/gift_cards';
import {Choice, OrderProblem, Trouble, method_label, useFresh} from '../base/order_parts';
import {Field, More, PageHead, Paged, Switch} from '../base/parts';
import {ask} from '../base/questions';
import {staff_request} from '../base/session';
import {Shop, time_text} from '../base/shop';
import {t} from '../base/texts';
import {readings_of} from '../scanning/codes';
import {MoneyForm, useMoney} from './money_form';
import {Figure, report_ms} from './reports';

const words = t.cards;
const page_cards = 50;
/** A scanner types faster, so the first characters of its code enter no URL. */
const typing_pause_ms = 300;

interface CardList { gift_cards: GiftCard[]; outstanding: number; next: number | null }

function Made({subject}: {subject: string}): JSX.Element | null {
    const card = useAction(subject).result?.answer as GiftCard | undefined;
    return card ? <><p>{balance_text(card)}</p><div class="buttons"><PrintCards cards={[card]} /></div></> : null;
}

function Issue(): JSX.Element {
    const money = useMoney('amount', t.counter.card_amount), code = useCardCode('new'), [opening, setOpening] = useState(false), subject = 'new card';
    useEffect(() => () => forget_result(subject), []);
    const send = (): void => { if (code.is_valid) act(subject, {name: subject, method: 'POST', path: 'v1/gift-cards', body: {...code.members(), amount: money.amount, opening}, expected: 'card'}); };
    return (
        <MoneyForm subject={subject} title={words.issue} button={t.save} money={money} send={send} clear={code.reset} done={<Made subject={subject} />}>
            {code.field(true)}
            {money.field}
            <Switch name="opening" label={words.opening} hint={words.opening_hint} checked={opening} change={setOpening} />
        </MoneyForm>
    );
}

async function read_cards(sought: string, pages: number, options: Options): Promise<CardList> {
    const all: CardList = {gift_cards: [], outstanding: 0, next: 0}, last4 = plain_code(sought).length === 4 ? `&last4=${encodeURIComponent(plain_code(sought))}` : '';
    if (sought) await pause(typing_pause_ms);
    options.signal?.throwIfAborted();
    for (let page = 0; page < pages && all.next !== null; ++page) {
        const answer = await staff_request<CardList>(`v1/gift-cards?limit=${page_cards}&after=${all.next}${last4}`, options);
        Object.assign(all, answer, {gift_cards: [...all.gift_cards, ...answer.gift_cards]});
    }
    return sought && !last4 ? {...all, next: null, gift_cards: [await find_card(sought, options) ?? []].flat()} : all;
}

/** After a restore, the shop holds its cards until somebody has compared them with the papers. */
function HeldCards({is_owner}: {is_owner: boolean}): JSX.Element {
    const subject = 'card release', {sent, result} = useAction(subject);
    const release = async (): Promise<void> => {
        if (await ask([words.ask_release])) act(subject, {name: subject, method: 'POST', path: 'v1/gift-card-releases', body: {}, expected: null});
    };
    return (
        <Notice kind="warn">
            <p>{words.about_held}</p>
            {is_owner && <button type="button" class="button" aria-disabled={Boolean(sent)} onClick={release}>{sent ? t.saving : words.release}</button>}
            <OrderProblem problem={result?.problem} />
        </Notice>
    );
}

const HeldPill = ({held}: Pick<GiftCard, 'held'>): JSX.Element | null => held ? <span class="pill warn">{words.held}</span> : null;

export function CardsPage({is_owner}: {is_owner: boolean}): JSX.Element {
    const [typed, setTyped] = useState(''), [pages, setPages] = useState(1), sought = plain_code(typed).length === 4 || readings_of(typed).some(is_code) ? typed : '';
    const [scans, setScans] = useState(0); // only the end of a scan tells its physical keys
    const found = useFresh(`cards ${sought} ${pages} ${scans}`, options => read_cards(sought, pages, options)), cards = found.refused ? undefined : found.value;
    return (
        <>
            <PageHead title={t.counter.cards} hint={words.hint} />
            <div class="till">
                <div class="stack">
                    <div class="card padded"><Field name="find" data-scanner label={words.find} value={typed} change={setTyped} onscan={() => setScans(scans + 1)} /></div>
                    <Trouble {...found} />
                    {cards?.gift_cards.some(one => one.held) && <HeldCards is_owner={is_owner} />}
                    {cards && <ul class="counts sums"><Figure label={words.outstanding} text={price(cards.outstanding)} /></ul>}
                    {cards && (cards.gift_cards.length === 0 ? <p class="card empty">{words.none}</p> : (
                        <section class="card rows cards">
                            <table>
                                <thead><tr><th>{t.money_methods.gift_card}</th><th class="amount">{words.number}</th><th class="amount">{words.balance}</th></tr></thead>
                                <tbody>
                                    {cards.gift_cards.map(one => <tr key={one.card}><td><a href={link({cards: one.card})}>{card_name(one)}</a> <HeldPill {...one} /></td><td class="amount">{one.card}</td><td class="amount">{price(one.balance)}</td></tr>)}
                                </tbody>
                            </table>
                            <More shown={cards.next !== null} more={() => setPages(pages + 1)} />
                        </section>
                    ))}
                </div>
                {is_owner && <Issue />}
            </div>
        </>
    );
}

/** The form for a pay-out or a correction. `ways` lists the pay-out's methods or the correction's directions. */
function BalanceForm({card, title, ways}: {card: number; title: string; ways: Record<string, string>}): JSX.Element {
    const corrects = 'raise' in ways, subject = `card ${card} ${corrects ? 'correction' : 'pay-out'}`, money = useMoney('amount', t.orders.bill.amount);
    const [way, setWay] = useState('cash' in ways ? 'cash' : Object.keys(ways)[0]!), [reason, setReason] = useState('');
    useEffect(() => () => forget_result(subject), []);
    const body = {amount: (way === 'raise' ? 1 : -1) * (money.amount ?? 0), reason, ...!corrects && {method: way}};
    return (
        <MoneyForm subject={subject} title={title} button={title} money={money} clear={() => setReason('')}
            send={() => act(subject, {name: subject, method: 'POST', path: `v1/gift-cards/${card}/movements`, body, expected: 'card'})}>
            <Choice name={corrects ? 'direction' : 'method'} label={title} options={ways} value={way} change={setWay} locked={false} />
            {money.field}
            <Field name="reason" label={t.till.reason} hint={t.till.reason_hint} value={reason} change={setReason} />
        </MoneyForm>
    );
}

function Replacement({card}: {card: number}): JSX.Element {
    const code = useCardCode('new'), subject = `card ${card} replacement`;
    useEffect(() => () => forget_result(subject), []);
    const send = (): void => {
        if (code.is_valid && confirm(words.replace_hint)) act(subject, {name: subject, method: 'POST', path: `v1/gift-cards/${card}/replacement`, body: code.members(), expected: 'card'});
    };
    return <MoneyForm subject={subject} title={words.replace} button={words.replace} send={send} clear={code.reset} done={<Made subject={subject} />}>{code.field(true)}</MoneyForm>;
}

async function read_history(card: number, options: Options): Promise<GiftCardHistory> {
    const read = (after: number): Promise<GiftCardHistory> => staff_request(`v1/gift-cards/${card}?after=${after}`, {...options, timeout_ms: report_ms});
    let all = await read(0);
    while (all.next !== null) {
        const page = await read(all.next);
        all = {...page, movements: [...all.movements, ...page.movements]};
    }
    return all;
}

function movement_text({type, amount}: GiftCardHistory['movements'][number]): string {
    const named = (words.types as Record<string, string | undefined>)[type === 'order.placed' ? 'sold' : type === 'order.paid' || type === 'reservation.created' ? 'paid' : type.replace('gift_card.', '')];
    return named ?? (amount > 0 ? words.types.back : words.types.taken);
}

export function CardPage({card, shop, is_owner}: {card: number; shop: Shop; is_owner: boolean}): JSX.Element {
    const found = useFresh(`card ${card}`, options => read_history(card, options)), {value} = found;
    const methods = Object.fromEntries((shop.checkout?.staff_payments ?? ['cash', 'card', 'bank']).map(method => [method, method_label(method)]));
    const draw = (page: GiftCardHistory['movements']): JSX.Element[] => page.map(one => (
        <tr key={one.entry}>
            <td>
                {movement_text(one)} {one.order && <a href={link({order: one.order})}>{t.orders.order(one.order)}</a>}
                <p class="soft small"><bdi>{[time_text(one.at), one.by, one.type.startsWith('gift_card.') && one.reason].filter(Boolean).join(' · ')}</bdi></p>
            </td>
            <td class="amount">{price(one.amount)}</td>
            <td class="amount">{price(one.balance)}</td>
        </tr>
    ));
    return (
        <>
            <PageHead title={value ? card_name(value) : t.money_methods.gift_card}>
                {value && <a class="button" href={link({cards: card, print: value.last4})}>{t.papers.print}</a>}
                <a class="button" href="?cards">{t.counter.cards}</a>
            </PageHead>
            <Trouble {...found} />
            {value && (
                <div class="till">
                    <div class="stack">
                        <ul class="counts sums"><Figure label={words.balance} text={price(value.balance)} /></ul>
                        <Paged title={`${words.number} ${card}`} kind="card-movements" all={[...value.movements].reverse()} heads={[words.what, t.orders.bill.amount, words.balance]} draw={draw} />
                    </div>
                    <div class="stack">
                        <BalanceForm card={card} title={words.pay_out} ways={methods} />
                        {is_owner && <><Replacement card={card} /><BalanceForm card={card} title={words.correct} ways={{raise: words.raise, lower: words.lower}} /></>}
                    </div>
                </div>
            )}
        </>
    );
}

/** Returns HTML for `code`: a Code 128 barcode with its quiet zones, and the text in groups of four. */
// A module is 0.25 mm wide: two dots of a receipt printer.
async function barcode_of(code: string): Promise<string> {
    const drawn: {encodings?: {data: string}[]} = {}, quiet = 10;
    (await import('jsbarcode')).default(drawn, code, {format: 'CODE128'});
    const modules = drawn.encodings!.map(({data}) => data).join(''), bars = [...modules.matchAll(/1+/g)].map(({0: {length}, index}) => `M${quiet + index} 0h${length}v1h-${length}z`);
    return `<svg width="${(modules.length + 2 * quiet) / 4}mm" viewBox="0 0 ${modules.length + 2 * quiet} 1" preserveAspectRatio="none" aria-hidden="true"><path d="${bars.join('')}"/></svg>${code.replace(/.{4}(?=.)/g, '$&-')}`;
}

/** The printable page of a gift card. It has the code only in the tab that generated the code. */
export function CardPaper({card, last4, back}: {card: number; last4: string; back: string | null}): JSX.Element {
    const read = async (options: Options): Promise<{page: string; first?: JSX.Element}> => {
        const page = await read_page(`v1/gift-cards/${card}/paper`, options), code = made_code(last4);
        if (!code) return {page, first: <div class="paper-tools"><Notice kind="info">{words.no_code}</Notice></div>};
        return {page: page.replace(`<div class="code">…${last4}<`, `<div class="code">${await barcode_of(code)}<`)};
    };
    return <Papers title={card_name({last4})} back={back === null ? link({cards: card}) : `?${back}`} read={read} />;
}
