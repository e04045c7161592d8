/** Files for spreadsheets and label programs. */
import {save_file} from '../shared/parts';
import {today} from '../shared/shop';

type Cell = string | number | undefined;

/** A spreadsheet would run a cell that begins like a formula, and some begin a new cell after a semicolon or a tab.
 *  A telephone number can run nothing, and a label program needs it unchanged. */
function csv_cell(value: Cell = '', column: Cell) {
    const text = String(value), is_phone = column === 'phone' && /^\+\d[\d ()./-]*$/.test(text);
    return `"${(is_phone ? text : text.replace(/(^|[;\t\r\n])(?=[\s"]*[=+\-@＝＋－＠])/g, "$1'")).replaceAll('"', '""')}"`;
}

/** A name such as 007 or 1-2 would become a number or a date. */
export const csv_name = (name: string) => /^\P{L}+$/u.test(name) ? `'${name}` : name;

/** The first row names the columns. Today's date ends the name of the file. */
export function save_csv(name: string, rows: Cell[][]) {
    save_file(new Blob(['\ufeff', ...rows.map(row => `${row.map((cell, at) => csv_cell(cell, rows[0]![at])).join()}\r\n`)], {type: 'text/csv'}), `${name}-${today()}.csv`);
}
