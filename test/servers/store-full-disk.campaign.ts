/** The guide's steps for a full disk, on members that each have a small tmpfs. */
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { etcdctl, Scope } from '../store-client/servers.ts';
import { begin } from '../support/command-line.ts';
import { portRange } from '../support/port-range.ts';

const PATIENT = { timeout: 90_000, interval: 200 };
const scope = new Scope();
afterEach(() => scope.end());

it.for([
  { nodes: 1, filledBy: 'history' },
  { nodes: 1, filledBy: 'keys' },
  { nodes: 3, filledBy: 'history' },
  { nodes: 3, filledBy: 'keys' },
])('$nodes members free a disk that is full of $filledBy', { timeout: 300_000 }, async ({ nodes, filledBy }, { skip }) => {
  const dir = scope.folder();
  const port = await portRange(2 * nodes);
  const start = async () => {
    const command = begin(dir, ['up', '--json', '--dir=.', `--nodes=${nodes}`, `--port=${port}`]);
    const stop = () => Promise.all([command.child.kill(), command.ended]);
    scope.defer(stop);
    await expect.poll(command.said, PATIENT).toMatch(/"kind":"up".*\n/);
    return { stop, endpoints: JSON.parse(/"endpoints":(\[.*?\])/.exec(command.said())?.[1] ?? '') as string[] };
  };
  for (let member = 1; member <= nodes; member++) {
    const disk = join(dir, `n${member}`);
    mkdirSync(disk);
    if (spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=100m', 'tmpfs', disk]).status !== 0) skip('this user cannot mount a tmpfs');
    scope.defer(() => execFileSync('umount', [disk]));
  }
  let server = await start();
  const metric = (name: string) =>
    Promise.all(
      server.endpoints.map(async (url) =>
        Number(new RegExp(`^lightcone_store_${name} (.*)`, 'm').exec(await (await fetch(`${url}/metrics`)).text())?.[1]),
      ),
    );
  await expect.poll(async () => Math.min(...(await metric('disk_reserve_bytes'))), PATIENT).toBeGreaterThan(20e6);
  const store = scope.client(server.endpoints, { timeoutMs: 10_000 });
  await store.put('kept', 'yes');
  const fill = async (): Promise<void> => {
    for (let at = 0; ; at++) await store.put(`bulk/${filledBy === 'keys' ? at : 0}`, randomBytes(200_000));
  };
  await expect(fill()).rejects.toMatchObject({ message: expect.stringMatching(/disk of this member is full|may or may not/) });
  if (filledBy === 'keys') {
    await server.stop();
    server = await start();
  }

  await etcdctl(server, 'defrag').catch((error) => expect(error.stderr).toContain('no room for a snapshot'));
  if (filledBy === 'keys') await etcdctl(server, 'del', '--prefix', 'bulk/');
  await etcdctl(server, 'compact', String((await store.get('kept')).revision));
  await etcdctl(server, 'defrag');
  await expect.poll(() => metric('disk_full'), PATIENT).toEqual(Array(nodes).fill(0));
  await store.put('after', 'yes');
  // Released segments are deleted in the background.
  await expect.poll(async () => Math.max(...(await metric('disk_bytes'))), PATIENT).toBeLessThan(30e6);

  await server.stop();
  await start();
  expect([(await store.get('kept')).value, (await store.get('after')).value]).toEqual(['yes', 'yes']);
});
