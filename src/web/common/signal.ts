/** Values that components draw again when they change. */
import {options} from 'preact';
import {useEffect, useState} from 'preact/hooks';

// Effects run before the next key or click, not after the next frame. A late one could reset a form that is in use.
options.requestAnimationFrame = effects => queueMicrotask(effects);

export interface Signal<T> {
    value: T;
    /** The value, for a component. */
    use(): T;
}

export function signal<T>(initial: T): Signal<T> {
    const watchers = new Set<() => void>();
    let current = initial;
    return {
        get value() { return current; },
        set value(next) {
            current = next;
            watchers.forEach(watcher => watcher());
        },
        use() {
            const [, redraw] = useState({});
            const drawn = current;
            useEffect(() => {
                const watcher = () => redraw({});
                watchers.add(watcher);
                if (current !== drawn) watcher(); // changed in between
                return () => { watchers.delete(watcher); };
            }, []);
            return drawn;
        },
    };
}

type Area = 'localStorage' | 'sessionStorage';

/** The JSON under this name; undefined if there is none, or if the browser allows no storage. */
export function read_storage(name: string, area: Area = 'localStorage'): unknown {
    try {
        return JSON.parse(window[area].getItem(name) ?? '');
    } catch {
        return undefined;
    }
}

/** The path under which this page is served, with a slash at its end. */
export const prefix = new URL('.', location.href).pathname;
/** Other programs and other shops may share the origin, and thus its localStorage. */
export const storage_name = (name: string) => `bookstored:${prefix}${name}`;

/** A value in localStorage, the same in all tabs of the browser, or in the sessionStorage of this tab. In memory only where
 *  the browser allows no storage. A stored value that is not `valid` counts as `initial`. */
export function stored<T>(short_name: string, initial: T, valid: (value: unknown) => value is T, area: Area = 'localStorage'): Signal<T> {
    const name = storage_name(short_name);
    const read = () => {
        const value = read_storage(name, area);
        return valid(value) ? value : initial;
    };
    const state = signal(read());
    addEventListener('storage', event => { if (event.key === name || event.key === null) state.value = read(); });
    // A page in the browser's back-forward cache gets no events.
    addEventListener('pageshow', event => { if (event.persisted && read_storage(name, area) !== undefined) state.value = read(); });
    return {
        get value() { return state.value; },
        set value(next) {
            try {
                window[area].setItem(name, JSON.stringify(next));
            } catch { /* full or forbidden */ }
            state.value = next;
        },
        use: state.use,
    };
}
