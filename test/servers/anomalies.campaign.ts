/**
 * One anomaly and one control for each real system. Each step waits for the one before it, so the anomaly is forced
 * whatever the speed of the machine. proofs.campaign.ts looks for the same anomalies with concurrent clients and timed faults.
 */
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Value } from '../../src/base/core/index.ts';
import { doctor, type SystemClient, systemNamed } from '../../src/clusters/adapters/index.ts';
import { cutOff, startForTest, type TestRun } from '../../src/clusters/adapters/testing.ts';
import { checkOperations, type RecordedOperation } from '../../src/verdicts/checkers/index.ts';
import type { Completion, Operation } from '../../src/verdicts/workloads/index.ts';

type Settings = { readonly [name: string]: Value };

/** Long enough for any step that can succeed. */
const PATIENCE = { timeout: 120_000, interval: 100 };
const ANSWER_MS = 30_000;
/** For requests that cannot be answered, however long we wait. */
const BLOCKED_MS = 1000;

/** A cluster of three nodes, and the history of all that its clients asked. */
class Cluster {
  readonly run: TestRun;
  history: RecordedOperation[] = [];
  readonly #workload: string;
  readonly #clients = new Map<string, SystemClient>();
  #lastValue = 0;

  constructor(run: TestRun, workload: string) {
    this.run = run;
    this.#workload = workload;
  }

  static async start(system: string, workload: string, settings: Settings): Promise<Cluster> {
    const cluster = new Cluster(await startForTest(systemNamed(system), settings), workload);
    onTestFinished(async () => {
      for (const client of cluster.#clients.values()) await client.close();
      await cluster.run.end();
    });
    return cluster;
  }

  /** Asks once, through the client of `node`. */
  async ask(node: string, operation: Operation, timeoutMs = ANSWER_MS): Promise<Completion> {
    const name = `client-${node}`;
    const client =
      this.#clients.get(node) ?? (await this.run.system.client({ node, name, workload: this.#workload, timeoutMs: ANSWER_MS }));
    this.#clients.set(node, client);
    const from = process.hrtime.bigint();
    const completion = await client.invoke(operation, timeoutMs);
    const { f, key, value = completion.value } = operation;
    this.history.push({ client: name, f, key, value, from, to: process.hrtime.bigint(), outcome: completion.outcome });
    return completion;
  }

  /** Asks until the answer is ok, and returns its value. */
  async answer(node: string, operation: () => Operation): Promise<Value | undefined> {
    const attempt = async (): Promise<Completion> => {
      const completion = await this.ask(node, operation());
      // A RabbitMQ channel that has refused a message may refuse all later ones, so the next attempt has a new client.
      if (completion.outcome !== 'ok') {
        await this.#clients.get(node)?.close();
        this.#clients.delete(node);
      }
      return completion;
    };
    await expect.poll(attempt, PATIENCE).toMatchObject({ outcome: 'ok' });
    return this.history.at(-1)?.value;
  }

  /** Returns the value that was acknowledged. Each attempt has a new one, so a lost attempt cannot explain a later read. */
  update(node: string, operation: Operation): Promise<Value | undefined> {
    return this.answer(node, () => ({ ...operation, value: ++this.#lastValue }));
  }

  async leader(): Promise<string> {
    const find = async (): Promise<string | undefined> => {
      for (const node of this.run.nodes)
        if ((await this.run.system.beliefs(node)).some(({ kind, value }) => kind === 'role' && value === 'leader')) return node;
      return undefined;
    };
    let found: string | undefined;
    await expect.poll(async () => (found = await find()), PATIENCE).toBeDefined();
    return found as string;
  }

  verdict(model: 'register' | 'set'): string {
    return checkOperations(this.history, { model, unit: 'ns' }).verdict;
  }
}

const isMissing = (system: string): boolean => (doctor([systemNamed(system)])[0]?.missing.length ?? 0) > 0;
const title = (system: string): string => (isMissing(system) ? `${system} (its server is not installed)` : system);

const read = { f: 'read', key: 'k' };
const write = { f: 'write', key: 'k' };

/** Failure detectors are slowed down, so that a follower does not notice the partition while the test runs. */
const staleReads: readonly (readonly [system: string, stale: string, fresh: string, settings: Settings])[] = [
  ['etcd', 'serializable', 'linearizable', { preVote: true }],
  ['redis-sentinel', 'replica', 'primary', { downAfterMs: 300_000 }],
  ['postgres', 'replica', 'primary', {}],
  ['zookeeper', 'local', 'sync', { syncLimit: 600 }],
];

for (const [system, stale, fresh, settings] of staleReads)
  describe.skipIf(isMissing(system))(title(system), () => {
    /** A follower has seen one write. Then it is cut off from the other nodes, and they acknowledge a second write. */
    async function leaveFollowerBehind(readMode: string) {
      const cluster = await Cluster.start(system, 'register', { ...settings, readMode });
      const leader = await cluster.leader();
      const follower = cluster.run.nodes.find((node) => node !== leader) as string;
      const first = await cluster.update(leader, write);
      await expect.poll(() => cluster.ask(follower, read), PATIENCE).toMatchObject({ outcome: 'ok', value: first });
      // Only the reads that follow are judged.
      cluster.history = cluster.history.filter(({ f }) => f === 'write');
      await cutOff(cluster.run, follower, cluster.run.nodes);
      return { cluster, follower, first, second: await cluster.update(leader, write) };
    }

    it(`a follower that is cut off answers ${stale} reads with an old value`, async () => {
      const { cluster, follower, first } = await leaveFollowerBehind(stale);
      expect(await cluster.ask(follower, read)).toMatchObject({ outcome: 'ok', value: first });
      expect(cluster.verdict('register')).toBe('violation');
    });

    it(`control: ${fresh} reads get the new value or no answer`, async () => {
      const { cluster, follower, second } = await leaveFollowerBehind(fresh);
      const during = await cluster.ask(follower, read, BLOCKED_MS);
      expect(during).toMatchObject(during.outcome === 'ok' ? { value: second } : { outcome: 'fail' });
      await cluster.run.links.heal();
      expect(await cluster.answer(follower, () => read)).toBe(second);
      expect(cluster.verdict('register')).toBe('pass');
    });
  });

describe.skipIf(isMissing('nats'))(title('nats'), () => {
  /** A message is acknowledged, then all nodes are killed and start again. */
  async function restartAll(losesPower: boolean) {
    const cluster = await Cluster.start('nats', 'set', {});
    const { nodes, processes, system } = cluster.run;
    const acknowledged = await cluster.update('n1', { f: 'add' });
    await Promise.all(nodes.map((node) => processes.kill(node)));
    for (const node of nodes) {
      if (losesPower) await system.losePower?.(node);
      await system.startNode(node);
    }
    await system.ready(PATIENCE.timeout);
    return { cluster, acknowledged };
  }

  it('a power cut on all nodes loses an acknowledged message', async () => {
    const { cluster } = await restartAll(true);
    expect(await cluster.answer('n1', () => ({ f: 'read' }))).toEqual([]);
    expect(cluster.verdict('set')).toBe('violation');
  });

  it('control: the message survives when all nodes are only killed', async () => {
    const { cluster, acknowledged } = await restartAll(false);
    // A replica may still be applying its log.
    for (const node of cluster.run.nodes)
      await expect.poll(() => cluster.answer(node, () => ({ f: 'read' })), PATIENCE).toContain(acknowledged);
  });
});

const queues = ['rabbitmq'];

for (const system of queues)
  describe.skipIf(isMissing(system))(title(system), () => {
    const enqueue = { f: 'enqueue' };

    async function isolateLeader(settings: Settings) {
      const cluster = await Cluster.start(system, 'queue', { ...settings, partitionHandling: 'autoheal', netTickSeconds: 8 });
      for (const node of cluster.run.nodes) await cluster.update(node, enqueue);
      const leader = await cluster.leader();
      const other = cluster.run.nodes.find((node) => node !== leader) as string;
      await cutOff(cluster.run, leader, cluster.run.nodes);
      // A cut that heals when only one of the two has noticed it is a partial partition to RabbitMQ, which then cuts more links itself.
      const majority = cluster.run.nodes.filter((node) => node !== leader);
      for (const node of majority)
        await expect.poll(() => cluster.run.system.beliefs(node), PATIENCE).toContainEqual({ kind: 'x-running', value: majority });
      return { cluster, leader, other };
    }

    async function healAndDrain(cluster: Cluster, node: string): Promise<Value[]> {
      await cluster.run.links.heal();
      await cluster.run.system.ready(PATIENCE.timeout);
      const taken: Value[] = [];
      for (;;) {
        const value = (await cluster.answer(node, () => ({ f: 'dequeue' }))) ?? null;
        if (value === null) return taken;
        taken.push(value);
      }
    }

    it('both sides of a split mirrored queue confirm messages, and healing drops those of one side', async () => {
      const { cluster, leader, other } = await isolateLeader({ queueType: 'mirrored' });
      const confirmed = [await cluster.update(leader, enqueue), await cluster.update(other, enqueue)];
      const taken = await healAndDrain(cluster, other);
      expect(taken.filter((value) => confirmed.includes(value))).toHaveLength(1);
    });

    it('control: only the majority of a quorum queue confirms a message, and it is delivered', async () => {
      const { cluster, leader, other } = await isolateLeader({ queueType: 'quorum' });
      expect((await cluster.ask(leader, { ...enqueue, value: 0 }, BLOCKED_MS)).outcome).toMatch(/^(info|fail)$/);
      const confirmed = await cluster.update(other, enqueue);
      expect(await healAndDrain(cluster, other)).toContain(confirmed);
    });
  });
