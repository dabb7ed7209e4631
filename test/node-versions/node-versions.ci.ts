/**
 * Programs are simulated on each supported major version of Node.js. All other tests use 24; `npm run conformance` tries one in full.
 * Node.js 22 strips the types of all sources at every start, so on other versions only the command runs them, and the rest runs `dist`.
 * This file takes minutes.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { root } from '../../tools/modules.ts';
import { hasOtherNodes, installNode } from './binaries.ts';

function expectSelfTestToPass(node: string, script: string): void {
  const cwd = mkdtempSync(join(tmpdir(), 'lightcone-self-test-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const { status, stdout, stderr } = spawnSync(node, [join(root, script)], { cwd, encoding: 'utf8' });
  expect([status, stdout], stderr).toEqual([0, expect.stringMatching(/\npartitions\n$/)]);
}

it('the self-test passes on this Node.js', () =>
  expectSelfTestToPass(process.execPath, 'src/services/simulated-runner/search/self-test/main.ts'));

describe.skipIf(!hasOtherNodes).each([22, 26] as const)('on Node.js %i (needs Linux on x86-64)', (major) => {
  it('the self-test passes', () => expectSelfTestToPass(installNode(major), 'dist/services/simulated-runner/search/self-test/main.js'));

  it('an ES module imports the names of TypeScript that is compiled to CommonJS, and that file has the usual `require`', () => {
    const cwd = mkdtempSync(join(tmpdir(), 'lightcone-mixed-modules-'));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    symlinkSync(join(root, 'node_modules'), join(cwd, 'node_modules'));
    const files = {
      'package.json': '{}',
      'tsconfig.json': '{ "compilerOptions": { "module": "commonjs", "types": [] } }',
      'answer.ts': 'export const answer: string = typeof require.cache;',
      'service.mjs': `import { createServer } from 'node:http'; import { answer } from './answer.ts';
        createServer((_, response) => response.end(answer)).listen(process.env.PORT);`,
      'run.mjs': `import { simulateProgram } from ${JSON.stringify(join(root, 'dist/api/programs.js'))};
        console.log(await simulateProgram({ entry: './service.mjs', nodes: 1 }, async (sim) => (await fetch(sim.url('n1'))).text()));`,
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
    const { stdout, stderr } = spawnSync(installNode(major), ['run.mjs'], { cwd, encoding: 'utf8' });
    expect(stdout, stderr).toBe('object\n');
  });

  it('the command repeats the violation of a run that Node.js 24 saved, and names both versions if the run differs', () => {
    const node = installNode(major);
    const version = execFileSync(node, ['--version'], { encoding: 'utf8' }).trim();
    const line = 'bin/lightcone.js simulate ./examples/locked-notes/program.ts --scenario test/released/program-runs-1/locked-notes.json';
    const { LIGHTCONE_BUILT_CHECKOUT: _built, ...env } = process.env;
    const { status, stdout, stderr } = spawnSync(node, [...line.split(' '), '--json'], { cwd: root, env, encoding: 'utf8' });
    expect([status, stderr]).toEqual([1, '']);
    const report = JSON.parse(stdout);
    const note = `It was saved on Node.js 24, and this is ${version}: repeat it on Node.js 24.`;
    expect([report.violation.invariant, report.other_node]).toEqual(['linearizability', report.as_saved ? undefined : note]);
  });
});
