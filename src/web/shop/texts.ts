/** Everything that the shop says. */
import {shop} from '../../services/papers/languages/en.json';
import {Texts, load_texts} from '../common/language';

export const t = await load_texts('shop', shop) as Texts<typeof shop, 'fields' | 'deliveries'>;
