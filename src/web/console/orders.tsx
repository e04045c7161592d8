/** Looks up an order for an administrator. The token stays in the memory of this page. */
import {useRef, useState} from 'preact/hooks';
import type {Order} from '../common/api';
import {request} from '../common/request';
import {date, price} from '../common/settings';

const credential = (token: string): Record<string, string> => token ? {Authorization: `Bearer ${token}`} : {};

function Lookup({token}: {token: string}) {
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
        <div class="lookup">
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

export function Orders() {
    const [token, setToken] = useState('');
    return (
        <details class="card administration">
            <summary><h2>Orders</h2><span class="soft">Look one up by its number</span></summary>
            <form class="token" onSubmit={event => event.preventDefault()}><label>
                <span>Your token, from the file <code>admin-secret-file</code>. This page forgets it when it is closed. A shop without such a file needs none.</span>
                <input class="field" type="password" autocomplete="off" value={token} onInput={event => setToken(event.currentTarget.value.trim())} />
            </label></form>
            <Lookup token={token} />
        </details>
    );
}
