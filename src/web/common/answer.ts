/** The answer to a GET request, for a component. */
import {useEffect, useState} from 'preact/hooks';
import type {Problem} from './api';
import {Options, Refusal, repeat, request} from './request';

export interface Answer<T> {
    value?: T;         ///< the latest answer; while another path is asked, that of the former one
    current: boolean;  ///< `value` answers the present path
    refused?: Problem;
    trouble: boolean;  ///< no answer yet, and at least one attempt has failed
}

/** Asks again until an answer comes, and when the page is shown again after it was hidden. `ask` replaces the plain request. */
export function useAnswer<T>(path: string | null, ask: (path: string, options: Options) => Promise<T> = request): Answer<T> {
    const [answer, setAnswer] = useState<Omit<Answer<T>, 'current'> & {path?: string}>({trouble: false});
    const [shown, setShown] = useState(0);

    useEffect(() => {
        const watcher = () => { if (!document.hidden) setShown(count => count + 1); };
        document.addEventListener('visibilitychange', watcher);
        return () => document.removeEventListener('visibilitychange', watcher);
    }, []);

    useEffect(() => {
        if (path === null) return;
        const ended = new AbortController();
        const show: typeof setAnswer = next => { if (!ended.signal.aborted) setAnswer(next); };
        const attempt = async () => { if (!ended.signal.aborted) show({value: await ask(path, {signal: ended.signal}), path, trouble: false}); };
        repeat(attempt, ({temporary}) => !temporary, () => show(({value, path}) => ({value, path, trouble: true})))
            .catch(({problem}: Refusal) => show({refused: problem, trouble: false}));
        return () => ended.abort();
    }, [path, shown]);

    return {...answer, current: answer.path === path};
}

export const is_loading = ({value, refused, trouble}: Answer<unknown>) => value === undefined && !refused && !trouble;
