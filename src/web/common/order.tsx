/** The parts of an order that the shop and the back office show alike: the names of its books, and its papers. */
import {useLayoutEffect, useRef} from 'preact/hooks';
import type {CheckoutChoices, Order} from './api';

export const full_title = ({title, variant}: {title: string; variant?: string}) => variant ? `${title} (${variant})` : title;

/** The customer comes for the books. Orders of earlier releases do not record that, so the delivery or the address tells. */
export function is_collected({country, delivery, customer}: Order, {checkout}: {checkout?: CheckoutChoices | null}) {
    if (country !== undefined) return country === '';
    const offer = checkout?.deliveries.find(({name}) => name === delivery);
    return offer ? offer.countries.length === 0 : customer !== undefined && !customer.address;
}

/** The body of an answer with papers; for `read` of a request. */
export async function read_papers(response: Response) {
    const page = await response.text();
    if (!page.includes('.sheet')) throw new Error('This answer is not from the shop.');
    return page;
}

/** The sheets of a page that the server has made. A link to that page could carry neither token nor key.
 *  A shadow root keeps the styles apart. The content security policy forbids <style>, but allows a constructed style sheet. */
export function Sheets({page}: {page: string}) {
    const host = useRef<HTMLDivElement>(null);
    useLayoutEffect(() => {
        const [, rules = '', body = ''] = page.split(/<\/?style>/), style = new CSSStyleSheet();
        const root = host.current!.shadowRoot ?? host.current!.attachShadow({mode: 'open'});
        style.replaceSync(rules);
        root.adoptedStyleSheets = [style];
        root.replaceChildren(...new DOMParser().parseFromString(body, 'text/html').querySelectorAll('.sheet'));
    }, [page]);
    return <div ref={host} class="sheets" />;
}
