/**
 * Redis acknowledges a write before its replicas have it. These scenarios show what a partition destroys, what survives
 * a kill, and how much the protective setting saves.
 */
import { scenarios, type Timing } from '../schedule.ts';

/** High enough to lose many writes, and low enough that the servers can still hold their elections. */
const RATE = 1200;
const isolatePrimary = (time: Timing) => [time.during(0.2, 0.7, { fault: 'partition', shape: 'isolate', node: 'leader' })];

const writes = { workload: 'replication', readShare: 0, ratePerSecond: RATE } as const;
const registers = { workload: 'register', ratePerSecond: 300, checks: [{ check: 'linearizability' }] } as const;
const slowLinks = (time: Timing) => [time.during(0.1, 0.9, { fault: 'delay', minMs: 100, maxMs: 120, links: ['*->*'] })];

export const redisScenarios = scenarios('redis-sentinel', {
  default: (time) => ({
    about:
      'The primary is cut off together with its sentinel and a client, and still acknowledges writes. They are lost after the failover.',
    ...writes,
    faults: isolatePrimary(time),
  }),
  'partition-primary': (time) => ({
    about:
      'The primary is cut off together with its sentinel and a client, and still acknowledges writes. They are lost after the failover.',
    ...writes,
    faults: isolatePrimary(time),
  }),
  'partition-primary-min-replicas': (time) => ({
    about: 'The same, but the primary refuses writes after a second without a replica. Fewer writes are lost, but still some.',
    ...writes,
    settings: { minReplicasToWrite: 1, minReplicasMaxLag: 1 },
    faults: isolatePrimary(time),
  }),
  'kill-primary': (time) => ({
    about: 'The primary is killed and stays down. Its replicas have the acknowledged writes (control of partition-primary).',
    ...writes,
    // On a busy machine sentinels that wait for a second depose the new primary too, and that loses what it acknowledged.
    settings: { downAfterMs: 2500 },
    faults: [time.during(0.1, 1, { fault: 'kill', node: 'leader' })],
  }),
  'restart-primary': (time) => ({
    about: 'The old primary restarts after the failover. It acknowledges writes as a primary until its sentinels demote it.',
    ...writes,
    faults: [time.during(0.2, 0.7, { fault: 'kill', node: 'leader' })],
  }),
  'replica-reads': (time) => ({
    about: 'Reads from replicas that are 100 ms behind are stale.',
    ...registers,
    settings: { readMode: 'replica' },
    faults: slowLinks(time),
  }),
  'primary-reads': (time) => ({
    about: 'The same delay with reads from the primary. They are up to date (control of replica-reads).',
    ...registers,
    faults: slowLinks(time),
  }),
});
