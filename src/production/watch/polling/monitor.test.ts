import { expect, it } from 'vitest';
import { server } from '../testing.ts';
import { lookingAt } from './collector.ts';
import { createMonitor, type MonitorOptions } from './monitor.ts';
import type { Observation, Trouble } from './observation.ts';
import type { View } from './view.ts';

const silent = (node: string): View => ({ node, silence: 'did not answer in time' });

/** One look a second at these views, one after the other. */
async function observed(looks: readonly (readonly View[])[], options: Partial<MonitorOptions> = {}): Promise<readonly Observation[]> {
  let look = 0;
  const collector = lookingAt('servers', async () => looks[look] as readonly View[]);
  const monitor = createMonitor({ cluster: 'shop', collectors: [collector], nowMs: () => 1000 * look, ...options });
  const observations: Observation[] = [];
  for (; look < looks.length; look++) observations.push(await monitor.look());
  return observations;
}
const kinds = (observations: readonly Observation[]): readonly (readonly Trouble['kind'][])[] =>
  observations.map(({ troubles }) => troubles.map(({ kind }) => kind));

it('two leaders are a split brain once both have said so twice, because the lead may pass on during a look', async () => {
  const [a, b] = [server('a', 'primary'), server('b', 'primary', 2)];
  const passedOn = await observed([
    [a, server('b', 'standby')],
    [a, b],
    [server('a', 'standby', 2), b],
  ]);
  expect(kinds(passedOn)).toEqual([[], [], []]);
  const both = await observed([
    [a, server('b', 'standby')],
    [a, b],
    [a, b],
    [a, b],
  ]);
  expect(kinds(both)).toEqual([[], [], ['split-brain'], ['split-brain']]);
  expect(both[3]?.troubles[0]).toMatchObject({ nodes: ['a', 'b'], severity: 'page', sinceMs: 1000, certainty: 1 });
});

it('a lost majority counts after three looks, and only where a write needs one', async () => {
  const looks = Array.from({ length: 4 }, () => [server('a', 'standby'), silent('b'), silent('c')]);
  expect(kinds(await observed(looks, { needsMajority: true }))).toEqual([[], [], ['quorum-lost'], ['quorum-lost']]);
  expect(kinds(await observed(looks))).toEqual([[], [], [], []]);
});

it('a service adds what it measures, and asks for limits, quorum and split brain', async () => {
  const monitor = createMonitor({
    cluster: 'shop',
    collectors: [lookingAt('servers', async () => [server('a', 'primary'), server('b', 'standby'), silent('c')])],
  });
  monitor.trackReplicationLag('x', 10_001);
  monitor.trackReplicationLag('y', 10_000);
  for (let ms = 1; ms <= 100; ms++) monitor.trackConsensusLatency(ms, ms < 100);
  monitor.trackConflicts(2);
  monitor.trackConvergence(300);
  const { measures, troubles } = await monitor.look();
  const measured = (name: string, labels = {}): number | undefined =>
    measures.find((measure) => measure.name === name && JSON.stringify(measure.labels) === JSON.stringify(labels))?.value;
  expect(troubles.map(({ kind, nodes }) => [kind, nodes])).toEqual([['stale-information', ['x']]]);
  expect([0.5, 0.99].map((quantile) => measured('consensus_latency_seconds', { quantile: String(quantile) }))).toEqual([0.05, 0.099]);
  expect([measured('consensus_total', { result: 'failed' }), measured('conflicts_total')]).toEqual([1, 2]);
  expect(measured('convergence_seconds', { quantile: '0.5' })).toBe(0.3);
  expect(monitor.detectSplitBrain()).toBeNull();
  expect(monitor.checkQuorumHealth()).toEqual({ quorumHealthy: true, responsiveNodes: 2, requiredQuorum: 2, canAcceptWrites: true });
  // Raft: client to leader and leader to its quorum, two round trips of 10 ms.
  expect(monitor.calculateTheoreticalLimits(10)).toEqual({ minLatencyMs: 20, maxThroughputOpsSec: 50, coordinationOverhead: 8 });
  expect(() => monitor.calculateTheoreticalLimits(0)).toThrow('a round trip takes more than 0 ms, not 0');
});

it('a collector that fails is named, and the others are still heard', async () => {
  const monitor = createMonitor({
    cluster: 'shop',
    collectors: [lookingAt('own', () => Promise.reject(new Error('no idea'))), lookingAt('servers', async () => [server('a', 'primary')])],
  });
  expect((await monitor.look()).finding.sentence).toBe(
    'Not known: own could not be asked (no idea); of the others, a (epoch 1) is the leader.',
  );
});

it('it runs until it is stopped, and closes its collectors', async () => {
  const controller = new AbortController();
  const told: string[] = [];
  const collector = { name: 'servers', collect: async () => ({ views: [] }), close: async () => void told.push('closed') };
  const monitor = createMonitor({ cluster: 'shop', collectors: [collector], everyMs: 1 });
  monitor.listen(({ cluster }) => {
    if (told.push(cluster) === 2) controller.abort();
  });
  await monitor.run(controller.signal);
  expect(told).toEqual(['shop', 'shop', 'closed']);
});
