import { describe, expect, it } from 'vitest';
import { Random } from '../../../../base/core/index.ts';
import { findTruth } from '../../graph/one-truth.ts';
import { parseGtidSet } from './gtid.ts';
import type { Channel, MysqlStatus } from './status.ts';
import { MysqlViews } from './views.ts';
import { mysqlWords } from './words.ts';

type Server = Partial<MysqlStatus> | null;

const from = (id: number, more: Partial<Channel> = {}): Partial<MysqlStatus> => ({
  channels: [
    {
      address: `db${id}:3306`,
      sourceId: id,
      receiver: 'running',
      isApplying: true,
      receiverError: 0,
      applierError: 0,
      received: '',
      delayMs: 0,
      ...more,
    },
  ],
});
const readOnly = { values: { read_only: 'ON' } };
const stopped = { receiver: 'stopped', isApplying: false } as const;

/** Server i has the address `db<i>:3306`, the id i and the UUID `u<i>`. Null: it does not answer. */
function reportsOf(servers: readonly Server[]) {
  return servers.map((server, i) => {
    const node = `db${i + 1}:3306`;
    if (server === null) return { node, silence: 'did not answer in time' };
    const values = { server_id: `${i + 1}`, server_uuid: `u${i + 1}`, read_only: 'OFF', gtid_mode: 'ON', log_bin: 'ON', ...server.values };
    return {
      node,
      user: 'w',
      status: { isMariadb: false, logged: 'u1:1-5', applied: '', channels: [], waiting: [], replicas: [], ...server, values },
    };
  });
}

/** The finding after the last of these observations, one a second. */
function findingOf(...observations: readonly (readonly Server[])[]) {
  const views = new MysqlViews();
  return findTruth(observations.map((servers, second) => views.of(reportsOf(servers), 1000 * second)).at(-1) ?? [], mysqlWords);
}

it('GTID sets are parsed as the server writes them', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const random = new Random(seed, 'gtid');
    const expected = {};
    const text = Array.from({ length: random.below(4) }, (_, i) => {
      const uuid = `3E11FA47-71CA-11E1-9E33-C80AA942956${i}`;
      const parts = ['', 'tag_1', '_9'].slice(0, random.between(1, 3)).flatMap((tag) => {
        const ranges = Array.from({ length: random.between(1, 3) }, (_, j) => [1e9 * j + 1, 1e9 * j + 1 + random.below(3)]);
        Object.assign(expected, { [`${uuid.toLowerCase()}${tag && ':'}${tag}`]: ranges });
        return [...(tag === '' ? [] : [tag]), ...ranges.map((range) => [...new Set(range)].join('-'))];
      });
      return [uuid, ...parts].join(':');
    }).join(',\n');
    expect(parseGtidSet(text), text).toEqual(expected);
  }
});

describe('MySQL', () => {
  const replica = { ...from(1), ...readOnly };
  const semiSync = { rpl_semi_sync_source_enabled: 'ON', rpl_semi_sync_source_status: 'ON', rpl_semi_sync_source_clients: '0' };

  it.each<[string, readonly Server[], string]>([
    ['a source and its replica', [{}, replica], 'one-truth'],
    [
      'a replica that was asked later, with tagged transactions',
      [{ logged: 'u1:1-5:t:1' }, { ...replica, logged: 'u1:1-7:t:1-2' }],
      'one-truth',
    ],
    ['a replica that knows its source by another name', [{}, { ...from(1, { address: 'vip:3306' }), ...readOnly }], 'one-truth'],
    ['a ring with a passive half', [from(2), replica], 'one-truth'],
    ['a ring with two writable halves', [from(2), from(1)], 'split-brain'],
    ['two servers without channels', [{}, {}], 'split-brain'],
    ['a read-only old source', [readOnly, {}], 'fail-over'],
    ['a promotion that left the stopped channel', [null, from(1, stopped)], 'silence'],
    ['a writable replica', [{}, from(1)], 'degraded'],
    ['a writable replica whose threads are stopped', [{}, from(1, stopped)], 'replica-detached'],
    ['a writable replica whose source is dead', [null, from(1, { receiver: 'connecting' })], 'cannot-write'],
    ['a frozen source whose replica still shows a running thread', [null, replica], 'cannot-write'],
    ['an errant transaction', [{}, { ...replica, logged: 'u1:1-5,u2:1' }], 'diverged'],
    ['every server read-only', [readOnly, replica], 'cannot-write'],
    ['a missing semi-synchronous replica', [{ values: { ...semiSync, rpl_semi_sync_source_timeout: '3600000' } }], 'cannot-write'],
    ['the same with the default time-out', [{ values: { ...semiSync, rpl_semi_sync_source_timeout: '10000' } }], 'one-truth'],
    [
      'the same where commits do not wait for absent replicas',
      [{ values: { ...semiSync, rpl_semi_sync_source_timeout: '3600000', rpl_semi_sync_source_wait_no_replica: 'OFF' } }],
      'degraded',
    ],
    ['the fall-back to asynchronous', [{ values: { ...semiSync, rpl_semi_sync_source_status: 'OFF' } }], 'degraded'],
    ['a change of the schema that waits for a backup', [{ waiting: ['Waiting for backup lock'] }], 'one-truth'],
    ['commits that do not end', [{ waiting: ['waiting for handler commit'] }], 'unverified'],
    ['sessions that begin read-only', [{ values: { transaction_read_only: 'ON' } }], 'cannot-write'],
    [
      'a source that also replicates from outside',
      [
        { ...from(9), logged: 'u1:1-5,u9:1' },
        { ...replica, logged: 'u1:1-5,u9:1-2' },
      ],
      'one-truth',
    ],
    ['no GTIDs', [{ values: { gtid_mode: 'OFF' } }], 'watcher-problem'],
    ['no PROCESS privilege', [{ waiting: null }], 'watcher-problem'],
  ])('%s', (_title, servers, state) => expect(findingOf(servers).state).toBe(state));

  it('the active half of a ring stays the source when the other half is gone', () => {
    expect(findingOf([from(2), replica], [from(2, { receiver: 'connecting' }), null]).state).toBe('silence');
  });

  it('a writable replica becomes a second source with its third write, not with its first', () => {
    const stateAfter = (...counts: number[]) =>
      findingOf(...counts.map((count) => [{}, { ...from(1), logged: `u1:1-5,u2:1-${count}` }])).state;
    expect([stateAfter(1, 2, 2, 2), stateAfter(1, 2, 3, 4)]).toEqual(['diverged', 'split-brain']);
  });

  it('a replica that took over by writing stays the source when it is idle', () => {
    const counts = [1, 2, 3, ...new Array(40).fill(4)];
    expect(findingOf(...counts.map((count) => [null, { ...from(1, { receiver: 'connecting' }), logged: `u2:1-${count}` }])).state).toBe(
      'silence',
    );
  });

  it('a replica that keeps receiving shows that its silent source runs', () => {
    const receiving = (received: string) => [null, { ...from(1, { received }), ...readOnly }];
    expect(findingOf(receiving('1'), receiving('2')).state).toBe('silence');
  });
});

describe('MariaDB', () => {
  const logsAll = { log_replica_updates: 'ON' };

  it.each<[string, Partial<MysqlStatus>, Partial<MysqlStatus>, string]>([
    ['a replica that logs nothing, and was asked later', { logged: '0-1-5,1-1-2' }, { logged: '', applied: '0-1-6,1-1-3' }, 'one-truth'],
    ['an errant transaction that the source has overtaken', { logged: '0-1-90' }, { logged: '0-2-6', applied: '0-1-90' }, 'diverged'],
    [
      'a former source whose writes the new one applied',
      { logged: '0-1-9', applied: '0-2-7' },
      { logged: '0-2-7', applied: '0-1-9' },
      'one-truth',
    ],
    [
      'a former source with a write that the new one lacks',
      { logged: '0-1-9', applied: '0-2-7' },
      { logged: '0-2-8', applied: '0-1-9' },
      'diverged',
    ],
    [
      'writes from two promotions ago, which the source has forgotten',
      { logged: '0-1-9', applied: '0-3-7' },
      { logged: '0-2-4' },
      'one-truth',
    ],
    [
      'the same where the source logs all that it applies',
      { logged: '0-3-7,0-1-9', applied: '0-3-7', values: logsAll },
      { logged: '0-2-4' },
      'diverged',
    ],
  ])('%s', (_title, source, replica, state) => {
    const servers = [source, { ...from(1), ...readOnly, ...replica }].map((server) => ({ ...server, isMariadb: true }));
    expect(findingOf(servers).state).toBe(state);
  });
});

describe('MariaDB, over several seconds', () => {
  const stateAfter = (count: number, servers: (second: number) => readonly Partial<MysqlStatus>[]): string =>
    findingOf(...Array.from({ length: count }, (_, second) => servers(second).map((server) => ({ ...server, isMariadb: true })))).state;
  const waits = (sequence: number) => [{ logged: `0-1-${sequence}`, waiting: ['Waiting for backup lock'] }];

  it('writes that wait for a backup page only while nothing else commits', () => {
    expect(stateAfter(2, () => waits(5))).toBe('unverified');
    expect(stateAfter(3, () => waits(5))).toBe('cannot-write');
    expect(stateAfter(30, (second) => waits(5 + Math.ceil(second / 8)))).toBe('degraded');
    expect(stateAfter(14, (second) => waits(5 + Math.min(second, 3)))).toBe('cannot-write');
  });

  const unlogged = (rows: number, statements: number, { applied = 5, hasAppliedAll = true, temporaryTables = 0 } = {}) => {
    const counters = { handler_write: `${rows}`, com_insert: `${statements}`, com_create_temporary_table: `${temporaryTables}` };
    const values = { read_only: 'ON', log_bin: 'OFF', ...counters };
    return [{ logged: '0-1-99' }, { ...from(1, { hasAppliedAll }), logged: '', applied: `0-1-${applied}`, values }];
  };

  it.each<[string, (second: number) => readonly Partial<MysqlStatus>[], boolean]>([
    ['writes of its own', (second) => unlogged(second, second), true],
    ['replicated writes', (second) => unlogged(second, second, { applied: second }), false],
    ['replicated writes that are counted late', (second) => unlogged(second >> 1, second >> 1, { applied: (second + 1) >> 1 }), false],
    ['one long replicated transaction', (second) => unlogged(second, second, { hasAppliedAll: false }), false],
    ['refused writes', (second) => unlogged(0, second), false],
    ['temporary tables', (second) => unlogged(second, second, { temporaryTables: 1 }), false],
  ])('a replica without a binary log, with %s', (_title, servers, isSecondSource) => {
    const views = new MysqlViews();
    const roles = Array.from({ length: 10 }, (_, second) => {
      const reports = reportsOf(servers(second).map((server) => ({ ...server, isMariadb: true })));
      return views.of(reports, 1000 * second)[1];
    });
    expect(roles.at(-1)).toMatchObject({ role: isSecondSource ? 'primary' : 'standby' });
  });
});

it.each([
  ['a commit that waits while none ends', 'waiting for handler commit', 1, 0, 'cannot-write'],
  ['a slow commit while others end', 'waiting for handler commit', 1, 1, 'unverified'],
  ['one writer behind a lock', 'Waiting for table metadata lock', 1, 0, 'one-truth'],
  ['three writers behind a lock', 'Waiting for table metadata lock', 3, 0, 'cannot-write'],
  ['three long statements', 'executing', 3, 0, 'one-truth'],
])('whether writes have stalled: %s', (_title, state, length, commitsPerSecond, expected) => {
  const slowWriters = Array.from({ length }, (_, i) => ({ id: String(i), state, isCommit: false }));
  const polls = [0, 1, 2, 3, 4].map((second) => [{ waiting: [state], slowWriters, logged: `u1:1-${5 + second * commitsPerSecond}` }]);
  expect(findingOf(...polls).state).toBe(expected);
});
