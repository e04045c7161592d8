/** Adds the cart's buttons to the pages that the frontend renders, and moves between those pages without leaving the
 *  document. An order that is under way thus continues, and so does a cart in a browser without storage. */
import {render} from 'preact';
import {useEffect, useLayoutEffect, useRef, useState} from 'preact/hooks';
import {useAnswer} from '../common/answer';
import {full_title} from '../common/order';
import {Options} from '../common/request';
import {go, keep, kept, link, route, useKept} from '../common/route';
import {parse_html, read_page} from './documents';
import {available} from './ordering';
import {Stepper, Trouble} from './parts';
import {add_to_cart, cart, payments, set_quantity} from './stored';
import {t} from './texts';

/** The part of a document that depends on its address. The list in `html` joins so many `pages`. */
interface View { search: string; head: string; html: string; pages: number }

const search_pause_ms = 150;
const head_parts = 'title, [rel=canonical], meta:is([name=robots], [name=description], [property]), [type="application/ld+json"]';

const html_of = (page: Document, selector: string): string => [...page.querySelectorAll(selector)].map(part => part.outerHTML).join('');
const view_of = (page: Document): View => ({search: location.search, head: html_of(page, head_parts), html: page.getElementById('view')!.innerHTML, pages: 1});
/** The parts of every page that come from the settings. */
const frame_of = (page: Document): string =>
    JSON.stringify([page.documentElement.lang, page.documentElement.dataset['checkout'], html_of(page, 'link[href^="web/"] + style, .top .name, main > .notice, footer')]);

const place = document.getElementById('view')!;
const frame = frame_of(document), first_route = route.value;
let shown: View | undefined = view_of(document);
/** After Back, browsers take the document from their cache without asking. */
let is_document_fresh = !place.querySelector('.unavailable') && !kept('pages')
    && (performance.getEntriesByType('navigation')[0] as PerformanceNavigationTiming | undefined)?.type !== 'back_forward';
if (is_document_fresh) keep('view', undefined);

async function with_more_books(view: View, pages: number, options: Options): Promise<View> {
    const {body} = parse_html(view.html);
    for (let count = view.pages; count < pages; ++count) {
        const next = body.querySelector('[rel=next]');
        if (!next) break;
        const page = await read_page(next.getAttribute('href')!, options);
        body.querySelector('#list')!.append(...page.querySelectorAll('#list > li'));
        next.parentElement!.replaceWith(...page.querySelectorAll('.more'));
    }
    return {...view, html: body.innerHTML, pages};
}

async function read_view(pages: number, options: Options): Promise<View> {
    const is_served = is_document_fresh && route.value === first_route;
    is_document_fresh = false;
    if (shown && is_served) return shown;
    const page = await read_page(location.href, options);
    if (frame_of(page) !== frame) location.reload();
    return pages > 1 ? with_more_books(view_of(page), pages, options) : view_of(page);
}

/** Becomes a stepper when the book is in the cart. `slot` is the element that the template has left for it. */
function AddButton({slot}: {slot: HTMLElement}) {
    const {dataset} = slot, around = slot.parentElement!, is_main = !around.matches('.book');
    const line = {item: Number(dataset['id']), title: around.querySelector('h1, h2')!.textContent, variant: dataset['variant'], cost: Number(dataset['cost']), quantity: 1};
    const {lines} = cart.use(), quantity = lines.find(({item}) => item === line.item)?.quantity ?? 0;
    payments.use();
    const stock = Number(dataset['stock']), orderable = Number(dataset['orderable'] ?? 0), most = available({id: line.item, stock, orderable});
    const was_in_cart = useRef(quantity > 0);
    useEffect(() => {
        // The button that was pressed is gone; the keyboard continues with the one in its place.
        if (was_in_cart.current !== quantity > 0 && document.activeElement === document.body) slot.querySelector<HTMLElement>('button:last-of-type')!.focus({preventScroll: true});
        was_in_cart.current = quantity > 0;
    }, [quantity]);
    // The page is the same for everybody, so it calls a book sold out whose last copies are held for this customer.
    useLayoutEffect(() => {
        if (stock + orderable === 0) Object.assign(around.querySelector('.stock')!, most > 0 ? {className: 'stock low', textContent: t.few_left(most)} : {className: 'stock none', textContent: t.sold_out});
    }, [most]);
    const button = quantity > 0
        ? <Stepper title={full_title(line)} quantity={quantity} most={most} change={next => set_quantity(line.item, next)} />
        : <button type="button" class={is_main ? 'button main' : 'button compact'} disabled={most === 0} aria-label={`${t.add}: ${full_title(line)}`} onClick={() => add_to_cart(line)}>{t.add}</button>;
    return is_main ? <div class="actions">{button}{lines.length > 0 && <a class="button main" href="?cart">{t.to_cart}</a>}</div> : button;
}

function replace_view(view: View | undefined): void {
    place.querySelectorAll('.add').forEach(slot => render(null, slot));
    place.innerHTML = view?.html ?? '';
    document.querySelectorAll(head_parts).forEach(part => { if (view || !part.matches('title')) part.remove(); });
    document.head.insertAdjacentHTML('beforeend', view?.head ?? '');
    shown = view;
}

/** For the pages that the script draws itself. */
export const clear_view = (): void => replace_view(undefined);

function show(view: View): void {
    const focused_id = document.activeElement?.id, is_longer = shown?.search === view.search && shown.pages + 1 === view.pages;
    const books_before = place.querySelectorAll('#list > li').length;
    if (view.html !== shown?.html) replace_view(view);
    shown = view;
    place.querySelectorAll<HTMLElement>('.add').forEach(slot => render(<AddButton slot={slot} />, slot));
    // The drawn cover lies under a picture that fails.
    place.querySelectorAll<HTMLImageElement>('.cover img').forEach(image => {
        image.onerror = () => image.remove();
        if (image.complete && image.currentSrc && image.naturalWidth === 0) image.remove();
    });
    // Not scrollIntoView(), which would also move the page.
    const topics = place.querySelector('.topics'), topic = topics?.querySelector<HTMLElement>('[aria-current]');
    if (topics && topic) topics.scrollTo(topic.offsetLeft - (topics.clientWidth - topic.offsetWidth) / 2, topic.offsetTop - topic.offsetHeight);

    // The keyboard continues at the same field, the first added book, the book that was opened before Back, or the heading.
    const heading = place.querySelector('h1');
    if (heading) heading.tabIndex = -1;
    if (document.activeElement !== document.body && document.activeElement !== heading) return;
    const followed = [...place.querySelectorAll<HTMLAnchorElement>('.book-link')].find(anchor => anchor.search === kept('followed'));
    const added = is_longer ? place.querySelectorAll<HTMLElement>('#list .book-link')[books_before] : undefined;
    ((focused_id ? document.getElementById(focused_id) : null) ?? followed ?? added ?? heading)?.focus({preventScroll: true});
}

/** Keeps the rendered page in step with the address. */
export function RenderedPage() {
    const [, redraw] = useState({});
    const pages = kept<number>('pages') ?? 1, extended = useRef<View | undefined>(undefined);
    const answer = useAnswer(`${pages} ${location.search}`, (_, options) => {
        const beginning = extended.current;
        extended.current = undefined;
        return beginning ? with_more_books(beginning, pages, options) : read_view(pages, options);
    });
    const view = useKept('view', answer), is_behind = view !== undefined && view.search !== location.search;
    useLayoutEffect(() => { if (view) show(view); }, [view]);
    useLayoutEffect(() => {
        place.ariaBusy = String(is_behind);
        place.onclick = event => {
            if (!(event.target as Element).closest('[rel=next]') || event.metaKey || event.ctrlKey || event.shiftKey) return;
            event.preventDefault();
            if (is_behind || view?.pages !== pages) return;
            extended.current = answer.current ? view : undefined;
            keep('pages', pages + 1);
            keep('followed', undefined);
            redraw({});
        };
    });
    return <div class="waiting"><Trouble shown={answer.trouble} /></div>;
}

/** Empty values are left out. */
function go_to_list(parameters: Iterable<[string, unknown]>, replace: boolean): void {
    const given = [...parameters].filter(([, value]) => value) as [string, string][];
    go(given.length > 0 ? link(Object.fromEntries(given)) : location.pathname, {replace});
    scrollTo(0, 0);
}

place.addEventListener('change', ({target}) => {
    const {form} = target as HTMLInputElement;
    if (form?.matches('.choices')) go_to_list(new FormData(form), true);
});

/** Searches while the customer types. */
export function useSearch(query: URLSearchParams): void {
    const sent = useRef<URLSearchParams>(query), timer = useRef(0);
    useLayoutEffect(() => {
        const field = document.querySelector<HTMLInputElement>('.top [name=q]')!, words = query.get('q') ?? '';
        const search = () => {
            if (field.value.trim() === words) return;
            // The first letter leads to a new page; the others change its address.
            go_to_list([['q', field.value.trim()], ['sort', query.get('sort')], ['in_stock', query.get('in_stock')]], words !== '');
            sent.current = route.value;
        };
        if (query !== sent.current) field.value = words;
        field.oninput = () => {
            clearTimeout(timer.current);
            timer.current = setTimeout(search, search_pause_ms);
        };
        field.form!.onsubmit = event => { event.preventDefault(); search(); };
        if (query === first_route && field.value !== field.defaultValue) search(); // typed before the script came
        return () => clearTimeout(timer.current);
    }, [query]);
}
