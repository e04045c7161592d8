/** The console and the back office show the same findings, in the same order. */
import type {Finding} from './api';

const effects: Finding['effect'][] = ['closed', 'no-orders', 'some', 'no-mail', 'slow', 'none'];

/** By what customers notice, and then errors before warnings. */
export function gravest_first(findings: Finding[]): Finding[] {
    const rank = ({effect, severity}: Finding): number => 2 * effects.indexOf(effect) + (severity === 'error' ? 0 : 1);
    return [...findings].sort((one, other) => rank(one) - rank(other));
}
