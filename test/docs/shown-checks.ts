/** For tests: the code that judges a simulated service, as the manual shows it and as `init` writes it. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { exampleOperations, operationsSource, programFiles, testFileFor } from '../../src/cli/testing.ts';
import { root } from '../../tools/modules.ts';
import { allFiles } from '../tidy/source.ts';

export interface ShownCheck {
  /** The page, or the file that `init` writes. */
  readonly page: string;
  readonly code: string;
}

/** A function named `check` in any notation, the built-in check of a key-value service, or a scenario with its assertions. */
const CHECK = /\bcheck\s*\([^)]*\)\s*[:{]|\bcheck\s*[:=](?!\s*['"])|\bmodel: ['"]kv['"]|\bsimulateProgram\(/;

export const hasCheck = (code: string): boolean => CHECK.test(code);

export const codeBlocksOf = (markdown: string): string[] =>
  [...markdown.matchAll(/^ *```(?:[cm]?[jt]s|javascript|typescript)\n([\s\S]*?)^ *```/gm)].map(([, code = '']) => code);

const blocks = allFiles()
  .filter((path) => /^(README|docs\/(?!decisions\/).*|examples\/.*README)\.md$/.test(path))
  .filter((path) => path !== 'docs/reference/api.md')
  .flatMap((page) => codeBlocksOf(readFileSync(join(root, page), 'utf8')).map((code) => ({ page, code })));

const templates = [
  ...Object.entries(programFiles()).map(([page, code]) => ({ page, code })),
  ...(['jest', 'vitest', 'node'] as const).map(testFileFor).map(({ path, text }) => ({ page: path, code: text })),
  { page: 'lightcone/operations.mjs', code: operationsSource('simulate', [], exampleOperations(null)) },
];

export const shownChecks: readonly ShownCheck[] = [...blocks, ...templates].filter(({ code }) => hasCheck(code));
