import { expect, it } from 'vitest';
import { Random } from '../../../base/core/index.ts';
import { excerptOfSql } from './excerpt.ts';
import { tokensOf } from './text.ts';

const others = Array.from({ length: 12 }, (_, i) => `column_${i}`);
const excerpt = (sql: string, columns: string[]): string => excerptOfSql(tokensOf(sql, ['60']), columns, 100);
const assignments = others.map((name) => `"${name}" = coalesce(a, 'x, y')`).join(', ');

it.each([
  [`UPDATE "cards" SET ${assignments}, "Balance" = $1, z = 1 WHERE id = 1`, 'UPDATE cards SET Balance = 60, ... WHERE id = 1'],
  [`UPDATE cards SET cards.balance = 5, ${assignments} WHERE id = 1`, 'UPDATE cards SET balance = 5, ... WHERE id = 1'],
  [
    `INSERT INTO cards (${others}, balance) VALUES (${others.map(() => 'f(1, 2)')}, $1) RETURNING id`,
    'INSERT INTO cards (balance, ...) VALUES (60, ...) RETURNING id',
  ],
  [
    `SELECT id, name, workspace, owner, kind, balance FROM cards WHERE ${'id = 1 AND '.repeat(4)}a = 2`,
    `SELECT ... FROM cards WHERE ${'id = 1 AND '.repeat(4)}a = 2`,
  ],
  ['UPDATE cards SET a = 1, balance = 2 WHERE id = 1', 'UPDATE cards SET a = 1, balance = 2 WHERE id = 1'],
])('keeps the column that conflicts: %s', (sql, expected) => {
  expect(excerpt(sql, ['balance'])).toBe(expected);
});

it('keeps the WHERE clause if no column is known', () => {
  expect(excerpt(`UPDATE cards SET ${assignments} WHERE id = 1`, [])).toMatch(/^UPDATE cards SET column_0.*WHERE id = 1$/);
});

it('does not pair the columns with the values of only the first of several rows', () => {
  const row = `(${others.map(() => 1)}, 2)`;
  expect(excerpt(`INSERT INTO cards (${others}, balance) VALUES ${row}, ${row}`, ['balance'])).toMatch(/^INSERT INTO cards \(column_0/);
});

it('stays within its limit for any sequence of tokens', () => {
  const random = new Random(1);
  const words = ['SET', 'VALUES', 'WHERE', '(', ')', ',', '=', 'balance', "'a long text, with (signs)'", ';', '$1'];
  for (let i = 0; i < 2000; i++) {
    const sql = [random.pick(['UPDATE', 'INSERT']), ...Array.from({ length: random.below(60) }, () => random.pick(words))].join(' ');
    expect(excerpt(sql, ['balance']).length, sql).toBeLessThanOrEqual(100);
  }
});
