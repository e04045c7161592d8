/** Drop-down lists that filter a page. */
import {JSX} from 'preact';
import {useId} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import {go, link, route} from '../../common/route';
import {staff_request} from './session';
import {t} from './texts';

/** Changes the URL's parameters; an empty value removes one. The parameters in `page` come first. */
export function set_filter(changed: Record<string, string>, page: Record<string, string> = {}): void {
    go(link(Object.fromEntries(Object.entries({...page, ...Object.fromEntries(route.value), ...changed}).filter(([name]) => changed[name] !== ''))), {replace: true});
}

/** Returns the non-empty parameters of `query` that are listed in `names`. */
export const filter_in = (query: URLSearchParams, ...names: string[]): Record<string, string> =>
    Object.fromEntries([...query].filter(([name, value]) => value && names.includes(name)));

/** A drop-down list that sets the URL parameter `name`. `shown` is the chosen option; by default it is that parameter,
 *  and then the first option must have an empty value. */
export function Filter({name, label, options, shown}: {name: string; label: string; options: string[][]; shown?: string}): JSX.Element {
    const id = useId(), given = route.use().get(name), value = shown ?? given ?? '';
    const all = options.some(([one]) => one === value) ? options : [...options, [value, value]];
    return (
        <div class="labelled">
            <label for={id}>{label}</label>
            <select id={id} name={name} class="field" value={value} onChange={event => set_filter({[name]: event.currentTarget.value})}>
                {all.map(([one, text]) => <option key={one} value={one}>{text}</option>)}
            </select>
        </div>
    );
}

/** The names of the suppliers. The list is empty until the shop has answered. */
export const useSuppliers = (): string[] => useAnswer<{suppliers: string[]}>('v1/suppliers', staff_request).value?.suppliers ?? [];

const all_or = (names: string[] = []): string[][] => [['', t.filters.all], ...names.map(name => [name, name])];

/** Capitals do not make another supplier, so the spelling in the URL chooses the listed one. */
export function SupplierFilter(): JSX.Element {
    const names = useSuppliers(), chosen = route.use().get('supplier')?.toLowerCase();
    return <Filter name="supplier" label={t.fields.supplier} options={all_or(names)} shown={names.find(name => name.toLowerCase() === chosen)} />;
}

export const TopicFilter = (): JSX.Element =>
    <Filter name="topic" label={t.fields.topic} options={all_or(useAnswer<{topics: string[]}>('v1/topics?limit=1000').value?.topics)} />;
