/**
 * The test that `lightcone init program` writes beside `lightcone/program.mjs`. A search takes minutes and may fail at once, so the
 * project's own suite must not run it unasked: no default pattern of Jest, Vitest, Mocha or `node --test` matches these file names.
 * Each command leaves out the project's test configuration, whose root may exclude the file and whose setup may need real servers.
 */

export type TestRunner = 'jest' | 'vitest' | 'node';

export interface TestFile {
  /** Relative to the project's folder. */
  readonly path: string;
  readonly text: string;
  /** Runs the file from the project's folder. */
  readonly command: string;
}

const DEFINITION = './program.mjs';
const TITLE = 'the service keeps its promises under faults';

const header = (
  command: string,
): string => `// The search of \`lightcone simulate\` as a test. Your test suite does not pick it up. Run it with:
// ${command}
`;

function jestFile(): TestFile {
  const command = 'npx jest --config "{}" --rootDir lightcone --testRegex program.jest.cjs';
  const text = `${header(command)}const { checkProgramFile } = require('lightcone/jest');

jest.setTimeout(30 * 60_000);

test('${TITLE}', () => checkProgramFile(require.resolve('${DEFINITION}'), ['--seeds', '100']));
`;
  return { path: 'lightcone/program.jest.cjs', text, command };
}

/** Vitest has no option that names a test outside of `include`, so the file is its own configuration, with an in-source test. */
function vitestFile(): TestFile {
  const path = 'lightcone/program.vitest.mjs';
  const command = `npx vitest run --config ${path}`;
  const text = `${header(command)}/// <reference types="vitest/importMeta" />
export default { test: { include: [], includeSource: ['${path}'], testTimeout: 30 * 60_000 } };

if (import.meta.vitest) {
  const { test } = import.meta.vitest;
  const { checkProgram } = await import('lightcone/programs');
  const { default: program } = await import('${DEFINITION}');

  test('${TITLE}', () => checkProgram({ ...program, seeds: 100 }));
}
`;
  return { path, text, command };
}

function nodeFile(): TestFile {
  const path = 'lightcone/program.node.mjs';
  const command = `node --test ${path}`;
  const text = `${header(command)}import { test } from 'node:test';
import { checkProgram } from 'lightcone/programs';
import program from '${DEFINITION}';

test('${TITLE}', () => checkProgram({ ...program, seeds: 100 }));
`;
  return { path, text, command };
}

const FILES: { readonly [runner in TestRunner]: () => TestFile } = { jest: jestFile, vitest: vitestFile, node: nodeFile };

export function testFileFor(runner: TestRunner): TestFile {
  return FILES[runner]();
}
