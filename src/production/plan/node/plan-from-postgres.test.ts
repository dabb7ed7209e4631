import { expect, it } from 'vitest';
import { postgresSettingsOf, priorityOf } from './plan-from-postgres.ts';

it.each([
  ['', 'on', { synchronousStandbys: 0 }],
  ['ANY 2 (a, b, c)', 'local', { synchronousStandbys: 0 }],
  ['any 2("a", b)', 'on', { synchronousStandbys: 2, method: 'any' }],
  ['FIRST 3 (*)', 'remote_apply', { synchronousStandbys: 3, method: 'first' }],
  ['2 (a, b)', 'on', { synchronousStandbys: 2, method: 'first' }],
  ['2, any', 'on', { synchronousStandbys: 1, method: 'first' }],
])('reads synchronous_standby_names = %j with synchronous_commit = %s', (names, commit, settings) =>
  expect(postgresSettingsOf({ names, commit })).toEqual(settings),
);

it('the order of synchronous standbys comes from the setting, which every user may read', () => {
  const priorities = (names: string) => ['s1', 'S2', 'a "b", c'].map((standby) => priorityOf(names, standby));
  expect(priorities('FIRST 1 (s2,s1)')).toEqual([1, 0, Number.POSITIVE_INFINITY]);
  expect(priorities('"a ""b"", c", *')).toEqual([1, 1, 0]);
});
