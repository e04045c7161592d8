/** Commands to the demo program, and waiting for their effects. */
import {Refusal, pause, request} from '../common/request';
import {late_us} from './flow';
import type {Moment, Recording, SingleRequest} from './recording';
import {agreedStock} from './situation';

export type Ended = Required<SingleRequest>;

export const failureText = (failure: unknown) => failure instanceof Refusal ? failure.message : 'The demo program does not answer.';

export const command = (words: string) => request<{at_us: number; number: number}>('command', {method: 'POST', body: {command: words}});

/** Thrown when something outside the lesson changes the cluster. The message names the change. */
export class Interrupted extends Error {}

const wait_ms_max = 60_000;

/** All functions throw once `signal` is aborted. */
export class Control {
    private first_event?: number; ///< the index of the first event after the call of `watch`
    private own = new Set<number>();
    private sending = 0;
    private stock?: {min: number; max: number}; ///< of the followed book, as far as the own commands explain it
    private is_book_changed = false; ///< by somebody else

    constructor(readonly recording: Recording, readonly signal: AbortSignal) {}

    get now(): Moment { return this.recording.latest.value!; }

    /** From now on, a wait throws `Interrupted` after an interruption, or if it lasts for a minute. */
    watch() {
        this.first_event = this.recording.events.length;
        this.stock = undefined;
        this.is_book_changed = false;
    }

    /** The own commands have left the book with so many copies. Throws `Interrupted` if it has another stock. */
    expectStock(copies: number) {
        this.stock = {min: copies, max: copies};
        this.check();
    }

    /** Throws `Interrupted` if a lookup has shown fewer copies than the own purchases explain. A stale one may show more. */
    checkLookup(copies: number) {
        this.is_book_changed ||= copies < (this.stock?.min ?? 0);
        this.check();
    }

    /** Describes somebody else's command since `watch`, an unexpected process exit, or somebody else's change of the book. */
    interruption(): string | undefined {
        if (this.first_event === undefined || this.sending > 0) return undefined;
        const event = this.recording.events.slice(this.first_event).find(({command: number, level, text}) =>
            number === undefined ? level === 'error' && /^(was ended by signal|ended with status)/.test(text) : !this.own.has(number));
        if (event) return `This is no part of the lesson: ${this.recording.name(event.process)} ${event.text}.`;
        const copies = agreedStock(this.now);
        if (this.stock && copies !== undefined) this.is_book_changed ||= copies < this.stock.min || copies > this.stock.max;
        return this.is_book_changed ? `This is no part of the lesson: somebody has bought or changed book ${this.recording.cluster.book}.` : undefined;
    }

    /** The first result of `find` that is not false or undefined. */
    async until<T>(find: (moment: Moment) => T | false | undefined): Promise<T> {
        for (const began_ms = this.recording.last_ms; ;) {
            this.check();
            const found = find(this.now);
            if (found !== false && found !== undefined) return found;
            if (this.first_event !== undefined && this.recording.last_ms > began_ms + wait_ms_max)
                throw new Interrupted('The lesson has waited for the cluster for a minute.');
            await pause(50);
        }
    }

    /** Returns the time of the command, when the page has the moment after it. */
    async command(words: string): Promise<number> {
        const at_us = await this.give(words);
        await this.until(moment => moment.time_ms * 1000 > at_us);
        return at_us;
    }

    /** Until the latest single request has ended. */
    answer(): Promise<Ended> {
        return this.until(({request: latest}) => latest?.ended_us !== undefined && latest as Ended);
    }

    /** Sends a single request, directly after the command `fault`, and waits until the recording has all of its messages. */
    async send(words: string, fault?: string): Promise<Ended> {
        if (fault) await this.give(fault);
        await this.command(words);
        const ended = await this.answer();
        this.is_book_changed ||= ended.status === 404; // it is no longer listed
        const stored = ({processes}: Moment) => new Set(processes.flatMap(process => process.catalog?.durable ?? [])).size === 1;
        await this.until(moment => moment.time_ms * 1000 > ended.ended_us + (stored(moment) ? 100_000 : late_us));
        return ended;
    }

    private check() {
        this.signal.throwIfAborted();
        const interruption = this.interruption();
        if (interruption) throw new Interrupted(interruption);
    }

    private async give(words: string): Promise<number> {
        this.check();
        if (this.stock && /^(buy|repeat) /.test(words)) --this.stock.min;
        if (/^(stock|recover|restart|invalidation) /.test(words)) this.stock = undefined; // a server that starts may show an older stock
        ++this.sending;
        try {
            const {at_us, number} = await command(words);
            this.own.add(number);
            return at_us;
        } finally {
            --this.sending;
        }
    }
}
