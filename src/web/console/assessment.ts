/** Is all well? If not, what is wrong, and what should be done? */
import type {Status} from '../common/api';
import {Replica} from './status';

export interface Problem {
    text: string;
    action: string;  ///< what to do
    command?: string;
}

export interface Assessment {
    level: 'good' | 'warn' | 'bad';
    headline: string;
    problems: Problem[];
}

export const name_of = ({role, id}: {role: string; id: number}) => `${role}-${id}`;
const host_of = (address: string) => address.slice(0, address.lastIndexOf(':'));

/** At the same version, all replicas of a group must have the same digest. */
export function differs(replica: Replica, all: Replica[]) {
    const peers = all.filter(other => other.role === replica.role && other.version === replica.version && other.state === 'up');
    const same = peers.filter(other => other.digest === replica.digest);
    return replica.role !== 'frontend' && replica.state === 'up' && same.length * 2 < peers.length;
}

function of_replica(replica: Replica, all: Replica[]): Problem[] {
    const name = name_of(replica);
    const problems: Problem[] = [];
    if (replica.state === 'down')
        problems.push({text: `${name} does not answer.`, action: `Start it on ${host_of(replica.address)}:`, command: `systemctl restart bookstored@${name}`});
    if (replica.state === 'resyncing') problems.push(replica.role === 'frontend'
        ? {text: `${name} cannot serve yet.`, action: 'Wait: it needs a lease from the catalog’s leader, and a replica of each group.'}
        : {text: `${name} is catching up.`, action: 'Wait: it serves again when it has what it missed.'});
    if (replica.shortage) problems.push({text: `${name} refuses writes: ${replica.shortage}.`, action: `Free disk space on ${host_of(replica.address)}.`});
    if (replica.damage) problems.push({text: `${name} found damaged data: ${replica.damage}.`, action: 'It repairs itself from the other replicas. If this happens again, replace its disk.'});
    for (const stuck of replica.stuck ?? []) problems.push({text: `${name}: ${stuck}.`, action: 'Remove the cause. The shop keeps trying, and continues where it stopped.'});
    if (differs(replica, all)) problems.push({text: `${name} has other data than its group.`, action: 'It is replaced from the others by itself. Keep its log for a report.'});
    return problems;
}

export function assess(status: Status): Assessment {
    const {replicas, groups, frontend} = status;
    const headless = groups.some(({group}) => !replicas.some(replica => replica.role === group && replica.leader));
    // Without a leader no frontend can serve, whatever its own state.
    const problems = replicas.filter(({role, state}) => !(headless && role === 'frontend' && state === 'resyncing'))
        .flatMap(replica => of_replica(replica, replicas));
    for (const {group, slots, without_voter = [], change, files_differ = []} of groups) {
        if (change) problems.push(change.state === 'refused'
            ? {text: `The ${group} group refuses a change of its members: ${change.detail}.`, action: 'Remove the cause, or correct the replica lines and reload.'}
            : {text: `The ${group} group is changing its members: it ${change.detail}.`, action: 'Start the new processes, and stop no other until the change is done.'});
        if (files_differ.length > 0) problems.push({
            text: `The replica lines of ${files_differ.join(', ')} differ from the members of the ${group} group.`,
            action: 'Give all hosts the same file, then on each:', command: 'systemctl reload \'bookstored@*\'',
        });
        const members = replicas.filter(replica => replica.role === group);
        if (members.some(member => member.leader)) {
            for (const {address} of without_voter) {
                const member = members.find(replica => replica.address === address);
                if (member?.state !== 'down') problems.push({text: `The ${group} group has no voter at ${address}.`, action: 'If the process runs, it joins by itself. Details:', command: 'bookstorectl member list'});
            }
            continue;
        }
        const up = members.filter(member => member.state !== 'down').length;
        problems.unshift({
            text: `The ${group} group has no leader. ${up} of its ${members.length} replicas answer.`,
            action: (up + slots - members.length) * 2 > slots ? 'A new leader is elected within a second or two.' : `Start its replicas: it needs ${Math.floor(slots / 2) + 1} of ${slots} votes.`,
        });
    }
    if (status.unsafe) problems.push({text: `Guarantees are switched off: ${status.unsafe.join(', ')}.`, action: 'Remove the section [unsafe] from the configuration and restart all processes.'});

    if (headless) return {level: 'bad', headline: 'The shop cannot sell', problems};
    if (!frontend.ready) return {level: 'bad', headline: 'This frontend cannot serve', problems: [{text: `frontend-${frontend.id}: ${frontend.reason}.`, action: 'Look at the processes below.'}, ...problems]};
    if (problems.length > 0) return {level: 'warn', headline: 'The shop sells, but needs attention', problems};
    return {level: 'good', headline: 'All is well', problems};
}
