/** The panels beside the stage: breaking processes, changing members, following a request, and what has happened. */
import {useEffect, useMemo, useState} from 'preact/hooks';
import {Control, command, failureText, type Ended} from './control';
import {flowOf, rowsOf} from './flow';
import type {Player} from './player';
import {groups, roleOf, withRole, type Group, type Happening, type Moment, type Process} from './recording';
import {count, groupNames, isDisturbed, listed, majorityOf, membersOf, milliseconds, needsHealing, standingOf} from './situation';
import {timerLeft_ms, titles} from './stage';

/** The beliefs of a process, in words. */
export function Beliefs({moment, process}: {moment: Moment; process: Process}) {
    const lines: string[] = [];
    if (roleOf(process) === 'frontend' && process.running) {
        const books = process.cache?.books ?? [];
        lines.push(process.lease_ms ? `May use its cache for ${milliseconds(process.lease_ms)} more.` : 'Has no lease, so it must not use its cache.');
        lines.push(`Has cached ${books.length === 0 ? 'no book' : books.length > 7 ? `${books.length} books` : `book ${listed(books.map(String))}`}.`);
    }
    for (const group of groups) {
        const replica = process[group];
        if (!replica) continue;
        const leader = membersOf(moment.processes, group).find(member => member[group]?.slot === replica.leader);
        const left_ms = timerLeft_ms(replica, moment.time_ms);
        if (process.running) lines.push(`Believes that ${replica.role === 'leader' ? 'it' : leader?.name ?? 'nobody'} leads${roleOf(process) === group ? '' : ` ${groupNames[group]}`} in term ${replica.term}.`);
        lines.push(`Its log ends at ${count(replica.last)}, committed up to ${count(replica.commit)}.`);
        if (left_ms !== undefined) lines.push(`Election timer: ${milliseconds(left_ms)} left.`);
    }
    return <ul class="beliefs">{lines.map((line, place) => <li key={place}>{line}</li>)}</ul>;
}

const actions: {word: string; label: string; repairs?: boolean; useful: (process: Process) => boolean}[] = [
    {word: 'restart', label: 'Restart', repairs: true, useful: () => true},
    {word: 'resume', label: 'Resume', repairs: true, useful: isDisturbed},
    {word: 'kill', label: 'Kill', useful: process => process.running},
    {word: 'pause', label: 'Pause', useful: process => process.running && !process.paused},
    {word: 'disconnect', label: 'Disconnect', useful: process => process.running && process.connected},
    {word: 'slow', label: 'Slow down', useful: process => process.running && process.delay_ms === 0},
    {word: 'wipe', label: 'Wipe disk', useful: process => Boolean(process.catalog ?? process.order)},
];

/** Sends a command, returns to the present, and keeps the reason for a refusal. */
function useCommand(player: Player): [refused: string, send: (words: string) => void] {
    const [refused, setRefused] = useState('');
    return [refused, words => {
        setRefused('');
        player.live();
        command(words).catch((failure: unknown) => setRefused(failureText(failure)));
    }];
}

export interface Choosing {
    chosen: number[];
    several?: 'split' | 'cut'; ///< the command for which somebody chooses several processes
}

export function Faults({player, moment, choosing: {chosen, several}, setChoosing}: {player: Player; moment: Moment; choosing: Choosing; setChoosing: (choosing: Choosing) => void}) {
    const [refused, send] = useCommand(player);
    const now = player.recording.latest.use()!, process = now.processes[chosen[0] ?? -1], shown = moment.processes[chosen[0] ?? -1];
    const nothing = {chosen: []}, alert = refused && <p role="alert">{refused}</p>;
    if (several) {
        const names = chosen.map(number => player.recording.name(number));
        const {prompt, label, complete} = several === 'split'
            ? {prompt: names.length === 0 ? 'Choose the processes of one side.' : `One side: ${listed(names)}.`, label: 'Split', complete: names.length > 0}
            : {prompt: names.length === 2 ? `The link between ${listed(names)}.` : 'Choose two processes: the ends of the link.', label: 'Cut', complete: names.length === 2};
        return <section class="faults">
            <p>{prompt}</p>
            <div class="actions">
                <button type="button" class="button fault" disabled={!complete} onClick={() => { send(`${several} ${names.join(' ')}`); setChoosing(nothing); }}>{label}</button>
                <button type="button" class="button" onClick={() => setChoosing(nothing)}>Cancel</button>
            </div>
        </section>;
    }
    return <section class="faults">
        {process && shown ? <><h2>{process.name}</h2><Beliefs moment={moment} process={shown} /></> : <p class="soft">Choose a process to see what it believes, or to break it.</p>}
        <div class="actions" role="group" aria-label="What to do">
            {process && actions.filter(({useful}) => useful(process)).map(({word, label, repairs}) =>
                <button type="button" key={word} class={`button ${!repairs ? 'fault' : word === 'resume' || !process.running ? 'main' : ''}`}
                    onClick={() => send(`${word} ${process.name}`)}>{label}</button>)}
            <button type="button" class="button fault" onClick={() => setChoosing({chosen, several: 'cut'})}>Cut a link…</button>
            {!now.processes.some(one => one.split_off)
                && <button type="button" class="button fault" onClick={() => setChoosing({chosen, several: 'split'})}>Split the network…</button>}
            {needsHealing(now.processes) && <button type="button" class="button main" onClick={() => send('heal')}>Heal the network</button>}
        </div>
        {alert}
    </section>;
}

export function Members({player, moment, chosen}: {player: Player; moment: Moment; chosen?: Process}) {
    const [refused, send] = useCommand(player);
    return <section class="roster">
        {groups.map(group => {
            const {voters} = standingOf(moment.processes, group), change = moment.member_changes?.[group];
            const tie_breaker = withRole(moment.processes, 'frontend').find(process => process[group]?.voter);
            return <div key={group} class={group}>
                <p>
                    <strong>{titles[group]}</strong>: a majority is {majorityOf(voters)} of {voters}.
                    {tie_breaker && ` ${tie_breaker.name} has a vote, too, so that there is no tie.`}
                </p>
                {change && <p class="change">{change.state === 'refused' ? 'Put off:' : 'The change'} {change.detail}.</p>}
                <div class="actions">
                    <button type="button" class="button" onClick={() => send(`add ${group}`)}>Add a replica</button>
                    {chosen && roleOf(chosen) === group && chosen.standing !== 'leaving'
                        && <button type="button" class="button" onClick={() => send(`retire ${chosen.name}`)}>Retire {chosen.name}</button>}
                </div>
            </div>;
        })}
        {refused ? <p role="alert">{refused}</p> : !chosen && <p class="soft">Choose a replica to retire it.</p>}
    </section>;
}

export function Follow({player, moment}: {player: Player; moment: Moment}) {
    const {recording} = player, now = recording.latest.use()!;
    const frontends = withRole(now.processes, 'frontend').map(process => process.name);
    const [frontend, setFrontend] = useState(frontends[0]!);
    const [state, setState] = useState({busy: false, refused: ''});
    const ending = useMemo(() => new AbortController(), []);
    useEffect(() => () => ending.abort(), []);
    const show = ({began_us, ended_us}: Ended) => player.showFlow(flowOf(recording, rowsOf(recording, began_us, ended_us)));
    const send = async (word: string) => {
        setState({busy: true, refused: ''});
        player.live();
        try {
            show(await new Control(recording, ending.signal).send(`${word} ${frontend}`));
            setState({busy: false, refused: ''});
        } catch (failure) {
            setState({busy: false, refused: failureText(failure)});
        }
    };
    const last = (player.replay ? moment : now).request;
    return <section class="follow">
        {!player.replay && <>
            <p class="soft">Stops the customers, sends one request for book {recording.cluster.book}, and shows its way. Step through it with the arrow keys.</p>
            <label>At <select class="field" value={frontend} onChange={event => setFrontend(event.currentTarget.value)}>
                {frontends.map(name => <option key={name}>{name}</option>)}
            </select></label>
            <div class="actions">
                <button type="button" class="button main" onClick={() => void send('buy')}>One purchase</button>
                <button type="button" class="button main" onClick={() => void send('lookup')}>One lookup</button>
                <button type="button" class="button" onClick={() => void send('repeat')}>Repeat the purchase</button>
            </div>
        </>}
        {state.busy && <p role="status">The customer waits for the answer.</p>}
        {state.refused && <p role="alert">{state.refused}</p>}
        {!state.busy && last?.ended_us !== undefined && last.kind !== 'stock'
            && <button type="button" class="link" onClick={() => show(last as Ended)}>Show the last single request</button>}
    </section>;
}

const commandLevels = ['action', 'repair', 'members'];

/** A line of a log about the members of a group, in plain words. */
function memberText(text: string): string | undefined {
    const [, what, group, name] = /^([\w -]+?)(?::.*)? group=(catalog|order)(?: replica=(\S+))?/.exec(text) ?? [];
    switch (what) {
    case 'promotes a learner': return `gives ${name} a vote`;
    case 'removes a member': return `takes ${name} out of ${groupNames[group as Group]}`;
    case 'starting a tie-breaker': return `starts a tie-breaker for ${groupNames[group as Group]}`;
    case 'erasing the tie-breaker': return 'erases its tie-breaker';
    default: return undefined;
    }
}

/** The events for an audience, in plain words. The rest of the logs is for those who want to know everything. */
function plainText({level, text}: Happening): string | undefined {
    if (level === 'result' || level === 'error' || commandLevels.includes(level)) return text;
    const elected = /^elected leader group=\w+ term=(\d+)/.exec(text);
    if (elected) return `was elected leader for term ${elected[1]}`;
    const [, peer, via] = / peer=(\S+)(?: via=(\S+))?/.exec(text) ?? [];
    if (text.startsWith('cannot reach peer directly')) return `reaches ${peer} through ${via}`;
    if (text.startsWith('peer is reachable directly')) return `reaches ${peer} directly again`;
    return text.startsWith('lease lost') ? 'lost its lease' : text.startsWith('installed a snapshot') ? 'got a copy of all data' : memberText(text);
}

/** Times count from the latest command before. */
export function Events({player}: {player: Player}) {
    const [all, setAll] = useState(false);
    const {events} = player.recording, now_us = player.now_ms * 1000, rows_max = 16;
    const past: {event: Happening; text: string; since_us?: number}[] = [];
    for (let index = events.length - 1; index >= 0; --index) {
        const event = events[index]!, text = all ? event.text : plainText(event);
        if (event.at_us > now_us) continue;
        if (commandLevels.includes(event.level)) {
            for (const later of past) later.since_us ??= later.event.at_us - event.at_us;
            if (past.length >= rows_max) break;
            past.push({event, text: event.text, since_us: 0});
        } else if (text && past.length < rows_max) past.push({event, text});
    }
    return <section class="history">
        <ol class="events" aria-label="What happened">
            {past.map(({event, text, since_us}) => <li key={`${event.at_us} ${event.process} ${event.text}`} class={event.level}>
                <span><strong>{player.recording.name(event.process)}</strong> {text}</span>
                {Boolean(since_us) && event.level !== 'result' && <time class="number">+{milliseconds(since_us! / 1000)}</time>}
            </li>)}
        </ol>
        <label><input type="checkbox" checked={all} onChange={event => setAll(event.currentTarget.checked)} /> all lines of the logs</label>
    </section>;
}
