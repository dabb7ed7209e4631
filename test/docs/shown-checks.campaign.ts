/** A reader who copies a check from the manual gets no false alarm, and finds the bug that the check is about. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';
import { type CheckCase, checkCases, covers, type Files } from './check-cases.ts';
import { shownChecks } from './shown-checks.ts';

const SEEDS = 50;

interface Search {
  /** The files that the shown code needs around it, beside those of the service. */
  readonly files: Files;
  /** The arguments of `node`. */
  readonly args: readonly string[];
  /** What a pass prints. */
  readonly pass: RegExp;
}

/** The shown code is a whole definition, a function `check`, or fields of a definition. */
function definitionOf(code: string, fields = ''): string {
  if (code.includes('export default')) return code;
  if (code.includes('export ')) return `${code}\nexport default { ${fields}, check };\n`;
  return `import assert from 'node:assert/strict';\nexport default { ${fields},\n${code} };\n`;
}

function searchOf(each: CheckCase): Search {
  const code = shownChecks.find((shown) => covers(each, shown))?.code;
  if (code === undefined) throw new Error(`${each.page} has no check with "${each.marker}"`);
  if (code.includes("from 'vitest'"))
    return {
      files: { 'shown.test.ts': code, 'vitest.config.js': 'export default {};\n' },
      args: [join(root, 'node_modules/vitest/vitest.mjs'), 'run'],
      pass: /^ +Tests +1 passed/m,
    };
  return {
    files: { 'program.ts': definitionOf(code, each.fields) },
    args: [join(root, 'bin/lightcone.js'), 'simulate', './program.ts', '--seeds', String(SEEDS), '--parallel', '1'],
    pass: new RegExp(`^PASS +no violation in ${SEEDS} seeds`, 'm'),
  };
}

/** Runs the search in a folder of the repository, where the shown imports resolve. */
function run({ files, args }: Search, service: Files): { status: number | null; output: string } {
  mkdirSync(join(root, '.lightcone'), { recursive: true });
  const project = mkdtempSync(join(root, '.lightcone', 'checks-'));
  const cwd = join(project, 'lightcone');
  try {
    for (const [path, text] of Object.entries({ ...files, ...service })) {
      mkdirSync(dirname(join(cwd, path)), { recursive: true });
      writeFileSync(join(cwd, path), text);
    }
    const env = { ...process.env, LIGHTCONE_ENGINE: 'real', LIGHTCONE_SHRINK_SECONDS: '0', NO_COLOR: '1' };
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, env, encoding: 'utf8' });
    return { status, output: stdout + stderr };
  } finally {
    rmSync(project, { recursive: true });
  }
}

describe.each(checkCases)('the check of $page with $marker', (each) => {
  it('passes on a correct service', () => {
    const search = searchOf(each);
    expect(run(search, each.correct)).toEqual({ status: 0, output: expect.stringMatching(search.pass) });
  });

  it('finds the bug of a faulty service', () => {
    expect(run(searchOf(each), { ...each.correct, ...each.buggy })).toEqual({ status: 1, output: expect.stringMatching(each.finding) });
  });
});
