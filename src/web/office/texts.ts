/** Everything that the back office says. */
import {office} from '../../papers/languages/en.json';
import {Texts, load_texts} from '../common/language';

export const t = await load_texts('office', office) as Texts<typeof office, 'problems' | 'hints' | 'entries' | 'order_entries' | 'states' | 'reasons' | 'flags' | 'disputes'>;
