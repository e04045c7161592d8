/** Shared parts of the owner's reports: dates, paging, figures and downloads. */
import {JSX} from 'preact';
import {useState} from 'preact/hooks';
import {Options} from '../../common/request';
import {set_filter} from '../base/filters';
import {save_file} from '../base/parts';
import {staff_request} from '../base/session';
import {today} from '../base/shop';
import {t} from '../base/texts';

/** A little more than the shop allows itself. */
export const report_ms = 65_000;
const limit_max = 1000;

/** The UTC date of a time in milliseconds, as 2026-12-31. */
export const day_at = (ms: number): string => new Date(ms).toISOString().slice(0, 10);
export const is_day = (text: string): boolean => /^[2-9]\d{3}-\d\d-\d\d$/.test(text) && !isNaN(Date.parse(text)) && day_at(Date.parse(text)) === text;

/** The first day of the month that is `months` months before `day`. */
export const month_ago = (day: string, months: number): string => day_at(Date.UTC(Number(day.slice(0, 4)), Number(day.slice(5, 7)) - 1 - months));

/** Reads the first `wanted` rows of a report, page by page. `path` must already have a query string. */
export async function read_report<T extends {rows: object[]; next: string | null}>(path: string, wanted: number, options: Options): Promise<T> {
    const rows: object[] = [];
    for (let after = ''; ;) {
        const page = await staff_request<T>(`${path}&limit=${Math.min(wanted - rows.length, limit_max)}${after}`, {...options, timeout_ms: report_ms});
        rows.push(...page.rows);
        if (!page.next || rows.length >= wanted) return {...page, rows};
        after = `&after=${encodeURIComponent(page.next)}`;
    }
}

/** A link cannot carry the token, so the page fetches the file and hands it to the browser. */
async function download(path: string, name: string): Promise<void> {
    const file = await staff_request<Blob>(`${path}&format=csv`, {timeout_ms: report_ms, read: response => response.blob()});
    if (!file.type.startsWith('text/csv')) throw new Error('This answer is not from the shop.');
    save_file(file, `${name}.csv`);
}

/** A button that downloads a report. `path` must already have a query string. */
export function Download({path, name, label = t.worth.download}: {path: string | null; name: string; label?: string}): JSX.Element {
    const [state, setState] = useState<'asking' | 'failed'>();
    const save = (): void => {
        if (state === 'asking') return;
        setState('asking');
        download(path!, name).then(() => setState(undefined), () => setState('failed'));
    };
    return (
        <>
            <button type="button" class="button" disabled={!path} aria-disabled={state === 'asking'} onClick={save}>{label}</button>
            {state === 'failed' && <p class="notice bad" role="alert">{t.takings.download_failed}</p>}
        </>
    );
}

export const Figure = ({label, text}: {label: string; text: string}): JSX.Element => <li class="card"><p class="soft small">{label}</p><p class="figure number">{text}</p></li>;

/** A date field that sets the URL parameter `name` once the typed date is complete. */
export function DayFilter({name, label, value}: {name: string; label: string; value: string}): JSX.Element {
    const [typed, setTyped] = useState<string>();
    const change = (day: string): void => {
        setTyped(day);
        if (is_day(day)) set_filter({[name]: day});
    };
    return (
        <div class="labelled">
            <label for={name}>{label}</label>
            <input id={name} name={name} class="field" type="date" max={today()} value={typed ?? value} onInput={event => change(event.currentTarget.value)} onBlur={() => setTyped(undefined)} />
        </div>
    );
}
