/** The people who work in the back office: inviting them, and removing them. */
import {useEffect, useRef, useState} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Invitation, Problem, StaffList, StaffMember} from '../../common/api';
import {is_email, tidy} from '../../common/customer';
import {Notice} from '../../common/parts';
import {Card, Explained, Field} from '../base/parts';
import {Change, make_unstored, staff_request} from '../base/session';
import {t} from '../base/texts';

const words = t.staff;
const name_bytes_max = 64;
type Role = StaffMember['role'];

/** The link has this page's address, which is also right behind a proxy. */
function Link({name, link}: Invitation) {
    const field = useRef<HTMLInputElement>(null), [is_copied, setCopied] = useState(false);
    const address = location.origin + location.pathname + link.slice(link.indexOf('#'));
    useEffect(() => { field.current!.focus(); field.current!.select(); }, []);
    return (
        <Notice kind="info">
            <label for="link">{words.link_for(name)}</label>
            <div class="joined">
                <input id="link" ref={field} class="field" readOnly value={address} />
                {navigator.clipboard && <button type="button" class="button" onClick={() => navigator.clipboard.writeText(address).then(() => setCopied(true), () => field.current!.select())}>{is_copied ? words.copied : words.copy}</button>}
            </div>
        </Notice>
    );
}

/** The shop keeps only a hash of the address, so the form cannot show the present one. */
function EmailForm({person, save}: {person: StaffMember; save: (email: string) => void}) {
    const [typed, setTyped] = useState(''), [mistake, setMistake] = useState<string>();
    const submit = (event: SubmitEvent) => {
        event.preventDefault();
        if (is_email(tidy(typed))) save(tidy(typed));
        else setMistake(t.orders.forms.bad_email);
    };
    return (
        <form class="stack" onSubmit={submit}>
            <Field name="new-email" label={words.email_of(person.name)} hint={words.about_email} inputMode="email" value={typed} problem={mistake}
                change={text => { setTyped(text); setMistake(undefined); }} />
            <div class="buttons">
                <button class="button compact main">{t.save}</button>
                {person.has_email && <button type="button" class="button compact quiet" onClick={() => save('')}>{words.remove_email}</button>}
            </div>
        </form>
    );
}

interface PersonProps { person: StaffMember; is_last_owner: boolean; invite: () => void; set_email: (email: string) => Promise<boolean>; remove: () => void }

function Person({person, is_last_owner, invite, set_email, remove}: PersonProps) {
    const [asks, setAsks] = useState(false), [edits, setEdits] = useState(is_last_owner && !person.has_email);
    return (
        <li>
            <div>
                <strong><bdi>{person.name}</bdi></strong> <span class="pill">{words.roles[person.role]}</span>
                <p class="soft small">{words.devices(person.devices)}{person.invitations > 0 && ` · ${words.invited}`}{person.has_email && ` · ${words.has_email}`}</p>
                {asks && <p class="small invalid" role="alert">{is_last_owner ? words.last_owner : words.ask_removal}</p>}
            </div>
            <div class="buttons">
                {!asks && <button type="button" class="button compact" aria-expanded={edits} onClick={() => setEdits(!edits)}>{t.settings.fields.email}</button>}
                <button type="button" class="button compact" onClick={asks ? remove : invite}>{asks ? t.settings.remove_named(person.name) : words.new_link}</button>
                <button type="button" class="button compact quiet" onClick={() => setAsks(!asks)}>{asks ? words.keep : t.settings.remove}</button>
            </div>
            {edits && <EmailForm person={person} save={async email => setEdits(!await set_email(email))} />}
        </li>
    );
}

function InviteForm({staff, invite}: {staff: StaffMember[]; invite: (name: string, role: Role, email?: string) => Promise<boolean>}) {
    const [typed, setTyped] = useState(''), [chosen, setRole] = useState<Role>(), [mistake, setMistake] = useState<string>();
    const [email, setEmail] = useState(''), [is_email_wrong, setEmailWrong] = useState(false);
    const name = tidy(typed).normalize(), known = staff.find(one => one.name === name), role = chosen ?? known?.role ?? 'staff';
    const changes_known = known && (role !== known.role || (known.has_email && tidy(email) !== '')); // this may be a namesake
    const leaves_no_owner = known?.role === 'owner' && role !== 'owner' && !staff.some(one => one !== known && one.role === 'owner');
    const submit = async (event: SubmitEvent) => {
        event.preventDefault();
        if (name === '') setMistake(t.settings.errors.required);
        else if (/\/|^\.\.?$/.test(name)) setMistake(t.settings.errors.characters);
        else if (new TextEncoder().encode(name).length > name_bytes_max) setMistake(t.settings.errors['too-long']);
        else if (tidy(email) && !is_email(tidy(email))) setEmailWrong(true);
        else if ((leaves_no_owner ? confirm(words.last_owner) : !changes_known || confirm(`${name}: ${words.known}`)) && await invite(name, role, tidy(email) || undefined)) {
            setEmail('');
            setTyped('');
            setRole(undefined);
        }
    };
    return (
        <form onSubmit={submit}>
            <Card title={words.invite}>
                <Field name="person" label={words.name} value={typed} problem={mistake} hint={known && words.known}
                    change={text => { setTyped(text); setMistake(undefined); }} />
                <Field name="email" label={words.optional_email} hint={words.about_email} inputMode="email" value={email} problem={is_email_wrong ? t.orders.forms.bad_email : undefined}
                    change={text => { setEmail(text); setEmailWrong(false); }} />
                {(['staff', 'owner'] as const).map(one => (
                    <label key={one} class="option">
                        <input type="radio" name="role" value={one} checked={role === one} onChange={() => setRole(one)} />
                        <span><strong>{words.roles[one]}</strong><br /><span class="soft small">{words.rights[one]}</span></span>
                    </label>
                ))}
                <p><button class="button main">{words.make_link}</button></p>
            </Card>
        </form>
    );
}

export function StaffPage() {
    const [changes, setChanges] = useState(0);
    const [last, setLast] = useState<{is_sent?: boolean; is_saved?: boolean; answer?: Invitation; problem?: Problem}>({});
    const {value, refused, trouble} = useAnswer<StaffList>(`v1/staff#${changes}`, staff_request);
    const send = async (change: Change, shows_link = true) => {
        setLast({is_sent: true});
        const outcome = await make_unstored<Invitation>(change, change.body ? 'link' : null);
        setLast(shows_link || outcome.problem ? outcome : {is_saved: true});
        setChanges(count => count + 1);
        return !outcome.problem;
    };
    const invite = (name: string, role?: Role, email?: string) => send({method: 'POST', path: 'v1/staff', body: {name, role, email}});
    const staff = value?.staff ?? [], owners = staff.filter(({role}) => role === 'owner');
    return (
        <fieldset class="stack" disabled={last.is_sent}>
            {trouble && <Notice kind="warn">{t.trouble}</Notice>}
            {staff.length > 0 && (
                <ul class="card people">
                    {staff.map(person => (
                        <Person key={person.name} person={person} is_last_owner={owners.length === 1 && owners[0] === person} invite={() => invite(person.name)}
                            set_email={email => send({method: 'POST', path: 'v1/staff', body: {name: person.name, email}}, false)}
                            remove={() => send({method: 'DELETE', path: `v1/staff/${encodeURIComponent(person.name)}`})} />
                    ))}
                </ul>
            )}
            <Explained problem={last.problem ?? refused} />
            {last.is_saved && <Notice kind="info">{t.saved}</Notice>}
            {last.answer && <Link key={last.answer.link} {...last.answer} />}
            <InviteForm staff={staff} invite={invite} />
        </fieldset>
    );
}
