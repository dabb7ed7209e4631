/** The scheduled job of the guide, as three processes. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';
import { lacksEtcd, Scope } from './servers.ts';

const scope = new Scope();
afterEach(() => scope.end());
const example = join(root, 'examples', 'scheduled-job', 'job.ts');
const REPORT = /^report for (\S+), token \d+$/;

it('the guide shows the example as it is', () => {
  expect(readFileSync(join(root, 'docs', 'guides', 'store.md'), 'utf8')).toContain(readFileSync(example, 'utf8'));
});

it.skipIf(lacksEtcd)('no tick runs twice while the holder changes, and SIGTERM ends an instance (needs etcd)', async () => {
  const { endpoints } = await scope.etcd();
  const store = scope.client(endpoints);
  const env = { LIGHTCONE_ENDPOINTS: endpoints.join(), EVERY_MS: '20' };
  const instances = [0, 1, 2].map(() => scope.spawn(process.execPath, [join(root, 'tools', 'run.js'), example], env));
  const holder = async () => {
    const { token } = (await store.leader('jobs/report')) ?? {};
    const isHolder = ({ output }: (typeof instances)[number]): boolean => output().includes(`token ${token}\n`);
    await expect.poll(() => instances.some(isHolder)).toBe(true);
    return { token, child: instances.find(isHolder)?.child };
  };
  const queue = async () => (await store.list('jobs/report/')).entries;
  for (const signal of ['SIGSTOP', 'SIGSTOP', 'SIGKILL'] as const) {
    await expect.poll(queue).toHaveLength(3);
    const { token, child } = await holder();
    child?.kill(signal);
    if (child && signal === 'SIGKILL') await once(child, 'exit');
    // Stands in for the expiry of the lease, which takes ten seconds.
    await store.delete((await queue()).find(({ createRevision }) => createRevision === token)?.key ?? '');
    await holder();
    child?.kill('SIGCONT');
  }
  for (const { child } of instances.filter(({ child }) => child.signalCode === null)) {
    child.kill('SIGTERM');
    expect(await once(child, 'close')).toEqual([0, null]);
  }
  const lines = instances.flatMap(({ output }) => output().split('\n').slice(0, -1));
  expect(lines.filter((line) => !REPORT.test(line))).toEqual([]);
  const ticks = lines.map((line) => REPORT.exec(line)?.[1]);
  expect(ticks).toEqual([...new Set(ticks)]);
  expect(await queue()).toEqual([]);
});

it.skipIf(lacksEtcd)('an instance that is paused past its next tick prints only reports (needs etcd)', async () => {
  const { endpoints } = await scope.etcd();
  const jumpingClock = 'data:text/javascript,let now = Date.now(); Date.now = () => (now += 50);';
  const env = { LIGHTCONE_ENDPOINTS: endpoints.join(), EVERY_MS: '20' };
  const { child, output } = scope.spawn(process.execPath, ['--import', jumpingClock, join(root, 'tools', 'run.js'), example], env);
  await expect.poll(output).toContain('report for');
  child.kill('SIGTERM');
  expect(await once(child, 'close')).toEqual([0, null]);
  const lines = output().split('\n').slice(0, -1);
  expect(lines.filter((line) => !REPORT.test(line))).toEqual([]);
});
