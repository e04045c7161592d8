/** Reads the documents that frontends render. */
import {Options, request} from '../common/request';

export const parse_html = (html: string): Document => new DOMParser().parseFromString(html, 'text/html');

/** Throws for the shop's 503 page, and for a page of a proxy. */
export async function read_page(address: string, options: Options = {}): Promise<Document> {
    const page = parse_html(await request<string>(address, {...options, also_read: 404, read: response => response.text()}));
    if (!page.documentElement.dataset['retentionHours']) throw new Error('This answer is not from the shop.');
    return page;
}

/** A document that came while the catalog did not answer lacks the legal links. Throws until they can be added. */
export async function complete_document(): Promise<void> {
    const {dataset} = document.documentElement;
    if (!dataset['partial']) return;
    const page = await read_page('?cart');
    if (page.documentElement.dataset['partial']) throw new Error('The catalog does not answer yet.');
    document.querySelector('footer')?.replaceWith(...page.querySelectorAll('footer'));
    document.querySelector('.menu nav')?.replaceWith(...page.querySelectorAll('.menu nav'));
    document.querySelector('.top-topics')?.replaceWith(...page.querySelectorAll('.top-topics'));
    Object.assign(dataset, page.documentElement.dataset, {partial: ''});
}
