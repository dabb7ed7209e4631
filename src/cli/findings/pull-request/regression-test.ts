/** The file of `--write-test`. It runs the command that checks the fix of each finding, and fails on any verdict but a pass. */
import { realpathSync } from 'node:fs';
import { dirname, isAbsolute } from 'node:path';
import { shellWord } from '../../../verdicts/report/index.ts';
import { quote, sourceOf } from '../../init/source-text.ts';
import { argumentsOf, type Command } from '../../shell/rerun.ts';
import { relativePath } from './repository.ts';
import { type NodeTestFormat, testFormatOf } from './test-format.ts';

export interface RegressionCase {
  /** The name of the finding. */
  readonly name: string;
  readonly command: Command;
}

const HEADER = 'Written by `lightcone --write-test`. It fails if a finding comes back, and if the search reaches no verdict.';
const TIMEOUT = '30 * 60_000';
const RUN_COMMANDS = { vitest: 'npx vitest run', jest: 'npx jest', mocha: 'npx mocha', node: 'node --test', shell: 'sh' };
const TEST_MODULES = { vitest: 'vitest', node: 'node:test', jest: null, mocha: null };

/** Without what belongs to this machine: absolute paths, and the servers of `--database`, whose addresses hold logins. */
const portableArguments = ({ words, options }: Command): readonly string[] =>
  argumentsOf({ words, options: { ...options, database: undefined } }).map((word) =>
    isAbsolute(word) ? `./${relativePath('.', word)}` : word,
  );

function shellScript(folder: string, cases: readonly RegressionCase[]): readonly string[] {
  return [
    '#!/bin/sh',
    `# ${HEADER}`,
    '# Its arguments, such as --database URL, are passed on.',
    `cd "$(dirname "$0")"/${shellWord(folder)} || exit`,
    'status=0',
    ...cases.map(({ command }) => `npx --no-install lightcone ${portableArguments(command).map(shellWord).join(' ')} "$@" || status=$?`),
    'exit "$status"',
  ];
}

function nodeTest(folder: string, cases: readonly RegressionCase[], { runner, modules }: NodeTestFormat): readonly string[] {
  const load = (name: string, from: string): string =>
    modules === 'commonjs' ? `const { ${name} } = require('${from}');` : `import { ${name} } from '${from}';`;
  const testModule = TEST_MODULES[runner];
  const ending = { vitest: `}, ${TIMEOUT});`, jest: `}, ${TIMEOUT});`, mocha: `}).timeout(${TIMEOUT});`, node: '});' }[runner];
  return [
    `// ${HEADER}`,
    ...(testModule === null ? [] : [load('it', testModule)]),
    load('expectPass', 'lightcone/regression'),
    '',
    `const project = { testFile: ${modules === 'esm' ? 'import.meta.url' : '__filename'}, cwd: ${quote(folder)} };`,
    ...cases.flatMap(({ name, command }) => [
      '',
      `it(${quote(`${name} stays fixed`)}, async () => {`,
      `  await expectPass(${sourceOf(portableArguments(command), '  ')}, project);`,
      ending,
    ]),
  ];
}

/** `command` runs the file from the working directory. */
export function renderRegressionTest(
  path: string,
  cases: readonly RegressionCase[],
): { readonly content: string; readonly command: string } {
  const format = testFormatOf(path);
  const folder = relativePath(format === 'shell' ? dirname(path) : realpathSync(dirname(path)), '.');
  const lines = format === 'shell' ? shellScript(folder, cases) : nodeTest(folder, cases, format);
  const runner = RUN_COMMANDS[format === 'shell' ? format : format.runner];
  return { content: `${lines.join('\n')}\n`, command: `${runner} ${shellWord(relativePath('.', path))}` };
}
