/** The stand-in has virtual columns. With `LIGHTCONE_POSTGRES` the tests use that server, which must be version 18 or later. */
import { afterAll, expect, it } from 'vitest';
import { postgresDriver, withClient } from '../testing/contents.ts';
import { checkPostgresSchema, summarize } from '../testing/contents-cases.ts';
import { createFolder } from '../testing.ts';
import { openContents } from './open-contents.ts';

afterAll(createFolder());

const { options } = postgresDriver(process.env.LIGHTCONE_POSTGRES === undefined ? 'stand-in' : 'real');
const open = () => openContents(options, [], { computesVirtualColumns: true });

it('changed rows have the values of their virtual columns, and are restored', () =>
  withClient(options, async ({ sql }) => {
    await sql(`CREATE TABLE lines (id int PRIMARY KEY, gone int, t int, "Per %" numeric(5, 2) GENERATED ALWAYS AS (10.0 / t) VIRTUAL);
      ALTER TABLE lines DROP gone; INSERT INTO lines VALUES (1, 3), (2, NULL)`);
    const dump = () => sql('SELECT * FROM lines ORDER BY id');
    const original = await dump();
    const contents = await open();
    await sql('UPDATE lines SET t = 4 WHERE id = 1; DELETE FROM lines WHERE id = 2; INSERT INTO lines VALUES (3, 5)');
    expect(summarize(await contents.takeChanges())).toEqual([
      ['lines', { id: 1, t: 3, 'Per %': 3.33 }, { id: 1, t: 4, 'Per %': 2.5 }],
      ['lines', { id: 2, t: null, 'Per %': null }, null],
      ['lines', null, { id: 3, t: 5, 'Per %': 2 }],
    ]);
    expect([await contents.restore(), await dump()]).toEqual([true, original]);

    await sql('INSERT INTO lines VALUES (4, 0)');
    expect(summarize(await contents.takeChanges())).toEqual([['lines', null, { id: 4, t: 0, 'Per %': null }]]);
  }));

it('tables without virtual columns are logged and restored as before', () =>
  withClient(options, (client) => checkPostgresSchema({ ...client, open })));
