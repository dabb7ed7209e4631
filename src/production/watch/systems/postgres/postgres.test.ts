/** What becomes of the status of PostgreSQL servers in set-ups that the drills on real servers do not have. */
import { expect, it } from 'vitest';
import { Random } from '../../../../base/core/index.ts';
import { findTruth } from '../../graph/one-truth.ts';
import { commitVerdict, standbysNeeded } from './commit.ts';
import { postgresViews } from './look-at-postgres.ts';
import { WriterProgress } from './progress.ts';
import type { Sender, Status } from './status.ts';
import { StatusReader } from './status-reader.ts';
import { findMissingStandbys, parseStandbyNames } from './synchronous-names.ts';
import { historyOf, receivedBy } from './timelines.ts';

const status = (more: Partial<Status>): Status => ({
  cluster: '7',
  started: '',
  user: 'watcher',
  host: null,
  port: null,
  isStandby: false,
  seesStatistics: true,
  position: 100,
  flushed: null,
  awaitsWal: null,
  committed: 5,
  timeline: 1,
  promotedAt: null,
  historyFile: null,
  receiver: null,
  source: null,
  restoresOnly: false,
  isPaused: false,
  delayMs: 0,
  senders: [],
  logicalSlots: [],
  subscriptions: [],
  synchronousNames: '',
  commitsHang: false,
  oldestXidAge: 10,
  readOnly: 'off',
  synchronousCommit: 'on',
  ...more,
});
const sender = (more: Partial<Sender> = {}): Sender => ({
  name: 'walreceiver',
  client: '10.0.0.9',
  state: 'streaming',
  sync: 'async',
  slot: null,
  isLogical: false,
  ...more,
});
const streamsFrom = (host: string): Partial<Status> => ({
  isStandby: true,
  receiver: { status: 'streaming', host, port: 5432, slot: null, name: 'walreceiver', idleMs: 0 },
});
const sentence = (servers: { readonly [host: string]: Partial<Status> }): string =>
  findTruth(
    postgresViews(Object.entries(servers).map(([host, more]) => ({ node: `${host}:5432`, status: status({ started: host, ...more }) }))),
  ).sentence;

it('synchronous_standby_names says how many standbys a commit needs', () => {
  expect(['', '*', 'a, b', '2, 3', '2 (a, b)', 'FIRST 3 (a, b, c)', 'any 2(*)'].map(standbysNeeded)).toEqual([0, 1, 1, 1, 2, 3, 2]);
});

it.each<[string, Partial<Status>, string]>([
  ['a standby that still catches up is not synchronous', { synchronousNames: '*', senders: [sender({ sync: 'potential' })] }, 'no'],
  ['a local commit needs no standby', { synchronousNames: '*', synchronousCommit: 'local' }, 'yes'],
  ["the watcher's own synchronous_commit does not matter without synchronous standbys", { synchronousCommit: null }, 'yes'],
  ["the watcher's own synchronous_commit hides whether commits wait", { synchronousNames: '*', synchronousCommit: null }, 'unknown'],
  ['a server near the wraparound of transaction ids does not commit', { oldestXidAge: 2 ** 31 - 2_000_000 }, 'no'],
])('%s', (_title, more, can) => {
  expect(commitVerdict(status(more)).commit.can).toBe(can);
});

it.each<[string, Partial<Status>, number | null]>([
  ['WAL that waits for replay counts as received', { flushed: 150, awaitsWal: false }, 150],
  ['an unfinished record does not count as received', { flushed: 150, awaitsWal: true }, 100],
  ['a new stream does not take the received position back', { flushed: 64, awaitsWal: false }, 100],
  ['the received position is unknown while a restarted standby replays its own files', { awaitsWal: false }, null],
  ['a standby that never streamed and has run out of WAL has received what it replayed', { awaitsWal: true }, 100],
])('%s', (_title, more, received) => {
  expect(receivedBy(status({ isStandby: true, ...more }))).toBe(received);
});

it('a history file gives every ancestor and its end', () => {
  const historyFile = '1\t0/3000148\tno recovery target specified\n\n3\t1/A0\tbefore 2027-01-01\n';
  expect(historyOf(status({ timeline: 4, historyFile })).ancestors).toEqual([
    { id: '1', endsAt: 0x3000148 },
    { id: '3', endsAt: 2 ** 32 + 0xa0 },
  ]);
});

it.each<[string, Parameters<typeof sentence>[0], RegExp]>([
  [
    'a standby whose source has dropped the connection is detached',
    { a: {}, b: streamsFrom('a') },
    /waits on a connection that a:5432 no longer has/,
  ],
  ['a standby that streams from an unknown server is not verified', { a: {}, b: streamsFrom('x') }, /^Not known: b:5432 follows x:5432/],
  [
    'a standby that restores from an archive is not verified',
    { a: {}, b: { isStandby: true, restoresOnly: true } },
    /^Not known: b:5432 restores WAL/,
  ],
  [
    'a subscriber of a standby is no second cluster',
    {
      a: { senders: [sender()] },
      b: { ...streamsFrom('a'), logicalSlots: ['s'] },
      c: { cluster: '8', subscriptions: [{ name: 's', slot: 's', isRunning: true }] },
    },
    /^One truth: a:5432 /,
  ],
  [
    'a server that hides its subscriptions is not taken for another cluster',
    { a: { logicalSlots: ['s'] }, b: { cluster: '8', unread: [{ name: 'subscriptions', what: 'subscriptions', reason: 'refused' }] } },
    /^Not known: b:5432 may be a logical subscriber/,
  ],
  ['backups are no members', { a: { senders: [sender({ state: 'backup' }), sender({ name: 'pg_receivewal' })] } }, /is the primary\.$/],
  [
    'of two servers that subscribe to each other, the first is the primary',
    {
      a: { logicalSlots: ['to_b'], subscriptions: [{ name: 's', slot: 'to_a', isRunning: true }] },
      b: { cluster: '8', logicalSlots: ['to_a'], subscriptions: [{ name: 's', slot: 'to_b', isRunning: true }] },
    },
    /^One truth: a:5432 /,
  ],
])('%s', (_title, servers, expected) => {
  expect(sentence(servers)).toMatch(expected);
});

it('equal timeline numbers alone do not put a detached standby on the same history', () => {
  const reports = [{}, { isStandby: true, started: 'b' }].map((more, i) => ({ node: `n${i}`, status: status({ timeline: 2, ...more }) }));
  const [, standby] = postgresViews(reports);
  expect(standby).not.toHaveProperty('history');
  expect(standby).toMatchObject({ notCompared: [{ what: 'history', reason: expect.stringContaining('pg_read_file') }] });
});

it.each<[string, string, number, (second: number) => Partial<Status>, boolean]>([
  ['a commit behind a WAL that stands still', 'LWLock:WALWrite', 1, () => ({}), true],
  ['the same while other transactions roll back', 'IO:WalSync', 1, (second) => ({ ended: second }), true],
  ['a bulk load that waits for a moving WAL', 'IO:WALWrite', 1, (second) => ({ durable: second }), false],
  ['a writer in an unknown wait event', 'Future:Event', 1, (second) => ({ position: second }), true],
  ['two writers behind a row lock', 'Lock:transactionid', 2, () => ({}), false],
  ['three writers behind a table lock', 'Lock:relation', 3, () => ({}), true],
  ['ten writers behind a row lock', 'Lock:tuple', 10, () => ({}), true],
  ['a parallel bulk load', 'Lock:extend', 9, (second) => ({ position: second * 2 ** 20 }), false],
  ['long scans', 'IO:DataFileRead', 9, () => ({}), false],
  ['a parallel query', 'IPC:ExecuteGather', 1, () => ({}), false],
])('whether writes have stalled: %s', (_title, wait, length, progressAt, isStalled) => {
  const progress = new WriterProgress();
  const waitingWriters = Array.from({ length }, (_, i) => ({ statement: String(i), wait, isCommit: false }));
  const stalls = [0, 3, 4].map((second) =>
    progress.observe(status({ waitingWriters, ended: 0, durable: 0, ...progressAt(second) }), 1000 * second),
  );
  expect(stalls.slice(1)).toEqual(isStalled ? ['suspected', 'confirmed'] : ['none', 'none']);
});

it.each([
  ['ANY 1 (a, B)', 'A b', []],
  ['ANY 1 (a, b)', 'a', ['b']],
  ['a, own', 'a', []],
  ['ANY 1 (a, b, c)', 'a b', []],
  ['ANY 1 (a, b, c)', 'a b walreceiver', ['c']],
  ['a, *', 'b', []],
])('the list %s with the standbys %s lacks %j', (synchronousNames, names, missing) => {
  const senders = names.split(' ').map((name) => sender({ name }));
  expect(findMissingStandbys(status({ synchronousNames, senders, ownNames: ['own', null] }))).toEqual(missing);
});

it('no absent name is taken for a primary that has another application_name', () => {
  const senders = ['a', 'b'].map((name) => sender({ name }));
  expect(findMissingStandbys(status({ synchronousNames: 'ANY 1 (a, b, c)', senders, ownNames: ['', 'p'] }))).toEqual(['c']);
});

it.each([
  [1, 'none'],
  [2, 'confirmed'],
])('cancelled commits that need %i of two standbys, of which one is frozen: the stall is %s', (needed, expected) => {
  const progress = new WriterProgress();
  const stalls = [0, 2, 4].map((second) => {
    const senders = [0, second].map((confirmed) => sender({ sync: 'quorum', confirmed }));
    const waitingWriters = [{ statement: String(second), wait: 'IPC:SyncRep', isCommit: true }];
    return progress.observe(status({ synchronousNames: `ANY ${needed} (*)`, senders, waitingWriters, ended: second }), 1000 * second);
  });
  expect(stalls.at(-1)).toBe(expected);
});

it('long statements that each wait briefly for a synchronous standby do not hang', async () => {
  const reader = new StatusReader('watcher');
  const hangs: boolean[] = [];
  for (const statement of ['a', 'b', 'b']) {
    const columns = { commitsHang: true, waitingWriters: [{ statement, wait: 'IPC:SyncRep' }] };
    hangs.push((await reader.read(async () => [[JSON.stringify(columns)]])).commitsHang);
  }
  expect(hangs).toEqual([true, false, true]);
});

it('quoted standby names are parsed whatever characters they contain', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const random = new Random(seed);
    const names = Array.from({ length: 1 + (seed % 4) }, () => Array.from({ length: 4 }, () => random.pick([...'a1 ,()"-'])).join(''));
    const list = names.map((name) => `"${name.replaceAll('"', '""')}"`).join(', ');
    expect(parseStandbyNames(random.pick([list, `ANY 1 (${list})`, `2(${list})`])), `seed ${seed}`).toEqual(names);
  }
});

it('the queue of a hot row is no stall while its writers commit', () => {
  const progress = new WriterProgress();
  for (let second = 0; second < 10; second++) {
    const waitingWriters = Array.from({ length: 20 }, (_, i) => ({ statement: `${i} ${second}`, wait: 'Lock:tuple', isCommit: false }));
    expect(progress.observe(status({ waitingWriters, ended: second }), 1000 * second)).toBe('suspected');
  }
});
