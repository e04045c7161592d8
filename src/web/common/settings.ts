/** What the server has written into the page, from the configuration: [shop] name, currency, locale and
 *  sale-retention-hours, and the decimals of the currency. */
const {dataset, lang} = document.documentElement;

function known(tag: string) {
    try {
        return Intl.getCanonicalLocales(tag)[0]!;
    } catch {
        return 'en';
    }
}

export const name = dataset['name']!;
export const locale = known(lang);
/** For how long the shop knows a purchase or a change by its key. */
export const retention_ms = Number(dataset['retentionHours']) * 3_600_000;

export const currency = dataset['currency']!;
/** The currency's decimal places by ISO 4217. Browsers disagree with it for HUF, IQD and others. */
export const decimals = Number(dataset['decimals']);

/** An order keeps the currency that it was placed in. The default is the shop's. */
export interface Currency { currency?: string; decimals?: number }

/** The function takes an amount in the smallest unit of the currency. */
export function prices_in({currency: code = currency, decimals: digits = decimals}: Currency, shown_digits = digits) {
    const prices = new Intl.NumberFormat(locale, {style: 'currency', currency: code, minimumFractionDigits: shown_digits, maximumFractionDigits: shown_digits});
    return (cost: number) => prices.format(cost / 10 ** digits);
}
export const price = prices_in({});
/** `rate` is in percent, as "5.5". */
export const rate_text = (rate: string) => (Number(rate) / 100).toLocaleString(locale, {style: 'percent', maximumFractionDigits: 3});

/** On the shop's clock, as in its mails. Names the zone if the reader's clock differs. */
export function date(iso: string) {
    const text = (zone: Intl.DateTimeFormatOptions) => new Date(iso).toLocaleString(locale, {year: 'numeric', month: 'long', day: 'numeric', hour: 'numeric', minute: '2-digit', ...zone});
    const {timeZone} = dataset, own = text({});
    try {
        return text({timeZone}) === own ? own : text({timeZone, timeZoneName: 'short'});
    } catch { // the browser does not know the zone
        return text({timeZoneName: 'short'});
    }
}
