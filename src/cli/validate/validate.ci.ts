/** `lightcone validate` as a process, on files of a user and on real servers. */
import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { doctor, systemNamed } from '../../clusters/adapters/index.ts';
import { commandIn, ended as endOf } from '../testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-validate-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const { lightcone, started, alive } = commandIn(folder);
const read = (name: string): string => (existsSync(join(folder, name)) ? readFileSync(join(folder, name), 'utf8') : '');

/** Writes a cluster whose nodes share one map. `more` adds or replaces fields. */
function writeCluster(name: string, more: string): string {
  const fields = "nodes: ['a', 'b', 'c'], write: (_, key, value) => map.set(key, value), read: (_, key) => map.get(key)";
  const note = `const note = (word) => appendFileSync('${name}.calls', word + ' ');`;
  const text = `import { appendFileSync } from 'node:fs';\nconst map = new Map();\n${note}\nexport default { ${fields}, ${more} };\n`;
  writeFileSync(join(folder, `${name}.mjs`), text);
  return `./${name}.mjs`;
}

test('a cluster without `partition` gets the tests that need none, and reports that hide its password', async () => {
  const file = writeCluster('plain', "nodes: ['redis://me:secret@a', 'b']");
  const { code, out } = await lightcone(`validate ${file} --operations 50 --sla 60000 --junit plain.xml`);
  expect([code, out.match(/^ {2}PASS /gm)?.length]).toEqual([0, 2]);
  expect(out).toContain('the cluster has no `partition` and no `heal` function');
  expect(readFileSync(/^Report: (.*)$/m.exec(out)?.[1] ?? '', 'utf8')).toContain('Validation of the cluster (running, 2 nodes)');
  for (const text of [out, read('plain.xml')]) expect(text).toContain('not tested: stale reads during a partition');
  expect(read('plain.xml')).toContain('tests="7" failures="0" errors="0" skipped="5"');
  expect((await lightcone(`validate ${file} --operations 50 --sla 60000 --json`)).out).toContain('"redis://***@a"');
});

// The tests below send SIGINT in CI, too.
test.each(byLevel<NodeJS.Signals[]>({ test: ['SIGTERM'], all: ['SIGINT', 'SIGTERM'] }))(
  '%s during a partition heals the cluster',
  async (signal) => {
    const { child, ended } = started(`validate ${writeCluster(signal, "partition: () => note('partition'), heal: () => note('heal')")}`);
    await expect.poll(() => read(`${signal}.calls`)).toBe('partition ');
    child.kill(signal);
    const { code, err } = await ended;
    expect([code, read(`${signal}.calls`)]).toEqual([130, 'partition heal ']);
    expect(err).toContain('interrupted: 1 of 7 tests done');
  },
);

test('Ctrl-C ends a program that uses a class only after the heal', async () => {
  const file = writeCluster('library', "partition: () => note('partition'), heal: () => note('heal')");
  const entry = new URL('../../api/validator/index.ts', import.meta.url).href;
  const imports = `import { ConsensusTestFramework } from '${entry}'; import cluster from '${file}';`;
  const program = `${imports} await new ConsensusTestFramework(cluster).testSplitBrainPrevention({ durationSeconds: 3600 });`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], { cwd: folder });
  await expect.poll(() => read('library.calls')).toBe('partition ');
  child.kill('SIGINT');
  expect([(await endOf(child)).code, read('library.calls')]).toEqual([130, 'partition heal ']);
});

test('Ctrl-C tries to restore a liar, and says so if that fails', async () => {
  const lie = "configureByzantineBehavior: () => note('lie'), attemptConsensus: () => new Promise(() => {}), timeoutMs: 600000";
  const file = writeCluster('liar', `nodes: ['a', 'b', 'c', 'd'], ${lie}, restoreNormalBehavior() { throw new Error('denied'); }`);
  const entry = new URL('../../api/validator/index.ts', import.meta.url).href;
  const imports = `import { ConsensusTestFramework } from '${entry}'; import cluster from '${file}';`;
  const program = `${imports} await new ConsensusTestFramework(cluster).testByzantineTolerance();`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], { cwd: folder });
  const ended = endOf(child);
  await expect.poll(() => read('liar.calls')).toBe('lie ');
  child.kill('SIGINT');
  expect(await ended).toMatchObject({
    code: 130,
    err: expect.stringContaining('LC_ENVIRONMENT: `restoreNormalBehavior` failed 3 times: denied; d may still lie'),
  });
});

test("an error that the user's file leaves uncaught stops the tests after the heal", async () => {
  const crash = "partition() { setTimeout(() => { throw new Error('socket closed'); }); }, heal: () => note('heal')";
  const { code, err } = await lightcone(`validate ${writeCluster('uncaught', crash)}`);
  expect([code, read('uncaught.calls')]).toEqual([5, 'heal ']);
  expect(err).toContain('./uncaught.mjs left an error uncaught, so the tests were stopped: Error: socket closed');
});

test('a suite in which every test is skipped is no pass', async () => {
  const { code, out } = await lightcone('validate rabbitmq');
  expect([code, out]).toEqual([3, expect.stringContaining('UNKNOWN: no test applies to rabbitmq')]);
});

const noEtcd = doctor([systemNamed('etcd')]).some(({ missing }) => missing.length > 0);

test.skipIf(noEtcd)('Ctrl-C stops the servers (needs etcd)', async () => {
  const { child, ended } = started('validate etcd --nodes 3');
  await expect.poll(() => alive().length).toBeGreaterThanOrEqual(3);
  child.kill('SIGINT');
  expect((await ended).code).toBe(130);
  await expect.poll(alive).toEqual([]);
});
