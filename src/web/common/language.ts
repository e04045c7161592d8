/** A page's texts, from its section of a file in src/services/papers/languages. "Texts" in docs/design/web.md has the format. */
import {locale} from './settings';

/** From build.mjs: the script with a page's texts in a language other than English, by a name such as "shop-de". */
declare const TRANSLATIONS: Record<string, string>;

interface Section { [key: string]: string | Section }
type Value = string | number;
type Values<Names> = Names extends `${string},${infer Rest}` ? [Value, ...Values<Rest>] : [Value];

/** The key "order(number)" becomes the function order(). Groups with a name in `Open` can be indexed with any string. */
export type Texts<Group, Open = never> = {
    [Key in keyof Group as Key extends `${infer Name}(${string}` ? Name : Key]:
        Key extends `${string}(${infer Names})` ? (...values: Values<Names>) => string
        : Group[Key] extends string ? string
        : Key extends Open ? Record<string, Texts<Group[Key]>[keyof Texts<Group[Key]>]> : Texts<Group[Key], Open>;
};

const language = locale.split('-')[0]!;
/** The languages that have a file, apart from English. */
export const translations = () => Object.keys(TRANSLATIONS).filter(name => name.startsWith('shop-')).map(name => name.slice('shop-'.length));

function fill(text: string | Section, values: Record<string, Value>, written_in: string): string {
    const count = Number(values['count']);
    const form = typeof text === 'string' ? text : text[`=${count}`] ?? text[new Intl.PluralRules(written_in).select(count)] ?? text['other'];
    return String(form).replace(/\{\{(\w+)(?:\|\w+)?\}\}/g, (_, name: string) => String(values[name]));
}

function compile(english: Section, translated: Section = {}): object {
    return Object.fromEntries(Object.entries(english).map(([key, original]) => {
        const [name, ...names] = key.split(/[(), ]+/).filter(Boolean), text = translated[key] ?? original;
        if (names.length === 0) return [key, typeof original === 'string' ? text : compile(original, translated[key] as Section)];
        return [name, (...values: Value[]) => fill(text, Object.fromEntries(names.map((one, index) => [one, values[index]!])), key in translated ? language : 'en')];
    }));
}

/** English stands in for a text that the shop's language lacks, and for a language that cannot be loaded. */
export async function load_texts(page: string, english: Section): Promise<object> {
    const script = TRANSLATIONS[`${page}-${language}`];
    const loaded = script ? await import(new URL(script, import.meta.url).href).catch(() => ({})) as {default?: Section} : {};
    return compile(english, loaded.default);
}
