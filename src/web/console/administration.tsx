/** Stock, prices and orders, for an administrator. The token stays in the memory of this page. */
import {useEffect, useRef, useState} from 'preact/hooks';
import {useAnswer} from '../common/answer';
import type {Book, Order} from '../common/api';
import {request} from '../common/request';
import {date, price} from '../common/settings';
import {save, set_form, useForm} from './changes';

const credential = (token: string): Record<string, string> => token ? {Authorization: `Bearer ${token}`} : {};

function BookRow({found, token}: {found: Book; token: string}) {
    const form = useForm(found.id);
    const [book, setBook] = useState(found);
    useEffect(() => { if (form.saved) setBook(form.saved); }, [form.saved]);
    useEffect(() => setBook(found), [found]);

    const field = (name: 'copies' | 'price', placeholder: string, label: string) => (
        <input class="field" name={name} inputMode={name === 'price' ? 'decimal' : 'text'} autocomplete="off" placeholder={placeholder}
            aria-label={`${label}: ${book.title}`} readOnly={form.sent !== undefined} value={form[name]}
            onInput={event => set_form(book.id, {copies: form.copies, price: form.price, [name]: event.currentTarget.value})} />
    );
    return (
        <li>
            <form onSubmit={event => { event.preventDefault(); void save(book.id, credential(token)); }}>
                <span class="title">{book.title}<br /><span class="soft small number">No. {book.id} · {book.topic}</span></span>
                <span class="number"><strong>{book.stock.toLocaleString()}</strong> in stock</span>
                {field('copies', '+ copies', 'Copies to add')}
                <span class="number">{price(book.cost)}</span>
                {field('price', 'New price', 'New price')}
                <button class="button compact" aria-disabled={form.busy}>Save</button>
            </form>
            {form.busy && <p role="status" class="soft">Saving…</p>}
            {form.saved && <p role="status" class="good">Saved.</p>}
            {form.problem && <p role="status" class="bad">{form.problem}</p>}
        </li>
    );
}

function Stock({token}: {token: string}) {
    const [words, setWords] = useState('');
    const query = new URLSearchParams({limit: '8', ...words.trim() && {q: words.trim()}});
    const {value, refused} = useAnswer<{books: Book[]}>(`v1/books?${query}`);
    return (
        <div>
            <h3>Stock and prices</h3>
            <input class="field" type="search" aria-label="Search titles" placeholder="Search titles" maxLength={100} value={words} onInput={event => setWords(event.currentTarget.value)} />
            {refused && <p class="bad">{refused.detail}</p>}
            <ul class="stock">{value?.books.map(book => <BookRow key={book.id} found={book} token={token} />)}</ul>
        </div>
    );
}

function Orders({token}: {token: string}) {
    const [order, setOrder] = useState<Order>();
    const [problem, setProblem] = useState('');
    const asking = useRef<AbortController>(null);
    const find = async (event: SubmitEvent) => {
        event.preventDefault();
        const number = String(new FormData(event.target as HTMLFormElement).get('number')).trim();
        asking.current?.abort(); // its answer could come after this one
        const {signal} = asking.current = new AbortController();
        setOrder(undefined);
        setProblem('');
        await request<Order>(`v1/orders/${encodeURIComponent(number)}`, {headers: credential(token), signal})
            .then(setOrder, (failure: Error) => { if (!signal.aborted) setProblem(failure.message); });
    };
    return (
        <div>
            <h3>Orders</h3>
            <form class="find" onSubmit={find}>
                <input class="field" name="number" inputMode="numeric" autocomplete="off" required placeholder="Number of the order" aria-label="Number of the order" />
                <button class="button">Find</button>
            </form>
            {problem && <p role="alert" class="bad">{problem}</p>}
            {order && (
                <div class="order" role="status">
                    <p><strong>Order {order.order}</strong><br /><span class="soft">{date(order.at)}</span></p>
                    <ul>{order.lines.map(line => <li key={line.item}><span>{line.quantity} × {line.title}</span><span class="number">{price(line.quantity * line.cost)}</span></li>)}</ul>
                    <p class="sum"><span>Total</span><span class="number">{price(order.total)}</span></p>
                </div>
            )}
        </div>
    );
}

export function Administration() {
    const [token, setToken] = useState('');
    return (
        <details class="card administration">
            <summary><h2>Administration</h2><span class="soft">Stock, prices and orders</span></summary>
            <form class="token" onSubmit={event => event.preventDefault()}><label>
                <span>Your token, from the file <code>admin-secret-file</code>. This page forgets it when it is closed. A shop without such a file needs none.</span>
                <input class="field" type="password" autocomplete="off" value={token} onInput={event => setToken(event.currentTarget.value.trim())} />
            </label></form>
            <div class="tools"><Stock token={token} /><Orders token={token} /></div>
        </details>
    );
}
