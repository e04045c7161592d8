/** The panel of lessons: the list, and one lesson with its question and steps. */
import {useEffect, useMemo, useState} from 'preact/hooks';
import {Refusal} from '../common/request';
import {Control} from './control';
import type {RecordedLesson} from './export';
import {glossary, lack, lessons, liveCourse, type Course, type Lesson, type Outcome, type Taken} from './lessons';
import type {Player} from './player';

function show(player: Player, {flow, message, at_us}: Outcome) {
    if (flow) player.showFlow(flow);
    else if (message) player.showMessage(message);
    else player.showCluster(at_us!);
}

/** Plays the messages of a step on the stage, and then shows its outcome again. */
function playSlowly(player: Player, {began_us, outcome}: Taken) {
    const {flow, message, at_us} = outcome, margin_us = 10_000, quick_us = 200_000;
    const from_us = flow?.rows[0]?.at_us ?? began_us, to_us = flow?.rows.at(-1)?.at_us ?? message?.[0] ?? at_us!;
    player.playPart(Math.min(from_us, to_us) - margin_us, to_us + margin_us, to_us - from_us < quick_us ? 0.01 : 0.1, () => show(player, outcome));
}

/** Names such as catalog-1 stay on one line. */
const unbroken = (text: string) => text.split(/(\w+-\d+)/).map((part, place) => place % 2 === 0 ? part : <span key={place}>{part}</span>);

function recordedCourse({began_us, steps}: RecordedLesson): Course {
    let taken = 0;
    return {begin: () => Promise.resolve(began_us), next: () => Promise.resolve(steps.slice(0, ++taken))};
}

function Steps({player, lesson, recorded, leave}: {player: Player; lesson: Lesson; recorded?: RecordedLesson; leave: () => void}) {
    const [guess, setGuess] = useState<number>();
    const [taken, setTaken] = useState<Taken[]>([]);
    const [done, setDone] = useState(0); ///< fewer than were taken, after "Previous step"
    const [busy, setBusy] = useState(true);
    const [prepared, setPrepared] = useState(Boolean(recorded)); ///< the page shows no earlier damage
    const [failure, setFailure] = useState('');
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
            setFailure(`${problem instanceof Refusal ? `The lab refused: ${problem.message}.` : 'The cluster did something else than this lesson expects.'} Choose the lesson again.`);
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
        return () => ending.abort();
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
    return <section class="lesson" aria-busy={busy}>
        <h2>{lesson.title}</h2>
        {prepared ? <p class={`question ${done > 0 ? 'asked' : ''}`}>{lesson.question}</p> : <p class="soft">The lesson first repairs all faults.</p>}
        {prepared && done === 0 && <div class="choices" role="group" aria-label="Your guess">
            {lesson.choices.map((choice, place) => <button type="button" key={choice} class="button" aria-pressed={guess === place} onClick={() => setGuess(place)}>{choice}</button>)}
        </div>}
        <div role="status">
            {repeated && !failure && <p class="soft repeated">The cluster was disturbed, perhaps by a busy computer. So the lesson {busy ? 'repeats' : 'has repeated'} its steps.</p>}
            {outcome && <p class="outcome"><small>{done} of {lesson.steps.length}: {lesson.steps[done - 1]}</small> {unbroken(outcome.text)}</p>}
            {outcome?.words?.map(word => <p class="definition" key={word}><dfn>{word}</dfn>: {glossary[word]}</p>)}
            {finished && <p class="solution">
                Answer{lesson.fails_first && ' for the run without the safeguard'}: {lesson.choices[lesson.right]}.
                {guess !== undefined && (guess === lesson.right ? ' You guessed right.' : ` You guessed: ${lesson.choices[guess]}.`)}
            </p>}
        </div>
        {failure && <p role="alert">{failure}</p>}
        <div class="onward">
            {!finished && !failure && <button type="button" class="button main" aria-disabled={busy} onClick={() => { if (!busy) void next(); }}>{busy ? 'Waiting for the cluster…' : lesson.steps[done]}</button>}
            {finished && <button type="button" class="button main" onClick={leave}>All lessons</button>}
            <p>
                {done > 1 && !busy && <button type="button" class="link" onClick={() => goTo(done - 1)}>Previous step</button>}
                {step && !busy && <button type="button" class="link" onClick={() => playSlowly(player, step)}>Slow motion</button>}
                {!finished && <button type="button" class="link" onClick={leave}>All lessons</button>}
            </p>
        </div>
    </section>;
}

/** `recorded`: in an exported page. */
export function Lessons({player, recorded}: {player: Player; recorded?: RecordedLesson[]}) {
    const [lesson, setLesson] = useState<Lesson>();
    const moment = player.recording.latest.use()!;
    const leave = () => {
        setLesson(undefined);
        if (recorded) player.showCluster(player.now_ms * 1000);
        else player.live();
    };
    if (lesson) return <Steps player={player} lesson={lesson} recorded={recorded?.find(one => one.title === lesson.title)} leave={leave} />;
    return <section class="lessons">
        <p class="soft">{recorded ? 'These lessons are recordings of a real cluster.'
            : 'A lesson stops the customers, repairs all faults, and follows one book.'} The last three leave out a safeguard first.</p>
        <ol>
            {lessons.map(one => <li key={one.title}>
                <button type="button" class="button" disabled={lack(one, moment) !== undefined} onClick={() => setLesson(one)}>{one.title} <small>{lack(one, moment)}</small></button>
            </li>)}
        </ol>
    </section>;
}
