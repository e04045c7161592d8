/** The discount codes as the owner types them. */
import type {Settings} from '../../common/api';
import {tidy} from '../../common/customer';
import {parse_discount} from '../counter/counter_paying';
import {parse_price, price_text} from '../base/numbers';
import {t} from '../base/texts';

type Code = NonNullable<Settings['codes']>[number];
export type CodeText = 'code' | 'discount' | 'from' | 'until' | 'minimum' | 'topics';
/** The form fields of one discount code. `topics` has one topic on each line. */
export type CodeRow = Record<CodeText, string> & {except_tax_classes: string[]};

export function code_row({code, percent, amount, from = '', until = '', minimum, topics = [], except_tax_classes = []}: Code): CodeRow {
    return {code, discount: percent ? `${percent}%` : amount ? price_text(amount) : '', from, until, minimum: minimum ? price_text(minimum) : '', topics: topics.join('\n'), except_tax_classes};
}

/** Converts the form's rows to discount codes. Adds a message to `mistakes` for each missing or unreadable field. */
export function codes_of(rows: CodeRow[], mistakes: Record<string, string>): Code[] {
    return rows.map(({code, from, until, except_tax_classes, ...row}, index) => {
        const {discount, problem} = parse_discount(row.discount), minimum = row.minimum.trim() ? parse_price(row.minimum) : 0;
        if (!tidy(code)) mistakes[`codes.${index}.code`] = t.settings.errors.required;
        if (!discount) mistakes[`codes.${index}.percent`] = problem ?? t.settings.errors.required;
        if (minimum === undefined) mistakes[`codes.${index}.minimum`] = t.settings.bad_amount(price_text(2000));
        return {code: tidy(code), ...discount, from, until, minimum: minimum ?? 0, topics: row.topics.split('\n').map(tidy).filter(Boolean), except_tax_classes};
    });
}
