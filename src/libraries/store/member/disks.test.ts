/** Members on simulated disks that lose power, fill up, hang and fail. */
import { expect, onTestFinished, test } from 'vitest';
import { byLevel } from '../../../../test/support/level.ts';
import { Random } from '../../../base/core/index.ts';
import { deferred, SimulatedDisk } from '../../real-time-host/testing.ts';
import { TestCluster, until, write } from './testing.ts';

const ids = [1, 2, 3];

async function onSimulatedDisks(count: number, electionTimeoutMs: number): Promise<[TestCluster, (id: number) => SimulatedDisk]> {
  const disks = Array.from({ length: count }, () => new SimulatedDisk());
  const diskOf = (id: number): SimulatedDisk => disks[id - 1] as SimulatedDisk;
  const settings = { dir: '/member', electionTimeoutMs, snapshotAfterBytes: 3000, segmentBytes: 4096 };
  const cluster = await TestCluster.plan(count, (id) => ({ ...settings, files: diskOf(id).files() }));
  onTestFinished(() => cluster.close());
  return [cluster, diskOf];
}

const cuts = byLevel({ test: 8, all: 1000 });

test(`${cuts} power cuts of one, two or all members under load lose no acknowledged write, and repeat none`, async () => {
  const [cluster, diskOf] = await onSimulatedDisks(3, 200);
  const random = new Random(1, 'power cuts');
  /** By its position in the list. */
  const acknowledged = new Map<number, string>();
  const refused = new Set<string>();
  let [number, successes, running, snapshots] = [0, 0, true, 0];
  await cluster.startAll();
  const writer = async (id: number): Promise<void> => {
    while (running) {
      const text = `w${number++}`;
      try {
        const position = await write(cluster.at(id).member, text);
        expect(acknowledged.get(position)).toBeUndefined();
        acknowledged.set(position, text);
        successes++;
      } catch (error) {
        if ((error as Error).name !== 'MemberError') throw error;
        if ((error as { definite: boolean }).definite) refused.add(text);
        await new Promise((resolve) => setTimeout(resolve, 2));
      }
    }
  };
  const writers = Promise.all([...ids, ...ids].map(writer));
  // Whether a member needs a snapshot depends on timing, so the cuts go on until one has.
  for (let cut = 0; cut < cuts || snapshots === 0; cut++) {
    const victims = random.shuffle([...ids]).slice(0, random.pick([1, 2, 3, 3]));
    let operations = random.below(60);
    const { promise: isCut, resolve } = deferred();
    const trigger = diskOf(victims[0] as number);
    trigger.beforeOperation = () => {
      if (operations-- !== 0) return;
      for (const id of victims) diskOf(id).cutPower(random);
      resolve();
    };
    await isCut;
    await Promise.all(victims.map((id) => cluster.stop(id)));
    for (const id of victims) snapshots += cluster.at(id).member.stats.snapshotsReceived;
    const before = successes;
    if (victims.length === 1) await until(() => successes > before + 40);
    await Promise.all(victims.map((id) => cluster.start(id)));
    await Promise.race([writers, until(() => successes > before)]);
  }
  running = false;
  await writers;
  const items = await cluster.read(1);
  for (const id of [2, 3]) expect((await cluster.read(id)).join()).toBe(items.join());
  expect([...acknowledged].filter(([position, text]) => items[position - 1] !== text)).toEqual([]);
  expect(new Set(items).size).toBe(items.length);
  expect(items.filter((item) => refused.has(item))).toEqual([]);
  expect(snapshots).toBeGreaterThan(0);
});

test('a power cut at any step of the first start leaves a folder that starts', async () => {
  const random = new Random(1, 'first start');
  for (let step = 0, wasCut = true; wasCut; step++) {
    const [cluster, diskOf] = await onSimulatedDisks(1, 200);
    let operations = step;
    diskOf(1).beforeOperation = () => (operations-- === 0 ? diskOf(1).cutPower(random) : undefined);
    await cluster.start(1).then(
      ({ member }) => member.close(),
      (error) => expect(error.message).toContain('EIO'),
    );
    wasCut = operations < 0;
    diskOf(1).beforeOperation = () => {};
    expect(await write((await cluster.start(1)).member, 'a')).toBe(1);
    await cluster.close();
  }
});

async function writeUntilRefused(cluster: TestCluster, id: number): Promise<{ readonly count: number; readonly reason: string }> {
  for (let count = 0; ; count++) {
    const reason = await write(cluster.at(id).member, 'x'.repeat(100)).then(
      () => null,
      (error) => error.reason,
    );
    if (reason !== null) return { count, reason };
  }
}

test('a leader with a full disk refuses writes and hands over, the others go on, and it recovers when there is room', async () => {
  const [cluster, diskOf] = await onSimulatedDisks(3, 300);
  await cluster.startAll();
  await cluster.at(1).member.moveLeader(1);
  diskOf(1).capacity = 0;
  const { count, reason } = await writeUntilRefused(cluster, 1);
  expect(reason).toBe('disk-full');
  for (let i = 0; i < 100; i++) await write(cluster.at(2).member, 'y'.repeat(100));
  expect(cluster.at(2).member.leader).not.toBe(1);
  await expect(cluster.read(1)).rejects.toMatchObject({ reason: 'disk-full' });
  expect(cluster.at(1).lines).toContain('the disk of /member is full: this member refuses writes until there is room');
  diskOf(1).capacity = Number.POSITIVE_INFINITY;
  await until(() => !cluster.at(1).member.stats.diskFull);
  expect(await write(cluster.at(1).member, 'z')).toBe(count + 101);
  expect(cluster.at(1).failures).toEqual([]);
});

test('a single member with a full disk serves reads, also after a restart', async () => {
  const [cluster, diskOf] = await onSimulatedDisks(1, 300);
  await cluster.startAll();
  diskOf(1).capacity = 0;
  const { count, reason } = await writeUntilRefused(cluster, 1);
  expect([reason, (await cluster.read(1)).length]).toEqual(['disk-full', count]);
  await cluster.stop(1);
  await cluster.start(1);
  expect(await cluster.read(1)).toHaveLength(count);
});

test('a leader whose disk hangs is replaced, and its waiting write is applied once', async () => {
  const [cluster, diskOf] = await onSimulatedDisks(3, 200);
  await cluster.startAll();
  await cluster.at(1).member.moveLeader(1);
  const { promise: hang, resolve: recover } = deferred();
  diskOf(1).beforeSync = () => hang;
  const waiting = write(cluster.at(1).member, 'a');
  await until(() => cluster.at(2).member.leader > 1).finally(recover);
  await waiting;
  expect(await cluster.read(2)).toEqual(['a']);
});

test('a member whose fdatasync fails stops, and acknowledges nothing', async () => {
  const [cluster, diskOf] = await onSimulatedDisks(1, 300);
  await cluster.startAll();
  diskOf(1).beforeSync = () => Promise.reject(Object.assign(new Error('EIO'), { code: 'EIO', syscall: 'fdatasync' }));
  await expect(write(cluster.at(1).member, 'a')).rejects.toMatchObject({ name: 'MemberError' });
  expect(cluster.at(1).machine.items).toEqual([]);
  await until(() => cluster.at(1).failures.length > 0);
  expect(cluster.at(1).failures).toMatchObject([
    { code: 'LC_FILE', message: expect.stringContaining('fdatasync failed with EIO on /member') },
  ]);
});
