/** Numbers that an administrator types. The fields are plain text: a number field of a browser drops the comma of 12,50. */

/** The largest cost, and the largest change of a stock. */
const amount_max = 10_000_000_000;

/** The cost in the smallest unit of the currency, by the rules of `bookstorectl import`. Throws an error for the user. */
export function parse_price(typed: string, decimals: number) {
    const text = typed.trim();
    const example = (1250 / 10 ** decimals).toFixed(decimals);
    const refuse = (reason: string) => new Error(`The price “${text}” ${reason}. Write it like ${example}, without thousands separators.`);
    const [, whole, fraction = ''] = /^(\d+)(?:[.,](\d+))?$/.exec(text) ?? [];
    if (whole === undefined) throw refuse('is not an amount');
    if (fraction.length === 3 && decimals !== 3) throw refuse('is ambiguous');
    if (/[1-9]/.test(fraction.slice(decimals))) throw refuse(`has more than ${decimals} decimals`);
    const cost = Number(whole + fraction.slice(0, decimals).padEnd(decimals, '0'));
    if (cost > amount_max) throw refuse('is too high');
    return cost;
}

/** The copies to add, or to take away if negative. Throws an error for the user. */
export function parse_copies(typed: string) {
    const text = typed.trim();
    if (/^[+-]?\d+$/.test(text) && Math.abs(Number(text)) <= amount_max) return Number(text);
    throw new Error(`“${text}” is not a number of copies. Write it like 10 or -2, without thousands separators.`);
}
