/** Everything that the back office says. Its texts are large, so English is a script of its own like the other languages. */
import type english from '../../../services/papers/languages/en.json';
import {Texts, load_texts} from '../../common/language';
import {locale} from '../../common/settings';

declare const TRANSLATIONS: Record<string, string>;
type Section = typeof english.office;

async function texts_of(part: 'office' | 'rare' | 'findings') {
    const load = (language: string): Promise<{default: Section}> => import(new URL(TRANSLATIONS[`${part}-${language}`] ?? TRANSLATIONS[`${part}-en`]!, import.meta.url).href);
    return load_texts(part, (await load(locale.split('-')[0]!).catch(() => load('en'))).default);
}

export const t = await texts_of('office') as Texts<Section, 'problems' | 'hints' | 'entries' | 'order_entries' | 'states' | 'reasons' | 'flags' | 'disputes'>;

function add_texts(group: object, more: object): void {
    const known = group as Record<string, object | undefined>;
    for (const [name, texts] of Object.entries(more as Record<string, object>)) {
        if (typeof known[name] === 'object') add_texts(known[name], texts);
        else known[name] = texts;
    }
}

/** Adds the texts of the rare pages, or those of the findings. office_texts.mjs divides them. */
export async function load_more_texts(part: 'rare' | 'findings'): Promise<void> {
    add_texts(t, await texts_of(part));
}
