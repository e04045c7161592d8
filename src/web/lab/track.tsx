/** The time: purchases so far as a chart, in which any moment can be chosen, and buttons to stop and step. */
import {useEffect, useRef} from 'preact/hooks';
import {speeds, type Player} from './player';
import type {Message} from './recording';
import {milliseconds} from './situation';

const shortest_ms = 60_000;

/** The times at both ends of the chart. */
const spanOf = ({bounds, recording}: Player) => bounds ?? {from_ms: 0, to_ms: Math.max(recording.last_ms, shortest_ms)};

function drawChart(canvas: HTMLCanvasElement, player: Player) {
    const {recording} = player, pen = canvas.getContext('2d')!, style = getComputedStyle(canvas);
    const width = canvas.clientWidth, height = canvas.clientHeight, rem = parseFloat(style.fontSize);
    canvas.width = Math.round(width * devicePixelRatio);
    canvas.height = Math.round(height * devicePixelRatio);
    pen.scale(devicePixelRatio, devicePixelRatio);
    const {from_ms, to_ms} = spanOf(player), length_ms = to_ms - from_ms;
    const bar_width = 0.3 * rem, bars = Math.max(1, Math.floor(width / bar_width));
    const step_ms = Math.max(length_ms / bars, 300);
    const confirmed = (time_ms: number) => recording.confirmed[recording.index(time_ms)] ?? 0;
    const counts: number[] = [];
    for (let time = from_ms; time + step_ms <= Math.min(to_ms, recording.last_ms); time += step_ms)
        counts.push(Math.max(0, confirmed(time + step_ms) - confirmed(time)));
    const highest = Math.max(...counts, 1), base = height - 0.2 * rem, room = height - 1.1 * rem;
    pen.fillStyle = style.getPropertyValue('--purchase');
    pen.globalAlpha = 0.75;
    counts.forEach((count, index) => {
        const size = (count / highest) * room, x = (index * step_ms * width) / length_ms;
        pen.fillRect(x, base - size, Math.max((step_ms * width) / length_ms - 1, 1), size);
    });
    pen.globalAlpha = 1;
    pen.fillStyle = style.getPropertyValue('--soft');
    pen.font = `${0.9 * rem}px ${style.fontFamily}`;
    pen.textAlign = 'right';
    if (recording.last_ms < 0.8 * to_ms) pen.fillText('purchases over time', width, base - 0.5 * rem);
    pen.fillStyle = style.getPropertyValue('--line');
    pen.fillRect(0, base, width, 1);
    for (const {at_us, level} of recording.events) {
        if ((level !== 'action' && level !== 'repair') || at_us / 1000 < from_ms) continue;
        pen.fillStyle = style.getPropertyValue(level === 'action' ? '--bad' : '--good');
        const x = ((at_us / 1000 - from_ms) * width) / length_ms;
        pen.fillRect(x, 0, 0.12 * rem, base);
        pen.beginPath();
        if (level === 'action') for (const [right, down] of [[0, 0], [0.7, 0.35], [0, 0.7]] as const) pen.lineTo(x + right * rem, down * rem);
        else pen.arc(x + 0.06 * rem, 0.35 * rem, 0.35 * rem, 0, 2 * Math.PI);
        pen.fill();
    }
    const now = Math.min(((player.now_ms - from_ms) * width) / length_ms, width - 0.1 * rem);
    pen.fillStyle = style.color;
    pen.fillRect(now - 0.08 * rem, 0, 0.16 * rem, height);
}

export function Track({player, shown}: {player: Player; shown: (message: Message) => boolean}) {
    const canvas = useRef<HTMLCanvasElement>(null);
    const mode = player.mode.use(), speed = player.speed.use();
    player.moment.use(); // for the clock

    useEffect(() => {
        const timer = setInterval(() => drawChart(canvas.current!, player), 200);
        return () => clearInterval(timer);
    }, [player]);

    const seek = (event: PointerEvent) => {
        if (event.type === 'pointermove' && event.buttons === 0) return;
        const {left, width} = canvas.current!.getBoundingClientRect();
        const {from_ms, to_ms} = spanOf(player), share = Math.max(0, Math.min((event.clientX - left) / width, 1));
        player.seek(from_ms + share * (to_ms - from_ms));
        drawChart(canvas.current!, player);
    };
    const moves = mode !== 'stopped';
    return <footer class="track" data-ms={Math.round(player.now_ms)}>
        <div class="controls">
            <button type="button" class="button" title="Previous message (left arrow)" onClick={() => player.stepTo(-1, shown)}>‹ Step</button>
            <button type="button" class="button" title="Space" onClick={() => moves ? player.stop() : player.play()}>{moves ? 'Stop' : 'Play'}</button>
            <button type="button" class="button" title="Next message (right arrow)" onClick={() => player.stepTo(1, shown)}>Step ›</button>
            <label>Speed <select class="field" value={speed} onChange={event => player.setSpeed(Number(event.currentTarget.value))}>
                {speeds.map(one => <option value={one} key={one}>{one === 1 ? 'real' : `1/${1 / one}`}</option>)}
            </select></label>
            {player.replay ? <output class="number">{milliseconds(player.now_ms)}</output>
                : mode === 'live' ? <output>live</output>
                : <button type="button" class="button past" onClick={() => player.live()}>Back to the present</button>}
        </div>
        <canvas ref={canvas} role="img" aria-label="Purchases over time, with faults and repairs" onPointerDown={seek} onPointerMove={seek} />
    </footer>;
}
