/**
 * A lease, a timeout and a daily job in five languages. Under root, the search runs as `nobody`, because skipping must work without
 * privileges.
 */
import { execFile, execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, it } from 'vitest';
import { isRoot, NOBODY } from '../../src/clusters/adapters/index.ts';
import { programPath } from '../../src/clusters/nemesis/index.ts';
import { whyNoFence, whyNoSkipping } from '../../src/services/real-runner/index.ts';
import { root } from '../../tools/modules.ts';
import { writeProject } from './projects.ts';

const LANGUAGES = {
  node: ['true'],
  python: ['python3', '--version'],
  ruby: ['ruby', '--version'],
  java: ['javac', 'Shop.java'],
  go: ['go', 'build', '-o', 'shop', 'shop.go'],
} as const;
const FINDINGS = {
  lease: 'race:payOut+payOut:bank.example (expired lock)',
  timeout: 'retry:charge:bank.example (retry after timeout)',
  daily: 'periodic:web:bank.example (job on each instance)',
};

interface Report {
  readonly verdict: string;
  readonly findings?: readonly { readonly name: string; readonly cause: { readonly kind: string } }[];
}

async function check(cwd: string, variables: object): Promise<readonly string[]> {
  const env = { PATH: process.env.PATH, HOME: cwd, ...variables };
  const args = [join(root, 'bin', 'lightcone.js'), 'check', 'program.mjs', '--json', '--parallel', '1'];
  const running = promisify(execFile)(process.execPath, args, { cwd, env, ...(isRoot() && { uid: NOBODY, gid: NOBODY }) });
  const { stdout } = await running.catch((failed: { stdout: string }) => failed);
  const { verdict = stdout, findings = [] } = JSON.parse(stdout) as Report;
  return [verdict, ...findings.map(({ name, cause }) => `${name} (${cause.kind})`)];
}

describe.skipIf((whyNoFence() ?? (await whyNoSkipping())) !== null).each(Object.entries(LANGUAGES))(
  'in %s',
  (language, [tool, ...args]) => {
    it.skipIf(programPath(tool) === null).for(Object.entries(FINDINGS))(
      'the %s bug is found, and the fixed version passes',
      { timeout: 400_000 },
      async ([bug, finding], test) => {
        const cwd = writeProject({});
        cpSync(join(import.meta.dirname, 'skipped-time'), cwd, { recursive: true });
        execFileSync(tool, args, { cwd, env: { ...process.env, CGO_ENABLED: '0' } });
        if (isRoot()) execFileSync('chown', ['-R', String(NOBODY), cwd]);
        const verdicts = await Promise.all(['0', '1'].map((FIXED) => check(cwd, { LANGUAGE: language, BUG: bug, FIXED })));
        test.expect(verdicts).toEqual([['violation', finding], ['pass']]);
      },
    );
  },
);
