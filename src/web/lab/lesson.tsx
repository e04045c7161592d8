/** The panel of lessons: the list, and one lesson with its question and steps. */
import {useEffect, useMemo, useState} from 'preact/hooks';
import {Refusal} from '../common/request';
import {Control} from './control';
import {glossary, lack, lessons, prepare, type Lesson, type Outcome} from './lessons';
import type {Player} from './player';

function show(player: Player, {flow, message, at_us}: Outcome) {
    if (flow) player.showFlow({...flow, at_us: player.recording.last_ms * 1000});
    else if (message) player.showMessage(message);
    else player.showCluster(at_us!);
}

/** Names such as catalog-1 stay on one line. */
const unbroken = (text: string) => text.split(/(\w+-\d+)/).map((part, place) => place % 2 === 0 ? part : <span key={place}>{part}</span>);

function Steps({player, lesson, leave}: {player: Player; lesson: Lesson; leave: () => void}) {
    const [guess, setGuess] = useState<number>();
    const [outcomes, setOutcomes] = useState<Outcome[]>([]);
    const [busy, setBusy] = useState(true);
    const [failure, setFailure] = useState('');
    const ending = useMemo(() => new AbortController(), []);
    const lab = useMemo(() => new Control(player.recording, ending.signal), []);
    const steps = useMemo(() => lesson.run(lab), []);

    const work = async (task: () => Promise<void>) => {
        setBusy(true);
        player.live();
        try {
            await task();
        } catch (problem) {
            setFailure(`${problem instanceof Refusal ? `The lab refused: ${problem.message}.` : 'The cluster did something else than this lesson expects.'} Choose the lesson again.`);
        }
        setBusy(false);
    };
    useEffect(() => {
        void work(() => prepare(lab));
        return () => ending.abort();
    }, []);
    const next = () => busy || work(async () => {
        const outcome = (await steps.next()).value!;
        setOutcomes([...outcomes, outcome]);
        show(player, outcome);
    });

    const done = outcomes.length, finished = done === lesson.steps.length, outcome = outcomes.at(-1);
    return <section class="lesson" aria-busy={busy}>
        <h2>{lesson.title}</h2>
        <p class={`question ${done > 0 ? 'asked' : ''}`}>{lesson.question}</p>
        {done === 0 && <div class="choices" role="group" aria-label="Your guess">
            {lesson.choices.map((choice, place) => <button type="button" key={choice} class="button" aria-pressed={guess === place} onClick={() => setGuess(place)}>{choice}</button>)}
        </div>}
        <div role="status">
            {outcome && <p class="outcome"><small>{done} of {lesson.steps.length}: {lesson.steps[done - 1]}</small> {unbroken(outcome.text)}</p>}
            {outcome?.words?.map(word => <p class="definition" key={word}><dfn>{word}</dfn>: {glossary[word]}</p>)}
            {finished && <p class="solution">Answer: {lesson.choices[lesson.right]}.{guess !== undefined && (guess === lesson.right ? ' You guessed right.' : ` You guessed: ${lesson.choices[guess]}.`)}</p>}
        </div>
        {failure && <p role="alert">{failure}</p>}
        <div class="onward">
            {!finished && !failure && <button type="button" class="button main" aria-disabled={busy} onClick={() => void next()}>{busy ? 'Waiting for the cluster…' : lesson.steps[done]}</button>}
            <button type="button" class={finished ? 'button main' : 'link'} onClick={leave}>All lessons</button>
        </div>
    </section>;
}

export function Lessons({player}: {player: Player}) {
    const [lesson, setLesson] = useState<Lesson>();
    const moment = player.recording.latest.use()!;
    const leave = () => {
        setLesson(undefined);
        player.live();
    };
    if (lesson) return <Steps player={player} lesson={lesson} leave={leave} />;
    return <section class="lessons">
        <p class="soft">A lesson stops the customers, repairs all faults, and follows one book.</p>
        <ol>
            {lessons.map(one => <li key={one.title}>
                <button type="button" class="button" disabled={lack(one, moment) !== undefined} onClick={() => setLesson(one)}>{one.title} <small>{lack(one, moment)}</small></button>
            </li>)}
        </ol>
    </section>;
}
