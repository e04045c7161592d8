/** The cover of a book: its picture, or a drawing whose colour scheme and pattern follow from the id. */
import './cover.css';
import {useState} from 'preact/hooks';
import {request} from './request';
import {signal} from './signal';

export const is_uploaded = (address: string) => /^images\/[\da-f]{64}$/.test(address);

const origins = signal<string[]>([]);
let has_asked = false;

/** Whether the shop allows pictures from this address. False until the shop has said so. */
export function useAllowed(address: string) {
    if (!has_asked) {
        has_asked = true;
        request<{cover_origins?: string[]}>('v1/shop').then(shop => { origins.value = shop.cover_origins ?? []; }, () => { has_asked = false; });
    }
    const allowed = origins.use();
    try {
        return is_uploaded(address) || allowed.some(origin => new URL(origin).origin === new URL(address).origin);
    } catch {
        return false;
    }
}

/** Hides the drawing, unless it fails. */
function Picture({address}: {address: string}) {
    const [failed, setFailed] = useState(false);
    if (!useAllowed(address) || failed) return null;
    return <img src={address} alt="" loading="lazy" referrerpolicy="no-referrer" onError={() => setFailed(true)} />;
}

/** Decoration: the title is text beside it. The classes are those that page_view.cpp gives the same book. */
export function Cover({id, title, topic, cover}: {id: number; title: string; topic?: string; cover?: string}) {
    const word = Math.max(...title.split(/[\s-]/).map(part => part.length));
    const size = title.length < 16 && word < 11 ? 'short' : title.length < 36 && word < 15 ? 'medium' : 'long';
    return (
        <div class={`cover ${size} s${id % 8} p${(id % 8 + Math.floor(id / 8)) % 6}`} aria-hidden="true">
            <span class="cover-topic">{topic}</span>
            <span class="cover-title" dir="auto">{title}</span>
            {cover && <Picture key={cover} address={cover} />}
        </div>
    );
}
