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
/** The texts in the language of the locale, or else in English. */
export const in_language = <T>(languages: Record<string, T> & {en: T}) => languages[locale.split('-')[0]!] ?? languages.en;
/** For how long the shop knows a purchase or a change by its key. */
export const retention_ms = Number(dataset['retentionHours']) * 3_600_000;

const money = {style: 'currency', currency: dataset['currency']!} as const;
/** By ISO 4217; browsers have other numbers for HUF, IQD and more. During an upgrade, the HTML may come from a frontend that
 *  does not write them. */
export const decimals = Number(dataset['decimals'] ?? new Intl.NumberFormat(locale, money).resolvedOptions().maximumFractionDigits);
const prices = new Intl.NumberFormat(locale, {...money, minimumFractionDigits: decimals, maximumFractionDigits: decimals});
const dates = new Intl.DateTimeFormat(locale, {dateStyle: 'long', timeStyle: 'short'});

/** `cost` is in the smallest unit of the currency. */
export const price = (cost: number) => prices.format(cost / 10 ** decimals);
/** `rate` is in percent, as "5.5". */
export const rate_text = (rate: string) => (Number(rate) / 100).toLocaleString(locale, {style: 'percent', maximumFractionDigits: 3});
export const date = (iso: string) => dates.format(new Date(iso));
