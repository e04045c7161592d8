/** The cover of a book: its picture, or a drawing whose colour scheme and pattern follow from the id. */
import './cover.css';
import {JSX} from 'preact';
import {useState} from 'preact/hooks';
import {request} from './request';
import {signal} from './signal';

interface Scheme { paper: string; ink: string; shapes: string[] }

const schemes: Scheme[] = [
    {paper: '#1f4d43', ink: '#f8f1e0', shapes: ['#d9a441', '#8fb8a4', '#f1e4c6']},
    {paper: '#f0e6d0', ink: '#2b2722', shapes: ['#b5452f', '#2f5d56', '#d9a441']},
    {paper: '#24395e', ink: '#f5eee0', shapes: ['#d96b4a', '#7f9ac4', '#f0d9a8']},
    {paper: '#98402c', ink: '#fdf3e4', shapes: ['#e9b872', '#5a1f17', '#f4dcc0']},
    {paper: '#c4d8ce', ink: '#1b302c', shapes: ['#2e6a5c', '#e2734a', '#f6efdf']},
    {paper: '#553450', ink: '#f9eee6', shapes: ['#e09a80', '#a4779a', '#f1d6c3']},
    {paper: '#e3b04b', ink: '#2a2115', shapes: ['#a8482a', '#f6e7bd', '#3f4f4a']},
    {paper: '#363d45', ink: '#f2eee6', shapes: ['#d2bd5e', '#8b97a0', '#d9694c']},
];

/** Numbers from 0 to 1 that depend on the seed only (mulberry32). */
function random(seed: number) {
    return () => {
        seed = seed + 0x6d2b79f5 | 0;
        let t = Math.imul(seed ^ seed >>> 15, 1 | seed);
        t = t + Math.imul(t ^ t >>> 7, 61 | t) ^ t;
        return ((t ^ t >>> 14) >>> 0) / 2 ** 32;
    };
}

type Pattern = (shapes: string[], next: () => number) => JSX.Element[];
const up_to = <T,>(count: number, make: (i: number) => T) => Array.from({length: count}, (_, i) => make(i));

/** Each fills 200 × 180, of which the top 15 are cut off. */
const patterns: Pattern[] = [
    // A rising sun.
    (shapes, next) => {
        const x = 40 + next() * 120;
        return up_to(5, i => <circle cx={x} cy="180" r={165 - 32 * i} fill={shapes[i % 3]} />);
    },
    // Waves.
    (shapes, next) => {
        const shift = next() * 100;
        return up_to(6, i => {
            const y = 42 + 25 * i, x = (i * 37 + shift) % 100 - 100;
            return <path d={`M${x} ${y}q25-24 50 0t50 0 50 0 50 0 50 0 50 0V180H${x}Z`} fill={shapes[i % 3]} />;
        });
    },
    // Quarter circles.
    (shapes, next) => up_to(12, i => {
        const x = i % 4 * 50, y = Math.floor(i / 4) * 50 + 30;
        const arcs = [`M${x} ${y}h50a50 50 0 0 1-50 50Z`, `M${x} ${y}h50v50a50 50 0 0 1-50-50Z`, `M${x + 50} ${y}v50h-50a50 50 0 0 1 50-50Z`, `M${x} ${y}v50h50a50 50 0 0 0-50-50Z`];
        return <path d={arcs[Math.floor(next() * 4)]} fill={shapes[Math.floor(next() * 3)]} />;
    }),
    // Books on a shelf.
    (shapes, next) => {
        let x = -6;
        return up_to(12, i => {
            const width = 13 + next() * 14, height = 90 + next() * 80;
            x += width + 2;
            return <rect x={x - width} y={180 - height} width={width} height={height} fill={shapes[(i + Math.floor(next() * 2)) % 3]} />;
        });
    },
    // Hills.
    (shapes, next) => up_to(5, i => <ellipse cx={next() * 200} cy={200} rx={70 + next() * 60} ry={170 - 28 * i} fill={shapes[i % 3]} />),
    // Dots that grow.
    (shapes, next) => {
        const shape = Math.floor(next() * 3);
        return up_to(49, i => <circle cx={i % 7 * 30 + 10} cy={Math.floor(i / 7) * 28 + 8} r={3 + Math.floor(i / 7) * 1.9} fill={shapes[(shape + (i % 7 === 3 ? 1 : 0)) % 3]} />);
    },
];

const origins = signal<string[]>([]);
let has_asked = false;

/** Whether the configuration allows pictures from this address. False until the shop has said so. */
export function useAllowed(address: string) {
    if (!has_asked) {
        has_asked = true;
        request<{cover_origins?: string[]}>('v1/shop').then(shop => { origins.value = shop.cover_origins ?? []; }, () => { has_asked = false; });
    }
    const allowed = origins.use();
    try {
        return allowed.some(origin => new URL(origin).origin === new URL(address).origin);
    } catch {
        return false;
    }
}

/** Lies over the drawing, which therefore shows while the picture loads and when it fails. */
function Picture({address}: {address: string}) {
    const [failed, setFailed] = useState(false);
    if (!useAllowed(address) || failed) return null;
    return <img src={address} alt="" loading="lazy" referrerpolicy="no-referrer" onError={() => setFailed(true)} />;
}

/** Decoration: the title is text beside it. */
export function Cover({id, title, topic, cover}: {id: number; title: string; topic?: string; cover?: string}) {
    const next = random(id * 7919);
    next();
    const {paper, ink, shapes} = schemes[id % schemes.length]!;
    const pattern = patterns[Math.floor(next() * patterns.length)]!;
    const word = Math.max(...title.split(/[\s-]/).map(part => part.length));
    const size = title.length < 16 && word < 11 ? 'short' : title.length < 36 && word < 15 ? 'medium' : 'long';
    return (
        <div class={`cover ${size}`} aria-hidden="true" style={{'--cover-paper': paper, '--cover-ink': ink}}>
            <span class="cover-topic">{topic}</span>
            <span class="cover-title">{title}</span>
            <svg viewBox="0 0 200 180" preserveAspectRatio="xMidYMax slice">{pattern(shapes, next)}</svg>
            {cover && <Picture key={cover} address={cover} />}
        </div>
    );
}
