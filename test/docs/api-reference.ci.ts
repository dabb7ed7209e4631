/** The documentation of public names: each has a comment, and the examples of the root entry compile and show true results. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { documentedNames } from '../../tools/api/page.ts';
import { root } from '../../tools/modules.ts';

const documented = documentedNames();
const rootNames = documented.get('lightcone') ?? [];

// Inside the checkout, where `lightcone` names the package itself.
mkdirSync(join(root, '.lightcone'), { recursive: true });
const folder = mkdtempSync(join(root, '.lightcone', 'examples-'));
afterAll(() => rmSync(folder, { recursive: true }));

it('every name in the reference has a comment', () => {
  const names = [...documented.values()].flat();
  expect(names.length).toBeGreaterThan(rootNames.length);
  expect(names.filter(({ summary }) => summary === '').map(({ name }) => name)).toEqual([]);
});

it('every name of the root entry has an example that imports it', () => {
  expect(rootNames.length).toBeGreaterThanOrEqual(20);
  const lacking = rootNames.filter(
    ({ name, example }) => !new RegExp(`^import .*\\b${name}\\b.* from 'lightcone';$`, 'm').test(example ?? ''),
  );
  expect(lacking.map(({ name }) => name)).toEqual([]);
});

it('the example of defineProgram has a database and operations', () => {
  expect(rootNames.find(({ name }) => name === 'defineProgram')?.example).toMatch(/databases: .*operations: /s);
});

it('the examples compile under --strict', () => {
  for (const { name, example } of rootNames) writeFileSync(join(folder, `${name}.ts`), example ?? '');
  const compilerOptions = { strict: true, noEmit: true, skipLibCheck: true, target: 'ES2023', module: 'NodeNext', types: ['node'] };
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, include: ['*.ts'] }));
  const tsc = join(root, 'node_modules', 'typescript', 'bin', 'tsc');
  const { status, stdout } = spawnSync(process.execPath, [tsc, '-p', '.'], { cwd: folder, encoding: 'utf8' });
  expect([stdout, status]).toEqual(['', 0]);
});

it('the examples that need nothing from the reader run, and return what their comments say', () => {
  const complete = rootNames.filter(({ example }) => !example?.includes('declare '));
  mkdirSync(join(folder, 'run'));
  for (const { name, example } of complete) {
    const checked = example?.replace(/^(.+); \/\/ (\d+|true|'.*')$/gm, 'deepEqual($1, $2); console.log("compared");');
    writeFileSync(join(folder, 'run', `${name}.ts`), `import { deepEqual } from 'node:assert/strict';\n${checked}`);
  }
  const program = complete.map(({ name }) => `await import('./${name}.ts');`).join('');
  const options = { cwd: join(folder, 'run'), encoding: 'utf8' } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, ['--no-warnings', '--input-type=module', '-e', program], options);
  expect([stderr, status]).toEqual(['', 0]);
  expect(stdout.match(/^compared$/gm)).toHaveLength(10);
  expect(stdout).toContain('Paid { cents: 1200 }');
});
