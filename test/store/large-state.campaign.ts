/**
 * The store with a million keys, and with a long run of overwrites, on three processes. The figures go to the test's annotations.
 * It measures pauses, so it needs idle cores. A pause far above the CPU time of a turn is a wait: for a core, which happens with
 * fewer than four cores, or for code that the system dropped from memory and reads again from the busy disk.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePeerUrl, until } from '../../src/libraries/store/member/testing.ts';
import { methods } from '../../src/libraries/store/messages/index.ts';
import type { ServerConfig } from '../../src/libraries/store/server/index.ts';
import { heapOptions, RawClient } from '../../src/libraries/store/server/testing.ts';
import type { Order, Report } from './loaded-member.ts';

const PATIENCE_MS = 300_000;

class LoadedMember {
  readonly config: ServerConfig;
  report: Report | undefined;
  #child: ChildProcess | undefined;

  constructor(config: ServerConfig) {
    this.config = config;
  }

  get now(): Report {
    return this.report as Report;
  }

  async start(): Promise<void> {
    this.#child = fork(join(import.meta.dirname, 'loaded-member.ts'), [JSON.stringify(this.config)], {
      execArgv: heapOptions(3072),
    });
    this.#child.on('message', (report: Report) => {
      this.report = report;
    });
    await once(this.#child, 'message');
  }

  order(order: Order): void {
    this.#child?.send(order);
  }

  async kill(): Promise<void> {
    if (this.#child?.kill('SIGKILL')) await once(this.#child, 'exit');
  }
}

/** The leader comes first. */
async function startMembers(keepRevisions: number): Promise<[LoadedMember, LoadedMember, LoadedMember]> {
  const root = mkdtempSync(join(tmpdir(), 'lightcone-large-'));
  const members = [];
  for (const id of [1, 2, 3])
    members.push({ id, name: `n${id}`, peerUrl: await freePeerUrl(), clientUrls: [await freePeerUrl()], learner: false });
  const origin = { found: { clusterId: '1', members } };
  const all = members.map(
    ({ name, peerUrl, clientUrls }) =>
      new LoadedMember({ name, peerUrl, clientUrl: clientUrls[0] as string, dir: join(root, name), keepRevisions, origin }),
  );
  onTestFinished(async () => {
    await Promise.all(all.map((member) => member.kill()));
    rmSync(root, { recursive: true });
  });
  await Promise.all(all.map((member) => member.start()));
  await until(() => all.some(({ now }) => now.isLeader));
  return all.sort((a, b) => Number(b.now.isLeader) - Number(a.now.isLeader)) as [LoadedMember, LoadedMember, LoadedMember];
}

/** 64 gRPC clients write until `isDone`. Returns the number of writes. */
async function putUntil(url: string, isDone: () => boolean): Promise<number> {
  const client = new RawClient(url);
  let count = 0;
  const loop = async (): Promise<void> => {
    while (!isDone()) await client.call(methods.put, { key: `/keys/${count++}`, value: 'v'.repeat(256) });
  };
  await Promise.all(Array.from({ length: 64 }, loop)).finally(() => client.close());
  return count;
}

async function hashOf({ config }: LoadedMember) {
  const client = new RawClient(config.clientUrl);
  const { count } = await client.call(methods.range, { key: '/keys/', range_end: '/keys0', count_only: true });
  const { hash, hash_revision, compact_revision } = await client.call(methods.hashKv, {});
  client.close();
  return { count, hash, hash_revision, compact_revision };
}

/** Hashes are comparable only at the same compaction. If the leader has compacted between the two requests, the first is repeated. */
async function hashesAtOneCompaction(first: LoadedMember, second: LoadedMember) {
  const hashes = [await hashOf(first), await hashOf(second)] as const;
  return hashes[0].compact_revision === hashes[1].compact_revision ? hashes : ([await hashOf(first), hashes[1]] as const);
}

const seconds = (sinceMs: number): string => ((performance.now() - sinceMs) / 1000).toFixed(1);

test('a million keys: snapshot and catch-up under load, with no election and no pause above 100 ms', async ({ annotate }) => {
  const keys = 1_000_000;
  const all = await startMembers(100_000);
  const [leader, follower, late] = all;
  const { term } = leader.now;
  await late.kill();
  let sinceMs = performance.now();
  leader.order({ writers: 256, keys });
  await until(() => leader.now.written >= keys, PATIENCE_MS);
  const [filledAt, filled] = [leader.now.appliedIndex, seconds(sinceMs)];
  await until(() => leader.now.snapshotIndex >= filledAt && follower.now.snapshotIndex >= filledAt, PATIENCE_MS);
  leader.order({ writers: 0, keys });

  sinceMs = performance.now();
  await late.start();
  const puts = await putUntil(
    leader.config.clientUrl,
    () => late.now.snapshotsReceived > 0 && late.now.appliedIndex >= leader.now.appliedIndex - 50,
  );
  const reports = all.map(({ now }) => now);
  const figures = reports.map((r) => `pause ${r.longestPauseMs} ms, CPU in a turn ${r.longestTurnCpuMs} ms, ${r.rssMb} MB`);
  await annotate(`filled in ${filled} s, caught up in ${seconds(sinceMs)} s beside ${puts} puts: ${figures.join('; ')}`);
  expect(reports.map((report) => report.term)).toEqual([term, term, term]);
  expect([leader.now.snapshotsSent, late.now.snapshotsReceived]).toEqual([1, 1]);
  const [ofLate, ofLeader] = await hashesAtOneCompaction(late, leader);
  expect(ofLate).toEqual({ ...ofLeader, count: keys });
  expect(Math.max(...reports.map((report) => report.longestPauseMs))).toBeLessThanOrEqual(100);
});

test('memory and disk stay flat during two million overwrites with compaction', async ({ annotate }) => {
  const all = await startMembers(10_000);
  const [leader] = all;
  leader.order({ writers: 256, keys: 10_000 });
  const peaksUntil = async (written: number): Promise<{ rssMb: number; diskMb: number }> => {
    const peaks = { rssMb: 0, diskMb: 0 };
    await until(() => {
      for (const field of ['rssMb', 'diskMb'] as const) peaks[field] = Math.max(peaks[field], ...all.map(({ now }) => now[field]));
      return leader.now.written >= written;
    }, PATIENCE_MS);
    return peaks;
  };
  const [first, second] = [await peaksUntil(1_000_000), await peaksUntil(2_000_000)];
  await annotate(`peaks in the first and second million: ${JSON.stringify([first, second])}`);
  expect(second.rssMb).toBeLessThan(first.rssMb * 1.2);
  expect(second.diskMb).toBeLessThan(80);
});
