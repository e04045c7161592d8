/** A flow as a sequence diagram: a lane for each process, and time from top to bottom. */
import {useEffect, useRef} from 'preact/hooks';
import type {Flow, Row} from './flow';
import type {Player} from './player';
import {preciseMilliseconds} from './situation';

const tasks: Record<string, string> = {frontend: 'has a cache', order: 'takes orders', catalog: 'follower'};

function Arrow({flow: {lanes}, row}: {flow: Flow; row: Row}) {
    const place = (process: number) => ((lanes.indexOf(process) + 0.5) / lanes.length) * 100;
    const from = place(row.from), lost = (row.message?.[5] ?? 0) < 0, to = lost ? place(row.to) + (Math.sign(from - place(row.to)) * 50) / lanes.length : place(row.to);
    const label = row.times > 1 ? `${row.label} (${row.times} times)` : row.label;
    if (!row.message) return <span class={`decision ${row.phase === 'majority' ? 'commits' : ''}`} style={{left: `${from}%`}}>{label}</span>;
    const part = ['request', 'answer', 'refusal'][row.message[4]];
    return <span class={`arrow ${part} ${to < from ? 'left' : 'right'} ${lost ? 'lost' : ''}`} style={{left: `${Math.min(from, to)}%`, width: `${Math.abs(to - from)}%`}}>
        <span>{label}</span>
    </span>;
}

export function Sequence({player, flow}: {player: Player; flow: Flow}) {
    const chosen = player.row.use(), list = useRef<HTMLOListElement>(null), {recording} = player;
    useEffect(() => { list.current!.querySelector('[aria-current=true]')?.scrollIntoView({block: 'nearest'}); }, [chosen]);
    const reached = chosen ? flow.rows.indexOf(chosen) : flow.rows.length;
    let began_us = flow.rows[0]?.at_us ?? 0;
    return <section class="sequence" aria-label="The way of the request" style={{'--lanes': flow.lanes.length}}>
        <div class="lanes">
            {flow.lanes.map(lane => <p key={lane} class={lane === flow.leader ? 'leader' : ''}>
                <strong>{lane === recording.customers ? 'customer' : recording.name(lane)}</strong> <small>{lane === flow.leader ? 'leader' : tasks[recording.name(lane).split('-')[0]!]}</small>
            </p>)}
        </div>
        <ol ref={list}>
            {flow.rows.map((row, place) => {
                const begins = row.phase !== flow.rows[place - 1]?.phase;
                if (begins && row.from === recording.customers) began_us = row.at_us;
                const classes = [begins && 'begins', place > reached && 'ahead', flow.stressed?.includes(row.phase) && 'stressed'].filter(Boolean);
                return <li key={place} class={classes.join(' ')} style={{'--kind': `var(--${row.kind})`}}>
                    <button type="button" aria-current={row === chosen} onClick={() => player.showFlow(flow, row === chosen ? undefined : row)}>
                        <b>{begins && row.phase}</b>
                        <time class="number">{preciseMilliseconds((row.at_us - began_us) / 1000)}</time>
                        <span class="way"><span class="unseen">{recording.name(row.from)} to {recording.name(row.to)}: </span><Arrow flow={flow} row={row} /></span>
                    </button>
                </li>;
            })}
        </ol>
    </section>;
}
