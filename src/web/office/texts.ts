/** Everything that the back office says. Its texts are a fifth of a first visit, so English is a script of its own like the other languages. */
import type english from '../../papers/languages/en.json';
import {Texts, load_texts} from '../common/language';
import {locale} from '../common/settings';

declare const TRANSLATIONS: Record<string, string>;
type Section = typeof english.office;

const load = (language: string): Promise<{default: Section}> => import(new URL(TRANSLATIONS[`office-${language}`] ?? TRANSLATIONS['office-en']!, import.meta.url).href);
const loaded = await load(locale.split('-')[0]!).catch(() => load('en'));

export const t = await load_texts('office', loaded.default) as Texts<Section, 'problems' | 'hints' | 'entries' | 'order_entries' | 'states' | 'reasons' | 'flags' | 'disputes'>;
