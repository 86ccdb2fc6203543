// `./dev lint` passes only the new files to eslint. Types are checked by tsc, layout by prettier.
import js from '@eslint/js';
import typescript from 'typescript-eslint';

export default [js.configs.recommended, ...typescript.configs.recommended];
