import { expect, it } from 'vitest';
import type { ServiceStep } from '../../steps/index.ts';
import { type Document, encodeCommand, MONGODB_PORT, StepReader, sqliteStep } from '../../stores/index.ts';
import type { Conflict } from '../causes/conflicts.ts';
import type { Diagnosis, RaceKind } from '../causes/diagnosis.ts';
import { plainFact } from '../effects/facts.ts';
import { Advice, type TrialResult } from './advice.ts';
import { lockRemedies } from './lock-remedies.ts';
import { uniqueIndex } from './schema-remedies.ts';
import { suggestionFor } from './suggestions.ts';

const sql = (text: string, isInTransaction = false) => ({ ...sqliteStep(text, isInTransaction), peer: 'postgres', rowCount: 1 });

function mongodb(command: Document, n = 1) {
  const reader = new StepReader('mongodb', MONGODB_PORT);
  reader.add('sent', encodeCommand({ ...command, $db: 'club' }));
  reader.add('received', encodeCommand({ n, ok: 1 }));
  return reader.take({ kind: 'find' in command ? 'read' : 'write', statement: JSON.stringify(command) });
}

const find = (filter: Document, more = {}) => mongodb({ find: 'a.b', filter, limit: 1, ...more }, 0);
const update = (u: Document, more = {}, n = 1) => mongodb({ update: 'a.b', updates: [{ q: { _id: 1 }, u, ...more }] }, n);

/** The first and the last step are blamed. */
function race(kind: RaceKind, ...steps: readonly { readonly statement: string }[]): Diagnosis {
  const path = steps.map((step) => ({ ...step, signature: step.statement })) as unknown as ServiceStep[];
  const party = { operation: 'join', path };
  const line = {
    fact: plainFact('inserted', 'mongodb', 'club.a.b', { name: '$'.repeat(200), team: { code: 'x' }, tags: ['x', 'x'], ids: [1, 2], n: 4 }),
  };
  const objection = {
    kind: 'effects',
    order: { outcome: { steps } },
    trial: { experiment: { schedule: { kind: 'together' } }, outcome: { steps, answers: [] } },
    difference: { actual: [line, line], expected: [line], extra: [line], missing: [] },
  };
  return { kind, party, other: party, first: path[0], harmful: path.at(-1), objection } as unknown as Diagnosis;
}

const [READ, WRITE] = ['SELECT n FROM t WHERE id = 1', 'UPDATE t SET n = 2 WHERE id = 1'];
const upsert = { ...sql('INSERT INTO t (id) VALUES (1) ON CONFLICT (id) DO NOTHING'), collision: 'a duplicate key' };
const inMysql = (text: string, isEmpty = false) => ({ ...sql(text, true), peer: 'mysql', readsSnapshot: true, isEmpty });
const charge = { ...sql(''), kind: 'call', hasIdempotencyKey: true };
const longSet = Object.fromEntries(['a', 'b', 'c'].map((field) => [field, 'long '.repeat(30)]));

it.each<[string, Diagnosis, RegExp]>([
  ['$inc', race('lost update', find({}), update({ $set: longSet, $inc: { n: 1 } })), /into the filter/],
  ['$push', race('check-then-act', find({}), update({ $push: { tags: 'x' } })), /\{ "tags": \{ \$ne: value \} \}/],
  ['$ne', race('check-then-act', find({}), update({ $push: { tags: 'x' } }, { q: { tags: { $ne: 'x' } } }, 0)), /Check its result/],
  ['conditional', race('lost update', sql(READ), sql(`${WRITE} AND n > 0`)), /from the stored value/],
  ['ON CONFLICT', race('check-then-insert', sql(READ), upsert), /^After a duplicate key .* start again/],
  ['transaction', race('separate writes', sql(WRITE, true), sql(WRITE, true)), /^Keep a lock/],
  ['Idempotency-Key', race('repeated effect', charge), /already sends/],
])('a suggestion does not say "%s" to code that has it', (existing, diagnosis, expected) => {
  const [, advice] = suggestionFor(diagnosis, []);
  expect(advice).toMatch(expected);
  expect(advice).not.toContain(existing);
});

it.each<RaceKind>(['write skew', 'stale total', 'separate writes', 'duplicate number', 'read skew'])(
  'MongoDB gets no means of SQL for a %s',
  (kind) => {
    expect(suggestionFor(race(kind, find({}), update({ $set: { n: 1 } })), [])[1]).not.toMatch(/lock|sequence|statement/);
  },
);

it.each<RaceKind>(['lost update', 'check-then-act', 'check-then-insert', 'separate writes', 'locked database', 'unfinished work'])(
  'a store without remedies of its own gets general advice for %s, and no trial',
  (kind) => {
    const steps = [sql(READ), kind === 'check-then-insert' ? { ...sql(WRITE), collision: 'a duplicate key' } : sql(WRITE)];
    const diagnosis = race(kind, ...steps.map((step) => ({ ...step, peer: 'cassandra' })));
    const { remedies } = new Advice({ damage: [] } as unknown as Conflict, diagnosis, []);
    expect(remedies.map(({ status }) => status)).toEqual(['not-tried']);
    expect(remedies[0]?.advice).toContain('the UPDATE on');
    expect(remedies[0]?.advice).not.toMatch(/\$inc|ON CONFLICT|WHERE|Lua|PRAGMA|undefined/);
  },
);

it.each<[Diagnosis, string | undefined]>([
  [race('check-then-insert', find({ name: '$'.repeat(200), 'team.code': { $eq: 'x' } })), '{"name":1,"team.code":1}'],
  [race('check-then-insert', update({ $set: { n: 1 } }, { q: { name: 'x' }, upsert: true })), '{"name":1}'],
  [race('duplicate number', find({ name: 'x' }, { sort: { n: -1 } })), '{"name":1,"n":1}'],
  [race('check-then-insert', find({ name: 'x', n: { $gt: 1 } })), undefined],
  [race('check-then-insert', find({ name: /x/i })), undefined],
  [race('check-then-insert', find({ name: 'x' }, { collation: { locale: 'en', strength: 2 } })), undefined],
  [race('check-then-insert', find({ tags: 'x' })), undefined],
])('an index of MongoDB has the whole filter, or there is none (%#)', (diagnosis, key) => {
  expect(uniqueIndex(diagnosis)?.code[0]?.split(', ')[0]).toBe(key && `db.getSiblingDB("club").getCollection("a.b").createIndex(${key}`);
});

it('a query with several statements gets FOR UPDATE only on a SELECT at its end', () => {
  const adviceFor = (query: string) => lockRemedies(race('lost update', sql(query, true), sql(WRITE, true))).map(({ advice }) => advice);
  expect(adviceFor(`BEGIN; ${READ};`)).toEqual(['Lock the row that the SELECT on t reads (FOR UPDATE).']);
  expect(adviceFor(`BEGIN; ${READ}; SELECT 1 FROM u`)).toEqual([]);
});

it('a lock on a statement that is sent twice names both uses', () => {
  expect(lockRemedies(race('lost update', sql(READ), sql(READ), sql(WRITE)))[0]?.advice).toMatch(
    /^Lock the row that each execution of the SELECT on t reads .* from the first execution of the SELECT on t to /,
  );
});

it('two upserts of MongoDB that have both inserted get an index, even without a cycle', () => {
  const diagnosis = race('not found', update({ $set: { n: 1 } }, { q: { name: 'x' }, upsert: true }));
  expect(new Advice({ damage: [] } as unknown as Conflict, diagnosis, []).next?.kind).toBe('unique-index');
});

it('an update whose own value is right gets a condition, and no operator', () => {
  const [, advice] = suggestionFor(race('lost update', find({}), update({ $set: { n: 7 } })), ['totals.n']);
  expect(advice).toMatch(/^Make the update on a.b conditional/);
});

it('a remedy names the columns that the UPDATE sets, but no field within a JSON column', () => {
  const adviceFor = (damage: string) => suggestionFor(race('lost update', sql(READ), sql(WRITE)), [damage])[1];
  expect(adviceFor('t.n')).toContain('compute t.n ');
  expect(adviceFor('t.nested')).toContain('compute the new values in t ');
});

it('a $push of different elements gets no advice against duplicates', () => {
  expect(suggestionFor(race('check-then-act', find({}), update({ $push: { ids: 2 } })), [])[1]).not.toContain('$ne');
});

it.each(['ROLLBACK', 'COMMIT'])('a read whose transaction ends with %s needs one transaction up to the write', (end) => {
  const remedies = lockRemedies(race('lost update', sql(READ, true), sql(end), sql('BEGIN', true), sql(WRITE, true)));
  expect(remedies.map(({ kind }) => kind)).toEqual(['row-lock', 'advisory-lock']);
  for (const { advice } of remedies) expect(advice).toMatch(/Use one transaction from .* with no commit or rollback in between/);
});

it('advice quotes a statement that its table does not identify', () => {
  const diagnosis = race('lost update', sql(READ, true), sql('SELECT m FROM t', true), sql(WRITE, true));
  for (const text of [...lockRemedies(diagnosis).map(({ advice }) => advice), suggestionFor(diagnosis, [])[1]])
    expect(text).toContain(READ);
});

it.each([
  ['tasks WHERE id = 1', 'task_id = 1', true],
  ['tasks WHERE id = 1 AND is_open = 1', 'task_id = 1', true],
  ['app_categories WHERE id = 1', '"categoryId" = 1', true],
  ['shelves WHERE shop = 1 AND row_no = 2', 'shop = 1 AND row_no = 2 AND place = 3', true],
  ["users WHERE id = 'c81e728d'", "author = 'c81e728d'", true],
  ['users WHERE id = 1', 'task_id = 1', false],
  ['users WHERE id = 1', 'id = 1', false],
  ['members WHERE user_id = 1 AND project_id = 1', 'task_id = 1', false],
  ['members WHERE user_id = 1 AND project_id = 1', 'project_id = 1', false],
])('a lock on %s protects the rows with %s: %s', (parent, condition, isOffered) => {
  const steps = [`SELECT x FROM ${parent}`, `SELECT tag FROM tags WHERE ${condition}`, "INSERT INTO tags (tag) VALUES ('a')"];
  const diagnosis = race('check-then-insert', ...steps.map((text) => sql(text)));
  const kinds = lockRemedies({ ...diagnosis, first: diagnosis.party.path[1] }).map(({ kind }) => kind);
  expect(kinds).toEqual([...(isOffered ? ['parent-lock'] : []), 'advisory-lock']);
});

it.each<[string, Diagnosis, RegExp]>([
  ['a gap lock', race('deadlock', inMysql(`${READ} FOR UPDATE`, true), inMysql('INSERT INTO t (id) VALUES (1)')), /locks the gap/],
  [
    'two row locks',
    race('deadlock', inMysql(`${READ} FOR UPDATE`), inMysql('UPDATE u SET n = 1')),
    /SELECT on t and the UPDATE on u in the same/,
  ],
  ['a shared lock', race('deadlock', inMysql(`${READ} LOCK IN SHARE MODE`), inMysql(WRITE)), /shared lock.*FOR UPDATE/],
  ['one bulk write', { ...race('deadlock', sql(WRITE)), first: undefined }, /the rows of the UPDATE on t in the same order/],
])('the advice for a deadlock fits %s', (_, diagnosis, advice) => expect(suggestionFor(diagnosis, [])[1]).toMatch(advice));

const INSERT = 'INSERT INTO t (id) VALUES (1)';
const duplicate = (text: string, isInTransaction = false) => ({ ...sql(text, isInTransaction), collision: 'a duplicate key' });

/** Two requests send the INSERT. The second fails, and then runs the steps `after`. The serial run has `serialInserts` inserts. */
function collision(failed: { readonly statement: string }, status: number, after: readonly object[] = [], serialInserts = 1): Diagnosis {
  const diagnosis = race('check-then-insert', sql(READ), sql(INSERT));
  const steps = [diagnosis.harmful, { ...failed, signature: failed.statement }, ...after];
  const order = { outcome: { steps: Array(serialInserts).fill(diagnosis.harmful) } };
  const trial = { outcome: { steps, answers: [{ status: 200 }, { status }] } };
  return { ...diagnosis, objection: { ...diagnosis.objection, trial, order } } as unknown as Diagnosis;
}

it.each<[string, Diagnosis, RegExp]>([
  ['is not handled', collision(duplicate(INSERT), 500), /^Use ON CONFLICT for the INSERT on t\./],
  [
    'is caught within a failed transaction',
    collision(duplicate(INSERT, true), 500, [{ ...sql(READ, true), errorCode: '25P02' }]),
    /^The code catches .* Use ON CONFLICT, or a savepoint\.$/,
  ],
  ['is handled', collision(duplicate(INSERT), 409), /^The code already handles the duplicate key/],
  ['refuses a row that a serial run inserts', collision(duplicate(INSERT), 500, [], 2), /^After a duplicate key .* start again/],
  ['is that of another statement', collision(duplicate('INSERT INTO log (id) VALUES (1)'), 500), /^Let the database enforce/],
])('the suggestion fits a duplicate key that %s', (_, diagnosis, advice) => expect(suggestionFor(diagnosis, [])[1]).toMatch(advice));

const adviceOn = (diagnosis: Diagnosis): Advice => new Advice({ damage: [] } as unknown as Conflict, diagnosis, []);

it.each<[string, TrialResult, readonly (readonly string[])[]]>([
  ['does not fix a second finding is listed only for the first', { status: 'fails', result: '' }, [['works'], []]],
  ['does harm in the trial of a second finding fails for both', { status: 'fails', result: '', isHarmful: true }, [['fails'], ['fails']]],
])('a lock that works for one finding and %s', (_, second, expected) => {
  const all = [WRITE, 'UPDATE u SET n = 2'].map((write) => adviceOn(race('lost update', sql(READ), sql(write))));
  for (const [i, advice] of all.entries()) {
    advice.peers = all;
    advice.note(i === 0 ? { status: 'works', result: '' } : second);
  }
  expect(all.map(({ remedies }) => remedies.flatMap(({ kind, status }) => (kind === 'row-lock' ? status : [])))).toEqual(expected);
});

it('advice names a file once, and then only its lines', () => {
  const steps = [READ, WRITE].map((text, i) => ({ ...sql(text), line: { file: 'shop/views.py', line: 17 + i, code: null } }));
  expect(adviceOn(race('lost update', ...steps)).remedies[0]?.advice).toBe(
    'Lock the row that shop/views.py:17 reads (FOR UPDATE). Use one transaction from the SELECT at line 17 to the UPDATE at line 18.',
  );
});

it('an untried SERIALIZABLE remedy tells the user to retry the transaction', () => {
  const { remedies } = adviceOn(race('check-then-insert', sql('SELECT count(*) FROM t', true), sql(INSERT, true)));
  expect(remedies[0]).toMatchObject({
    kind: 'serializable',
    followUp: 'Retry the whole transaction after a serialization failure (error 40001).',
  });
});

it('no snapshot is recommended for a transaction that already reads from a snapshot', () => {
  const reads = [READ, 'SELECT n FROM u'].map((text) => ({ ...sql(text, true), readsSnapshot: true }));
  expect(lockRemedies(race('read skew', ...reads))).toEqual([]);
});

it.each([
  ['snapshot', /in join\. Begin it with BEGIN IMMEDIATE\.$/],
  ['lock', /^Use one transaction from the SELECT on t to the UPDATE on t in join\.$/],
])('BEGIN IMMEDIATE is recommended only if the SQLite transactions lack it (they begin with a %s)', (beginsWith, advice) => {
  const steps = [sql(READ), { ...sql('BEGIN', true), kind: 'begin', beginsWith }, sql(WRITE, true)];
  const diagnosis = race('lost update', ...steps.map((step) => ({ ...step, peer: 'sqlite', sqlite: {}, connection: 1 })));
  const rival = { ...diagnosis.harmful, connection: 2 } as ServiceStep;
  expect(lockRemedies({ ...diagnosis, rival })[0]?.advice).toMatch(advice);
});
