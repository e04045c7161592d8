/** The owner's settings. */
import {ComponentType} from 'preact';
import {useEffect} from 'preact/hooks';
import {Notice} from '../../common/parts';
import {go, link} from '../../common/route';
import {after_uploads} from '../books/images';
import {useSteps} from '../today/guide';
import {Explained, PageHead} from '../base/parts';
import {Codes} from './codes';
import {Form, Member, area_name, discard, draft, form_of, load_settings, save, saving} from './settings_draft';
import {Deliveries, Details, Holidays, Limits, Moving, Payments, Section, Taxes} from './settings_parts';
import {OwnersPages, ShopWindow} from './shop_window';
import {StaffPage} from './staff';
import {t} from '../base/texts';

const words = t.settings;
/** `members` are the settings that a section has fields for. */
const sections: {name: keyof typeof words.sections; Fields?: ComponentType<Section> & {members: readonly string[]}}[] = [
    {name: 'details', Fields: Details},
    {name: 'window', Fields: ShopWindow},
    {name: 'pages'},
    {name: 'delivery', Fields: Deliveries},
    {name: 'tax', Fields: Taxes},
    {name: 'payments', Fields: Payments},
    {name: 'codes', Fields: Codes},
    {name: 'limits', Fields: Limits},
    {name: 'notice', Fields: Holidays},
    {name: 'moving', Fields: Moving},
    {name: 'staff'},
];

function as_text(form: Form, member: Member) {
    const rows = (cells: (string | undefined)[][]) => cells.map(row => row.filter(Boolean).join(' · ')).join('; ');
    if (member === 'paused' || member === 'withdrawal') return form[member] ? t.yes : t.no;
    if (member === 'payments') return form.payments.map(name => words.methods[name as 'later']).join(', ');
    if (member === 'staff_payments') return form.staff_payments.map(name => t.money_methods[name as 'cash']).join(', ');
    if (member === 'prices') return words.prices[form.prices as 'with-tax'];
    if (member === 'picks') return form.picks.map(id => t.book_number(id)).join(', ');
    if (member === 'codes') return rows(form.codes.map(row => [row.code, row.discount, row.from, row.until, row.minimum, row.topics, ...row.except_tax_classes]));
    if (member === 'taxes') return rows(form.taxes.map(tax => [tax.class, `${tax.rate} %`, ...tax.countries.map(area_name), tax.regions, tax.postal_codes, tax.untaxed_shipping ? words.untaxed_shipping : '', tax.note]));
    if (member !== 'deliveries') return form[member];
    return rows(form.deliveries.map(row => [row.label || row.name, row.days, ...row.countries.map(area_name), row.price, row.per_further_copy, row.free_from, row.tracking_url]));
}

/** One save covers all sections, so a mistake may be in another one. */
async function save_and_show_mistake() {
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
    useEffect(() => () => { if (saving.value.state === 'saved') saving.value = {}; }, [Fields]);
    if (!now) return <Explained problem={problem} />;
    const saved = form_of(now.base), is_edited = Object.keys(now.edits).length > 0;
    return (
        <form class="stack" noValidate onSubmit={event => { event.preventDefault(); after_uploads(() => void save_and_show_mistake()); }}>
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

export function SettingsPage({chosen}: {chosen: string}) {
    const section = sections.find(({name}) => name === chosen) ?? sections[0]!;
    const next = useSteps(draft.use()?.base.version).find(step => !step.is_done);
    return (
        <div class="narrow settings">
            <PageHead title={t.settings_links.title}>{next && next.name !== section.name && <a class="button" href={next.address}>{t.guide.next(t.guide.steps[next.name])}</a>}</PageHead>
            <div class="tabs">{sections.map(({name}) => <a key={name} href={link({settings: name})} aria-current={name === section.name}>{words.sections[name]}</a>)}</div>
            {section.Fields ? <SettingsForm Fields={section.Fields} /> : section.name === 'pages' ? <OwnersPages /> : <StaffPage />}
        </div>
    );
}
