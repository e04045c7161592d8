/** Which time the page shows: the present, or an earlier time that moves at some speed or stands still. */
import {signal} from '../common/signal';
import type {Flow, Row} from './flow';
import type {Message, Moment, Recording} from './recording';
import {isActive} from './situation';

export type Mode = 'live' | 'playing' | 'stopped';
export const speeds = [1, 0.1, 0.01, 0.001];

/** Moments arrive every 100 ms. The page shows them a little later, so that messages move evenly. */
const delay_ms = 250;

export class Player {
    mode = signal<Mode>('live');
    speed = signal(1);
    moment = signal<Moment | undefined>(undefined); ///< the state of the processes at that time
    step = signal<Message | undefined>(undefined);  ///< the message that somebody has chosen
    flow = signal<Flow | undefined>(undefined);     ///< shown instead of the cluster
    row = signal<Row | undefined>(undefined);       ///< the one of `flow` that somebody has chosen
    now_ms = 0;
    bare = false; ///< the cluster is shown without messages
    bounds?: {from_ms: number; to_ms: number}; ///< of a recorded lesson, or of the opening before the lessons; the page shows no other time
    private present = 0; ///< performance.now() minus the time of the recording
    private drawn = performance.now();
    private part?: {end_ms: number; ended: () => void};

    constructor(readonly recording: Recording, readonly replay: boolean) {
        if (replay) this.mode.value = 'playing';
    }

    /** After new moments have arrived. */
    arrived() {
        const present = performance.now() - this.recording.last_ms;
        if (Math.abs(present - this.present) > 150) this.present = present;
    }

    /** Before each frame is drawn. */
    advance() {
        const time = performance.now(), passed_ms = time - this.drawn;
        this.drawn = time;
        if (this.mode.value === 'stopped' || (this.mode.value === 'live' && !this.recording.caught_up)) return;
        const last = this.recording.last_ms;
        if (this.mode.value === 'live') this.now_ms = Math.max(0, Math.min(time - this.present - delay_ms, last));
        if (this.mode.value === 'playing') {
            this.now_ms += passed_ms * this.speed.value;
            if (this.part && this.now_ms >= Math.min(this.part.end_ms, last)) return this.part.ended();
            if (!this.part && this.bounds && this.now_ms >= this.bounds.to_ms) return this.seek(this.bounds.to_ms);
            if (this.now_ms >= last) {
                this.now_ms = last;
                if (this.speed.value === 1 && !this.replay) this.mode.value = 'live';
            }
        }
        const moment = this.speed.value === 1 ? this.recording.moment(this.recording.index(this.now_ms)) : this.recording.exactly(this.now_ms * 1000);
        if (moment !== this.moment.value) this.moment.value = moment;
    }

    stop() { this.seek(this.now_ms); }
    play() {
        const {from_ms, to_ms} = this.bounds ?? {from_ms: 0, to_ms: this.recording.last_ms};
        if (this.replay && (this.now_ms >= to_ms || this.now_ms < from_ms)) this.now_ms = from_ms;
        this.move();
    }
    /** `ended` must choose what the page shows next. */
    playPart(from_us: number, to_us: number, speed: number, ended: () => void) {
        this.seek(from_us / 1000);
        this.speed.value = speed;
        this.move();
        this.part = {end_ms: to_us / 1000, ended};
    }
    live() {
        this.clear();
        this.speed.value = 1;
        this.mode.value = this.replay ? 'playing' : 'live';
    }
    seek(time_ms: number) {
        this.clear();
        this.stopAt(Math.max(0, Math.min(time_ms, this.recording.last_ms)) * 1000);
    }
    setSpeed(speed: number) {
        this.speed.value = speed;
        if (speed !== 1 && this.mode.value === 'live') this.mode.value = 'playing';
    }

    showCluster(time_us: number) {
        this.seek(time_us / 1000);
        this.bare = true;
    }
    showMessage(message: Message) {
        this.clear();
        this.step.value = message;
        this.stopAt(message[0]);
    }
    /** The whole flow, or up to one of its rows. */
    showFlow(flow: Flow, row?: Row) {
        this.clear();
        this.flow.value = flow;
        this.row.value = row;
        this.stopAt(row?.at_us ?? flow.at_us ?? flow.rows.at(-1)?.at_us ?? this.now_ms * 1000);
    }

    /** To the next row of the flow, or else the next message that `shown` accepts; or to the one before. */
    stepTo(direction: 1 | -1, shown: (message: Message) => boolean) {
        const flow = this.flow.value, row = this.row.value;
        if (flow) return this.showFlow(flow, row ? flow.rows[flow.rows.indexOf(row) + direction] : flow.rows.at(direction > 0 ? 0 : -1));
        const from_us = this.step.value?.[0] ?? this.now_ms * 1000;
        const searched_max = 600; // moments: a minute
        // The messages of a moment happened before it: those around `from_us` may be in the next one.
        const first = this.recording.index(from_us / 1000) + (direction < 0 ? 1 : 0);
        for (let searched = 0; searched < searched_max; ++searched) {
            const messages = this.recording.moment(first + searched * direction)?.messages ?? [];
            const found = messages.filter(message => shown(message) && (message[0] - from_us) * direction > 0);
            const next = (direction < 0 ? found.reverse() : found).find(message => hasSender(this.recording.exactly(message[0]), message));
            if (next && this.bounds && (next[0] / 1000 < this.bounds.from_ms || next[0] / 1000 > this.bounds.to_ms)) return;
            if (next) return this.showMessage(next);
        }
        this.stopAt(from_us);
    }

    private move() {
        this.clear();
        this.drawn = performance.now();
        this.mode.value = 'playing';
    }
    private clear() {
        this.step.value = this.flow.value = this.row.value = this.part = undefined;
        this.bare = false;
    }
    private stopAt(time_us: number) {
        this.now_ms = time_us / 1000;
        this.mode.value = 'stopped';
        this.moment.value = this.recording.exactly(time_us);
    }
}

/** A message needs longer on the screen than in the network. It is not shown once its sender is dead or paused. */
export function hasSender(moment: Moment | undefined, [, from]: Message): boolean {
    const sender = moment?.processes[from];
    return !sender || isActive(sender);
}
