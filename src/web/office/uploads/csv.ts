/** CSV files for spreadsheets and label programs. The server writes them, so that all cells are escaped by one rule. */
import {save_file} from '../base/parts';
import {persist, staff_request} from '../base/session';
import {today} from '../base/shop';

/** A plain cell is a code, such as a postal code, which a program needs unchanged. */
type Cell = string | number | undefined | {text: string};

/** Marks a cell as text, so that a spreadsheet does not turn 007 into a number or August 1914 into a date. */
export const csv_name = (text: string) => ({text});

/** Saves `file` as a CSV file, with today's date appended to `name`. */
export const save_dated = (name: string, file: Blob) => save_file(file, `${name}-${today()}.csv`);

/** Saves `rows` as a CSV file; the first row names the columns. Retries until the shop answers. */
export function save_csv(name: string, rows: Cell[][]) {
    const body = {rows: rows.map(row => ({cells: row.map((cell = '') => typeof cell === 'object' ? cell : {code: String(cell)})}))};
    void persist(() => staff_request<Blob>('v1/csv-files', {method: 'POST', body, read: response => response.blob()})).then(file => save_dated(name, file));
}
