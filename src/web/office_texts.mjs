// Divides the back office's texts, so that a first visit loads only those that its scripts name.
import {build} from 'esbuild';
import {readFile} from 'node:fs/promises';

/** The texts and groups that a source file names: ['orders', 'title'] for t.orders.title. */
function pathsIn(source) {
    if (!source.includes("/texts'")) return [];
    // Any other form of import stays in the code. Its bare `t` names all texts, and the first visit becomes too large for its test.
    let code = source.replace(/^import \{(load_more_texts, )?t\} .*$/m, '');
    for (const [declaration, alias, group] of code.matchAll(/^const (\w+) = (t(?:\.\w+)+);$/gm))
        code = code.replace(declaration, '').replace(new RegExp(`\\b${alias}\\b`, 'g'), group);
    return [...code.matchAll(/(?<![\w'])t((?:\.\w+)*)\b/g)].map(([, path]) => path.split('.').slice(1));
}

/** The paths that the back office names before it loads office/rare_pages.ts. */
export async function firstVisitPaths() {
    const {metafile} = await build({
        entryPoints: ['office/main.tsx'], external: ['*/rare_pages', '*.css'], packages: 'external', bundle: true, format: 'esm', metafile: true, write: false,
    });
    const sources = await Promise.all(Object.keys(metafile.inputs).map(file => readFile(file, 'utf8')));
    return sources.flatMap(pathsIn);
}

/** Returns the texts of `group` that `paths` name, and the rest. A path to a group names all of its texts. */
function divide(group, paths) {
    const named = {}, rest = {};
    for (const [key, value] of Object.entries(group)) {
        const below = paths.filter(([first]) => first === undefined || first === key.split('(')[0]).map(path => path.slice(1));
        if (below.length === 0) rest[key] = value;
        else if (typeof value === 'string' || key.includes('(') || below.some(path => path.length === 0)) named[key] = value;
        else [named[key], rest[key]] = divide(value, below);
    }
    return [named, rest];
}

/** The findings' texts load only in a shop that has a finding. */
export function officeParts({findings, ...texts}, paths) {
    const [office, rare] = divide(texts, paths);
    return {office, rare, findings: {findings}};
}
