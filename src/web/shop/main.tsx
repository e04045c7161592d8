import '../common/style.css';
import './shop.css';
import {render} from 'preact';
import {useEffect, useState} from 'preact/hooks';
import {BookPage, Catalogue, list_link} from './books';
import {progress, resume} from './checkout';
import {Notice} from '../common/parts';
import {CartPage, OrderPage, OrdersPage} from './purchases';
import {go, link, route} from '../common/route';
import {name} from '../common/settings';
import {adopt_bare_names, cart, copies, unanswered} from './stored';
import {t} from './texts';

const search_pause_ms = 150;

function Search({words}: {words: string}) {
    const [typed, setTyped] = useState(words);
    useEffect(() => setTyped(now => now.trim() === words ? now : words), [words]);
    useEffect(() => {
        if (typed.trim() === words) return;
        // The first letter leads to a new page; the others change its address.
        const timer = setTimeout(() => go(list_link({q: typed.trim()}), {replace: words !== ''}), search_pause_ms);
        return () => clearTimeout(timer);
    }, [typed]);
    return (
        <form role="search" onSubmit={event => event.preventDefault()}>
            <input class="field" type="search" maxLength={100} aria-label={t.search} placeholder={t.search} value={typed}
                onInput={event => setTyped(event.currentTarget.value)} />
        </form>
    );
}

function Page({query}: {query: URLSearchParams}) {
    const book = query.get('book');
    if (book !== null) return <BookPage key={book} id={book} />;
    if (query.has('cart')) return <CartPage />;
    if (query.has('orders')) return <OrdersPage />;
    if (query.has('order')) return <OrderPage key={query.get('order')!} number={Number(query.get('order'))} />;
    return <Catalogue query={query} />;
}

function Unanswered() {
    const key = unanswered.use();
    return key === '' ? null : (
        <Notice kind="warn">
            <p>{t.unknown} <span class="mono">{key}</span></p>
            <p><button type="button" class="button compact" onClick={() => { unanswered.value = ''; }}>OK</button></p>
        </Notice>
    );
}

function Shop() {
    const query = route.use();
    const count = copies(cart.use().lines);
    const purchase = progress.use();
    const elsewhere = !query.has('cart');
    useEffect(() => { if (purchase.state === 'bought' && !elsewhere) go(link({order: purchase.order}), {replace: true}); }, [purchase]);
    return (
        <>
            <header class="top">
                <a class="name" href={location.pathname}>{name}</a>
                <Search words={query.get('q') ?? ''} />
                <nav aria-label={name}>
                    <a href="?orders" aria-current={query.has('orders') ? 'page' : undefined}>{t.orders}</a>
                    <a href="?cart" aria-current={query.has('cart') ? 'page' : undefined}>{t.cart}{count > 0 && <span class="count number">{count}</span>}</a>
                </nav>
            </header>
            <main>
                <Unanswered />
                {elsewhere && purchase.state === 'sent' && <Notice kind="info">{purchase.attempts > 0 ? t.still_buying : t.buying}</Notice>}
                {elsewhere && (purchase.state === 'refused' || purchase.state === 'repriced') && <Notice kind="bad">{t.refused} <a href="?cart">{t.cart}</a></Notice>}
                {purchase.state === 'bought' && !query.has('order') && elsewhere && (
                    <Notice kind="info">{t.thanks}: <a href={link({order: purchase.order})}>{t.order(purchase.order)}</a></Notice>
                )}
                <Page query={query} />
            </main>
        </>
    );
}

adopt_bare_names();
resume();
render(<Shop />, document.getElementById('page')!);
