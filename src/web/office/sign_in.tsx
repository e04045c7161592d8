/** The ways in: a link, a new link by mail, or a token. Loading a link changes nothing, because mail scanners load links, too. */
import {ComponentChildren} from 'preact';
import {useEffect, useState} from 'preact/hooks';
import {is_loading, useAnswer} from '../common/answer';
import type {SignIn} from '../common/api';
import {Heading, Notice} from '../common/parts';
import {Refusal, request} from '../common/request';
import {go} from '../common/route';
import {name} from '../common/settings';
import {is_joining, is_personal, join, read_accepted, sign_in, token, useSignedIn} from './base/session';
import {t} from './base/texts';

const words = t.staff;
const status_of = (failure: unknown) => failure instanceof Refusal ? failure.status : 0;
const typed_in = (event: SubmitEvent) => (event.currentTarget as HTMLFormElement).querySelector('input')!.value.trim();

/** `wrong` is the sentence for a refusal of what was typed. */
function sentence_for(failure: unknown, wrong: string) {
    return [400, 401, 403].includes(status_of(failure)) ? wrong : status_of(failure) === 429 ? t.problems[429]! : t.not_ready;
}

function Frame({children}: {children: ComponentChildren}) {
    return (
        <main class="sign-in">
            <div class="card padded">
                <div><p class="name">{name}</p><Heading>{t.sign_in_title}</Heading></div>
                {children}
            </div>
        </main>
    );
}

function LinkByMail() {
    const [{is_sent, asked_for, problem}, setState] = useState<{is_sent?: boolean; asked_for?: string; problem?: string}>({});
    const submit = (event: SubmitEvent) => {
        event.preventDefault();
        if (is_sent) return;
        const email = typed_in(event);
        setState({is_sent: true});
        request('v1/sign-in-links', {method: 'POST', body: {email}, read: read_accepted})
            .then(() => setState({asked_for: email}), failure => setState({problem: sentence_for(failure, t.orders.forms.bad_email)}));
    };
    return (
        <form class="stack" onSubmit={submit}>
            <div class="labelled">
                <label for="email">{words.your_email}</label>
                <input id="email" class="field" inputMode="email" autocomplete="email" autocapitalize="off" spellcheck={false} required />
            </div>
            {problem && <Notice kind="bad">{problem}</Notice>}
            {asked_for && <Notice kind="info">{words.link_mailed(asked_for)}</Notice>}
            <button class="button main" aria-disabled={is_sent}>{words.mail_link}</button>
        </form>
    );
}

function TokenForm() {
    const [problem, setProblem] = useState('');
    const submit = (event: SubmitEvent) => {
        event.preventDefault();
        // The line in admin-secret-file is "NAME: TOKEN", and people paste all of it.
        const secret = typed_in(event).split(/\s/).at(-1)!;
        setProblem('');
        if (/[^!-~]/.test(secret)) setProblem(t.wrong_token); // no header could carry it
        else sign_in(secret).catch(failure => setProblem(sentence_for(failure, t.wrong_token)));
    };
    return (
        <form class="stack" onSubmit={submit}>
            <div class="labelled">
                <label for="token">{t.token}</label>
                <input id="token" class="field" type="password" autocomplete="current-password" aria-describedby="token-hint" />
                <p id="token-hint" class="soft small">{t.token_hint}</p>
            </div>
            {problem && <Notice kind="bad">{problem}</Notice>}
            <button class="button">{t.sign_in}</button>
        </form>
    );
}

export function SignInPage() {
    const [is_needed, setNeeded] = useState(false);
    // A shop on one computer may have no tokens.
    useEffect(() => { sign_in('').catch(() => setNeeded(true)); }, []);
    return is_needed && (
        <Frame>
            <p>{words.use_link}</p>
            <LinkByMail />
            <details class="further"><summary>{t.use_token}</summary><TokenForm /></details>
        </Frame>
    );
}

export function JoinPage({code}: {code: string}) {
    const secret = token.use(), present = useSignedIn(secret);
    // After a press whose answer was lost, the code is spent, but another press still gets its token.
    const [was_pressed] = useState(() => is_joining(code));
    const invited = useAnswer<SignIn>(was_pressed ? null : 'v1/sign-ins/preview', (path, options) => request(path, {...options, method: 'POST', body: {code}}));
    const [state, setState] = useState<'sent' | 'refused'>();
    const enter = () => go(location.pathname, {replace: true});
    const spend = () => {
        setState('sent');
        join(code).then(enter, () => setState('refused'));
    };
    if (state === 'sent') return <Frame><p role="status">{words.joining}</p></Frame>;
    if ((!was_pressed && is_loading(invited)) || (is_personal(secret) && is_loading(present))) return <Frame>{null}</Frame>;
    const stay = secret && <button type="button" class="button main" onClick={enter}>{words.stay}</button>;
    if (state === 'refused' || invited.refused?.status === 403) return <Frame><Notice kind="bad">{words.used_link}</Notice>{stay || <LinkByMail />}</Frame>;
    const person = invited.value, is_same = person !== undefined && person.name === present.value?.name;
    return (
        <Frame>
            {person && <p>{words.link_is_for(person.name, words.roles[person.role])}</p>}
            {secret && <Notice kind="warn">{present.value && !is_same ? words.replaces(present.value.name) : words.signed_in_already}</Notice>}
            {stay}
            <button type="button" class={secret ? 'button join' : 'button main join'} onClick={spend}>{person ? words.sign_in_as(person.name) : t.sign_in}</button>
        </Frame>
    );
}
