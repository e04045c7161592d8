/** Commands to the demo program, and waiting for their effects. */
import {Refusal, pause, request} from '../common/request';
import {late_us} from './flow';
import type {Moment, Recording, SingleRequest} from './recording';

export type Ended = Required<SingleRequest>;

export const failureText = (failure: unknown) => failure instanceof Refusal ? failure.message : 'The demo program does not answer.';

export const command = (words: string) => request<{at_us: number}>('command', {method: 'POST', body: {command: words}});

/** All functions throw once `signal` is aborted. */
export class Control {
    constructor(readonly recording: Recording, readonly signal: AbortSignal) {}

    get now(): Moment { return this.recording.latest.value!; }

    /** The first result of `find` that is not false or undefined. */
    async until<T>(find: (moment: Moment) => T | false | undefined): Promise<T> {
        for (;;) {
            this.signal.throwIfAborted();
            const found = find(this.now);
            if (found !== false && found !== undefined) return found;
            await pause(50);
        }
    }

    /** Returns the time of the command, when the page has the moment after it. */
    async command(words: string): Promise<number> {
        this.signal.throwIfAborted();
        const {at_us} = await command(words);
        await this.until(moment => moment.time_ms * 1000 > at_us);
        return at_us;
    }

    /** Until the latest single request has ended. */
    answer(): Promise<Ended> {
        return this.until(({request: latest}) => latest?.ended_us !== undefined && latest as Ended);
    }

    /** Sends a single request, directly after the command `fault`, and waits until the recording has all of its messages. */
    async send(words: string, fault?: string): Promise<Ended> {
        this.signal.throwIfAborted();
        if (fault) await command(fault);
        await this.command(words);
        const ended = await this.answer();
        const stored = ({processes}: Moment) => new Set(processes.flatMap(process => process.catalog?.durable ?? [])).size === 1;
        await this.until(moment => moment.time_ms * 1000 > ended.ended_us + (stored(moment) ? 100_000 : late_us));
        return ended;
    }
}
