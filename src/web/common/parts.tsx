/** Parts of both the shop and the back office. */
import {ComponentChildren} from 'preact';
import {useEffect, useRef} from 'preact/hooks';
import {name} from './settings';

/** The heading of a page. Takes the focus when the page changes, so that screen readers announce it. */
export function Heading({children, unseen = false}: {children: string; unseen?: boolean}) {
    const heading = useRef<HTMLHeadingElement>(null);
    useEffect(() => {
        document.title = `${children} · ${name}`;
        if (document.activeElement === document.body) heading.current?.focus({preventScroll: true});
    }, [children]);
    return <h1 ref={heading} class={unseen ? 'unseen' : ''} tabIndex={-1}>{children}</h1>;
}

export function Notice({kind, children}: {kind: 'info' | 'warn' | 'bad'; children: ComponentChildren}) {
    return <div class={`notice ${kind}`} role={kind === 'info' ? 'status' : 'alert'}>{children}</div>;
}
