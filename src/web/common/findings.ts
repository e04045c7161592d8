/** The console and the back office show the same findings, in the same order. */
import type {Finding} from './api';

/** The errors of a whole group, then other errors, then warnings. */
export function gravest_first(findings: Finding[]): Finding[] {
    const rank = ({severity, where}: Finding): number => severity !== 'error' ? 2 : where.endsWith(' group') ? 0 : 1;
    return [...findings].sort((one, other) => rank(one) - rank(other));
}
