/** The messages on the stage: dots that move between the cards, and an arrow for a chosen one. Below them, cut links and detours. */
import {describeMessage, looks} from './messages';
import {hasSender, type Player} from './player';
import type {Detour, Message} from './recording';
import {cutsOf} from './situation';

export interface Point {x: number; y: number}
export interface Dot extends Point {message: Message}
interface Way {from: Point; bend: Point; to: Point}
/** Where a way meets a card, as a share of its height, and how far the way bends. */
interface Lane {height: number; curve: number}

// A cut link bends less, so that it does not hide its detour.
const lanes = {request: {height: 0.42, curve: 1}, answer: {height: 0.58, curve: 1}, detour: {height: 0.5, curve: 1}, cut: {height: 0.5, curve: 0.5}};
const travel_ms = 450; ///< time for a message to cross the screen
const refusal = 2;     ///< a part of Message

/** Messages leave and reach a card at the edge that faces the other one. Replicas are in one column, and use their left edges. */
function wayOf(stage: HTMLElement, boxes: Map<string, DOMRect>, sender: number, receiver: number, {height, curve}: Lane, group?: string): Way | undefined {
    const box = (process: number) => boxes.get(`${process} ${group}`) ?? boxes.get(`${process}`);
    const one = box(sender), other = box(receiver), origin = stage.getBoundingClientRect();
    if (!one || !other) return undefined;
    const edge = (own: DOMRect, far: DOMRect) => ({
        x: (far.left > own.right ? own.right : own.left) - origin.left,
        y: own.top + own.height * height - origin.top,
    });
    const from = edge(one, other), to = edge(other, one);
    const bulge = Math.abs(from.x - to.x) < 1 ? Math.min(origin.width * 0.07 + Math.abs(from.y - to.y) * 0.55, origin.width * 0.22) * curve : 0;
    return {from, to, bend: {x: (from.x + to.x) / 2 - bulge, y: (from.y + to.y) / 2}};
}

function along({from, bend, to}: Way, share: number): Point {
    const rest = 1 - share;
    return {
        x: rest * rest * from.x + 2 * rest * share * bend.x + share * share * to.x,
        y: rest * rest * from.y + 2 * rest * share * bend.y + share * share * to.y,
    };
}

function line(pen: CanvasRenderingContext2D, points: Point[]) {
    pen.beginPath();
    for (const {x, y} of points) pen.lineTo(x, y);
    pen.stroke();
}

const stretch = (way: Way, begin: number, end: number, parts: number) =>
    Array.from({length: parts + 1}, (_, part) => along(way, begin + ((end - begin) * part) / parts));

function cross(pen: CanvasRenderingContext2D, {x, y}: Point, size: number) {
    line(pen, [{x: x - size, y: y - size}, {x: x + size, y: y + size}]);
    line(pen, [{x: x + size, y: y - size}, {x: x - size, y: y + size}]);
}

function drawArrow(pen: CanvasRenderingContext2D, way: Way, lost: boolean, rem: number) {
    pen.lineWidth = 0.28 * rem;
    const points = stretch(way, 0, lost ? 0.5 : 1, 40), tip = points.at(-1)!;
    const size = 0.95 * rem, shaft = points.filter(({x, y}) => Math.hypot(x - tip.x, y - tip.y) > 0.7 * size);
    line(pen, shaft);
    if (lost) return cross(pen, tip, 0.45 * rem);
    const back = shaft.at(-1) ?? way.from, angle = Math.atan2(tip.y - back.y, tip.x - back.x);
    pen.beginPath();
    pen.moveTo(tip.x, tip.y);
    for (const side of [-2.65, 2.65]) pen.lineTo(tip.x + size * Math.cos(angle + side), tip.y + size * Math.sin(angle + side));
    pen.fill();
}

/** On a plate that fits between the cards, at the middle of the way; below the cross of a lost message. */
function drawLabel(pen: CanvasRenderingContext2D, way: Way, label: string, lost: boolean, style: CSSStyleDeclaration) {
    const rem = parseFloat(style.fontSize), line_height = 1.25 * rem, lines: string[] = [];
    pen.font = `600 ${1.05 * rem}px ${style.fontFamily}`;
    pen.textBaseline = 'middle';
    pen.textAlign = 'center';
    for (const word of label.split(' ')) {
        const longer = `${lines.at(-1)} ${word}`;
        if (lines.length > 0 && pen.measureText(longer).width < 6.6 * rem) lines[lines.length - 1] = longer;
        else lines.push(word);
    }
    const {x, y} = along(way, 0.5), width = Math.max(...lines.map(text => pen.measureText(text).width)) + 0.7 * rem;
    const height = lines.length * line_height + 0.4 * rem, end = Math.max(way.from.x, way.to.x);
    const short = Math.hypot(way.from.x - way.to.x, way.from.y - way.to.y) < 5 * rem;
    const centre = Math.max(width / 2, Math.min(x, end - width / 2 - 0.7 * rem));
    const top = lost ? y + 0.9 * rem : short ? Math.max(way.from.y, way.to.y) + 0.7 * rem : y - height / 2;
    pen.beginPath();
    pen.roundRect(centre - width / 2, top, width, height, 0.5 * rem);
    pen.fill();
    pen.fillStyle = style.getPropertyValue('--surface');
    lines.forEach((text, place) => pen.fillText(text, centre, top + 0.25 * rem + (place + 0.5) * line_height));
}

/** A dashed line with a gap, and a cross in the gap. */
function drawCut(pen: CanvasRenderingContext2D, way: Way, rem: number) {
    const middle = along(way, 0.5), outside = ({x, y}: Point) => Math.hypot(x - middle.x, y - middle.y) > 0.9 * rem;
    pen.lineWidth = 0.16 * rem;
    pen.setLineDash([0.3 * rem, 0.4 * rem]);
    for (const end of [0, 1]) line(pen, stretch(way, end, 0.5, 40).filter(outside));
    pen.setLineDash([]);
    pen.lineWidth = 0.26 * rem;
    cross(pen, middle, 0.42 * rem);
}

/** Each hop once, whatever its direction. */
function hopsOf(detours: Detour[]): [number, number][] {
    const hops = detours.flatMap(([from, via, to]) => [from, to].map((end): [number, number] => [Math.min(end, via), Math.max(end, via)]));
    return [...new Map(hops.map(hop => [hop.join(), hop])).values()];
}

/** A request is a disc, an answer a ring, a refusal a red ring with a bar. A lost message ends halfway, as a cross. */
function drawDot(pen: CanvasRenderingContext2D, way: Way, [, , , , part, delay_ms]: Message, share: number, size: number): Point {
    const gone = delay_ms < 0 && share > 0.5, place = along(way, gone ? 0.5 : share);
    pen.lineWidth = size * 0.42;
    if (gone) {
        pen.globalAlpha = (1 - share) * 2;
        cross(pen, place, size);
        return place;
    }
    pen.globalAlpha = 0.3;
    line(pen, stretch(way, Math.max(0, share - 0.25), share, 5));
    pen.globalAlpha = 1;
    pen.beginPath();
    pen.arc(place.x, place.y, part === refusal ? size * 1.25 : size, 0, 2 * Math.PI);
    if (part === 0) pen.fill();
    else pen.stroke();
    if (part === refusal) line(pen, [{x: place.x - size * 0.8, y: place.y + size * 0.8}, {x: place.x + size * 0.8, y: place.y - size * 0.8}]);
    return place;
}

/** The messages that are on their way. Of those with the same way and kind, one at a time: retries must not look like work. */
function travelling(player: Player, time_ms: number, shown: (message: Message) => boolean): Message[] {
    const longest_ms = Math.max(time_ms, 400), slot_us = time_ms * 1000; // between two slow processes, a message takes 400 ms
    const from_us = Math.floor(((player.now_ms - longest_ms) * 1000) / slot_us) * slot_us, taken = new Set<string>();
    return player.recording.between('messages', from_us, player.now_ms * 1000).filter(message => {
        const [at_us, from, to, kind, part] = message, key = `${from} ${to} ${kind} ${part} ${Math.floor(at_us / slot_us)}`;
        return shown(message) && hasSender(player.moment.value, message) && !taken.has(key) && taken.add(key);
    });
}

/** The cards in `stage` have the attribute data-port: a number of a process, and the group if it is a replica. */
export function drawMessages(stage: HTMLElement, canvas: HTMLCanvasElement, player: Player, shown: (message: Message) => boolean): Dot[] {
    const step = player.step.value, time_ms = travel_ms * player.speed.value;
    const messages = step || player.bare ? [] : travelling(player, time_ms, shown);
    const cuts = cutsOf(player.moment.value?.processes ?? []), hops = hopsOf(player.recording.detours(player.now_ms * 1000));
    const empty = !step && messages.length + cuts.length + hops.length === 0;
    if (empty && canvas.hidden) return [];
    canvas.hidden = empty;
    const pen = canvas.getContext('2d')!, style = getComputedStyle(canvas), rem = parseFloat(style.fontSize);
    const width = Math.round(stage.clientWidth * devicePixelRatio), height = Math.round(stage.clientHeight * devicePixelRatio);
    if (canvas.width !== width || canvas.height !== height) Object.assign(canvas, {width, height});
    pen.setTransform(devicePixelRatio, 0, 0, devicePixelRatio, 0, 0);
    pen.clearRect(0, 0, width, height);
    const boxes = new Map<string, DOMRect>();
    for (const card of stage.querySelectorAll<HTMLElement>('[data-port]')) {
        const port = card.dataset.port!, process = port.split(' ')[0]!;
        boxes.set(port, card.getBoundingClientRect());
        if (!boxes.has(process)) boxes.set(process, boxes.get(port)!);
    }
    const colours = new Map([...looks.map(look => look.kind), 'bad', 'detour'].map(name => [name, style.getPropertyValue(`--${name}`)]));
    const prepare = (message: Message) => {
        pen.globalAlpha = 1;
        pen.strokeStyle = pen.fillStyle = colours.get(message[4] === refusal ? 'bad' : player.recording.kind(message)) ?? style.color;
        const [, from, to, , part, , contents] = message, cut = player.moment.value?.processes[from]?.cut?.includes(to);
        return wayOf(stage, boxes, from, to, cut ? lanes.cut : part === 0 ? lanes.request : lanes.answer, contents?.group);
    };
    const waysOf = (links: (readonly [number, number])[], lane: Lane) => links.flatMap(([one, other]) => wayOf(stage, boxes, one, other, lane) ?? []);

    pen.globalAlpha = 1;
    pen.strokeStyle = colours.get('detour')!;
    pen.lineWidth = 0.6 * rem;
    pen.lineCap = 'butt';
    for (const way of waysOf(hops, lanes.detour)) line(pen, stretch(way, 0, 1, 40));
    pen.lineCap = 'round';
    pen.strokeStyle = colours.get('bad')!;
    for (const way of waysOf(cuts, lanes.cut)) drawCut(pen, way, rem);
    if (step) {
        const way = prepare(step);
        if (way) drawArrow(pen, way, step[5] < 0, rem);
        if (way) drawLabel(pen, way, describeMessage(player.recording, step).label, step[5] < 0, style);
    }
    return messages.flatMap(message => {
        const share = (player.now_ms - message[0] / 1000) / Math.max(time_ms, message[5]), way = share <= 1 && prepare(message);
        const size = (player.recording.kind(message) === 'heartbeat' ? 0.18 : 0.32) * rem;
        return way ? [{message, ...drawDot(pen, way, message, share, size)}] : [];
    });
}
