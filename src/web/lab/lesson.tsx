/** The panel of lessons: the list, and one lesson with its question and steps. */
import {useEffect, useMemo, useState} from 'preact/hooks';
import {Refusal} from '../common/request';
import {Control, Interrupted} from './control';
import type {RecordedLesson} from './export';
import {glossary, lack, lessons, liveCourse, type Course, type Lesson, type Outcome, type Taken} from './lessons';
import type {Player} from './player';
import type {Recording} from './recording';

function show(player: Player, {flow, message, at_us}: Outcome) {
    if (flow) player.showFlow(flow);
    else if (message) player.showMessage(message);
    else player.showCluster(at_us!);
}

const endOf = ({outcome: {flow, message, at_us}}: Taken) => flow?.at_us ?? message?.[0] ?? at_us!;

/** The times of a step's events, in order. A step that only waits may have events from before its button press. */
function eventsOf(recording: Recording, step: Taken, before?: Taken): number[] {
    if (step.outcome.flow) return step.outcome.flow.rows.map(row => row.at_us).sort((one, other) => one - other);
    const to_us = endOf(step), from_us = Math.min(before ? endOf(before) : step.began_us, to_us);
    const kinds = ['purchase', 'invalidation', 'vote', 'replication'];
    const messages = recording.between('messages', from_us, to_us).filter(message => kinds.includes(recording.kind(message)) && message[5] >= 0);
    const commands = recording.events.filter(({at_us, level}) => at_us >= from_us && at_us <= to_us && ['action', 'repair'].includes(level));
    return [...messages.map(([at_us]) => at_us), ...commands.map(({at_us}) => at_us), to_us].sort((one, other) => one - other);
}

/** Plays the events of a step on the stage, without the pauses between them, and then shows its outcome again. */
function playSlowly(player: Player, step: Taken, before?: Taken) {
    const margin_us = 10_000, quick_us = 200_000, pause_us = 1_000_000;
    const parts: {from_us: number; to_us: number}[] = [];
    for (const at_us of eventsOf(player.recording, step, before)) {
        const last = parts.at(-1);
        if (last && at_us - last.to_us < pause_us) last.to_us = at_us;
        else parts.push({from_us: at_us, to_us: at_us});
    }
    const speed = parts.reduce((sum, {from_us, to_us}) => sum + to_us - from_us, 0) < quick_us ? 0.01 : 0.1;
    const play = () => {
        const part = parts.shift();
        if (part) player.playPart(part.from_us - margin_us, part.to_us + margin_us, speed, play);
        else show(player, step.outcome);
    };
    play();
}

function failureOf(problem: unknown): string {
    if (problem instanceof Interrupted) return problem.message;
    return problem instanceof Refusal ? `The lab refused: ${problem.message}.` : 'The cluster did something else than this lesson expects.';
}

/** Names such as catalog-1 stay on one line. */
const unbroken = (text: string) => text.split(/(\w+-\d+)/).map((part, place) => place % 2 === 0 ? part : <span key={place}>{part}</span>);

/** Another button takes the place of the clicked one, and the second click of a double click would press that. */
const ignoreSecondClick = (event: MouseEvent) => { if (event.detail > 1) event.stopPropagation(); };

function recordedCourse({began_us, steps}: RecordedLesson): Course {
    let taken = 0;
    return {begin: () => Promise.resolve(began_us), next: () => Promise.resolve(steps.slice(0, ++taken))};
}

function Steps({player, lesson, recorded, leave, again}: {player: Player; lesson: Lesson; recorded?: RecordedLesson; leave: () => void; again: () => void}) {
    const [guess, setGuess] = useState<number>();
    const [taken, setTaken] = useState<Taken[]>([]);
    const [done, setDone] = useState(0); ///< fewer than were taken, after "Previous step"
    const [busy, setBusy] = useState(true);
    const [prepared, setPrepared] = useState(Boolean(recorded)); ///< the page shows no earlier damage
    const [thrown, setThrown] = useState('');
    const [repeated, setRepeated] = useState(false); ///< the latest step has needed that
    const ending = useMemo(() => new AbortController(), []);
    const lab = useMemo(() => new Control(player.recording, ending.signal), []);
    const course = useMemo(() => recorded ? recordedCourse(recorded) : liveCourse(lab, lesson), []);

    const work = async (task: () => Promise<void>) => {
        setBusy(true);
        setRepeated(false);
        if (!recorded) player.live();
        try {
            await task();
        } catch (problem) {
            setThrown(failureOf(problem));
        }
        setBusy(false);
    };
    useEffect(() => {
        void work(async () => {
            const began_us = await course.begin();
            if (recorded) player.showCluster(began_us);
            else await lab.until(() => player.mode.value !== 'live' || player.now_ms * 1000 >= began_us);
            setPrepared(true);
        });
        const {bounds} = player;
        if (recorded) player.bounds = {from_ms: recorded.began_us / 1000, to_ms: Math.max(...recorded.steps.map(endOf)) / 1000};
        return () => {
            ending.abort();
            player.bounds = bounds;
        };
    }, []);
    const goTo = (steps: number, all = taken) => {
        setDone(steps);
        show(player, all[steps - 1]!.outcome);
    };
    const next = () => done < taken.length ? goTo(done + 1) : work(async () => {
        const all = await course.next(() => setRepeated(true));
        setTaken(all);
        goTo(all.length, all);
    });

    const finished = done === lesson.steps.length, step = taken[done - 1], outcome = step?.outcome;
    player.recording.latest.use(); // render on new events, to notice an interruption between two steps
    const failure = thrown || (prepared && taken.length < lesson.steps.length && lab.interruption());
    useEffect(() => { if (failure) player.live(); }, [failure]);
    return <section class="lesson" aria-busy={busy} onClickCapture={ignoreSecondClick}>
        <h2>{lesson.title}</h2>
        {prepared ? <p class={`question ${done > 0 ? 'asked' : ''}`}>{lesson.question}</p> : <p class="soft">The lesson first repairs all faults.</p>}
        {prepared && done === 0 && <div class="choices" role="group" aria-label="Your guess">
            {lesson.choices.map((choice, place) => <button type="button" key={choice} class="button" aria-pressed={guess === place} onClick={() => setGuess(place)}>{choice}</button>)}
        </div>}
        <div role="status">
            {repeated && !failure && <p class="soft repeated">The cluster was disturbed, perhaps by a busy computer. So the lesson {busy ? 'repeats' : 'has repeated'} its steps.</p>}
            {outcome && !failure && <p class="outcome"><small>{done} of {lesson.steps.length}: {lesson.steps[done - 1]}</small> {unbroken(outcome.text)}</p>}
            {!failure && outcome?.words?.map(word => <p class="definition" key={word}><dfn>{word}</dfn>: {glossary[word]}</p>)}
            {finished && <p class="solution">
                Answer{lesson.fails_first && ' for the run without the safeguard'}: {lesson.choices[lesson.right]}.
                {guess !== undefined && (guess === lesson.right ? ' You guessed right.' : ` You guessed: ${lesson.choices[guess]}.`)}
            </p>}
        </div>
        {failure && <p role="alert">{failure} The lesson cannot go on.</p>}
        <div class="onward">
            {failure && <button type="button" class="button main" onClick={again}>Repair and start again</button>}
            {!finished && !failure && <button type="button" class="button main" aria-disabled={busy} onClick={() => { if (!busy) void next(); }}>{busy ? 'Waiting for the cluster…' : lesson.steps[done]}</button>}
            {finished && <button type="button" class="button main" onClick={leave}>All lessons</button>}
            <p>
                {done > 1 && !busy && !failure && <button type="button" class="link" onClick={() => goTo(done - 1)}>Previous step</button>}
                {step && !busy && !failure && <button type="button" class="link" onClick={() => playSlowly(player, step, taken[done - 2])}>Slow motion</button>}
                {!finished && <button type="button" class="link" onClick={leave}>All lessons</button>}
            </p>
        </div>
    </section>;
}

/** `recorded`: in an exported page. */
export function Lessons({player, recorded}: {player: Player; recorded?: RecordedLesson[]}) {
    const [lesson, setLesson] = useState<Lesson>();
    const [attempt, setAttempt] = useState(0);
    const moment = player.recording.latest.use()!;
    const leave = () => {
        setLesson(undefined);
        if (recorded) player.showCluster(recorded[0]!.began_us);
        else player.live();
    };
    if (lesson)
        return <Steps key={attempt} player={player} lesson={lesson} recorded={recorded?.find(one => one.title === lesson.title)}
            leave={leave} again={() => setAttempt(attempt + 1)} />;
    return <section class="lessons" onClickCapture={ignoreSecondClick}>
        <p class="soft">{recorded ? 'These lessons are recordings of a real cluster.'
            : 'A lesson stops the customers, repairs all faults, and follows one book.'} The last three leave out a safeguard first.</p>
        <ol>
            {lessons.map(one => <li key={one.title}>
                <button type="button" class="button" disabled={lack(one, moment) !== undefined} onClick={() => setLesson(one)}>{one.title} <small>{lack(one, moment)}</small></button>
            </li>)}
        </ol>
    </section>;
}
