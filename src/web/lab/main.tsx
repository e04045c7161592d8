/** The lab: a live cluster that people can break, or a recording of one. */
import {render} from 'preact';
import {useEffect, useMemo, useState} from 'preact/hooks';
import '../common/style.css';
import {Refusal, request} from '../common/request';
import './lab.css';
import {Player} from './player';
import {Recording, readCluster, type Cluster, type Happening, type Message, type Purchases} from './recording';
import {Stage, looks} from './stage';
import {Track} from './track';

const nameOf = (cluster: Cluster, process: number) => {
    const known = cluster.processes[process];
    return known ? `${known.role}-${known.id}` : 'customers';
};

const count = new Intl.NumberFormat('en');

const noticeable_ms = 500;

/** The promises, compared with the shop's data. */
function Counts({purchases: {confirmed, waiting_ms, checked}}: {purchases: Purchases}) {
    const wrong = checked !== undefined && checked.lost + checked.extra > 0;
    const old = checked !== undefined && checked.age_ms > 2500;
    const words = !checked ? 'The shop opens.'
        : checked.lost > 0 ? 'Purchases were lost.'
        : checked.extra > 0 ? `${count.format(checked.extra)} copies were sold twice.`
        : waiting_ms > noticeable_ms ? `A customer has waited for ${(waiting_ms / 1000).toFixed(1)} s.`
        : old ? 'No answer from the shop.'
        : checked.under_way > 0 ? `${count.format(checked.under_way)} under way.`
        : 'Every purchase is accounted for.';
    return <div class={`counts ${wrong ? 'wrong' : old || waiting_ms > noticeable_ms ? 'uncertain' : 'right'}`}>
        <dl>
            <div><dt>bought</dt><dd>{count.format(checked?.bought ?? confirmed)}</dd></div>
            <div><dt>sold</dt><dd>{checked ? count.format(checked.sold) : '–'}</dd></div>
            <div class="lost"><dt>lost</dt><dd>{checked ? count.format(checked.lost) : '–'}</dd></div>
        </dl>
        <p role="status">{words}</p>
    </div>;
}

const actions = [
    {word: 'kill', label: 'Kill'},
    {word: 'pause', label: 'Pause'},
    {word: 'disconnect', label: 'Disconnect'},
    {word: 'slow', label: 'Slow down'},
    {word: 'resume', label: 'Resume'},
    {word: 'restart', label: 'Restart'},
];

function Actions({cluster, player, selected}: {cluster: Cluster; player: Player; selected: number | undefined}) {
    const [refused, setRefused] = useState('');
    const mode = player.mode.use();
    player.moment.use();
    const process = selected === undefined ? undefined : player.recording.moment(player.recording.size - 1)?.processes[selected];
    if (mode !== 'live') return <p class="actions hint">This is the past. <button type="button" class="button" onClick={() => player.live()}>Back to the present</button></p>;
    if (selected === undefined || !process) return <p class="actions hint">Choose a process to break it.</p>;
    const name = nameOf(cluster, selected);
    const act = async (word: string) => {
        setRefused('');
        try {
            await request('command', {method: 'POST', body: {command: `${word} ${name}`}});
        } catch (failure) {
            setRefused(failure instanceof Refusal ? failure.message : 'The demo program does not answer.');
        }
    };
    const disturbed = process.paused || !process.connected || process.delay_ms > 0;
    const useful: Record<string, boolean> = {
        kill: process.running, pause: process.running && !process.paused, disconnect: process.running && process.connected,
        slow: process.running && process.delay_ms === 0, resume: process.running && disturbed, restart: true,
    };
    return <div class="actions" role="group" aria-label={`What to do to ${name}`}>
        <strong>{name}</strong>
        {actions.map(({word, label}) => {
            const repairs = (word === 'resume' && disturbed) || (word === 'restart' && !process.running);
            return <button type="button" key={word} class={`button ${word} ${repairs ? 'main' : ''}`} disabled={!useful[word]}
                onClick={() => void act(word)}>{label}</button>;
        })}
        {refused && <p role="alert">{refused}</p>}
    </div>;
}

/** "elected leader group=catalog term=7": the words, and the values apart from them. */
function Text({text}: {text: string}) {
    const start = text.search(/ [a-z_]+=/);
    if (start < 0) return <>{text}</>;
    const values = text.slice(start + 1).replaceAll('"', '').replace(/([a-z_]+)=/g, (_, key: string) => `${key.replaceAll('_', ' ')} `);
    return <>{text.slice(0, start)} <small>{values}</small></>;
}

/** What an audience should see. The rest of the logs is for those who want to know everything. */
const isImportant = ({level, text}: Happening) => ['action', 'result', 'error'].includes(level)
    || ['elected leader', 'ready as="leader', 'ready as="follower', 'lease lost', 'installed a snapshot'].some(start => text.startsWith(start));

function Events({cluster, player}: {cluster: Cluster; player: Player}) {
    const [all, setAll] = useState(false);
    player.moment.use();
    const now_us = player.now_ms * 1000;
    const past: Happening[] = [];
    for (let index = player.recording.events.length - 1; index >= 0 && past.length < 16; --index) {
        const event = player.recording.events[index]!;
        if (event.at_us <= now_us && (all || isImportant(event))) past.push(event);
    }
    return <aside>
        <ol class="events" aria-label="What happened">
            {past.map(event => <li key={`${event.at_us} ${event.process} ${event.text}`}
                class={`${event.level} ${event.text.startsWith('elected leader') ? 'elected' : ''}`}>
                <time class="number">{(event.at_us / 1e6).toFixed(1)}</time>
                <span><strong>{event.process === undefined ? 'customers' : nameOf(cluster, event.process)}</strong> <Text text={event.text} /></span>
            </li>)}
        </ol>
        <label><input type="checkbox" checked={all} onChange={event => setAll(event.currentTarget.checked)} /> all lines of the logs</label>
    </aside>;
}

function Step({cluster, player}: {cluster: Cluster; player: Player}) {
    const step = player.step.use();
    if (!step) return null;
    const [, from, to, kind, part, delay_ms] = step;
    const look = looks.find(one => one.kind === cluster.message_kinds[kind]);
    return <p class="step" role="status" style={{'--kind': `var(${look?.colour})`}}>
        <strong>{nameOf(cluster, from)}</strong> to <strong>{nameOf(cluster, to)}</strong>: {look?.parts[part]}{delay_ms < 0 && ' (lost)'}
    </p>;
}

function Lab({cluster, player}: {cluster: Cluster; player: Player}) {
    const moment = player.moment.use(), reachable = player.recording.reachable.use();
    const [selected, select] = useState<number>();
    const [hidden, setHidden] = useState<Set<string>>(new Set());
    const shown = useMemo(() => ([, , , kind]: Message) => {
        const name = cluster.message_kinds[kind]!;
        return name !== 'heartbeat' && !hidden.has(name) && looks.some(look => look.kind === name);
    }, [cluster, hidden]);

    useEffect(() => {
        const onKey = (event: KeyboardEvent) => {
            if (event.target instanceof HTMLSelectElement || event.ctrlKey || event.metaKey || event.altKey) return;
            if (event.key === 'ArrowLeft') player.stepTo(-1, shown);
            else if (event.key === 'ArrowRight') player.stepTo(1, shown);
            else if (event.key === ' ' && !(event.target instanceof HTMLButtonElement)) player.mode.value === 'stopped' ? player.play() : player.stop();
            else return;
            event.preventDefault();
        };
        addEventListener('keydown', onKey);
        return () => removeEventListener('keydown', onKey);
    }, [player, shown]);

    const toggle = (kind: string) => setHidden(before => new Set(before.has(kind) ? [...before].filter(one => one !== kind) : [...before, kind]));
    if (!moment) return <p class="opening">{reachable ? 'The cluster starts.' : 'The demo program does not answer.'}</p>;
    return <div class="lab">
        <header>
            <h1>The lab{cluster.replay && <small> (recording)</small>}</h1>
            {!cluster.replay && <nav><a href={cluster.shop} target="_blank">shop</a><a href={`${cluster.shop}ui`} target="_blank">console</a></nav>}
            <Counts purchases={moment.purchases} />
        </header>
        <main>
            <Stage cluster={cluster} player={player} moment={moment} selected={selected} select={select} hidden={hidden} />
            <Step cluster={cluster} player={player} />
            <div class="legend" role="group" aria-label="Messages to show">
                {looks.map(look => <button type="button" key={look.kind} aria-pressed={!hidden.has(look.kind)} style={{'--kind': `var(${look.colour})`}}
                    onClick={() => toggle(look.kind)}>{look.name}</button>)}
            </div>
            {!cluster.replay && <Actions cluster={cluster} player={player} selected={selected} />}
        </main>
        <Events cluster={cluster} player={player} />
        <Track player={player} shown={shown} />
        {!reachable && <p class="ended" role="alert">The demo has ended.</p>}
    </div>;
}

const cluster = await readCluster();
const recording = new Recording();
const player = new Player(recording, cluster.replay);
void recording.follow(() => {
    player.arrived();
    if (!player.moment.value) player.advance();
});
render(<Lab cluster={cluster} player={player} />, document.getElementById('page')!);
