/** The owner's discount codes, each with a sample of its effect. */
import type {JSX} from 'preact';
import {useAnswer} from '../../common/answer';
import type {Quote} from '../../common/api';
import {pause} from '../../common/request';
import {link} from '../../common/route';
import {price} from '../../common/settings';
import {Card, Field, Switch} from '../base/parts';
import {staff_request} from '../base/session';
import {CodeRow, CodeText, code_row, codes_of} from './code_rows';
import {edit} from './settings_draft';
import {Mistake, Section} from './settings_parts';
import {t} from '../base/texts';

const words = t.settings.codes;
const typing_pause_ms = 400;
const usual_cost = 2000;

/** An example of the code's effect. The shop calculates it by the rules of its checkout. */
function Sample({row}: {row: CodeRow}): JSX.Element {
    const mistakes = {}, [code] = codes_of([row], mistakes), cost = Math.max(usual_cost, code!.minimum);
    const {value, current} = useAnswer<Quote>(Object.keys(mistakes).length === 0 ? JSON.stringify(code) : null, async (_, options) => {
        await pause(typing_pause_ms);
        return staff_request<Quote>(`v1/settings/sample-quote${link({cost, code: code!.code})}`, {...options, method: 'POST', body: {codes: [code]}});
    });
    return <p class="code-sample" role="status">{current && value && <strong>{words.sample(price(cost), price(value.lines[0]!.cost))}</strong>}</p>;
}

/** A comma separates topics, unless the shop has a topic with this comma. */
const one_on_each_line = (typed: string, known: string[]): string =>
    typed.split('\n').map(line => known.some(topic => topic.toLowerCase() === line.trim().toLowerCase()) ? line : line.replace(/ *, */g, '\n')).join('\n');

function CodeCard({index, form: {codes, taxes}, mistakes}: Section & {index: number}): JSX.Element {
    const row = codes[index]!, path = `codes.${index}`, classes = [...new Set([...taxes.map(tax => tax.class), ...row.except_tax_classes])];
    const known = useAnswer<{topics: string[]}>('v1/topics?limit=1000').value?.topics;
    const change = (members: Partial<CodeRow>): void => edit('codes', codes.map(other => other === row ? {...row, ...members} : other));
    const text = (member: CodeText, hint: string, problem = mistakes[`${path}.${member}`]): JSX.Element => (
        <Field name={`${path}.${member}`} label={words.fields[member]} hint={hint} value={row[member]} problem={problem} change={typed => change({[member]: typed})} />
    );
    const day = (member: 'from' | 'until'): JSX.Element => (
        <div class="labelled">
            <label for={`${path}.${member}`}>{words.fields[member]}</label>
            <input id={`${path}.${member}`} name={`${path}.${member}`} class="field" type="date" value={row[member]} aria-invalid={`${path}.${member}` in mistakes}
                onInput={event => change({[member]: event.currentTarget.value})} />
            <Mistake text={mistakes[`${path}.${member}`]} />
        </div>
    );
    const except = (name: string, on: boolean): void => change({except_tax_classes: on ? [...row.except_tax_classes, name] : row.except_tax_classes.filter(other => other !== name)});
    return (
        <Card>
            <div class="card-title">
                <h2>{row.code || words.fields.code}</h2>
                <button type="button" class="button compact quiet" onClick={() => edit('codes', codes.filter(other => other !== row))}>{t.settings.remove}</button>
            </div>
            <div class="row">
                {text('code', words.code_hint)}
                {text('discount', words.discount_hint, mistakes[`${path}.percent`] ?? mistakes[`${path}.amount`])}
                {text('minimum', words.minimum_hint)}
            </div>
            <div class="row">{day('from')}{day('until')}</div>
            <Field name={`${path}.topics`} label={words.fields.topics} hint={words.topics_hint} value={row.topics} problem={mistakes[`${path}.topics`]} lines={2}
                change={topics => change({topics})} onBlur={() => { if (known && row.topics.includes(',')) change({topics: one_on_each_line(row.topics, known)}); }} />
            {classes.map(name => <Switch key={name} name={`${path}.except.${name}`} label={words.except(name)} hint="" checked={row.except_tax_classes.includes(name)} change={on => except(name, on)} />)}
            <Mistake text={Object.entries(mistakes).find(([field]) => field.startsWith(`${path}.except_tax_classes`) || field.startsWith(`${path}.topics.`))?.[1]} />
            <Sample row={row} />
        </Card>
    );
}

export function Codes(section: Section): JSX.Element {
    const {codes} = section.form;
    return (
        <>
            <Card><p class="soft">{words.about}</p></Card>
            {codes.map((_, index) => <CodeCard key={index} index={index} {...section} />)}
            <Mistake text={section.mistakes['codes']} />
            <p><button type="button" class="button" onClick={() => edit('codes', [...codes, code_row({code: '', minimum: 0})])}>{words.add}</button></p>
        </>
    );
}
Codes.members = ['codes'];
