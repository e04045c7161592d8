/** Everything that the back office says. Its texts are a fifth of a first visit, so English is a script of its own like the other languages. */
import type english from '../../../papers/languages/en.json';
import {Texts, load_texts} from '../../common/language';
import {locale} from '../../common/settings';

declare const TRANSLATIONS: Record<string, string>;
type Section = typeof english.office;

async function texts_of(part: 'office' | 'rare') {
    const load = (language: string): Promise<{default: Section}> => import(new URL(TRANSLATIONS[`${part}-${language}`] ?? TRANSLATIONS[`${part}-en`]!, import.meta.url).href);
    return load_texts(part, (await load(locale.split('-')[0]!).catch(() => load('en'))).default);
}

export const t = await texts_of('office') as Texts<Section, 'problems' | 'hints' | 'entries' | 'order_entries' | 'states' | 'reasons' | 'flags' | 'disputes'>;

/** Adds the groups that build.mjs lists as rare. */
export async function load_rare_texts() {
    const {orders, ...others} = await texts_of('rare') as typeof t;
    Object.assign(t, others);
    Object.assign(t.orders, orders);
}
