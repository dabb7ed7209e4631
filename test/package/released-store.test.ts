/** A store's folder and backup that release 0343bf1b wrote open whole. The samples are never changed to fit a later version. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { loopbackPorts } from '../../src/clusters/nemesis/index.ts';
import { connectStore } from '../../src/libraries/store/client/index.ts';
import { ClusterFolder, startStore } from '../../src/libraries/store/server/index.ts';
import { root } from '../../tools/modules.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-released-store-'));
cpSync(join(root, 'test', 'released', 'store-1'), folder, { recursive: true });
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Checks the keys, their history and the lease. Returns the revision of a further write. */
async function expectSample(dir: string): Promise<number> {
  const server = await startStore({ dir, electionTimeoutMs: 100 });
  const store = connectStore({ endpoints: server.endpoints });
  onTestFinished(() => store.close().then(server.close));
  const { entries } = await store.list('app/');
  expect(entries).toMatchObject([
    { key: 'app/bytes', createRevision: 4, modRevision: 4, version: 1 },
    { key: 'app/colour', value: 'Zoë’s blue', createRevision: 2, modRevision: 3, version: 2 },
    { key: 'app/leased', value: 'held', modRevision: 7, lease: '7' },
  ]);
  expect([...(entries[0]?.valueBytes ?? [])]).toEqual([0, 255, 13, 10]);
  expect((await store.get('app/colour', { revision: 2 })).value).toBe('red');
  expect((await store.get('app/gone', { revision: 5 })).value).toBe('soon');
  const lease = await fetch(`${server.endpoints[0]}/v3/lease/timetolive`, { method: 'POST', body: '{"ID":"7","keys":true}' });
  expect(await lease.json()).toMatchObject({ grantedTTL: '3600', keys: [btoa('app/leased')] });
  return (await store.put('app/next', 'value')).revision;
}

it('a folder opens with its keys, their history and its lease, and takes the next write', async () => {
  // The ports that the sample had may be taken here.
  const layout = join(folder, 'folder', 'members.json');
  const free = loopbackPorts();
  onTestFinished(() => free.close());
  const ports = [await free.take(), await free.take()];
  writeFileSync(
    layout,
    readFileSync(layout, 'utf8').replace(/(?<=127\.0\.0\.1:)\d+/g, () => String(ports.pop())),
  );
  expect(await expectSample(join(folder, 'folder'))).toBe(8);
});

it('a backup is restored with its keys, their history and its lease', async () => {
  const dir = join(folder, 'restored');
  (await ClusterFolder.open({ dir, restore: join(folder, 'store.backup') }, { nodes: 1, port: 0 })).close();
  expect(await expectSample(dir)).toBeGreaterThan(1e14);
});
