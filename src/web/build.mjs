// Builds the web pages. A page is a folder with page.html and main.tsx. The pages of one program go into one folder:
// hashed scripts, styles and fonts, an HTML file for each page, and the licences of everything in them.
// The shop has no page.html: the frontend renders it from src/services/papers/templates/shop.html.
// All addresses are relative, so that a proxy can serve the pages under any path.
// Usage: node build.mjs [--out=FOLDER]      default: dist
import {build} from 'esbuild';
import {createHash} from 'node:crypto';
import {existsSync} from 'node:fs';
import {mkdir, readFile, readdir, rm, writeFile} from 'node:fs/promises';
import path from 'node:path';
import {fileURLToPath} from 'node:url';
import {firstVisitPaths, officeParts} from './office_texts.mjs';

const programs = {bookstored: ['shop', 'office', 'console'], bookstorectl: ['lab']};
const languages = '../services/papers/languages';

process.chdir(path.dirname(fileURLToPath(import.meta.url)));
const option = process.argv.find(argument => argument.startsWith('--out='));
const out = option ? option.slice('--out='.length) : 'dist';

const firstVisit = await firstVisitPaths();

/** The licences of the packages that these source files come from. */
async function licences(inputs) {
    const names = inputs.map(input => /node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(input)?.[1]).filter(Boolean);
    const texts = [...new Set(names)].sort().map(async name => {
        const folder = `node_modules/${name}`;
        const {version} = JSON.parse(await readFile(`${folder}/package.json`, 'utf8'));
        const file = (await readdir(folder)).find(entry => /^(mit-)?licen[cs]e/i.test(entry));
        if (!file) throw new Error(`${name} has no licence file`);
        return `${name} ${version}\n\n${(await readFile(`${folder}/${file}`, 'utf8')).trim()}\n`;
    });
    return `The web pages contain these packages.\n\n${(await Promise.all(texts)).join(`\n${'-'.repeat(80)}\n\n`)}`;
}

/** English stands in for the texts that a language lacks. A key with parameters is one text, also if it has plural forms. */
function completed(english, translated = {}) {
    return Object.fromEntries(Object.entries(english).map(([key, text]) =>
        [key, typeof text === 'string' || key.includes('(') ? translated[key] ?? text : completed(text, translated[key])]));
}

/** Writes a script for each page and language, so that a browser loads only one. The shop has English in its own script. */
async function writeTranslations(folder, pages) {
    const scripts = {}, english = JSON.parse(await readFile(path.join(languages, 'en.json'), 'utf8'));
    for (const file of (await readdir(languages)).filter(name => name.endsWith('.json')).sort()) {
        const sections = JSON.parse(await readFile(path.join(languages, file), 'utf8'));
        for (const page of pages.filter(name => name in sections && (file !== 'en.json' || name === 'office'))) {
            const all = completed(english[page], sections[page]);
            for (const [part, texts] of Object.entries(page === 'office' ? officeParts(all, firstVisit) : {[page]: all})) {
                const name = `${part}-${path.basename(file, '.json')}`;
                const script = `export default ${JSON.stringify(texts)};\n`;
                scripts[name] = `${name}-${createHash('sha256').update(script).digest('hex').slice(0, 8).toUpperCase()}.js`;
                await writeFile(path.join(folder, scripts[name]), script);
            }
        }
    }
    return scripts;
}

async function buildProgram(program, pages) {
    const folder = path.join(out, program);
    await rm(folder, {recursive: true, force: true});
    await mkdir(folder, {recursive: true});
    const options = {
        outdir: folder,
        entryNames: '[name]-[hash]',
        assetNames: '[name]-[hash]',
        chunkNames: 'part-[hash]',
        splitting: true,
        bundle: true,
        minify: true,
        format: 'esm',
        target: 'es2022',
        // Calls of createElement() are shorter than those of the automatic JSX runtime, which tsconfig.json names for its types.
        tsconfigRaw: {compilerOptions: {jsxFactory: 'createElement', jsxFragmentFactory: 'Fragment'}},
        inject: ['preact'],
        loader: {'.woff2': 'file', '.svg': 'copy'},
        define: {TRANSLATIONS: JSON.stringify(await writeTranslations(folder, pages))},
        legalComments: 'none',
        metafile: true,
        logLevel: 'warning',
    };
    // Each page has a build of its own, so that only its import() calls split it.
    const metafile = {inputs: {}, outputs: {}};
    for (const entry of [{in: 'common/icon.svg', out: 'icon'}, ...pages.map(page => ({in: `${page}/main.tsx`, out: page}))]) {
        const {inputs, outputs} = (await build({...options, entryPoints: [entry]})).metafile;
        Object.assign(metafile.inputs, inputs);
        Object.assign(metafile.outputs, outputs);
    }
    // The page's style sheet has the styles of its parts, too.
    for (const output of Object.keys(metafile.outputs).filter(name => /part-\w+\.css$/.test(name))) await rm(output);
    const icon = Object.keys(metafile.outputs).find(output => output.endsWith('.svg'));
    for (const page of pages.filter(name => existsSync(`${name}/page.html`))) {
        const [script, {cssBundle}] = Object.entries(metafile.outputs).find(([, output]) => output.entryPoint === `${page}/main.tsx`);
        const html = (await readFile(`${page}/page.html`, 'utf8'))
            .replace('SCRIPT', `web/${path.basename(script)}`)
            .replace('STYLE', `web/${path.basename(cssBundle)}`)
            .replace('ICON', `web/${path.basename(icon)}`);
        await writeFile(path.join(folder, `${page}.html`), html);
    }
    await writeFile(path.join(folder, 'licences.txt'), await licences(Object.keys(metafile.inputs)));
}

for (const [program, pages] of Object.entries(programs)) {
    if (existsSync(`${pages[0]}/main.tsx`)) await buildProgram(program, pages);
}
