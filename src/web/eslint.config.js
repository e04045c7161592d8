// ESLint's and typescript-eslint's recommended rules. Usage: npx eslint FILE...
// typescript-eslint needs the programming interface of TypeScript 6, so package.json installs that version as "typescript".
// The compiler is "@typescript/native". Both have a command tsc, so package.json calls it by its path.
import javascript from '@eslint/js';
import {defineConfig, globalIgnores} from 'eslint/config';
import globals from 'globals';
import typescript from 'typescript-eslint';

export default defineConfig(
    globalIgnores(['**/dist/']),
    javascript.configs.recommended,
    typescript.configs.recommended,
    // The pages are TypeScript, and tsc knows their globals. Plain JavaScript runs in Node.
    {files: ['**/*.{js,mjs,cjs}'], languageOptions: {globals: globals.node}},
);
