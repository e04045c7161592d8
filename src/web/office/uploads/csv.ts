/** CSV files for spreadsheets and label programs. The server writes them, so that all cells are escaped by one rule. */
import {save_file} from '../base/parts';
import {persist, staff_request} from '../base/session';
import {today} from '../base/shop';

/** A plain cell is a code, such as a postal code, which a program needs unchanged. */
type Cell = string | number | undefined | {text: string};

const rows_at_once_max = 1000;

/** Marks a cell as text, so that a spreadsheet does not turn 007 into a number or August 1914 into a date. */
export const csv_name = (text: string) => ({text});

/** Saves `file` as a CSV file, with today's date appended to `name`. */
export const save_dated = (name: string, file: Blob) => save_file(file, `${name}-${today()}.csv`);

/** Saves `rows` as a CSV file; the first row names the columns. Retries until the shop answers. */
export function save_csv(name: string, rows: Cell[][]) {
    const all = rows.map(row => ({cells: row.map((cell = '') => typeof cell === 'object' ? cell : {code: String(cell)})}));
    void persist(async () => {
        const parts = ['\uFEFF']; // text() drops the byte order mark of each part
        for (let at = 0; at < all.length; at += rows_at_once_max)
            parts.push(await staff_request<string>('v1/csv-files', {method: 'POST', body: {rows: all.slice(at, at + rows_at_once_max)}, read: response => response.text()}));
        return new Blob(parts, {type: 'text/csv'});
    }).then(file => save_dated(name, file));
}
