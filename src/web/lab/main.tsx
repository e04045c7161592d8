/** The lab: a live cluster that people can break, or a recording of one. */
import {render} from 'preact';
import {useEffect, useMemo, useState} from 'preact/hooks';
import '../common/style.css';
import {command} from './control';
import {exportLessons, readRecorded, type RecordedLesson} from './export';
import './lab.css';
import './stage.css';
import {Lessons} from './lesson';
import {describeMessage, looks} from './messages';
import {Beliefs, Events, Faults, Follow, Members, type Choosing} from './panels';
import {Player} from './player';
import {Recording, exists, readCluster, type Message, type Moment} from './recording';
import {Sequence} from './sequence';
import {count, electsWithoutFault, sentenceOf} from './situation';
import {Stage} from './stage';
import {Track} from './track';

const damages = [
    ['lost', 'confirmed purchases that the shop does not know'],
    ['stale', 'reads that showed a book as it was before a confirmed sale'],
    ['double', 'further orders of a purchase that was sent again'],
] as const;

/** The promises, compared with the shop's data. */
function Counts({moment: {purchases: {confirmed, checked}}}: {moment: Moment}) {
    return <dl class="counts">
        <div title="purchases that the shop has confirmed, or has made for a customer who waits no longer"><dt>bought</dt><dd>{count(checked?.bought ?? confirmed)}</dd></div>
        <div title="copies that are gone from the stock"><dt>sold</dt><dd>{checked ? count(checked.sold) : '–'}</dd></div>
        {damages.map(([kind, title]) => <div key={kind} title={title} class={checked?.[kind] ? 'wrong' : 'right'}>
            <dt>{kind}</dt><dd>{checked?.[kind] === undefined ? '–' : count(checked[kind])}</dd>
        </div>)}
    </dl>;
}

/** The chosen message in full; without one, the legend. */
function Caption({player, hidden, toggle}: {player: Player; hidden: Set<string>; toggle: (kind: string) => void}) {
    const step = player.step.use(), row = player.row.use(), flow = player.flow.use(), {recording} = player;
    const chosen = step ? {from: step[1], to: step[2], kind: recording.kind(step), message: step, ...describeMessage(recording, step)} : row;
    if (chosen)
        return <p class="caption step" role="status" style={{'--kind': `var(--${chosen.message?.[4] === 2 ? 'bad' : chosen.kind})`}}>
            <span><strong>{recording.name(chosen.from)}</strong>{chosen.message && <> to <strong>{recording.name(chosen.to)}</strong></>}: {chosen.contents}</span>
        </p>;
    if (flow) return <p class="caption soft">Time runs downwards, as measured. Solid arrows ask, dashed arrows answer. Click on a row, or step, to read its message.</p>;
    return <div class="caption legend">
        <div role="group" aria-label="Messages to show">
            {looks.map(({kind, name}) => <button type="button" key={kind} aria-pressed={!hidden.has(kind)} style={{'--kind': `var(--${kind})`}}
                onClick={() => toggle(kind)}>{name}</button>)}
        </div>
        <p>
            <i class="request" />request <i class="answer" />answer <i class="refusal" />refusal <i class="lost" />lost <i class="detour" />detour
            <i class="committed" />committed <i class="open" />not committed <i class="timer" />election timer
        </p>
    </div>;
}

function Overload({recording}: {recording: Recording}) {
    const contact = recording.contact.use();
    const symptom = contact === 'slow' ? 'The demo program answers late.'
        : contact === 'good' && electsWithoutFault(recording) && 'Heartbeats come late, so servers hold elections without a fault.';
    return symptom ? <p class="overload" role="status">
        <strong>This computer seems too busy.</strong> {symptom} Close other programs, stop the customers, or start the demo with <code>--layout=3+1+1</code>.
    </p> : null;
}

const tabs = ['Break', 'Members', 'Follow', 'Lessons'] as const;
const nobody: Choosing = {chosen: []};

/** The demo program does not know under which name browsers reach it. */
function shopAddress(announced: string) {
    const address = new URL(announced);
    address.hostname = location.hostname;
    return address.href;
}

function Lab({player, recorded}: {player: Player; recorded?: RecordedLesson[]}) {
    const {recording} = player, {cluster} = recording;
    const moment = player.moment.use(), flow = player.flow.use(), contact = recording.contact.use(), resting = recording.latest.use()?.resting;
    const [tab, setTab] = useState<typeof tabs[number]>('Break');
    const [clicked, setChoosing] = useState(nobody);
    const [hidden, setHidden] = useState(new Set(['lease', 'heartbeat']));
    // Reads without contents are those of the check behind the counts.
    const shown = useMemo(() => (message: Message) => {
        const kind = recording.kind(message);
        return !hidden.has(kind) && looks.some(look => look.kind === kind) && (kind !== 'read' || Boolean(message[6]?.is) || !cluster.book);
    }, [hidden]);

    useEffect(() => {
        const onKey = (event: KeyboardEvent) => {
            if (event.target instanceof HTMLSelectElement || event.ctrlKey || event.metaKey || event.altKey) return;
            const spaces = event.key === ' ' && !(event.target instanceof HTMLButtonElement || event.target instanceof HTMLInputElement);
            if (event.key === 'ArrowLeft') player.stepTo(-1, shown);
            else if (event.key === 'ArrowRight') player.stepTo(1, shown);
            else if (spaces && player.mode.value === 'stopped') player.play();
            else if (spaces) player.stop();
            else return;
            event.preventDefault();
        };
        addEventListener('keydown', onKey);
        return () => removeEventListener('keydown', onKey);
    }, [shown]);

    const opening = recording.lines.length > 0 ? 'The page loads the lab’s history.' : 'The cluster starts.';
    if (!moment) return <p class="opening">{contact === 'good' ? opening : 'The demo program does not answer.'}</p>;
    const choosing = {...clicked, chosen: clicked.chosen.filter(number => moment.processes[number] && exists(moment.processes[number]))};
    const toggle = (kind: string) => setHidden(new Set(hidden.has(kind) ? [...hidden].filter(one => one !== kind) : [...hidden, kind]));
    const choose = (process: number) => {
        const {chosen, several} = choosing;
        setChoosing({several, chosen: chosen.includes(process) ? chosen.filter(one => one !== process) : several ? [...chosen, process] : [process]});
        if (tab === 'Follow') setTab('Break');
    };
    const open = (name: typeof tab) => {
        if (name === tab) return;
        setTab(name);
        setChoosing(nobody);
        player.live();
    };
    const toggleCustomers = () => {
        if (tab === 'Lessons') setTab('Break');
        player.live();
        command(`${resting ? 'start' : 'stop'} customers`).catch(() => undefined); // a second click asks for what is so already
    };
    const {tone, text} = sentenceOf(moment, recording.detours(moment.time_ms * 1000)), process = moment.processes[choosing.chosen[0] ?? -1];
    const beliefs = process && <section class="faults"><h2>{process.name}</h2><Beliefs moment={moment} process={process} /></section>;
    return <div class="lab">
        <header>
            <h1>The lab{cluster.replay && <small> (recording)</small>}</h1>
            {!cluster.replay && <nav><a href={shopAddress(cluster.shop)} target="_blank">shop</a><a href={`${shopAddress(cluster.shop)}ui`} target="_blank">console</a></nav>}
            <Counts moment={moment} />
            {!cluster.replay && <button type="button" class="button" onClick={toggleCustomers}>{resting ? 'Start' : 'Stop'} the customers</button>}
            <p class={`sentence ${tone}`} role="status">{text}</p>
        </header>
        <main>
            {flow ? <Sequence player={player} flow={flow} /> : <Stage player={player} moment={moment} shown={shown} chosen={choosing.chosen} choose={choose} />}
            <Caption player={player} hidden={hidden} toggle={toggle} />
        </main>
        <aside>
            {recorded ? <>{beliefs}<Lessons player={player} recorded={recorded} /></> : cluster.replay ? <>{beliefs}<Follow player={player} moment={moment} /><Events player={player} /></> : <>
                <Overload recording={recording} />
                <div class="tabs" role="group" aria-label="What to do in the lab">
                    {tabs.map(name => <button type="button" key={name} aria-pressed={name === tab} onClick={() => open(name)}>{name}</button>)}
                </div>
                {tab === 'Break' && !process && !choosing.several
                    && <button type="button" class="button main" onClick={() => open('Lessons')}>New here? Take a lesson</button>}
                {tab === 'Break' && <><Faults player={player} moment={moment} choosing={choosing} setChoosing={setChoosing} /><Events player={player} /></>}
                {tab === 'Members' && <><Members player={player} moment={moment} chosen={process} /><Events player={player} /></>}
                {tab === 'Follow' && <Follow player={player} moment={moment} />}
                {tab === 'Lessons' && <>{beliefs}<Lessons player={player} /></>}
            </>}
        </aside>
        <Track player={player} shown={shown} />
        {contact === 'lost' && <p class="ended" role="alert">The demo has ended.</p>}
    </div>;
}

const page = document.getElementById('page')!, recorded = await readRecorded();
const cluster = recorded?.cluster ?? await readCluster();
const recording = new Recording(cluster);
const player = new Player(recording, cluster.replay);
if (recorded) {
    recording.add(recorded.lines);
    player.bounds = {from_ms: recorded.opened_ms, to_ms: recorded.lessons[0]!.began_us / 1000};
    player.playPart(recorded.opened_ms * 1000, recorded.lessons[0]!.began_us, 1, () => player.showCluster(recorded.lessons[0]!.began_us));
} else void recording.follow(() => player.arrived());
if (cluster.exports) void exportLessons(recording, progress => render(<p class="opening" role="status">{progress}</p>, page));
else {
    setInterval(() => player.advance(), 33);
    render(<Lab player={player} recorded={recorded?.lessons} />, page);
}
