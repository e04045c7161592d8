/** What is wrong with the shop, and the time of its last backup. For owners. */
import {useEffect, useState} from 'preact/hooks';
import type {Finding, operations} from '../../common/api';
import {gravest_first} from '../../common/findings';
import {staff_request} from '../base/session';
import {time_text} from '../base/shop';
import {load_more_texts, t} from '../base/texts';

type Findings = operations['listFindings']['responses'][200]['content']['application/json'];

const refresh_ms = 30_000;
/** The translated texts of the findings. While they are undefined, the page shows the shop's English texts. */
const loaded_texts = (): typeof t.findings | undefined => t.findings;

async function read_findings(): Promise<Findings> {
    const answer = await staff_request<Findings>('v1/findings');
    if (answer.findings.length > 0 && !loaded_texts()) await load_more_texts('findings').catch(() => null);
    return answer;
}

/** Polls the findings. After a failed request, the previous answer stays. */
function useFindings(): Findings | undefined {
    const [answer, setAnswer] = useState<Findings>();
    useEffect(() => {
        const ask = (): void => {
            if (!document.hidden) read_findings().then(got => { if (Array.isArray(got.findings)) setAnswer(got); }).catch(() => null);
        };
        const timer = setInterval(ask, refresh_ms);
        document.addEventListener('visibilitychange', ask);
        ask();
        return () => {
            clearInterval(timer);
            document.removeEventListener('visibilitychange', ask);
        };
    }, []);
    return answer;
}

/** Shows all of `findings` that have the code of `first`. */
function Entry({first, findings}: {first: Finding; findings: Finding[]}): preact.JSX.Element {
    const all = findings.filter(({code}) => code === first.code);
    // A newer frontend may send codes that have no text here.
    const texts = loaded_texts(), codes: Record<string, {problem: string; remedy?: string} | undefined> = texts?.codes ?? {};
    const text = codes[first.code], since = all.map(finding => finding.since).sort()[0];
    // The effect is that on the whole shop, so it is said once.
    const effect = first === findings[0] ? texts?.effects[first.effect] : '';
    return (
        <li class={first.severity}>
            <p><strong lang={text ? undefined : 'en'}>{text?.problem ?? first.problem}</strong></p>
            <p>{effect} {text?.remedy ?? texts?.ask_operator}</p>
            <details>
                <summary class="small">{since && `${t.health.since(time_text(since))} · `}{t.health.details}</summary>
                {all.map(({where, problem, remedy}) => (
                    <p key={where + problem} lang="en" class="small"><strong>{where}:</strong> {problem}<br />→ {remedy}</p>
                ))}
            </details>
        </li>
    );
}

export function Health(): preact.JSX.Element | null {
    const answer = useFindings();
    if (!answer) return null;
    const findings = gravest_first(answer.findings);
    const firsts = findings.filter(finding => finding === findings.find(({code}) => code === finding.code));
    return (
        <section class="health" aria-label={t.health.title}>
            {firsts.length > 0 && <ul>{firsts.map(first => <Entry key={first.code} first={first} findings={findings} />)}</ul>}
            <p class="soft small backed-up">
                {answer.last_backup ? t.health.last_backup(time_text(answer.last_backup)) : !answer.last_followed && t.health.no_backup}
                {answer.last_followed && ` ${t.health.last_followed(time_text(answer.last_followed))}`}
                {answer.last_offsite && ` ${t.health.last_offsite(time_text(answer.last_offsite))}`}
                {answer.last_offsite === null && !answer.last_followed && ` ${t.health.no_offsite}`}
            </p>
        </section>
    );
}
