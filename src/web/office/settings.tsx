/** The owner's pages: the settings, and the steps to a new shop's first order. */
import {ComponentType} from 'preact';
import {useEffect} from 'preact/hooks';
import {useAnswer} from '../common/answer';
import type {Settings} from '../common/api';
import {Notice} from '../common/parts';
import {go, link} from '../common/route';
import {Explained, PageHead} from './parts';
import {staff_request} from './session';
import {Form, Member, area_name, discard, draft, form_of, load_settings, save, saving} from './settings_draft';
import {Deliveries, Details, Holidays, Limits, Payments, Section, Taxes} from './settings_parts';
import {OwnersPages, ShopWindow} from './shop_window';
import {StaffPage} from './staff';
import {t} from './texts';

const words = t.settings;
/** `members` are the settings that a section has fields for. */
const sections: {name: keyof typeof words.sections; Fields?: ComponentType<Section> & {members: readonly string[]}}[] = [
    {name: 'details', Fields: Details},
    {name: 'window', Fields: ShopWindow},
    {name: 'pages'},
    {name: 'delivery', Fields: Deliveries},
    {name: 'tax', Fields: Taxes},
    {name: 'payments', Fields: Payments},
    {name: 'limits', Fields: Limits},
    {name: 'notice', Fields: Holidays},
    {name: 'staff'},
];

function as_text(form: Form, member: Member) {
    const rows = (cells: string[][]) => cells.map(row => row.filter(Boolean).join(' · ')).join('; ');
    if (member === 'paused') return form.paused ? t.yes : t.no;
    if (member === 'payments') return form.payments.map(name => words.methods[name as 'later']).join(', ');
    if (member === 'picks') return form.picks.map(id => t.book_number(id)).join(', ');
    if (member === 'taxes') return rows(form.taxes.map(tax => [tax.class, `${tax.rate} %`, ...tax.countries.map(area_name)]));
    if (member !== 'deliveries') return form[member];
    return rows(form.deliveries.map(row => [row.label || row.name, row.days, ...row.countries.map(area_name), row.price, row.per_further_copy, row.free_from, row.tracking_url]));
}

/** One save covers all sections, so a mistake may be in another one. */
async function save_and_show_mistake(event: SubmitEvent) {
    event.preventDefault();
    await save();
    const wrong = Object.keys(saving.value.mistakes ?? {}).map(path => path.split('.')[0]!);
    const section = sections.find(({Fields}) => Fields?.members.some(member => wrong.includes(member)));
    if (!section) return;
    go(link({settings: section.name}), {replace: true});
    setTimeout(() => document.querySelector<HTMLElement>('[aria-invalid=true]')?.focus());
}

function SettingsForm({Fields}: {Fields: ComponentType<Section>}) {
    const now = draft.use(), {state, mistakes = {}, conflicts, problem} = saving.use();
    useEffect(() => { void load_settings(); }, []);
    useEffect(() => { if (state === 'saved') saving.value = {}; }, [Fields]);
    if (!now) return <Explained problem={problem} />;
    const saved = form_of(now.base), is_edited = Object.keys(now.edits).length > 0;
    return (
        <form class="stack" noValidate onSubmit={save_and_show_mistake}>
            <fieldset class="stack" disabled={state === 'sent'}><Fields form={{...saved, ...now.edits}} mistakes={mistakes} services={now.base.services} /></fieldset>
            <div class={is_edited || state ? 'save-bar floating' : 'save-bar'}>
                <Explained problem={problem} />
                {Object.keys(mistakes).length > 0 && <Notice kind="bad">{mistakes[''] ?? words.not_saved}</Notice>}
                {conflicts && (
                    <Notice kind="warn">
                        <p>{words.conflict}</p>
                        {conflicts.map(member => <p key={member}><strong>{words.fields[member]}:</strong> {as_text(saved, member) || '–'}</p>)}
                        <p>{t.conflict_advice}</p>
                    </Notice>
                )}
                {state === 'saved' ? <Notice kind="info">{t.saved}</Notice> : (
                    <div class="buttons">
                        {is_edited && <><span class="soft">{t.unsaved}</span><button type="button" class="button quiet" disabled={state === 'sent'} onClick={discard}>{t.discard}</button></>}
                        <button class="button main" disabled={!is_edited || state === 'sent'}>{t.save}</button>
                    </div>
                )}
            </div>
        </form>
    );
}

interface Step { name: keyof typeof t.guide.steps; address: string; is_done: boolean }

/** Empty once the shop has an order, and for a shop that sells without a checkout. `version` makes it ask again. */
function useSteps(version = 0): Step[] {
    const is_new = useAnswer<{orders: unknown[]}>('v1/orders?limit=1', staff_request).value?.orders.length === 0;
    const settings = useAnswer<Settings>(is_new ? `v1/settings#${version}` : null, staff_request).value;
    const is_guided = is_new && settings !== undefined && (settings.version !== 0 || settings.deliveries.length > 0);
    const books = useAnswer<{books: unknown[]}>(is_guided ? 'v1/books?limit=1' : null).value?.books;
    if (!is_guided || !books) return [];
    const {seller, deliveries, pickup, taxes, payments} = settings;
    return [
        {name: 'details', address: '?settings=details', is_done: seller.length > 0},
        {name: 'delivery', address: '?settings=delivery', is_done: deliveries.some(({countries}) => countries?.length || pickup.length)},
        {name: 'tax', address: '?settings=tax', is_done: taxes.length > 0},
        {name: 'payments', address: '?settings=payments', is_done: payments.length > 0},
        {name: 'books', address: '?upload', is_done: books.length > 0},
        {name: 'order', address: './', is_done: false},
    ];
}

export function Guide() {
    const steps = useSteps(), next = steps.find(step => !step.is_done);
    return next ? (
        <section class="card padded guide">
            <div class="card-title"><h2>{t.guide.title}</h2><span class="soft small">{t.guide.progress(steps.filter(step => step.is_done).length, steps.length)}</span></div>
            <ol>
                {steps.map((step, index) => (
                    <li key={step.name} class={step.is_done ? 'done' : ''}>
                        <a href={step.address} aria-current={step === next ? 'step' : undefined}>
                            <span class="step" aria-hidden="true">{step.is_done ? '✓' : index + 1}</span>
                            {t.guide.steps[step.name]}{step.is_done && <span class="unseen">{t.guide.done}</span>}
                        </a>
                    </li>
                ))}
            </ol>
        </section>
    ) : null;
}

export function SettingsPage({chosen}: {chosen: string}) {
    const section = sections.find(({name}) => name === chosen) ?? sections[0]!;
    const next = useSteps(draft.use()?.base.version).find(step => !step.is_done);
    return (
        <div class="narrow settings">
            <PageHead title={words.title}>{next && next.name !== section.name && <a class="button" href={next.address}>{t.guide.next(t.guide.steps[next.name])}</a>}</PageHead>
            <div class="tabs">{sections.map(({name}) => <a key={name} href={link({settings: name})} aria-current={name === section.name}>{words.sections[name]}</a>)}</div>
            {section.Fields ? <SettingsForm Fields={section.Fields} /> : section.name === 'pages' ? <OwnersPages /> : <StaffPage />}
        </div>
    );
}
