/** Scenarios that etcd must withstand, and three mistakes in using it, each with a control that must pass. */
import { isolate, scenarios, type Timing } from '../schedule.ts';

const fromAllTo = (to: string) => ({ fault: 'partition', shape: 'one-way', from: ['all'], to: [to] }) as const;
/** A write behind a cut blocks its client. Most clients therefore read, so that some of them see what is served. */
const mostlyReads = { workload: 'register', readShare: 0.97, keys: 2, ratePerSecond: 600 } as const;
const isolateThenKill = (time: Timing) => [
  time.during(0.2, 0.4, isolate('leader')),
  time.during(0.6, 0.8, { fault: 'kill', node: 'leader' }),
];
const deafFollower = (time: Timing) => time.during(0.15, 0.8, { fault: 'partition', shape: 'one-way', from: ['leader'], to: ['follower'] });
/** On a busy machine, one election may happen. A follower that receives nothing stands for election about once in 0.75 s. */
const calm = [{ check: 'linearizability' }, { check: 'elections', maxEpochGrowth: 3 }];
const toAllFrom = (from: string) => ({ fault: 'partition', shape: 'one-way', from: [from], to: ['all'] }) as const;

export const etcdScenarios = scenarios('etcd', {
  default: (time) => ({
    about: 'First the leader is cut off, then the cluster is split in half. Every answer stays linearizable.',
    workload: 'cas-register',
    faults: [
      time.during(0.15, 0.4, isolate('leader')),
      time.during(0.6, 0.85, { fault: 'partition', shape: 'groups', groups: [['majority'], ['minority']] }),
    ],
  }),
  'stale-reads': (time) => ({
    about: 'A follower that is cut off still answers serializable reads. They are stale.',
    ...mostlyReads,
    settings: { readMode: 'serializable' },
    faults: [time.during(0.2, 0.8, isolate('follower'))],
  }),
  'stale-reads-delay': (time) => ({
    about: 'The nodes are 30 ms apart. Serializable reads from a follower miss the latest acknowledged writes.',
    workload: 'register',
    readShare: 0.8,
    keys: 2,
    ratePerSecond: 400,
    settings: { readMode: 'serializable' },
    faults: [time.during(0.1, 0.9, { fault: 'delay', minMs: 30, maxMs: 35, links: ['*->*'] })],
  }),
  'linearizable-reads': (time) => ({
    about: 'The same partition with linearizable reads: the follower refuses them (control of stale-reads).',
    ...mostlyReads,
    faults: [time.during(0.2, 0.8, isolate('follower'))],
  }),
  lock: () => ({
    about: 'A lock protects a counter. Some clients hold it for longer than its lease of 2 s, so increments are lost.',
    workload: 'counter',
    readShare: 0.1,
    timeoutMs: 10_000,
    settings: { guard: 'lock', leaseSeconds: 2, slowMs: 3500, slowEvery: 3 },
  }),
  'lock-fenced': () => ({
    about: 'The same clients write only if they still hold the lock, which a fencing token proves (control of lock).',
    workload: 'counter',
    readShare: 0.1,
    timeoutMs: 10_000,
    settings: { guard: 'fenced-lock', leaseSeconds: 2, slowMs: 3500, slowEvery: 3 },
  }),
  'one-way': (time) => ({
    about: 'First no message reaches the leader, then no message from the leader arrives. Every answer stays linearizable.',
    workload: 'register',
    faults: [time.during(0.1, 0.4, fromAllTo('leader')), time.during(0.55, 0.85, toAllFrom('leader'))],
  }),
  'one-way-follower': (time) => ({
    about:
      'A follower cannot hear the leader, but the leader hears it. The follower campaigns repeatedly, its term grows, and the leader steps down when the link heals.',
    workload: 'register',
    checks: calm,
    faults: [deafFollower(time)],
  }),
  'one-way-follower-pre-vote': (time) => ({
    about: 'The same with pre-vote: a follower that cannot win an election does not raise the term (control of one-way-follower).',
    workload: 'register',
    settings: { preVote: true },
    checks: calm,
    faults: [deafFollower(time)],
  }),
  'kill-leader': (time) => ({
    about: 'The leader is killed, and later loses its disk. Acknowledged writes survive.',
    workload: 'replication',
    faults: [time.during(0.15, 0.35, { fault: 'kill', node: 'leader' }), time.during(0.55, 0.7, { fault: 'disk-loss', node: 'leader' })],
  }),
  'disk-full': (time) => ({
    about: 'The disk of a follower is full, then that of the leader. The node with the full disk stops, and acknowledged writes survive.',
    workload: 'replication',
    faults: [
      time.during(0.15, 0.35, { fault: 'disk-full', node: 'follower' }),
      time.during(0.55, 0.75, { fault: 'disk-full', node: 'leader' }),
    ],
  }),
  'slow-disk': (time) => ({
    about: 'Every fsync of the leader takes 100 ms longer. Answers are slower, but stay linearizable.',
    workload: 'cas-register',
    faults: [time.during(0.25, 0.75, { fault: 'slow-disk', node: 'leader', syncMs: 100 })],
  }),
  'list-append': (time) => ({
    about: 'The leader is cut off and killed. Transactions stay strictly serializable.',
    workload: 'list-append',
    faults: isolateThenKill(time),
  }),
  'rw-register': (time) => ({
    about: 'The leader is cut off and killed. Transactions over registers stay strictly serializable.',
    workload: 'rw-register',
    faults: isolateThenKill(time),
  }),
});
