import { cpSync, existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { SegmentedLog } from '../../real-time-host/index.ts';
import { backupStream, hasMember, readBackup } from './index.ts';
import { LogReplay } from './log-records.ts';
import { barrier, freePeerUrl, ListMachine, TestCluster, until, write } from './testing.ts';

async function planned(...args: Parameters<typeof TestCluster.plan>): Promise<TestCluster> {
  const cluster = await TestCluster.plan(...args);
  onTestFinished(() => cluster.close());
  return cluster;
}
const started = async (...args: Parameters<typeof TestCluster.plan>): Promise<TestCluster> => (await planned(...args)).startAll();

const texts = (prefix: string, count: number): string[] => Array.from({ length: count }, (_, i) => `${prefix}${i}`.padEnd(200, '.'));
const reasonOf = (work: Promise<unknown>): Promise<unknown> =>
  work.then(
    () => 'done',
    (error) => error.reason,
  );

async function writeEach(cluster: TestCluster, id: number, items: readonly string[]): Promise<void> {
  for (let at = 0; at < items.length; at += 10)
    await Promise.all(items.slice(at, at + 10).map((item) => write(cluster.at(id).member, item)));
}

function flipByte(path: string, offset: number): void {
  const bytes = readFileSync(path);
  bytes.writeUInt8(bytes.readUInt8(offset) ^ 1, offset);
  writeFileSync(path, bytes);
}

describe('replication', () => {
  test('a single member on port 0 elects itself without a time-out, and keeps its writes over a restart', async () => {
    const peerUrl = 'http://127.0.0.1:0';
    const members = [{ id: 7, name: '', peerUrl, clientUrls: [], learner: false }];
    const cluster = await planned(0, () => ({
      peerUrl,
      electionTimeoutMs: 60_000,
      bootstrap: { clusterId: 5n, id: 7, members, join: false },
    }));
    expect(hasMember(cluster.dir(7))).toBe(false);
    const { member, leaders } = await cluster.start(7);
    expect(leaders).toEqual([]);
    expect(await Promise.all([write(member, 'a'), write(member, ''), write(member, 'c')])).toEqual([1, 2, 3]);
    expect(member.peerUrl).toMatch(/^http:\/\/127.0.0.1:[1-9]/);
    expect(member.members).toEqual([{ id: 7, name: 'm7', peerUrl: member.peerUrl, clientUrls: ['http://client-7:2379'], learner: false }]);
    await member.close();
    expect(await reasonOf(write(member, 'late'))).toBe('stopped');
    expect(hasMember(cluster.dir(7))).toBe(true);
    await cluster.start(7, { bootstrap: { clusterId: 6n, id: 1, members: [], join: false } });
    expect(await cluster.read(7)).toEqual(['a', '', 'c']);
    expect(cluster.at(7).member.clusterId).toBe(5n);
  });

  test('three new members elect without a time-out, take writes on each, and share log entries', async () => {
    const cluster = await started(3, () => ({ electionTimeoutMs: 60_000 }));
    const before = cluster.at(1).member.commitIndex;
    const results = await Promise.all([1, 2, 3].flatMap((id) => texts(`${id}-`, 100).map((text) => write(cluster.at(id).member, text))));
    expect(new Set(results).size).toBe(300);
    const items = await cluster.read(1);
    expect(items).toHaveLength(300);
    expect(await cluster.read(2)).toEqual(items);
    expect(await cluster.read(3)).toEqual(items);
    expect(cluster.at(1).member.commitIndex - before).toBeLessThan(10);
    expect(cluster.at(3).member.members.map(({ clientUrls }) => clientUrls[0])).toEqual([1, 2, 3].map((id) => `http://client-${id}:2379`));
  });

  test('a leader that closes hands over, and every write of the others is applied exactly once', async () => {
    const cluster = await started(3, () => ({ electionTimeoutMs: 60_000 }));
    const { leader } = cluster.at(1).member;
    const follower = (leader % 3) + 1;
    const items = texts('w', 200);
    const writing = writeEach(cluster, follower, items);
    await until(() => cluster.at(follower).machine.items.length > 0);
    await cluster.stop(leader);
    await writing;
    expect((await cluster.read(follower)).toSorted()).toEqual(items.toSorted());
  });

  test('without a quorum, writes and reads are refused as certainly not done', async () => {
    const { member } = await (await planned(3)).start(1, { requestTimeoutMs: 50 });
    await expect(write(member, 'a')).rejects.toMatchObject({ reason: 'no-leader', definite: true });
    expect(await reasonOf(barrier(member))).toBe('no-leader');
    expect(member.stats).toMatchObject({ pendingProposals: 0, pendingReads: 0, contactAgeMs: Number.POSITIVE_INFINITY });
  });

  test('a member bounds the size and the sum of waiting commands', async () => {
    const { member } = await (await planned(3)).start(1);
    const propose = (bytes: Uint8Array): Promise<unknown> =>
      new Promise((resolve) => member.propose(bytes, (error) => resolve(error?.reason)));
    const large = new Uint8Array(2 ** 24 + 1);
    expect(await propose(large)).toBe('too-large');
    const waiting = [1, 2, 3, 4].map(() => propose(large.subarray(1)));
    expect(await propose(new Uint8Array(1))).toBe('overloaded');
    await member.close();
    expect(await Promise.all(waiting)).toEqual(['stopped', 'stopped', 'stopped', 'stopped']);
  });
});

describe('snapshots', () => {
  test('a member that was down gets one snapshot, old files are deleted, and all restart from what is left', async () => {
    const cluster = await started(3, () => ({ snapshotAfterBytes: 10_000 }));
    await cluster.stop(3);
    const items = texts('w', 600);
    await writeEach(cluster, 1, items);
    await until(() => [1, 2].every((id) => !existsSync(join(cluster.dir(id), 'log/0000000002.log'))));
    await until(() => [1, 2].every((id) => readdirSync(join(cluster.dir(id), 'snapshots')).length === 1));
    await cluster.start(3);
    expect(await cluster.read(3)).toEqual(await cluster.read(1));
    expect(cluster.at(3).member.stats.snapshotsReceived).toBeGreaterThan(0);
    await Promise.all([1, 2, 3].map((id) => cluster.stop(id)));
    await cluster.startAll();
    for (const id of [1, 2, 3]) expect((await cluster.read(id)).toSorted()).toEqual(items.toSorted());
  });

  test('a backup founds a new cluster, and any damage to it is refused', async () => {
    const cluster = await started(1);
    await writeEach(cluster, 1, texts('w', 50));
    const parts: Uint8Array[] = [];
    for await (const part of backupStream(cluster.at(1).machine)) {
      parts.push(part);
      await write(cluster.at(1).member, 'after the start of the backup');
    }
    const [bytes, file] = [Buffer.concat(parts), join(cluster.root, 'backup')];
    const untouched = new ListMachine();
    const withoutSlice = Buffer.concat(parts.toSpliced(3, 2));
    for (const damaged of [
      bytes.subarray(0, -1),
      bytes.subarray(0, -8),
      Buffer.concat([bytes, bytes]),
      withoutSlice,
      Buffer.from(bytes).fill(0, 900, 901),
    ]) {
      writeFileSync(file, damaged);
      await expect(readBackup(file, untouched)).rejects.toThrow(/backup is damaged at offset \d+/);
    }
    expect(untouched.items).toEqual([]);
    writeFileSync(file, bytes);
    const restored = await planned(3);
    for (const id of [1, 2]) {
      const machine = new ListMachine();
      await readBackup(file, machine);
      await restored.start(id, { machine });
    }
    expect(await write(restored.at(2).member, 'next')).toBe(51);
    const { lines } = await restored.start(3);
    await until(() => lines.some((line) => line.includes('founded with different members or from different backups')));
    expect(restored.at(3).machine.items).toEqual([]);
  });
});

describe('membership', () => {
  test('a learner joins a single member, is promoted, and replaces it', async () => {
    const cluster = await started(1);
    const first = cluster.at(1).member;
    await write(first, 'a');
    const added = await first.addMember({ peerUrl: await freePeerUrl(), learner: true });
    expect(added).toMatchObject({ id: 2, name: '', learner: true });
    expect(await reasonOf(first.promoteMember(2))).toBe('learner-behind');
    expect(await reasonOf(first.moveLeader(2))).toBe('bad-transferee');
    expect(await reasonOf(first.addMember({ peerUrl: await freePeerUrl(), learner: true }))).toBe('too-many-learners');
    const { member: second } = await cluster.join(added, 1);
    expect(await write(second, 'b')).toBe(2);
    await second.promoteMember(2);
    await first.removeMember(1);
    await until(() => cluster.at(1).removed && second.members.length === 1);
    expect(await write(second, 'c')).toBe(3);
    await cluster.start(1);
    await until(() => cluster.at(1).removed);
    expect((await second.addMember({ peerUrl: first.peerUrl, learner: true })).id).toBe(3);
  });

  test('the commit of a change is stored at once, so that a power cut does not undo it', async () => {
    // The timer that would store it otherwise comes after six seconds.
    const cluster = await started(1, () => ({ electionTimeoutMs: 60_000 }));
    const { member } = cluster.at(1);
    await until(() => member.appliedIndex === 3);
    await member.addMember({ peerUrl: await freePeerUrl(), learner: true });
    const storedCommit = async () => {
      const [dir, log] = [join(cluster.root, 'image'), new LogReplay()];
      rmSync(dir, { recursive: true, force: true });
      cpSync(join(cluster.dir(1), 'log'), dir, { recursive: true });
      await (await SegmentedLog.open({ dir, onRecord: log.add.bind(log), onFailure() {} })).close();
      return log.state?.commit;
    };
    await expect.poll(storedCommit, { timeout: 5000 }).toBe(4);
  });

  test('a follower passes changes on, and gets the refusals of etcd', async () => {
    const cluster = await started(3);
    const { member } = cluster.at(1);
    await member.moveLeader(2);
    await cluster.stop(3);
    await until(() => cluster.at(2).member.stats.peers.some(({ connected }) => !connected));
    const refusals = [
      member.addMember({ peerUrl: `${cluster.at(2).member.peerUrl}/`, learner: true }),
      member.addMember({ peerUrl: 'http://nowhere', learner: true }),
      member.addMember({ peerUrl: await freePeerUrl(), learner: false }),
      member.removeMember(2),
      member.removeMember(9),
      member.promoteMember(2),
      member.updateMember(3, member.peerUrl),
    ].map(reasonOf);
    const expected = 'peer-url-exists bad-peer-url would-lose-quorum would-lose-quorum member-not-found not-learner peer-url-exists';
    expect((await Promise.all(refusals)).join(' ')).toBe(expected);
    const peerUrl = await freePeerUrl();
    await member.updateMember(3, peerUrl);
    await cluster.start(3, { peerUrl });
    await barrier(cluster.at(3).member);
    expect(cluster.at(3).member.members[2]?.peerUrl).toBe(peerUrl);
    await cluster.stop(3);
    await member.removeMember(3);
    await cluster.start(3, { peerUrl });
    await until(() => cluster.at(3).removed);
  });
});

describe('folders', () => {
  test('a member that comes back with an empty folder is refused, also by a peer that has restarted', async () => {
    const cluster = await started(3);
    await cluster.stop(3);
    await write(cluster.at(1).member, 'only on 1 and 2');
    await Promise.all([cluster.stop(1), cluster.stop(2)]);
    rmSync(cluster.dir(2), { recursive: true });
    await cluster.start(3);
    const { failures } = await cluster.start(2);
    await until(() => failures.length > 0);
    expect(failures[0]?.message).toContain('member 3 knows member 2 with another folder');
    await expect(cluster.start(2)).rejects.toThrow('keep this folder, which may be the only good copy');
    await cluster.start(1);
    expect(await cluster.read(3)).toEqual(['only on 1 and 2']);
  });

  test('an older copy of a folder does not vote with a peer that cannot know better, and is refused by the one that does', async () => {
    const cluster = await started(3);
    await cluster.stop(3);
    await cluster.stop(2);
    cpSync(cluster.dir(2), `${cluster.dir(2)}.old`, { recursive: true });
    await write((await cluster.start(2)).member, 'only on 1 and 2');
    await Promise.all([cluster.stop(1), cluster.stop(2)]);
    rmSync(cluster.dir(2), { recursive: true });
    renameSync(`${cluster.dir(2)}.old`, cluster.dir(2));
    const { member, failures } = await cluster.start(2, { electionTimeoutMs: 50, requestTimeoutMs: 400 });
    await cluster.start(3, { electionTimeoutMs: 50 });
    await until(() => member.stats.peers.some(({ connected }) => connected));
    expect(await reasonOf(write(member, 'would replace it'))).toBe('no-leader');
    await cluster.start(1);
    await until(() => failures.length > 0);
    expect(failures[0]?.message).toContain('this folder is an older copy');
    expect(await cluster.read(3)).toEqual(['only on 1 and 2']);
  });

  test('a current copy of a folder takes part again', async () => {
    const cluster = await started(3);
    await cluster.stop(2);
    cpSync(cluster.dir(2), `${cluster.dir(2)}.moved`, { recursive: true });
    await cluster.start(2, { dir: `${cluster.dir(2)}.moved` });
    // A transfer has one election timeout, which a busy machine can exceed.
    await vi.waitFor(() => cluster.at(2).member.moveLeader(2), { timeout: 60_000 });
    expect(cluster.at(2).member.leader).toBe(2);
  });

  test('a copy of a folder gives no quorum to a leader that the others have not confirmed', async () => {
    const cluster = await planned(3, () => ({ electionTimeoutMs: 60_000 }));
    const [leader] = await Promise.all([cluster.start(1), cluster.start(2)]);
    await write(leader.member, 'first');
    await cluster.stop(2);
    cpSync(cluster.dir(2), `${cluster.dir(2)}.copy`, { recursive: true });
    const { member } = await cluster.start(2, { dir: `${cluster.dir(2)}.copy`, electionTimeoutMs: 500, requestTimeoutMs: 500 });
    await until(() => member.leader === 1);
    expect(await reasonOf(write(member, 'second'))).toMatch(/timeout|no-leader/);
    await cluster.start(3);
    expect(await cluster.read(3)).toContain('first');
  });

  test('a member that loses its lock stops', async () => {
    const cluster = await started(1);
    rmSync(join(cluster.dir(1), 'member.lock'));
    await until(() => cluster.at(1).failures.length > 0);
    expect(cluster.at(1).failures[0]?.message).toContain('was removed, or taken over by another process');
  });

  test('a folder in use, a taken port and each kind of damage are refused by name, and leave nothing locked', async () => {
    const cluster = await started(1);
    await write(cluster.at(1).member, 'a');
    const dir = cluster.dir(1);
    await expect(cluster.start(1)).rejects.toThrow(`${dir} is in use by process ${process.pid}`);
    await expect(cluster.start(1, { dir: `${dir}.other` })).rejects.toThrow(/cannot listen for peers on 127.0.0.1:\d+ \(EADDRINUSE\)/);
    await cluster.stop(1);
    renameSync(dir, `${dir}.good`);
    const snapshot = 'snapshots/0000000000000001.snap';
    const damages: [() => void, string][] = [
      [() => flipByte(join(dir, 'log/0000000001.log'), 60), 'log/0000000001.log is damaged at offset 32'],
      [() => flipByte(join(dir, snapshot), 25), `${snapshot} is damaged at offset 20`],
      [() => flipByte(join(dir, 'member.json'), 34), 'member.json is damaged'],
      [() => rmSync(join(dir, snapshot)), `${snapshot} is missing`],
      [() => rmSync(join(dir, 'member.json')), 'member.json is missing'],
      [() => rmSync(join(dir, 'log'), { recursive: true }), 'log is missing'],
    ];
    for (const [damage, message] of damages) {
      cpSync(`${dir}.good`, dir, { recursive: true });
      damage();
      await expect(cluster.start(1)).rejects.toMatchObject({ code: 'LC_FILE', message: expect.stringContaining(message) });
      expect(existsSync(join(dir, 'member.lock'))).toBe(false);
      rmSync(dir, { recursive: true });
    }
  });
});

test('a member that restarts alone after an orderly stop has applied its last write', async () => {
  const cluster = await started(3);
  await write(cluster.at(1).member, 'last');
  await cluster.read(2);
  await cluster.stop(2);
  await Promise.all([cluster.stop(1), cluster.stop(3)]);
  expect((await cluster.start(2)).machine.items).toEqual(['last']);
});

test('a member stops if a leader that an old copy helped to elect lacks its writes', async () => {
  const cluster = await started(3);
  await Promise.all([1, 2, 3].map((id) => cluster.stop(id)));
  const [log, copy] = [join(cluster.dir(2), 'log'), join(cluster.root, 'copy')];
  cpSync(log, copy, { recursive: true });
  await Promise.all([1, 2].map((id) => cluster.start(id)));
  for (const text of texts('acknowledged', 20)) await write(cluster.at(1).member, text);
  await Promise.all([1, 2].map((id) => cluster.stop(id)));
  rmSync(log, { recursive: true });
  cpSync(copy, log, { recursive: true });
  // The leader's term must pass that of the lost writes.
  for (const lostTerm = cluster.at(1).member.term; ; await Promise.all([2, 3].map((id) => cluster.stop(id)))) {
    await Promise.all([2, 3].map((id) => cluster.start(id)));
    await write(cluster.at(3).member, 'other');
    if (cluster.at(3).member.term > lostTerm) break;
  }
  await cluster.at(3).member.moveLeader(3);
  const { failures } = await cluster.start(1);
  await until(() => failures.length > 0);
  expect(failures[0]?.message).toContain('has acknowledged writes that the leader');
});
