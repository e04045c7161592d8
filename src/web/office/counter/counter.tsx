/** The counter: the lines of a sale, and the questions about them. */
import {useEffect, useState} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Book, CheckoutChoices, Order, Settings} from '../../common/api';
import {is_collected} from '../../common/order';
import {Notice} from '../../common/parts';
import {go, link} from '../../common/route';
import {price} from '../../common/settings';
import {CardForm, ScannedCard, SoldCards, useSoldCode} from './counter_cards';
import {CounterField, GiveBack, ParkedSale, ParkButton, Paying, PricedSale, Receipt, TermFields, focus_field, list, parse_discount, sale_terms, set_form, sold_cards} from './counter_paying';
import {GoodsButtons, NewGoods, useButtons} from './goods';
import {count_text, parse_order_number, parse_price, price_text} from '../base/numbers';
import {Trouble, sum, useFresh} from '../base/order_parts';
import {PageHead, focus_scanner} from '../base/parts';
import {ClearButton, ScannedBooks} from '../scanning/scanning';
import {Line, book_of, is_mistyped} from '../scanning/scans';
import {staff_request, till} from '../base/session';
import {Shop} from '../base/shop';
import {Shortage, Unlisted, holders_max, is_refused} from './shortage';
import {t} from '../base/texts';
import {held_copies, read_open_orders} from '../base/waiting';

const words = t.counter;

/** An untracked item without a price, such as the button "Card", needs a typed one. */
function sale_line(line: Line, book: Book) {
    const typed = line.price?.trim(), cost = typed ? parse_price(typed) : book.untracked && book.cost === 0 ? undefined : book.cost;
    const {discount, problem} = parse_discount(line.discount, (cost ?? Infinity) * line.copies);
    return {
        sent: {item: book.id, quantity: line.copies, cost: typed ? cost : undefined, discount},
        price_problem: cost !== undefined ? undefined : typed ? t.bad_price(typed, price_text(1250)) : words.type_price, discount_problem: problem,
    };
}

function LinePrices({line, book}: {line: Line; book: Book}) {
    const {sent, price_problem, discount_problem} = sale_line(line, book);
    return (
        <div class="line-price">
            <p><strong>{price(sent.cost ?? book.cost)}</strong> {!book.untracked && <span class="soft small">· {t.fields.stock}: {count_text(book.stock)}</span>}</p>
            <CounterField name="price" label={words.own_price} value={line.price ?? ''} inputMode="decimal" problem={price_problem} change={text => list.edit(line.id, {price: text || undefined})} />
            <CounterField name="line-discount" label={words.discount} value={line.discount ?? ''} problem={discount_problem} change={text => list.edit(line.id, {discount: text || undefined})} />
        </div>
    );
}

/** The answer holds for all copies of the book in this sale. */
function PutAsideQuestion({line, book, orders}: {line: Line; book: Book; orders: Order[]}) {
    return (
        <Notice kind="warn">
            <p><strong>{words.is_it_theirs}</strong></p>
            <div class="buttons">
                <button type="button" class="button" data-question onClick={() => { set_form(`other-${book.id}`, 'yes'); focus_scanner(); }}>{words.other_customer}</button>
                {orders.slice(0, holders_max).map(holder => (
                    <a key={holder.order} class="button" href={link({order: holder.order})} onClick={() => list.lower(line, held_copies([holder], book))}>
                        {[t.orders.order(holder.order), holder.customer?.name, (holder.balance ?? 0) > 0 ? t.orders.pills.unpaid : t.orders.pills.paid].filter(Boolean).join(' · ')}
                    </a>
                ))}
            </div>
            {orders.length > holders_max && <p><a href={link({orders: '', q: book.isbn ?? book.title})}>{words.more_holders}</a></p>}
        </Notice>
    );
}

function ReturnField() {
    const [typed, setTyped] = useState(''), [is_checked, setChecked] = useState(false), order = parse_order_number(typed);
    const open = () => order ? go(link({order, action: 'return'})) : setChecked(true);
    return (
        <section class="card padded counter-return">
            <CounterField name="receipt" label={words.receipt_number} value={typed} inputMode="numeric" change={setTyped} done={open} problem={is_checked && !order ? words.bad_receipt : undefined} />
            <button type="button" class="button" onClick={open}>{t.orders.actions.return}</button>
        </section>
    );
}

/** Enter in the scanner's empty field leads to whatever the sale needs next. */
function follow_key(event: KeyboardEvent) {
    const {key, target} = event, is_idle = key === 'Enter' && target instanceof HTMLInputElement && target.matches('[data-scanner]') && target.value === '';
    const selectors = is_idle ? ['.new-goods:not(.titled) input, .new-goods.titled [name=cost]', '.scanned [data-question], .counter [aria-invalid=true]', '[name=received]']
        : key === 'F2' ? ['.scanned [name=price]'] : key === 'F4' ? ['[name=discount]'] : key === 'F6' ? ['[name=card-amount]'] : [];
    if (!selectors.some(focus_field)) return;
    event.preventDefault();
    event.stopPropagation();
}

type Terms = Pick<CheckoutChoices, 'staff_payments' | 'tax_classes' | 'discounts'>;

function Counter({shop, terms: {staff_payments, tax_classes = [], discounts}, buttons}: {shop: Shop; terms: Terms; buttons: Book[]}) {
    const {lines: scanned, form = {}} = list.state.use(), is_empty = scanned.length === 0, card_code = useSoldCode();
    const known = scanned.filter(book_of).reverse().map(line => ({line, book: book_of(line)!, ...sale_line(line, book_of(line)!)}));
    const copies_of = ({id}: Book) => sum(known.map(({line, book}) => book.id === id ? line.copies : 0));
    const {discount, problem: bad_discount} = parse_discount(form['discount']);
    const is_typed = !bad_discount && known.every(one => !one.price_problem && !one.discount_problem), cards = sold_cards(form), has_items = known.length + cards.length > 0;
    const sale = {lines: known.map(one => one.sent), discount, ...known.length > 0 && sale_terms(form), ...cards.length > 0 && {gift_cards: cards.map(card => ({...card, is_made: undefined}))}};
    const priced = useFresh(is_typed && has_items ? JSON.stringify([sale, known.map(({book}) => book.version)]) : null,
        options => staff_request<PricedSale>('v1/sales?dry_run=true', {...options, method: 'POST', body: sale}));
    useEffect(() => { // the answer contradicts the list
        if (priced.refused || priced.value?.lines.some(line => known.some(({book}) => book.id === line.item && book.cost !== (line.list_cost ?? line.cost)))) void list.renew();
    }, [priced.refused, priced.value]);
    const open = useFresh(is_empty ? null : `open orders ${scanned.at(-1)!.id}`, read_open_orders);
    useEffect(() => {
        addEventListener('keydown', follow_key, true);
        return () => removeEventListener('keydown', follow_key, true);
    }, []);

    const is_short = (book: Book) => !priced.current && is_refused(book, copies_of(book));
    const holders = (book: Book) => form[`other-${book.id}`] || !open.current ? [] : open.value!.orders.filter(order => is_collected(order, shop) && held_copies([order], book) > 0);
    const has_question = scanned.some(line => line.books && !book_of(line)) || known.some(({book}) => is_short(book) || holders(book).length > 0);
    const is_ready = priced.current && !has_question && known.length === scanned.length && !scanned.some(is_mistyped) && (is_empty || open.current || open.trouble || Boolean(open.refused));
    const question = (line: Line, book: Book) => {
        if (is_short(book)) return book.listed === false ? <Unlisted list={list} book={book} /> : <Shortage list={list} line={line} book={book} copies={copies_of(book)} />;
        return holders(book).length > 0 && <PutAsideQuestion line={line} book={book} orders={holders(book)} />;
    };
    const details = (line: Line, book: Book) => <><LinePrices line={line} book={book} />{line === scanned.find(one => book_of(one)?.id === book.id) && question(line, book)}</>;
    return (
        <div class="columns counter">
            <div class="stack">
                <ScannedBooks list={list} details={details} adding={line => <NewGoods line={line} classes={tax_classes} />}><ScannedCard code={card_code} /></ScannedBooks>
                <SoldCards />
                {has_items && is_typed && !known.some(({book}) => is_short(book)) && <Trouble {...priced} />}
                <Receipt has_next={!is_empty || has_items} is_priced={priced.current} />
                <GiveBack />
                <ParkedSale />
                {(!is_empty || Object.keys(form).length > 0) && <div class="buttons"><ParkButton /><ClearButton list={list} /></div>}
                <GoodsButtons buttons={buttons} classes={tax_classes} />
                <TermFields form={form} takes_codes={discounts} />
                <CardForm code={card_code} />
                <ReturnField />
            </div>
            <Paying sale={sale} scanned={scanned} priced={has_items && is_typed ? priced.value : undefined} is_ready={is_ready} has_question={has_question} offered={staff_payments} />
        </div>
    );
}

export function CounterPage({shop}: {shop: Shop}) {
    const buttons = useButtons(), settings = useAnswer<Settings>(shop.checkout ? null : 'v1/settings', staff_request).value; // of a shop that takes no orders
    const terms = shop.checkout ?? {staff_payments: settings?.staff_payments, discounts: Boolean(settings?.codes?.length), tax_classes: [...new Set(settings?.taxes.map(tax => tax.class))]};
    return (
        <>
            <PageHead title={words.title} hint={words.hint}>
                <a class="button" href="?till">{words.till_menu} · {till.use()}</a>
                {shop.checkout && <a class="button" href="?order=new">{t.orders.entering.title}</a>}
            </PageHead>
            <Counter shop={shop} terms={terms} buttons={buttons} />
        </>
    );
}
