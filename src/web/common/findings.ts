/** The console and the back office show the same findings, in the same order. */
import type {Finding} from './api';

/** Errors before warnings. */
export function gravest_first(findings: Finding[]): Finding[] {
    const rank = ({severity}: Finding): number => severity === 'error' ? 0 : 1;
    return [...findings].sort((one, other) => rank(one) - rank(other));
}
