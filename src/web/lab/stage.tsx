/** The cluster: customers and frontends on the left, and a row for each replica with the end of its log. */
import {useEffect, useRef} from 'preact/hooks';
import {drawMessages, type Dot} from './dots';
import {entryMeanings} from './messages';
import type {Player} from './player';
import {groups, roleOf, type Group, type Message, type Moment, type Process, type Recording, type Replica} from './recording';
import {count, faultOf, ledTerm, membersOf, standingOf, type Standing} from './situation';

const cells = 6; ///< entries of a log that are shown

/** The state of a replica as a class of lab.css, and in words. */
function describeReplica(process: Process, group: Group, {leader}: Standing): {state: string; words: string} {
    const replica = process[group], fault = faultOf(process);
    if (!process.running) return {state: 'dead', words: process.wiped ? 'dead, disk wiped' : 'dead'};
    const believes = ledTerm(process, group) !== undefined, campaigns = replica?.role.endsWith('candidate');
    const calling = roleOf(process) === group ? 'follower' : 'tie-breaker', leaves = process.standing === 'leaving';
    const voteless = replica ? !replica.voter : process.standing === 'joining';
    const role = process === leader ? 'leader' : believes ? 'believes it leads' : campaigns ? 'candidate'
        : voteless ? 'no vote' : replica?.leader === null ? 'knows no leader' : process.ready || fault ? calling : 'catches up';
    const state = process === leader ? 'leader' : fault ? 'faulty' : campaigns ? 'candidate' : role === calling && !leaves ? 'well' : 'waiting';
    const cause = fault ?? (leaves ? 'retires' : !voteless ? undefined : calling === 'follower' ? 'learner' : calling);
    return {state, words: cause ? `${cause}; ${role}` : role};
}

/** The time until a voter starts an election. The timer of a paused process runs, too: it acts when the process does. */
export const timerLeft_ms = ({timer, voter}: Replica, time_ms: number) => timer && voter ? Math.max(0, timer[1] / 1000 - time_ms) : undefined;

/** After a recovery, terms have seven digits. */
const termText = (term: number) => term < 1000 ? `term ${term}` : `…${String(term).slice(-3)}`;

const termAt = (replica: Replica | undefined, index: number) => replica?.terms[index - replica.last + replica.terms.length - 1];

function Log({recording, group, replica, leader, indexes}: {recording: Recording; group: Group; replica?: Replica; leader?: Replica; indexes: number[]}) {
    if (!replica) return <p class="log no-entries">no log</p>;
    if (replica.last > 0 && replica.last < indexes[0]!) return <p class="log no-entries">ends at {count(replica.last)}: {count(indexes.at(-1)! - replica.last)} entries behind</p>;
    return <ol class="log">
        {indexes.map(index => {
            const term = termAt(replica, index), wanted = termAt(leader, index);
            if (term === undefined) return <li key={index} class="missing" aria-hidden="true" />;
            const word = recording.word(group, index, term) ?? '';
            const state = index <= replica.commit ? 'committed' : wanted !== undefined && wanted !== term ? 'conflict' : 'open';
            return <li key={index} class={`${state} ${word} term-${term % 3}`}
                title={`Entry ${index}: ${entryMeanings[word] ?? 'not seen in a message'}; ${state === 'committed' ? state : 'not known to be committed'}`}>
                <b>{word}</b> <span>{termText(term)}</span>
            </li>;
        })}
    </ol>;
}

interface Choice {
    chosen: number[];
    choose: (process: number) => void;
}

export const titles: Record<Group, string> = {order: 'Orders', catalog: 'Catalog'};

function Replicas({recording, moment, group, dense, chosen, choose}: Choice & {recording: Recording; moment: Moment; group: Group; dense: boolean}) {
    const members = membersOf(moment.processes, group), standing = standingOf(moment.processes, group);
    const end = Math.max(cells, ...members.map(process => process[group]?.last ?? 0));
    const indexes = Array.from({length: cells}, (_, place) => end - cells + 1 + place);
    const stocked = members.some(process => process.stock !== undefined);
    return <section class={`group ${group}`} style={{flexGrow: members.length * (group === 'catalog' && !dense ? 2 : 1) + 0.7}}>
        <div class="heading">
            <h2>{titles[group]}</h2>
            <p class="log indexes" aria-hidden="true"><i>log entry</i>{indexes.map(index => <span key={index}>{index}</span>)}</p>
            <p class="stock">{stocked && 'stock'}</p>
        </div>
        {members.map(process => {
            const number = moment.processes.indexOf(process), replica = process[group];
            const {state, words} = describeReplica(process, group, standing), term = replica?.term ?? ledTerm(process, group);
            const left_ms = replica && timerLeft_ms(replica, moment.time_ms);
            return <div class={`replica ${state} ${process.split_off ? 'split-off' : ''}`} key={number} data-name={process.name}>
                <button type="button" class={`process ${group} ${state}`} data-port={`${number} ${group}`} aria-pressed={chosen.includes(number)} onClick={() => choose(number)}>
                    <strong>{process.name}</strong> {term !== undefined && <small>{termText(term)}</small>} <span>{words}</span>
                    {left_ms !== undefined && <meter class="timer" title="election timer" value={(left_ms * 1000) / Math.max(1, replica!.timer![1] - replica!.timer![0])} />}
                </button>
                <Log recording={recording} group={group} replica={replica} leader={standing.leader?.[group]} indexes={indexes} />
                <p class={`stock ${(process.stock ?? 0) > 999 ? 'large' : ''}`}>{roleOf(process) === group && process.stock !== undefined && count(process.stock)}</p>
            </div>;
        })}
    </section>;
}

function Frontend({process, number, chosen, choose}: Choice & {process: Process; number: number}) {
    const fault = faultOf(process), books = process.cache?.books ?? [], books_max = 7, leased = (process.lease_ms ?? 0) > 0;
    const state = !process.running ? 'dead' : fault ? 'faulty' : process.ready ? 'well' : 'waiting';
    return <button type="button" class={`process frontend ${state} ${process.split_off ? 'split-off' : ''}`} data-port={number}
        aria-pressed={chosen.includes(number)} onClick={() => choose(number)}>
        <strong>{process.name}</strong> {fault && <span>{fault}</span>}
        {process.running && <>
            <span class={`cached ${leased ? '' : 'unusable'}`}>
                {books.length === 0 ? 'no book cached' : <>cache {books.slice(0, books.length > books_max ? books_max - 1 : books_max).map(book => <i key={book}>{book}</i>)}</>}
                {books.length > books_max && '…'}
            </span>
            <span class="lease">{leased ? <>lease <meter aria-hidden="true" max={1000} value={process.lease_ms} /></> : 'no lease'}</span>
        </>}
    </button>;
}

function Customer() {
    return <svg viewBox="4 4 32 32" aria-hidden="true"><circle cx="20" cy="13" r="7" /><path d="M6 35c0-9 6-13 14-13s14 4 14 13z" /></svg>;
}

export function Stage({player, moment, shown, ...choice}: Choice & {player: Player; moment: Moment; shown: (message: Message) => boolean}) {
    const stage = useRef<HTMLDivElement>(null), canvas = useRef<HTMLCanvasElement>(null), dots = useRef<Dot[]>([]);
    const draw = () => { dots.current = drawMessages(stage.current!, canvas.current!, player, shown); };
    player.step.use();
    useEffect(draw);
    useEffect(() => {
        const frame_ms = 33;
        const timer = setInterval(() => {
            if (player.mode.value !== 'stopped') draw();
        }, frame_ms);
        const observer = new ResizeObserver(draw);
        observer.observe(stage.current!);
        return () => {
            clearInterval(timer);
            observer.disconnect();
        };
    }, [player, shown]);

    /** Dots move, so the nearest one counts. */
    const pick = (event: PointerEvent) => {
        if ((event.target as Element).closest('button')) return;
        const {left, top, width} = stage.current!.getBoundingClientRect();
        const distance = ({x, y}: Dot) => Math.hypot(left + x - event.clientX, top + y - event.clientY);
        const nearest = dots.current.filter(dot => distance(dot) < width / 15).sort((one, other) => distance(one) - distance(other))[0];
        if (nearest) player.showMessage(nearest.message);
    };
    const frontends = moment.processes.flatMap((process, number) => roleOf(process) === 'frontend' ? [{process, number}] : []);
    const lines_max = 15; // a catalog server has two, unless that is too many
    const dense = lines_max < 2 * membersOf(moment.processes, 'catalog').length + membersOf(moment.processes, 'order').length;
    return <div class={`stage ${dense ? 'many-replicas' : ''} ${frontends.length > 4 ? 'many-frontends' : ''}`} ref={stage} onPointerDown={pick}>
        <div class={`customers ${moment.resting ? 'resting' : ''}`}><div data-port={player.recording.customers}><Customer /></div>customers</div>
        <div class="frontends">{frontends.map(one => <Frontend key={one.number} {...one} {...choice} />)}</div>
        <div class="groups">{groups.map(group => <Replicas key={group} recording={player.recording} moment={moment} group={group} dense={dense} {...choice} />)}</div>
        <canvas ref={canvas} aria-hidden="true" />
    </div>;
}
