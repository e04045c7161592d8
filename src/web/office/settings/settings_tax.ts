/** The tax rates as the form shows them. A stored line without a place covers the counter and all parcels that no other line
 *  does. Where these two may differ, the form asks for each. */
import type {Tax} from '../../common/api';
import {tidy} from '../../common/customer';
import {currency} from '../../common/settings';

/** `regions` and `postal_codes` are lists with commas. A row with a `place` has no field for countries. */
export interface TaxRow {
    class: string;
    rate: string;
    countries: string[];
    place?: 'shop' | 'state' | 'elsewhere';
    regions?: string;
    postal_codes?: string;
    note?: string;
    untaxed_shipping?: boolean;
}

/** The shop's country, if its currency tells of a tax that depends on the state. */
export const country_with_states = ({USD: 'US', CAD: 'CA'} as Record<string, string | undefined>)[currency];

export function tax_row({countries: places = [], postal_codes = [], shipping, note = '', ...tax}: Tax): TaxRow {
    const regions = places.filter(code => code.includes('-')), countries = places.filter(code => !regions.includes(code));
    const place = places.length === 0 ? 'shop' : countries.length === 0 ? 'state' : places.join() === '*' && postal_codes.length === 0 ? 'elsewhere' : undefined;
    return {...tax, countries, place, regions: regions.join(', '), postal_codes: postal_codes.join(', '), note, untaxed_shipping: shipping === false};
}

/** Leaves out the members that have their default. */
export function tax_of({regions = '', postal_codes = '', note = '', untaxed_shipping, ...row}: TaxRow): Tax {
    const listed = (text: string) => text.toUpperCase().split(/[,;]/).map(tidy).filter(Boolean), codes = listed(postal_codes);
    // Alone, MA would be Morocco.
    const states = listed(regions).map(code => code.includes('-') ? code : `${country_with_states ?? ''}-${code}`);
    return {
        class: tidy(row.class), rate: row.rate.replace(',', '.').replace('%', '').trim(), countries: [...row.countries, ...states],
        ...codes.length > 0 && {postal_codes: codes}, ...untaxed_shipping && {shipping: false}, ...tidy(note) && {note: tidy(note)},
    };
}

const blank_row = (tax_class: string, place: TaxRow['place']): TaxRow => ({class: tax_class, rate: '', countries: place === 'elsewhere' ? ['*'] : [], place});

/** The questions for a shop that adds tax, and has no rate yet. */
export const first_rows = (): TaxRow[] => (['shop', 'state', 'elsewhere'] as const).filter(place => place !== 'state' || country_with_states).map(place => blank_row('books', place));

/** Appends a row without a rate for each question that is open. */
export function with_open_questions(rows: TaxRow[], adds_tax: boolean): TaxRow[] {
    const open = [...new Set(rows.map(row => tidy(row.class)))].flatMap(name => {
        const own = rows.filter(row => tidy(row.class) === name);
        if (!adds_tax && !own.some(row => row.regions)) return [];
        const has_shop = own.some(row => row.place !== 'state' && row.countries.length === 0 && !row.regions);
        const has_elsewhere = own.some(row => row.countries.includes('*') && !row.postal_codes);
        return [...has_shop ? [] : [blank_row(name, 'shop')], ...has_elsewhere ? [] : [blank_row(name, 'elsewhere')]];
    });
    return [...rows, ...open];
}
