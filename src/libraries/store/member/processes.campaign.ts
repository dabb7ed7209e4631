/** Members as real processes on real disks: the time to the first write, fail-over after `kill -9`, and a small tmpfs. It needs idle cores. */
import { type ChildProcess, execFileSync, fork, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { TestCluster, until, write } from './testing.ts';
import type { ProcessAnswer, ProcessSettings } from './testing-process.ts';

class MemberProcess {
  readonly #child: ChildProcess;
  readonly #waiting = new Map<number, (answer: ProcessAnswer) => void>();

  constructor(cluster: TestCluster, id: number) {
    const settings: ProcessSettings = {
      id,
      members: cluster.founders,
      dir: cluster.dir(id),
      peerUrl: cluster.founders[id - 1]?.peerUrl as string,
    };
    this.#child = fork(join(import.meta.dirname, 'testing-process.ts'), [JSON.stringify(settings)], { execArgv: [] });
    this.#child.on('message', (answer: ProcessAnswer) => this.#waiting.get(answer.number)?.(answer));
  }

  ask(text?: string): Promise<ProcessAnswer> {
    const number = this.#waiting.size;
    this.#child.send({ number, text });
    return new Promise((resolve) => this.#waiting.set(number, resolve));
  }

  async kill(): Promise<void> {
    if (this.#child.kill('SIGKILL')) await once(this.#child, 'exit');
  }
}

async function planned(count: number): Promise<TestCluster> {
  const cluster = await TestCluster.plan(count, () => ({ electionTimeoutMs: 1000, segmentBytes: undefined }));
  onTestFinished(() => cluster.close());
  return cluster;
}

test('a new single member acknowledges its first write within 300 ms', async ({ annotate }) => {
  const cluster = await planned(1);
  const startMs = performance.now();
  await write((await cluster.start(1)).member, 'a');
  const tookMs = performance.now() - startMs;
  await annotate(`${Math.round(tookMs)} ms`);
  expect(tookMs).toBeLessThan(300);
});

test('three processes take a write within 2 s, and the median fail-over takes at most two election time-outs', async ({ annotate }) => {
  const cluster = await planned(3);
  let startMs = performance.now();
  const processes = new Map([1, 2, 3].map((id) => [id, new MemberProcess(cluster, id)]));
  const at = (id: number): MemberProcess => processes.get(id) as MemberProcess;
  onTestFinished(async () => void (await Promise.all([1, 2, 3].map((id) => at(id).kill()))));
  let { leader } = await at(1).ask('first');
  const firstMs = Math.round(performance.now() - startMs);
  const failOversMs: number[] = [];
  for (let round = 0; round < 15; round++) {
    const victim = leader;
    await at(victim).kill();
    startMs = performance.now();
    const answer = await at((victim % 3) + 1).ask(`after ${round}`);
    failOversMs.push(Math.round(performance.now() - startMs));
    expect(answer.position).toBe(round + 2);
    processes.set(victim, new MemberProcess(cluster, victim));
    expect((await at(victim).ask()).items).toHaveLength(round + 2);
    ({ leader } = answer);
  }
  failOversMs.sort((a, b) => a - b);
  await annotate(`first write after ${firstMs} ms; fail-overs: ${failOversMs.join(', ')} ms`);
  expect(firstMs).toBeLessThan(2000);
  expect(failOversMs[7]).toBeLessThan(2000);
});

test('a member on a full tmpfs refuses writes, serves reads, restarts, and recovers when there is room', async ({ skip }) => {
  const cluster = await planned(1);
  const dir = join(cluster.root, 'small');
  mkdirSync(dir);
  if (spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=12m', 'tmpfs', dir]).status !== 0) skip('this user cannot mount a tmpfs');
  try {
    writeFileSync(join(dir, 'filler'), Buffer.alloc(9e6));
    const settings = { dir: join(dir, 'member'), snapshotAfterBytes: 500_000 };
    const { member, failures } = await cluster.start(1, settings);
    let count = 0;
    const fill = async (): Promise<void> => {
      for (;;) count = await write(member, 'x'.repeat(10_000));
    };
    await expect(fill()).rejects.toMatchObject({ reason: 'disk-full' });
    expect([(await cluster.read(1)).length, failures]).toEqual([count, []]);
    await member.close();
    const again = await cluster.start(1, settings);
    expect(await cluster.read(1)).toHaveLength(count);
    rmSync(join(dir, 'filler'));
    await until(() => !again.member.stats.diskFull);
    expect(await write(again.member, 'next')).toBe(count + 1);
  } finally {
    await cluster.stop(1);
    execFileSync('umount', [dir]);
  }
});
