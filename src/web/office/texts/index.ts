/** Everything that the back office says, in the language of [shop] locale, or else in English. A language must have every text. */
import {in_language} from '../../common/settings';
import {english} from './english';
import {english_imports} from './english_imports';
import {english_sales} from './english_sales';
import {english_settings} from './english_settings';
import {french} from './french';
import {french_imports} from './french_imports';
import {french_sales} from './french_sales';
import {french_settings} from './french_settings';
import {german} from './german';
import {german_imports} from './german_imports';
import {german_sales} from './german_sales';
import {german_settings} from './german_settings';

export const t = in_language({en: {...english, ...english_sales, ...english_settings, ...english_imports}, de: {...german, ...german_sales, ...german_settings, ...german_imports}, fr: {...french, ...french_sales, ...french_settings, ...french_imports}});
