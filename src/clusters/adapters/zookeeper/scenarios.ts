/**
 * ZooKeeper orders writes, but each server answers reads from its own state. These scenarios show the consequences, and
 * what `sync` prevents.
 */
import { isolate, scenarios, type Timing } from '../schedule.ts';

const slowLinks = (time: Timing) => [time.during(0.1, 0.9, { fault: 'delay', minMs: 60, maxMs: 70, links: ['*->*'] })];
/**
 * A write behind a cut blocks its client. There are many clients, and most of them read, so that some of them see what
 * is served.
 */
const mostlyReads = { workload: 'register', clients: 18, readShare: 0.97, keys: 2, ratePerSecond: 600 } as const;
/** Writes of one key rarely overlap, so that a stale read is certain to be stale. Reads follow directly after writes. */
const manyReads = { workload: 'register', readShare: 0.95, keys: 16 } as const;
const linearizability = [{ check: 'linearizability' }];

export const zookeeperScenarios = scenarios('zookeeper', {
  default: (time) => ({
    about: 'The leader is cut off, then killed. Acknowledged writes survive.',
    workload: 'replication',
    readShare: 0,
    settings: { readMode: 'sync' },
    faults: [time.during(0.15, 0.4, isolate('leader')), time.during(0.6, 0.8, { fault: 'kill', node: 'leader' })],
  }),
  'stale-reads': (time) => ({
    about: 'The servers are 60 ms apart. A read right after a write of another session is stale.',
    ...manyReads,
    checks: linearizability,
    faults: slowLinks(time),
  }),
  'sync-reads': (time) => ({
    about: 'The same with sync before each read (control of stale-reads).',
    ...manyReads,
    checks: linearizability,
    settings: { readMode: 'sync' },
    faults: slowLinks(time),
  }),
  'isolated-follower': (time) => ({
    about: 'A follower that is cut off answers stale reads until it notices the partition. Then it refuses them.',
    ...mostlyReads,
    checks: linearizability,
    faults: [time.during(0.2, 0.7, isolate('follower'))],
  }),
  sessions: (time) => ({
    about: 'Each session sees its own writes and never an older state, also during partitions (control of stale-reads).',
    workload: 'sessions',
    faults: [time.during(0.2, 0.5, isolate('leader')), ...slowLinks(time)],
  }),
});
