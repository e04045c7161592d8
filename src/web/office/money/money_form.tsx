/** A form that books one amount, for the pages of tills and gift cards. */
import type {ComponentChildren, JSX} from 'preact';
import {useEffect, useState} from 'preact/hooks';
import {Notice} from '../../common/parts';
import {useAction} from '../base/actions';
import {parse_price, price_text} from '../base/numbers';
import {OrderProblem} from '../base/order_parts';
import {Field} from '../base/parts';
import {t} from '../base/texts';

export interface Money {
    amount?: number;
    field: JSX.Element;
    /** Returns whether the amount is valid. If it is not, the field shows an error. */
    check: () => boolean;
    clear: () => void;
    unreadable: (typed: string) => string;
}

export function useMoney(name: string, label: string, least = 1): Money {
    const [typed, setTyped] = useState(''), [is_checked, setChecked] = useState(false), amount = parse_price(typed), is_valid = amount !== undefined && amount >= least;
    const unreadable = (text: string): string => text.trim() ? t.bad_price(text.trim(), price_text(1250)) : t.required;
    return {
        amount, unreadable, check: () => { setChecked(true); return is_valid; }, clear: () => { setTyped(''); setChecked(false); },
        field: <Field name={name} label={label} inputMode="decimal" value={typed} change={setTyped} problem={is_checked && !is_valid ? unreadable(typed) : undefined} />,
    };
}

/** `send` begins an action on `subject`. After its success the form is cleared, and shows `done`. */
interface FormProps { subject: string; title: string; button: string; money?: Money; send: () => void; clear?: () => void; done?: ComponentChildren; children: ComponentChildren }

export function MoneyForm({subject, title, button, money, send, clear, done, children}: FormProps): JSX.Element {
    const {sent, result} = useAction(subject);
    useEffect(() => {
        if (!result?.answer) return;
        money?.clear();
        clear?.();
    }, [result]);
    return (
        <form class="card padded stack" aria-label={title} onSubmit={event => { event.preventDefault(); if (money?.check() ?? true) send(); }}>
            <h2>{title}</h2>
            {children}
            <div class="buttons"><button class="button main" aria-disabled={Boolean(sent)}>{sent ? t.saving : button}</button></div>
            <OrderProblem problem={result?.problem} />
            {result?.answer && <Notice kind="info">{done ?? t.till.booked}</Notice>}
        </form>
    );
}
