/** The place in a list, for Back. The browser's history keeps only its length and the scroll position, because the rows have customers' names. */
import {useEffect, useState} from 'preact/hooks';
import {keep, kept} from '../../common/route';

/** The number of steps that a list shows, and a function that adds one. */
export function useSteps(first = 1) {
    const [steps, setSteps] = useState(kept<number>('steps') ?? first);
    return [steps, () => { keep('steps', steps + 1); setSteps(steps + 1); }] as const;
}

export function usePlace(is_loaded: boolean) {
    useEffect(() => {
        if (!is_loaded) return;
        const top = kept<number>('top'), remember = () => keep('top', scrollY);
        let frame = 0;
        const restore = () => { // a card above the list may still be loading
            if (document.querySelector('[aria-busy=true]')) frame = requestAnimationFrame(restore);
            else scrollTo({top});
        };
        if (top) restore();
        addEventListener('click', remember, true);
        return () => { cancelAnimationFrame(frame); removeEventListener('click', remember, true); };
    }, [is_loaded]);
}
