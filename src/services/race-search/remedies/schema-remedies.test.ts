import { expect, it } from 'vitest';
import type { JsonObject } from '../../database-changes/index.ts';
import { sqliteStep } from '../../experiments/index.ts';
import { plainFact } from '../effects/facts.ts';
import type { Diagnosis } from './diagnosis.ts';
import { mayEnforceLimit, uniqueIndex } from './schema-remedies.ts';

/** Two calls have passed the check, and have both inserted the row. Its values are the parameters of the check. */
function duplicateOf(peer: string, sql: string, row: JsonObject): Diagnosis {
  const line = { fact: plainFact('inserted', peer, 't', row) };
  const whole = JSON.stringify([sql, Object.values(row).map(String)]);
  const first = { ...sqliteStep(sql, false), peer, reads: [`${peer} t`], sql: whole, rowCount: 0, isEmpty: true };
  const trial = { outcome: { answers: [{ requests: ['POST /cars {"state":"CA"}'] }] } };
  const objection = { kind: 'effects', trial, difference: { actual: [line, line], expected: [line] } };
  return { kind: 'check-then-insert', first, objection } as unknown as Diagnosis;
}

it.each([
  ['postgres', 'SELECT 1 FROM t WHERE code = $1 AND user_id = 7', { code: 'x', user_id: 7 }, '(code, user_id);'],
  [
    'postgres',
    "SELECT 1 FROM t WHERE user_id = 7 AND kind = 'welcome'",
    { user_id: 7, kind: 'welcome' },
    "(user_id) WHERE kind = 'welcome';",
  ],
  ['postgres', "SELECT 1 FROM t WHERE slug = $1 AND status = '1'", { slug: 'a', status: '1' }, "(slug) WHERE status = '1';"],
  ['postgres', 'SELECT count(*) FROM t WHERE slug = $1 AND gone IS NULL', { slug: 'a' }, '(slug) WHERE gone IS NULL;'],
  ['mysql', 'SELECT 1 FROM t WHERE "key" = $1', { key: 'a' }, '(`key`);'],
])('on %s, the check %s gets an index', (peer, sql, row, expected) => {
  expect(uniqueIndex(duplicateOf(peer, sql, row))?.code[0]?.split(' ON t ')[1]).toBe(expected);
});

it.each([
  ['postgres', 'SELECT sum(amount) FROM t WHERE user_id = $1', { user_id: 7 }],
  ['postgres', "SELECT count(*) FILTER (WHERE status = 'open') FROM t WHERE user_id = $1", { user_id: 7 }],
  ['postgres', 'SELECT 1 FROM t WHERE plate = $1 AND state = $2', { plate: 'x', state: 'CA' }],
  ['mysql', 'SELECT 1 FROM t WHERE user_id = $1 AND is_default = $2', { user_id: 7, is_default: 1 }],
  ['mysql', 'SELECT 1 FROM t WHERE slug = $1 AND gone IS NULL', { slug: 'a' }],
])('on %s, no index says the same as %s', (peer, sql, row) => {
  expect(uniqueIndex(duplicateOf(peer, sql, row))).toBeNull();
});

it('a check of all rows of one owner may enforce a limit, and a check of a name does not', () => {
  const mayLimit = (column: string) => mayEnforceLimit(duplicateOf('postgres', `SELECT * FROM t WHERE ${column} = $1`, { [column]: 7 }));
  expect(['user_id', 'slug'].map(mayLimit)).toEqual([true, false]);
});
