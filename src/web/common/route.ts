/** The address bar: what is shown is in the query, as in /?book=3, so that every page has an address and the browser's
 *  buttons work. */
import {useLayoutEffect} from 'preact/hooks';
import {Answer} from './answer';
import {signal} from './signal';

const parse = () => new URLSearchParams(location.search);

export const route = signal(parse());

export const link = (parameters: Record<string, string | number>) =>
    '?' + new URLSearchParams(Object.entries(parameters).map(([name, value]) => [name, String(value)]));

export function go(address: string, {replace = false} = {}) {
    if (replace) history.replaceState(null, '', address);
    else history.pushState(null, '', address);
    route.value = parse();
}

/** The value that `keep` has stored with the present entry of the browser's history. */
export const kept = <T>(name: string) => (history.state as Record<string, T> | null)?.[name];

export function keep(name: string, value: unknown) {
    try {
        history.replaceState({...history.state, [name]: value}, '');
    } catch { /* browsers limit the size and the rate */ }
}

/** The value of an answer; until it comes, the one that this entry of the history had. After Back or a reload, the page
 *  thus has its former height at once, which the browser needs to scroll to the former place. */
export function useKept<T>(name: string, {value, current}: Answer<T>) {
    useLayoutEffect(() => { if (current) keep(name, value); }, [value, current, route.value]);
    return current ? value : kept<T>(name) ?? value;
}

addEventListener('popstate', () => { route.value = parse(); });

/** Links within the page do not load it again. */
addEventListener('click', event => {
    const anchor = event.target instanceof Element ? event.target.closest('a') : null;
    if (!anchor || anchor.origin !== location.origin || anchor.pathname !== location.pathname || anchor.hash || anchor.target) return;
    if (event.defaultPrevented || event.button !== 0 || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    keep('followed', anchor.search);
    go(anchor.search || anchor.pathname);
    scrollTo(0, 0);
});
