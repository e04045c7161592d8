/** The dialog that asks the staff to confirm a change. The shop decides when a change needs confirmation. */
import {useLayoutEffect, useRef} from 'preact/hooks';
import type {Problem} from '../../common/api';
import {signal} from '../../common/signal';
import {Change} from './session';
import {day_text} from './shop';
import {t} from './texts';

interface Question { sentences: string[]; answer: (is_yes: boolean) => void }
const waiting = signal<Question[]>([]);

/** Shows `sentences` in the dialog. Resolves to true if the user confirms. */
export const ask = (sentences: string[]) => new Promise<boolean>(answer => { waiting.value = [...waiting.value, {sentences, answer}]; });

export const questions_of = (problem?: Problem) => problem?.type.endsWith(':needs-confirmation') ? problem.questions ?? [] : [];

/** Returns a page's more exact sentence about the changes that it makes, such as one with their amounts. */
type Explainer = (question: string, change: Change, problem: Problem) => string | false | undefined;
export const explainers: Explainer[] = [];

/** The texts of the problem's questions. A question that this page does not know gets the shop's own text. */
export const sentences_of = (problem: Problem, change?: Change) => [...new Set(questions_of(problem).map(name =>
    (change && explainers.map(explain => explain(name, change, problem)).find(Boolean))
    || (name === 'embargo' && problem.embargo ? t.confirming.embargo(day_text(problem.embargo)) : (t.confirming.questions as Record<string, string>)[name] ?? problem.detail)))];

/** Asks the questions of `problem`. After a yes, returns `change` with the confirmation; send it with a new key. */
export async function confirmed<T extends Change>(change: T, problem: Problem): Promise<T | undefined> {
    if (!await ask(sentences_of(problem, change))) return undefined;
    const [path, query] = change.path.split('?'), parameters = new URLSearchParams(query);
    parameters.set('confirm', [parameters.get('confirm') ?? [], questions_of(problem)].flat().join());
    return {...change, path: `${path}?${parameters}`};
}

/** Asks the user to confirm a price of 0, which is valid but seldom meant. */
export const allows_free = (titles: string[]) => ask(titles.map(title => t.confirming.free(title)));

/** "No" has the focus, so that a second Enter confirms nothing. */
export function QuestionDialog() {
    const [first] = waiting.use(), dialog = useRef<HTMLDialogElement>(null);
    useLayoutEffect(() => { if (first) dialog.current!.showModal(); }, [first]);
    if (!first) return null;
    const end = (is_yes: boolean) => {
        dialog.current!.close();
        waiting.value = waiting.value.filter(one => one !== first);
        first.answer(is_yes);
    };
    return (
        <dialog ref={dialog} class="card padded asking" role="alertdialog" aria-labelledby="asking" onCancel={event => { event.preventDefault(); end(false); }}>
            <h2 id="asking">{t.confirming.title}</h2>
            {first.sentences.map(sentence => <p key={sentence}>{sentence}</p>)}
            <div class="buttons">
                <button type="button" class="button" onClick={() => end(false)}>{t.confirming.no}</button>
                <button type="button" class="button main danger" onClick={() => end(true)}>{t.confirming.yes}</button>
            </div>
        </dialog>
    );
}
