import { afterAll, expect, it } from 'vitest';
import { withClient } from '../../../testing/contents.ts';
import { createFolder } from '../../../testing.ts';
import { current, type Life, outside } from '../../process/life.ts';
import { watchSqlite } from './watch-sqlite.ts';

afterAll(createFolder());

it('a listener gets each statement of its process, with the state of the transaction after it', async () => {
  const seen = await withClient({ databases: [] }, async () => {
    const statements: unknown[] = [];
    const db = new (process.getBuiltinModule('node:sqlite').DatabaseSync)(':memory:');
    const early = db.prepare('SELECT 1');
    watchSqlite(current() as Life, ({ sql, isInTransaction }) => statements.push([sql, isInTransaction]));
    db.exec('BEGIN');
    early.get();
    outside(() => db.exec('SELECT 2'));
    for (const _ of db.prepare('SELECT 3').iterate()) statements.push('row');
    expect(() => db.exec('no')).toThrow('syntax error');
    db.prepare('COMMIT').run();
    return statements;
  });
  expect(seen).toEqual([['BEGIN', true], ['SELECT 1', true], 'row', ['SELECT 3', true], ['no', true], ['COMMIT', false]]);
});
