/** `demo --export`: takes all lessons, and makes one page of them that needs no server. */
import {pause, request} from '../common/request';
import {Control} from './control';
import {lessons, liveCourse, type Lesson, type Taken} from './lessons';
import type {Cluster, Moment, Recording} from './recording';

export interface RecordedLesson {title: string; began_us: number; steps: Taken[]}

/** The contents of an exported page. */
export interface Recorded {
    cluster: Cluster;
    lines: string[];
    opened_ms: number; ///< from this time on, customers buy
    lessons: RecordedLesson[];
}

const contents_id = 'recorded';

/** Nothing unless this page was exported. */
export async function readRecorded(): Promise<Recorded | undefined> {
    const packed = document.getElementById(contents_id)?.textContent;
    if (!packed) return undefined;
    const bytes = new Blob([Uint8Array.from(atob(packed), letter => letter.charCodeAt(0))]);
    return await new Response(bytes.stream().pipeThrough(new DecompressionStream('gzip'))).json() as Recorded;
}

/** A busy computer may cause an election in the middle of a lesson, so a lesson gets several attempts. */
async function recordLesson(recording: Recording, lesson: Lesson): Promise<RecordedLesson> {
    const attempts_max = 3, attempt_ms = 120_000;
    for (let attempt = 1; ; ++attempt) {
        try {
            const course = liveCourse(new Control(recording, AbortSignal.timeout(attempt_ms)), lesson, 1);
            const began_us = await course.begin();
            let steps: Taken[] = [];
            while (steps.length < lesson.steps.length) steps = await course.next();
            return {title: lesson.title, began_us, steps};
        } catch (failure) {
            if (attempt === attempts_max) throw new Error(`"${lesson.title}" has failed ${attempts_max} times: ${String(failure)}`, {cause: failure});
        }
    }
}

async function download(address: string | URL) {
    const response = await fetch(address);
    if (!response.ok) throw new Error(`${String(address)} has status ${response.status}`);
    return response;
}

async function base64(contents: Response) {
    return btoa(Array.from(new Uint8Array(await contents.arrayBuffer()), byte => String.fromCharCode(byte)).join(''));
}

/** This page, with its script, styles, fonts, icon and their licences inside. */
async function pageWith(recorded: Recorded): Promise<string> {
    const page = new DOMParser().parseFromString(await (await download('.')).text(), 'text/html');
    const script = page.querySelector('script')!, sheet = page.querySelector<HTMLLinkElement>('[rel=stylesheet]')!, icon = page.querySelector<HTMLLinkElement>('[rel=icon]')!;
    const element = <Tag extends 'script' | 'style' | 'meta'>(tag: Tag, members: Partial<HTMLElementTagNameMap[Tag]>) => Object.assign(page.createElement(tag), members);
    let styles = await (await download(sheet.href)).text();
    for (const [whole, file] of styles.matchAll(/url\("?([^")]+\.woff2)"?\)/g))
        styles = styles.replace(whole, `url(data:font/woff2;base64,${await base64(await download(new URL(file!, sheet.href)))})`);
    const packed = new Blob([JSON.stringify(recorded)]).stream().pipeThrough(new CompressionStream('gzip'));
    icon.href = `data:image/svg+xml;base64,${await base64(await download(icon.href))}`;
    icon.before(element('meta', {httpEquiv: 'Content-Security-Policy',
        content: "default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; font-src data:; img-src data:"}));
    sheet.replaceWith(element('style', {textContent: styles}));
    script.replaceWith(element('script', {type: 'module', textContent: await (await download(script.src)).text()}));
    page.body.append(element('script', {type: 'text/plain', id: 'licences', textContent: await (await download('web/licences.txt')).text()}),
        element('script', {type: 'text/plain', id: contents_id, textContent: await base64(new Response(packed))}));
    return `<!doctype html>\n${page.documentElement.outerHTML}\n`;
}

/** Sends the page, or the reason for a failure, to the demo program, which then ends. */
export async function exportLessons(recording: Recording, tell: (progress: string) => void) {
    const starting_ms = 4000, selling_ms = 6000; // a browser that starts can stall a small computer
    let body;
    try {
        tell('The cluster starts.');
        await pause(starting_ms);
        const sells = (now?: Moment) => now?.purchases.checked && now.purchases.waiting_ms === 0 && now.processes.every(process => process.ready);
        while (!sells(recording.latest.value)) await pause(100);
        const opened_ms = recording.last_ms, recorded: RecordedLesson[] = [];
        await pause(selling_ms);
        for (const lesson of lessons) {
            tell(`Recording lesson ${recorded.length + 1} of ${lessons.length}.`);
            recorded.push(await recordLesson(recording, lesson));
        }
        const cluster = {...recording.cluster, replay: true, exports: false};
        body = {page: await pageWith({cluster, lines: recording.lines, opened_ms, lessons: recorded})};
    } catch (failure) {
        body = {failure: (failure as Error).message};
    }
    tell('The recording has ended. The terminal has the result.');
    await request('export', {method: 'POST', body, timeout_ms: 60_000});
}
