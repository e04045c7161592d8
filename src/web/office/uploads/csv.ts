/** Files for spreadsheets and label programs. The shop writes them, so that one rule holds for all cells. */
import {save_file} from '../base/parts';
import {persist, staff_request} from '../base/session';
import {today} from '../base/shop';

/** A plain cell is a code, such as a postal code, which a program needs unchanged. */
type Cell = string | number | undefined | {text: string};

/** A spreadsheet shows this cell as text, also if it is 007 or August 1914. */
export const csv_name = (text: string) => ({text});

/** Today's date ends the name of the file. */
export const save_dated = (name: string, file: Blob) => save_file(file, `${name}-${today()}.csv`);

/** The first row names the columns. Asks until the shop answers. */
export function save_csv(name: string, rows: Cell[][]) {
    const body = {rows: rows.map(row => ({cells: row.map((cell = '') => typeof cell === 'object' ? cell : {code: String(cell)})}))};
    void persist(() => staff_request<Blob>('v1/csv-files', {method: 'POST', body, read: response => response.blob()})).then(file => save_dated(name, file));
}
