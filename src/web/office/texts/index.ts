/** Everything that the back office says, in the language of [shop] locale, or else in English. A language must have every text. */
import {in_language} from '../../common/settings';
import {english} from './english';
import {english_sales} from './english_sales';
import {french} from './french';
import {french_sales} from './french_sales';
import {german} from './german';
import {german_sales} from './german_sales';

export const t = in_language({en: {...english, ...english_sales}, de: {...german, ...german_sales}, fr: {...french, ...french_sales}});
