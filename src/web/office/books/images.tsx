/** Uploading pictures: one for a form, or many covers that are named by ISBN. */
import {useState} from 'preact/hooks';
import {useAnswer} from '../../common/answer';
import type {Book, Problem} from '../../common/api';
import {Notice} from '../../common/parts';
import {Refusal} from '../../common/request';
import {locale} from '../../common/settings';
import {signal} from '../../common/signal';
import {count_text, parse_isbn} from '../base/numbers';
import {Card, Explained, PageHead, Paged, Switch} from '../base/parts';
import {make_unstored, persist, staff_request} from '../base/session';
import {t} from '../base/texts';

const words = t.images;
const types = ['image/jpeg', 'image/png', 'image/webp'];
const image_bytes_max = 256 * 1024;
const file_bytes_max = 50_000_000;
/** Width and height in pixels, about twice as large as the pages show them. */
const sizes_max = {cover: [640, 960], logo: [480, 160], picture: [1400, 1400]} as const;
type Kind = keyof typeof sizes_max;

const megabytes = (bytes: number): string => (bytes / 1e6).toLocaleString(locale, {style: 'unit', unit: 'megabyte', maximumFractionDigits: 1});

function encode(picture: ImageBitmap, scale: number, type: string): Promise<Blob | null> {
    const canvas = document.createElement('canvas'), context = canvas.getContext('2d')!;
    canvas.width = Math.max(1, Math.round(picture.width * scale));
    canvas.height = Math.max(1, Math.round(picture.height * scale));
    context.fillStyle = 'white';
    if (type === 'image/jpeg') context.fillRect(0, 0, canvas.width, canvas.height);
    context.imageSmoothingQuality = 'high';
    context.drawImage(picture, 0, 0, canvas.width, canvas.height);
    return new Promise(resolve => canvas.toBlob(resolve, type, 0.8));
}

/** Also encodes a small file again, which removes a photo's place and time. Throws an Error with a sentence for the staff. */
async function scaled(file: File, kind: Kind): Promise<Blob> {
    if (file.size > file_bytes_max) throw new Error(words.too_large(megabytes(file_bytes_max)));
    const picture = types.includes(file.type) && await createImageBitmap(file).catch(() => null);
    if (!picture) throw new Error(words.not_a_picture);
    try {
        const [width, height] = sizes_max[kind];
        for (let scale = Math.min(1, width / picture.width, height / picture.height); ; scale *= 0.8) {
            let image = await encode(picture, scale, 'image/webp');
            // A browser that cannot write WebP writes PNG, which suits only a logo.
            if (image?.type === 'image/png' && kind !== 'logo') image = await encode(picture, scale, 'image/jpeg');
            if (!image) throw new Error(words.not_a_picture);
            if (image.size <= image_bytes_max) return image;
        }
    } finally {
        picture.close();
    }
}

/** Returns the picture's address. It follows from the bytes, so the request needs no key. */
async function upload_image(file: File, kind: Kind): Promise<string> {
    const body = await scaled(file, kind);
    return (await persist(() => staff_request<{url: string}>('v1/images', {method: 'POST', body, timeout_ms: 60_000}))).url;
}

const is_full = (failure: unknown): boolean => failure instanceof Refusal && failure.problem.type === 'urn:bookstored:images-full';
const sentence_for = (failure: unknown): string => is_full(failure) ? words.full : (failure as Error).message || t.not_ready;

/** Empties the field, so that the same file can be chosen again. */
function take_files(field: HTMLInputElement): File[] {
    const files = [...field.files ?? []];
    field.value = '';
    return files;
}

/** The forms' pictures that are under way. Each promise tells whether its form has got the picture. */
const under_way = signal<Promise<boolean>[]>([]);
export const useIsUploading = (): boolean => under_way.use().length > 0;

/** Calls `save` once the chosen pictures are in their forms, also if another page is shown by then. Does not call it if an upload fails. */
export function after_uploads(save: () => void): void {
    if (under_way.value.length === 0) save();
    else void Promise.all(under_way.value).then(arrived => { if (arrived.every(Boolean)) save(); });
}

/** `change` gets the address of the uploaded picture, or "" from the button that removes the `present` one. */
export function ImageButtons({kind, present, locked, change}: {kind: Kind; present?: string; locked?: boolean; change: (url: string) => void}) {
    const [{is_sent, mistake}, setState] = useState<{is_sent?: boolean; mistake?: string}>({});
    const choose = ([file]: File[]) => {
        if (!file) return;
        setState({is_sent: true});
        const arrival: Promise<boolean> = upload_image(file, kind)
            .then(url => { setState({}); change(url); return true; }, failure => { setState({mistake: sentence_for(failure)}); return false; })
            .finally(() => { under_way.value = under_way.value.filter(one => one !== arrival); });
        under_way.value = [...under_way.value, arrival];
    };
    const button = (label: string, capture?: 'environment') => (
        <label class={`button compact file ${capture ? 'camera' : kind + '-file'}`}>
            <input type="file" class="unseen" accept={types.join()} capture={capture} disabled={locked || is_sent} onChange={event => choose(take_files(event.currentTarget))} />{label}
        </label>
    );
    return (
        <div class="buttons">
            {button(words.choose[kind])}
            {kind === 'cover' && button(words.take_photo, 'environment')}
            {present && <button type="button" class="button compact quiet" disabled={locked} onClick={() => change('')}>{t.remove}</button>}
            {is_sent && <p class="small soft" role="status">{words.uploading}</p>}
            {mistake && <p class="small invalid" role="alert">{mistake}</p>}
        </div>
    );
}

interface Batch { total: number; saved: number; skipped: {name: string; why: string}[] }
/** Continues while another page of the back office is shown. */
const batch = signal<Batch>({total: 0, saved: 0, skipped: []});
const is_running = ({total, saved, skipped}: Batch): boolean => saved + skipped.length < total;
addEventListener('beforeunload', event => { if (is_running(batch.value) || under_way.value.length > 0) event.preventDefault(); });

/** All variants with the ISBN get the cover. */
async function save_cover(file: File, replaces: boolean): Promise<void> {
    const isbn = [...file.name.match(/\d[\d-]*[\dx]/gi) ?? [], ...file.name.match(/\d+x?/gi) ?? []].map(parse_isbn).find(Boolean);
    if (!isbn) throw new Error(words.no_isbn);
    const {books} = await persist(() => staff_request<{books: Book[]}>(`v1/books?isbn=${isbn}`));
    const changed = books.filter(book => replaces || !book.cover);
    if (changed.length === 0) throw new Error(books.length === 0 ? t.unknown_isbn : words.has_cover);
    const cover = await upload_image(file, 'cover');
    for (const {id} of changed.filter(book => book.cover !== cover)) {
        const {problem} = await make_unstored<Book>({method: 'PATCH', path: `v1/books/${id}`, body: {cover}}, 'version');
        if (problem) throw new Refusal(problem);
    }
}

async function save_covers(files: File[], replaces: boolean): Promise<void> {
    const now: Batch = {total: files.length, saved: 0, skipped: []};
    for (const [index, file] of files.entries()) {
        batch.value = {...now};
        try {
            await save_cover(file, replaces);
            ++now.saved;
        } catch (failure) {
            for (const {name} of is_full(failure) ? files.slice(index) : [file]) now.skipped.push({name, why: sentence_for(failure)});
            if (is_full(failure)) break;
        }
    }
    batch.value = now;
}

function Space({is_owner}: {is_owner: boolean}) {
    const [{is_sent, removed, problem}, setState] = useState<{is_sent?: boolean; removed?: number; problem?: Problem}>({});
    const {value} = useAnswer<{count: number; bytes: number; max_bytes: number}>(is_sent ? null : 'v1/images', staff_request);
    const remove_unused = async (before: number): Promise<void> => {
        setState({is_sent: true});
        const answer = await persist(() => staff_request<{removed: number; more?: boolean}>('v1/images/unused', {method: 'DELETE', timeout_ms: 60_000}));
        return answer.more ? remove_unused(before + answer.removed) : setState({removed: before + answer.removed});
    };
    return value ? (
        <Card title={words.space}>
            <p>{words.used(count_text(value.count), megabytes(value.bytes), megabytes(value.max_bytes))}</p>
            {is_owner && (
                <div class="buttons">
                    <button type="button" class="button" disabled={is_sent} onClick={() => remove_unused(0).catch((refusal: Refusal) => setState({problem: refusal.problem}))}>{words.remove_unused}</button>
                    <span class="soft small">{words.about_unused}</span>
                </div>
            )}
            {removed !== undefined && <Notice kind="info">{words.removed(count_text(removed))}</Notice>}
            <Explained problem={problem} />
        </Card>
    ) : null;
}

export function CoversPage({is_owner}: {is_owner: boolean}) {
    const now = batch.use(), [replaces, setReplaces] = useState(false);
    const counts = words.saved(count_text(now.saved), count_text(now.total));
    return (
        <div class="narrow">
            <PageHead title={words.title} hint={words.hint} />
            {is_running(now) ? <Card><p>{counts}</p><progress aria-label={words.uploading} value={now.saved + now.skipped.length} max={now.total} /></Card> : (
                <div class="stack">
                    {now.total > 0 && <Notice kind={now.skipped.length > 0 ? 'warn' : 'info'}>{counts}</Notice>}
                    <Paged title={words.skipped} kind="skipped" all={now.skipped} heads={[words.file, t.why]}
                        draw={page => page.map(({name, why}) => <tr key={name}><td>{name}</td><td>{why}</td></tr>)} />
                    <Switch name="replaces" label={words.replace} hint={words.about_replace} checked={replaces} change={setReplaces} />
                    <label class="card drop" onDragOver={event => event.preventDefault()} onDrop={event => { event.preventDefault(); void save_covers([...event.dataTransfer?.files ?? []], replaces); }}>
                        <input type="file" class="unseen" multiple accept={types.join()} onChange={event => void save_covers(take_files(event.currentTarget), replaces)} />
                        <span class="button main">{words.choose_files}</span>
                        <span class="soft">{words.file_kinds}</span>
                    </label>
                    <Space is_owner={is_owner} />
                </div>
            )}
        </div>
    );
}
