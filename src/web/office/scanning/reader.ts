/** The one place that reads a scanner. A scanner acts as a keyboard: it types its code and Enter into whatever has the focus.
 *  The reader detects a scan by its speed, removes its characters from the focused control, and passes the code to the page.
 *
 *  A page marks the field that takes its scans with `data-scanner`. A field with `data-code` takes them while it has the focus.
 *  The field gets the event `scan`. Unless it cancels that, it gets the code as its value, and then a keydown of Enter that submits no form. */
import {signal} from '../../common/signal';
import {is_code} from '../base/gift_cards';
import {parse_isbn, split_scan} from '../base/numbers';
import {t} from '../base/texts';
import {books_with_sku, readings_of, spelled_by_keys} from './codes';

/** Keys less than `pause_ms` apart are a scan if there are `long_code` or more, or `short_code` or more at under `average_ms` each. */
const pause_ms = 90, long_code = 8, average_ms = 40, short_code = 4;
const keys_max = 300;
const refusal_ms = 6000;

/** Says why the latest scan was refused. */
export const refused_scan = signal('');
let refusal_timer = 0;

/** A key press. `restore` undoes its effect on the control that received it. */
interface Stroke { event: KeyboardEvent; restore: () => void }
let strokes: Stroke[] = [], scanned_at = -Infinity;

const is_quick = (earlier: number, later: number) => Math.abs(later - earlier) < pause_ms;
const takes_text = (element: Element | null) => element?.matches('textarea, input:not([type=checkbox], [type=radio], [type=file])') === true;
const page_field = () => document.querySelector('dialog[open]') ? null : document.querySelector<HTMLInputElement>('[data-scanner]:read-write:not([inert] *)');

function set_value(field: HTMLInputElement, value: string) {
    if (field.value === value) return;
    field.value = value;
    for (const type of ['input', 'change']) field.dispatchEvent(new Event(type, {bubbles: true}));
}

function restorer(control: Element | null) {
    if (!takes_text(control) && !(control instanceof HTMLSelectElement)) return () => {};
    const field = control as HTMLInputElement, {value, selectionStart, selectionEnd} = field;
    return () => {
        set_value(field, value);
        if (typeof selectionStart === 'number') field.setSelectionRange(selectionStart, selectionEnd);
    };
}

const by_place = ({key, code, shiftKey}: KeyboardEvent) => code === 'Minus' ? '-' : /^(Digit|Key).$/.test(code) ? (shiftKey ? code : code.toLowerCase()).at(-1) : key;

/** A scanner with a US layout types "ç" for 9 on a French computer. Its code then has no digit, so this reads
 *  the physical keys instead of their characters. */
function text_of(some: Stroke[]) {
    const events = some.map(({event}) => event);
    const is_foreign = !events.some(({key}) => /\d/.test(key)) && events.some(({code, shiftKey}) => code.startsWith('Digit') && !shiftKey);
    return events.map(event => is_foreign ? by_place(event) : event.key).join('');
}

/** Returns the strokes of the scan that `enter` ends, or an empty list if a person typed them. */
function scan_before(enter: KeyboardEvent): Stroke[] {
    const time_of = (at: number) => (strokes[at]?.event ?? enter).timeStamp;
    let first = strokes.length;
    while (first > 0 && is_quick(time_of(first - 1), time_of(first))) --first;
    const quick = strokes.slice(first), code = text_of(quick), {rest, isbn} = split_scan(text_of(strokes));
    // A valid ISBN at the end counts as a scan, even from a slow scanner or right after a typed number.
    // Text areas are exempt, because a person may end a line with an ISBN.
    const is_prose = document.activeElement instanceof HTMLTextAreaElement;
    if (isbn && !is_prose && !parse_isbn(code) && /^[\d.,%]*$/.test(rest.slice(first))) return strokes.slice(rest.length);
    // A remote desktop may deliver typed keys in a burst, so never treat words or amounts as a scan.
    if (takes_text(document.activeElement) && / |^\d+([.,]\d+)+%?$/.test(code)) return [];
    return quick.length >= long_code || (quick.length >= short_code && enter.timeStamp - time_of(first) < quick.length * average_ms) ? quick : [];
}

function refuse(why: string) {
    clearTimeout(refusal_timer);
    refused_scan.value = why;
    refusal_timer = setTimeout(() => { refused_scan.value = ''; }, refusal_ms);
}

/** A short word is rather a name that a remote desktop has delivered in a burst. */
const may_be_card = (code: string) => !parse_isbn(code) && readings_of(code).some(is_code) && /\d|.{12}/.test(code);

/** The scans that wait for their page's script. */
let held: string[] | undefined;

/** Keeps the scans back. Returns a function that ends this, and hands them over if their page is shown. */
export function hold_scans(is_shown: () => boolean) {
    held = [];
    return () => {
        const codes = held ?? [];
        held = undefined;
        if (is_shown()) codes.forEach(hand_over);
    };
}

function hand_over(code: string) {
    if (held) return void held.push(code);
    const field = document.querySelector<HTMLInputElement>('[data-code]:read-write:focus') ?? page_field();
    refuse(field ? '' : t.refused_scan(code));
    if (!field) return;
    if (field.type !== 'search' || !may_be_card(code)) return fill(field, code);
    // A search puts its words into URLs, so it gets only a book's code.
    books_with_sku(code).then(([book]) => book ? field.isConnected && fill(field, book.sku!) : refuse(t.unknown_scan), () => refuse(t.refused));
}

function fill(field: HTMLInputElement, code: string) {
    field.focus();
    if (!field.dispatchEvent(new CustomEvent('scan', {detail: code, cancelable: true}))) return;
    set_value(field, code);
    field.select();
    field.dispatchEvent(new KeyboardEvent('keydown', {key: 'Enter', cancelable: true}));
}

function read_character(event: KeyboardEvent) {
    const control = document.activeElement, last = strokes.at(-1)?.event;
    if (!takes_text(control) && !(control instanceof HTMLSelectElement)) {
        // Typing outside a field goes to the page's scanner field. A space in a code must not press a button.
        const field = event.key === ' ' ? null : page_field();
        field?.focus();
        field?.select();
        if (!field && last && is_quick(last.timeStamp, event.timeStamp)) event.preventDefault();
    }
    strokes = [...strokes.slice(-keys_max), {event, restore: restorer(document.activeElement)}];
}

function read_key(event: KeyboardEvent) {
    if (!event.isTrusted || ['Shift', 'CapsLock', 'AltGraph'].includes(event.key)) return;
    const is_plain = !event.ctrlKey && !event.metaKey && !event.altKey && !event.repeat && !event.isComposing;
    if (is_plain && event.key?.length === 1) return read_character(event);
    const is_enter = is_plain && event.key === 'Enter', scan = is_enter ? scan_before(event) : [];
    const is_second_enter = is_enter && strokes.length === 0 && Math.abs(event.timeStamp - scanned_at) < average_ms; // some scanners send two
    strokes = [];
    if (scan.length === 0 && !is_second_enter) return;
    event.preventDefault();
    event.stopImmediatePropagation();
    if (is_second_enter) return;
    scanned_at = event.timeStamp;
    for (const {restore} of [...scan].reverse()) restore();
    const code = text_of(scan), by_keys = scan.map(stroke => by_place(stroke.event)).join('');
    if (by_keys !== code) spelled_by_keys.set(code, by_keys);
    hand_over(code);
}

/** Starts listening for scans. Returns a function that stops listening. */
export function read_scans() {
    const ended = new AbortController(), options = {capture: true, signal: ended.signal};
    addEventListener('keydown', read_key, options);
    addEventListener('pointerdown', () => { strokes = []; }, options);
    return () => ended.abort();
}
