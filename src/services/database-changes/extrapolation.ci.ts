/** Made rows on real servers: they are what was asked for or are reported as refused, and a restore removes them. */
import { Decimal128 } from 'mongodb';
import { expect, it, onTestFinished } from 'vitest';
import { openProxied } from '../../../test/support/database-servers.ts';
import { threadedServers } from '../../../test/support/threaded-servers.ts';
import { extrapolate } from './extrapolation.ts';
import { joinStores } from './store.ts';

async function open(store: Parameters<typeof openProxied>[0]) {
  const { server, close } = await openProxied(store);
  onTestFinished(close);
  async function watch() {
    const contents = joinStores(await server.openStores());
    const make = async (names: readonly string[], undoesCall = false, kept: readonly string[] = []) =>
      extrapolate(contents, await contents.takeChanges(), {
        times: 9,
        undoesCall,
        tables: names.map((table) => ({ store, table, kept, varied: [] })),
      });
    return { make, restore: async () => expect(await contents.restore()).toBe(true) };
  }
  return { server, watch };
}

it.for(['postgres', 'mysql'] as const)(
  'in %s, with odd names, a generated column, a trigger and no primary key',
  async (store, { skip }) => {
    if (store === 'mysql' && threadedServers[0].lacks !== null) skip('needs MariaDB');
    const { server, watch } = await open(store);
    async function sql(text: string) {
      let rows: unknown;
      for (const part of store === 'mysql' ? text.replaceAll('"', '`').split(';') : [text]) rows = await server.sql?.(part, [], undefined);
      return rows;
    }
    await sql(`CREATE TABLE stock (n int); INSERT INTO stock VALUES (50); CREATE TABLE carts (id int PRIMARY KEY, owner int UNIQUE);
    INSERT INTO carts VALUES (1, 7); CREATE TABLE "it's" ("a b" serial PRIMARY KEY, note text, cart int UNIQUE REFERENCES carts (id),
      size int GENERATED ALWAYS AS (char_length(note)) STORED, at timestamp(3) DEFAULT now())`);
    const [trigger, take] = [`CREATE TRIGGER take AFTER INSERT ON "it's" FOR EACH ROW`, 'UPDATE stock SET n = n - 1'];
    const routine = `CREATE FUNCTION take() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN ${take}; RETURN NULL; END'`;
    await sql(store === 'mysql' ? `${trigger} ${take}` : `${routine}; ${trigger} EXECUTE FUNCTION take()`);
    const { make, restore } = await watch();
    const note = String.raw`'é''\\ $1 ?'`;
    const read = () => sql(`SELECT n, id, (SELECT concat(count(*)) FROM "it's" WHERE note = ${note}) AS made FROM stock, carts`);
    for (const undoesCall of [false, true]) {
      await sql(`DELETE FROM carts; INSERT INTO carts VALUES (2, 7); INSERT INTO "it's" (note, cart) VALUES (${note}, 2)`);
      expect(await make(["it's", 'stock'], undoesCall)).toBe(true);
      expect(await read()).toEqual([undoesCall ? { n: 41, id: 1, made: '9' } : { n: 40, id: 2, made: '10' }]);
      await restore();
      expect(await read()).toEqual([{ n: 50, id: 1, made: '0' }]);
    }
  },
);

it('in Redis, with a key that looks like that of another database', async () => {
  const { server, watch } = await open('redis');
  await server.redis?.(['MSET', '2027/sold', 1, 'sold', 0]);
  const { make, restore } = await watch();
  await server.redis?.(['INCR', '2027/sold']);
  const read = () => server.redis?.(['MGET', '2027/sold', 'sold']);
  expect([await make(['2027/sold']), await read()]).toEqual([true, ['11', '0']]);
  await restore();
  expect(await read()).toEqual(['1', '0']);
});

it.skipIf(threadedServers[1].lacks !== null)('in MongoDB, which refuses a duplicate in a successful reply (needs MongoDB)', async () => {
  Object.assign(process.env, threadedServers[1].env);
  const { server, watch } = await open('mongodb');
  await server.mongodb?.({ createIndexes: 'seats', indexes: [{ name: 'once', key: { event: 1, seat: 1 }, unique: true }] });
  const { make, restore } = await watch();
  const count = async () => (await server.mongodb?.({ find: 'seats' }))?.length;
  for (const kept of [['event'], ['event', 'seat']]) {
    await server.mongodb?.({ insert: 'seats', documents: [{ event: 1, seat: 1 }] });
    expect([await make(['seats'], false, kept), await count()]).toEqual(kept.includes('seat') ? [false, 1] : [true, 10]);
    await restore();
    expect(await count()).toBe(0);
  }
  await server.mongodb?.({ insert: 'seats', documents: [{ event: 1, seat: new Decimal128('1.123456789012345678901234567890123') }] });
  expect(await make(['seats'], false, ['event'])).toBe(false);
});
