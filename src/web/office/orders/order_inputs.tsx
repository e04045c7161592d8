/** Parts of the forms that enter or change an order. */
import {useEffect, useState} from 'preact/hooks';
import {parse_copies} from '../base/numbers';
import {Input} from '../base/order_parts';
import {t} from '../base/texts';

/** Problems show after the first attempt to send. Each attempt that fails moves the focus to the first of them. */
export function useChecked(is_valid: boolean, send: () => void) {
    const [failures, setFailures] = useState(0);
    useEffect(() => { if (failures > 0) document.querySelector<HTMLElement>('.action [aria-invalid=true]')?.focus(); }, [failures]);
    return {checked: failures > 0, submit: () => is_valid ? send() : setFailures(failures + 1)};
}

export interface TickProps { value: boolean; change: (value: boolean) => void; locked: boolean }

export function Tick({name, label, hint, value, change, locked}: TickProps & {name: string; label: string; hint?: string}) {
    return (
        <label class="option">
            <input type="checkbox" name={name} checked={value} disabled={locked} onChange={event => change(event.currentTarget.checked)} />
            <span>{label}<span class="soft small"> {hint}</span></span>
        </label>
    );
}

/** Undefined unless the text is a number of copies up to `most`. */
export function copies_within(most: number, typed = '0') {
    const count = parse_copies(typed.trim() || '0');
    return count !== undefined && count <= most ? count : undefined;
}

export function CopiesLine({id, title, hint, most, typed = '0', change, locked}: Input & {id: number; title: string; hint: string; most: number; typed?: string}) {
    const count = copies_within(most, typed);
    return (
        <li>
            <div><p><bdi>{title}</bdi></p><p class={count === undefined ? 'small invalid' : 'small soft'}>{hint}</p></div>
            <div class="copies" role="group" aria-label={`${t.how_many}: ${title}`}>
                <button type="button" aria-label={t.fewer} disabled={locked || count === 0} onClick={() => change(String((count ?? 1) - 1))}>−</button>
                <input class="number" name={`copies-${id}`} inputMode="numeric" autocomplete="off" aria-label={t.how_many} aria-invalid={count === undefined}
                    readOnly={locked} value={typed} onFocus={event => event.currentTarget.select()} onInput={event => change(event.currentTarget.value)} />
                <button type="button" aria-label={t.another} disabled={locked || count === most} onClick={() => change(String((count ?? 0) + 1))}>+</button>
            </div>
        </li>
    );
}
