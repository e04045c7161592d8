/** Everything that the back office says, in the language of [shop] locale, or else in English. A language must have every text. */
import {in_language} from '../../common/settings';
import {english} from './english';
import {french} from './french';
import {german} from './german';

export const t = in_language({en: english, de: german, fr: french});
