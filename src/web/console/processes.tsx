/** A table of all processes. */
import {duration} from './events';
import type {Status} from '../common/api';
import {Replica} from './status';

const states = {
    up: {label: 'Up', kind: 'good'},
    resyncing: {label: 'Catching up', kind: 'warn'},
    down: {label: 'Down', kind: 'bad'},
};

const name_of = ({role, id}: Replica) => `${role}-${id}`;
const gigabytes = (bytes: number) => `${(bytes / 1e9).toLocaleString(undefined, {maximumFractionDigits: bytes < 1e10 ? 1 : 0})} GB`;

function Row({replica, all}: {replica: Replica; all: Replica[]}) {
    const {label, kind} = states[replica.state];
    const known = replica.state !== 'down';
    const age = replica.last_seen ? Date.now() - Date.parse(replica.last_seen) : null;
    const newest = Math.max(...all.filter(other => other.role === replica.role).map(other => other.version));
    const behind = newest - replica.version;
    const disk = replica.shortage ? 'bad' : undefined;
    const stored = replica.role !== 'frontend';
    const cell = (title: string, text: preact.ComponentChildren, style?: string) =>
        <td data-title={title} class={`number ${style ?? ''}`}>{text}</td>;
    return (
        <tr class={known ? '' : 'down'}>
            <th scope="row"><span class="process">{name_of(replica)}</span> <span class="soft small">{replica.address}</span></th>
            <td data-title="State">
                <span class={`pill ${kind}`}>{label}</span> {replica.leader && <span class="pill lead">Leader</span>}
            </td>
            {cell('Term', stored && known ? replica.term : '')}
            {cell('Version', stored ? <>{replica.version.toLocaleString()}{replica.state !== 'up' && behind > 0 && <span class="soft small"> −{behind.toLocaleString()}</span>}</> : '')}
            {cell('Digest', stored && known ? <span class="mono">{replica.digest.slice(0, 8)}</span> : '')}
            {cell('Disk free', replica.disk_free != null && known ? gigabytes(replica.disk_free) : '', disk)}
            {cell('Answers in', known ? `${(replica.round_trip_us / 1000).toFixed(1)} ms` : '')}
            {cell('Last contact', age === null ? 'never' : age < 2500 ? 'now' : `${duration(age)} ago`)}
        </tr>
    );
}

export function Processes({status}: {status: Status}) {
    return (
        <section class="card processes" aria-labelledby="processes">
            <h2 id="processes">Processes</h2>
            <table>
                <thead><tr>{['Process', 'State', 'Term', 'Version', 'Digest', 'Disk free', 'Answers in', 'Last contact'].map(title => <th key={title} scope="col">{title}</th>)}</tr></thead>
                <tbody>{status.replicas.map(replica => <Row key={name_of(replica)} replica={replica} all={status.replicas} />)}</tbody>
            </table>
            {status.replicas.map(replica => {
                const groups = (status.tie_breakers ?? []).filter(({address}) => address === replica.address).map(({group}) => group);
                return groups.length > 0 && <p key={name_of(replica)} class="soft small">{name_of(replica)} is the tie-breaker of the {groups.join(' and the ')} group.</p>;
            })}
            {status.links?.map(({from, to, round_trip_us: us, loss}) => <p key={`${from} ${to}`} class="number">
                <strong>Link {from} to {to}:</strong> {us === undefined ? 'no answer' : `round trip ${(us / 1000).toFixed(1)} ms, ${Math.round(100 * loss)} % lost`}
            </p>)}
        </section>
    );
}
