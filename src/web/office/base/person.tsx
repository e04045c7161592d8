/** The fields for a name and addresses: of a customer, or of an invoice's recipient. */
import {useState} from 'preact/hooks';
import {country_name, ends_with_postal_code, is_country, is_email, is_too_long, postal_example, state_code, states_of, tidy} from '../../common/customer';
import {currency} from '../../common/settings';
import {Field} from './parts';
import {useShop} from './shop';
import {t} from './texts';

export const address_parts = ['line1', 'line2', 'postal_code', 'city', 'state', 'country'] as const;
export type Part = 'name' | 'email' | 'phone' | 'note' | 'tax_number' | 'reference' | 'tax_exempt' | typeof address_parts[number];
type Typed = Partial<Record<Part, string>>;
type Form = Record<string, string>;

const texts = t.orders.forms;
const usual_country = currency === 'USD' ? 'US' : '';

/** `needs`: what cannot be left out. Any text needs a name, and a part of an address needs the rest.
 *  `initial` shows in the fields that the staff has not changed. `kept` stores the typed texts outside the form, by the names of the fields,
 *  which begin with `prefix`. */
export function usePerson(parts: Part[], initial: Typed, needs: 'nothing' | 'name' | 'address', kept?: [Form, (next: Form) => void], prefix = '') {
    const own = useState<Form>({}), [typed, setTyped] = kept ?? own, offered = useShop()?.checkout;
    const text = (part: Part) => typed[prefix + part] ?? initial[part] ?? '';
    const value = (part: Part) => part === 'country' ? tidy(text(part)).toUpperCase() : tidy(text(part));
    const is_postal = (part: Part) => address_parts.some(other => other === part);
    // A reference or a tax exemption alone does not make the name required.
    const given = parts.filter(part => value(part) !== '' && part !== 'reference' && part !== 'tax_exempt');
    const has_address = needs === 'address' || given.some(is_postal), is_empty = needs === 'nothing' && given.length === 0;
    const required = is_empty ? [] : has_address ? ['name', 'line1', 'city', 'country'] : ['name'];
    const states = needs === 'address' ? states_of(offered, value('country')) : [];
    const lacks_state = states.length > 0 && !state_code(offered, value('country'), value('state'));
    const problem = (part: Part) => {
        if (part === 'state' && lacks_state) return texts.bad_state(states[0]!.code, states[0]!.names[0]!);
        if (value(part) === '') return required.includes(part) || part === 'tax_exempt' ? t.required : undefined;
        if (part === 'email' && !is_email(value(part))) return texts.bad_email;
        if (part === 'country' && !is_country(value(part))) return texts.bad_country;
        return is_too_long(part, value(part)) ? t.too_long : undefined;
    };
    const hint = (part: Part) => {
        const example = part === 'postal_code' && value(part) !== '' && postal_example(value(part), value('country'));
        return example ? texts.odd_postal_code(example) : part === 'country' ? country_name(value(part)) : undefined;
    };
    /** `absent` stands for an empty field. */
    const members = (names: Part[], absent?: null) => {
        const values = (some: Part[]) => Object.fromEntries(some.map(part => [part, value(part) || absent]));
        return {...values(names.filter(part => !is_postal(part))), ...has_address && {address: values(names.filter(is_postal))}};
    };
    const body = () => is_empty ? undefined : members(parts);
    /** A merge patch of the edited fields, so that a colleague's correction of another one stays. */
    const patch = () => members(parts.filter(part => prefix + part in typed), null);
    const land = is_country(value('country')) ? value('country') : initial.country ?? usual_country;
    const labels = {...texts.parts, ...land === 'US' && texts.parts_us};
    const shown = ends_with_postal_code(land) ? parts.flatMap((part): Part[] => part === 'postal_code' ? [] : part === 'state' ? [part, 'postal_code'] : [part]) : parts;
    const fields = (checked: boolean, locked: boolean) => (
        <div class="row person">
            {shown.map(part => <Field key={part} name={prefix + part} label={labels[part]} value={text(part)} change={next => setTyped({...typed, [prefix + part]: next})}
                hint={hint(part)} problem={checked ? problem(part) : undefined} locked={locked} />)}
        </div>
    );
    return {is_valid: !parts.some(problem), country: value('country'), lacks_state, value, body, patch, fields};
}
