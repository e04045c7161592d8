/** Lists of books and topics, which the shop answers page by page. */
import {useState} from 'preact/hooks';
import {useAnswer} from './answer';
import {Options, request} from './request';
import {keep, kept, useKept} from './route';

/** The beginning of a list. */
export interface List<T> {
    items: T[];
    has_more: boolean;
    corrected?: string; ///< the words that the shop searched for instead
    words_used?: string[]; ///< no book had all words
}

/** The shop refuses a larger `limit`. */
const limit_max = 1000;

/** Reads as many items as the `limit` in `path` says, in several requests if necessary. */
export async function read_list<T>(name: string, path: string, options: Options, ask = request): Promise<List<T>> {
    const address = new URL(path, location.href);
    const wanted = Number(address.searchParams.get('limit'));
    const items: T[] = [];
    let corrected: string | undefined, words_used: string[] | undefined;
    for (;;) {
        address.searchParams.set('limit', String(Math.min(wanted - items.length, limit_max)));
        const page = await ask<Record<string, unknown>>(address.href, options);
        items.push(...page[name] as T[]);
        corrected ??= page['corrected'] as string | undefined;
        words_used ??= page['words_used'] as string[] | undefined;
        const has_more = (page['next'] ?? null) !== null;
        if (!has_more || items.length >= wanted) return {items, has_more, corrected, words_used};
        address.searchParams.set('after', String(page['next']));
    }
}

/** A list that grows by `step` items on request. The browser's history keeps its length. */
export function useList<T>(
    name: 'books' | 'topics',
    step: number,
    filter: Record<string, string> = {},
    read = (path: string, options: Options) => read_list<T>(name, path, options),
) {
    const [, redraw] = useState({});
    const wanted = kept<number>(`${name} wanted`) ?? step;
    const answer = useAnswer(`v1/${name}?${new URLSearchParams({limit: String(wanted), ...filter})}`, read);
    const list = useKept(name, answer);
    const show_more = () => {
        keep(`${name} wanted`, wanted + step);
        redraw({});
    };
    return {...answer, list, show_more};
}
