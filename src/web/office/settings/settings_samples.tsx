/** What a book would cost with the settings in the form. The shop calculates the sums, by the rules of its checkout. */
import {useState} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {FieldError, Quote} from '../../common/api';
import {is_country, place_name} from '../../common/customer';
import {Notice} from '../../common/parts';
import {Options, Refusal, pause} from '../../common/request';
import {link} from '../../common/route';
import {locale, price, rate_text} from '../../common/settings';
import {parse_price, price_text} from '../base/numbers';
import {Card, Field} from '../base/parts';
import {staff_request} from '../base/session';
import {Form, draft, patch_of, sentence_for} from './settings_draft';
import {country_with_states, tax_of} from './settings_tax';
import {t} from '../base/texts';

const words = t.settings.samples;
const typing_pause_ms = 400;
const usual_cost = 1800;
const other_states = ['US-NH', 'US-OR', 'US-MT', 'CA-AB', 'CA-YT', 'CA-NU'];

/** A place at home and one elsewhere, such as US-MA and US-NH, or DE and AT. */
function parcel_places({deliveries, taxes}: Form): string[] {
    const regions = taxes.flatMap(row => tax_of(row).countries).filter(code => code.includes('-'));
    const served = deliveries.flatMap(row => row.countries), own = new Intl.Locale(locale).maximize().region ?? '';
    const countries = [...served.filter(is_country), ...served.every(is_country) ? [] : ['FR', 'DE']];
    const home = [country_with_states, own].find(code => code && (served.includes(code) || served.includes('*'))) ?? served.find(is_country) ?? own;
    const within = (country: string) => regions.find(code => code.startsWith(country)) ?? country;
    const other_state = within(home) === home ? undefined : other_states.find(code => code.startsWith(home) && !regions.includes(code));
    const elsewhere = other_state ? [other_state] : countries.filter(code => code !== home).map(within);
    return served.length === 0 ? [] : [within(home), ...elsewhere].slice(0, 2);
}

/** `place` is empty for the counter. */
interface Sample { place: string; quote: Quote }

/** Leaves out a place to which the shop does not ship. */
async function read_samples(places: string[], book: Record<string, string | number>, options: Options): Promise<Sample[]> {
    await pause(typing_pause_ms);
    const read = (place: string) => {
        const [country = '', state = ''] = place.split('-');
        return staff_request<Quote>(`v1/settings/sample-quote${link({...book, country, state})}`, {...options, method: 'POST'})
            .then(quote => [{place, quote}], (failure: Refusal) => place && failure.status === 404 ? [] : Promise.reject(failure));
    };
    return options.signal?.aborted ? [] : (await Promise.all(places.map(read))).flat();
}

function SampleSums({place, quote}: Sample) {
    const taxed = quote.tax.filter(({rate}) => Number(rate) > 0);
    return (
        <li>
            <p>{place ? words.parcel(place_name(place)) : words.counter}</p>
            <p class="figure number">{price(quote.total)}</p>
            {(place || quote.shipping > 0) && <p class="soft small">{(place ? words.shipping : words.collection)(price(quote.shipping))}</p>}
            <p class="soft small">{taxed.map(({rate, amount}) => words.tax(rate_text(rate), price(amount))).join(', ') || words.no_tax}</p>
        </li>
    );
}

export function Samples({form}: {form: Form}) {
    const [typed, setTyped] = useState(price_text(usual_cost)), [chosen, setChosen] = useState('');
    const cost = parse_price(typed), classes = [...new Set(form.taxes.map(row => tax_of(row).class))];
    const {body, mistakes} = patch_of(draft.use()!, ['prices', 'taxes', 'deliveries']);
    const places = ['', ...parcel_places(form)], book = {cost: cost ?? 0, class: classes.includes(chosen) ? chosen : classes[0] ?? ''};
    const is_complete = cost !== undefined && Object.keys(mistakes).length === 0;
    const {value, current, refused, trouble} = useAnswer(is_complete ? JSON.stringify([form.prices, form.taxes, form.deliveries, book]) : null,
        (_, options) => read_samples(places, book, {...options, body}));
    const error = is_complete && (refused as {errors?: FieldError[]} | undefined)?.errors?.[0];
    return (
        <Card title={words.title}>
            <div class="row">
                <Field name="sample" label={words.price} value={typed} inputMode="decimal" change={setTyped} problem={cost === undefined ? t.settings.bad_amount(price_text(usual_cost)) : undefined} />
                {classes.length > 1 && (
                    <div class="labelled">
                        <label for="sample-class">{t.settings.fields.class}</label>
                        <select id="sample-class" class="field" value={book.class} onChange={event => setChosen(event.currentTarget.value)}>
                            {classes.map(name => <option key={name}>{name}</option>)}
                        </select>
                    </div>
                )}
            </div>
            <div role="status">
                {!is_complete || refused ? <p class="soft">{words.incomplete} {error && sentence_for(error)}</p> : trouble ? <Notice kind="warn">{t.trouble}</Notice>
                    : <ul class="row samples" aria-busy={!current}>{value?.map(sample => <SampleSums key={sample.place} {...sample} />)}</ul>}
            </div>
        </Card>
    );
}
