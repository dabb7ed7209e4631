/**
 * Scenarios that show the cost of a promotion with and without synchronous standbys, three common mistakes, and the
 * anomalies that the isolation levels allow.
 */
import type { FaultAction } from '../../../verdicts/scenario/index.ts';
import { scenarios, type Timing } from '../schedule.ts';

const anyStandby: FaultAction = { fault: 'action', node: 'n2', name: 'promote' };
/**
 * A commit may have waited only for the other standby. To lose nothing, the operator must promote the standby that has
 * received most.
 */
const newestStandby: FaultAction = { fault: 'action', node: 'n1', name: 'promote-newest' };
const cutPromoteRejoin = (time: Timing, promotion = anyStandby) => [
  time.during(0.2, 0.75, { fault: 'partition', shape: 'isolate', node: 'n1' }),
  time.at(0.35, promotion),
  time.at(0.8, { fault: 'action', node: 'n1', name: 'rejoin' }),
];
const replication = { workload: 'replication', readShare: 0, ratePerSecond: 1200 } as const;
/**
 * Standbys are always slightly behind. Replay that sometimes pauses, as behind a long query, shows which clients wait
 * for it.
 */
const ownWrites = (time: Timing) => ({
  workload: 'sessions',
  checks: [{ check: 'sessions' }],
  faults: [0.2, 0.5].flatMap((from) => [
    time.at(from, { fault: 'action', node: 'n3', name: 'pause-replay' }),
    time.at(from + 0.15, { fault: 'action', node: 'n3', name: 'resume-replay' }),
  ]),
});
const CANCELS = 12;

export const postgresScenarios = scenarios('postgres', {
  default: (time, { nodes }) => ({
    ...replication,
    about:
      nodes === 1
        ? 'The only server is killed and restarted. Acknowledged writes survive.'
        : 'The primary is cut off, and a standby is promoted. Both accept writes. Those of the old primary are lost when it rejoins.',
    faults: nodes === 1 ? [time.during(0.3, 0.5, { fault: 'kill', node: 'n1' })] : cutPromoteRejoin(time),
  }),
  'async-promote': (time) => ({
    about: 'The primary is cut off, and a standby is promoted. Both accept writes. Those of the old primary are lost when it rejoins.',
    ...replication,
    faults: cutPromoteRejoin(time),
  }),
  'sync-promote': (time) => ({
    about:
      'The same, but commits wait for one standby. The old primary acknowledges no more writes, and the most up-to-date standby is promoted (control of async-promote).',
    ...replication,
    settings: { synchronous: 'any-1' },
    faults: cutPromoteRejoin(time, newestStandby),
  }),
  'cancelled-sync': (time) => ({
    about: 'Commits that wait for a standby are cancelled. Each succeeds with a warning, and is lost when the standby is promoted.',
    ...replication,
    timeoutMs: 3000,
    settings: { synchronous: 'any-1' },
    faults: [
      ...cutPromoteRejoin(time),
      ...Array.from({ length: CANCELS }, (_, i) =>
        time.at(0.22 + (0.5 * i) / CANCELS, { fault: 'action', node: 'n1', name: 'cancel-waits' }),
      ),
    ].sort((a, b) => a.atMs - b.atMs),
  }),
  'replica-read': (time) => ({
    about: 'Reads from standbys right after a commit are stale, even where the commit waited for one of them.',
    ...ownWrites(time),
    settings: { synchronous: 'any-1', readMode: 'replica' },
  }),
  'replica-read-async': (time) => ({
    about: 'The same with commits that wait for no standby.',
    ...ownWrites(time),
    settings: { readMode: 'replica' },
  }),
  'replica-read-remote-write': (time) => ({
    about: 'The same, but commits wait until all standbys have written them. They need not have applied them.',
    ...ownWrites(time),
    settings: { synchronous: 'all', synchronousCommit: 'remote_write', readMode: 'replica' },
  }),
  'replica-read-remote-apply': (time) => ({
    about: 'Commits wait until all standbys have applied them. Every standby shows acknowledged writes (control of replica-read).',
    ...ownWrites(time),
    settings: { synchronous: 'all', synchronousCommit: 'remote_apply', readMode: 'replica' },
  }),
  'clock-jump': (time) => ({
    about: 'The clock of the primary jumps an hour ahead, then two hours back. Transactions stay serializable (needs libfaketime).',
    workload: 'list-append',
    settings: { ownClock: true },
    faults: [
      time.at(0.3, { fault: 'clock-jump', node: 'leader', byMs: 3_600_000 }),
      time.at(0.6, { fault: 'clock-jump', node: 'leader', byMs: -7_200_000 }),
    ],
  }),
  'kill-primary': (time) => ({
    about: 'The primary is killed and starts again. Acknowledged writes are on its disk (control).',
    ...replication,
    faults: [time.during(0.3, 0.5, { fault: 'kill', node: 'n1' })],
  }),
  'list-append': () => ({
    about: 'Serializable transactions on the primary (control of list-append-repeatable-read).',
    workload: 'list-append',
    clients: 8,
    settings: { isolation: 'serializable' },
  }),
  'list-append-repeatable-read': () => ({
    about: 'Snapshot isolation, which PostgreSQL calls repeatable read, allows write skew.',
    workload: 'list-append',
    clients: 8,
    settings: { isolation: 'repeatable read' },
  }),
  'bank-read-committed': () => ({
    about: 'Transfers read, compute and write under read committed. Updates are lost, so money appears or vanishes.',
    workload: 'bank',
    clients: 8,
    readShare: 0.2,
    settings: { isolation: 'read committed' },
  }),
  'bank-serializable': () => ({
    about: 'The same transfers under serializable: of two that conflict, one is refused (control of bank-read-committed).',
    workload: 'bank',
    clients: 8,
    readShare: 0.2,
    settings: { isolation: 'serializable' },
  }),
});
