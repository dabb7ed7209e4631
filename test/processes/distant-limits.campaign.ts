/** Limits that only made rows reach, on real processes and each kind of database. */
import { describe, expect, it } from 'vitest';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { programIn, requireOf, search, service, shop, writeProject } from './projects.ts';

const REFUSE = 'return response.writeHead(409).end();';
const CLIENTS = {
  postgres: 'const query = sql;',
  mysql: `globalThis.db ??= ${requireOf('mysql2/promise')}.createPool(process.env.DATABASE_URL); const query = async (text) => (await db.query(text))[0];`,
  mongodb: `const { MongoClient, ObjectId } = ${requireOf('mongodb')}; globalThis.db ??= new MongoClient(process.env.MONGODB_URL).db();`,
  redis: `globalThis.db ??= new (${requireOf('ioredis')})(process.env.REDIS_URL);`,
};
const SCHEMA = `CREATE TABLE events (id int PRIMARY KEY, capacity int, stock int CHECK (stock >= -1));
INSERT INTO events VALUES (1, 50, 300);
CREATE TABLE seats (id serial PRIMARY KEY, event_id int REFERENCES events (id), code varchar(36), price decimal(6, 2) DEFAULT 2.5,
  at timestamp DEFAULT now(), UNIQUE (event_id, code));`;
const INSERT = `await query("INSERT INTO seats (event_id, code) VALUES (1, '" + crypto.randomUUID() + "')");`;
const below = (aggregate: string, limit: string): string =>
  `if ((await query('SELECT ${aggregate} AS n FROM seats WHERE event_id = 1'))[0].n >= ${limit}) ${REFUSE} ${INSERT}`;
const STOCK = `if ((await query('SELECT * FROM events WHERE id = 1'))[0].stock === 0) ${REFUSE}
await query('UPDATE events SET stock = stock - 1 WHERE id = 1');`;
const LIST = `if ((await query('SELECT * FROM seats')).length >= (await query('SELECT capacity FROM events'))[0].capacity) ${REFUSE} ${INSERT}`;
const DOCUMENTS = `const [seats, event] = [db.collection('seats'), new ObjectId('a'.repeat(24))];
if ((await seats.countDocuments({ event })) >= 50) ${REFUSE} await seats.insertOne({ event, at: new Date() });`;
const ARRAY = `const events = db.collection('events'); if ((await events.findOne({ _id: 1 }))?.guests.length >= 50) ${REFUSE}
await events.updateOne({ _id: 1 }, { $push: { guests: new ObjectId() } }, { upsert: true });`;

describe.skipIf(whyNoFence() !== null)('a quick search finds the race', { timeout: 300_000 }, () => {
  it.each([
    ['postgres', 'a count', 1000, below('count(*)', '1000')],
    ['postgres', 'a list', 50, LIST],
    ['postgres', 'a stock', 300, STOCK],
    ['mysql', 'a sum', 50, below('sum(price)', '125')],
    ['mysql', 'a stock', 300, STOCK],
    ['mongodb', 'a count', 50, DOCUMENTS],
    ['mongodb', 'an array', 50, ARRAY],
    ['redis', 'a counter', 1000, `if ((await db.get('uses')) >= 1000) ${REFUSE} await db.incr('uses');`],
    ['redis', 'a set', 50, `if ((await db.scard('guests')) >= 50) ${REFUSE} await db.sadd('guests', crypto.randomUUID());`],
  ] as const)('in %s at %s that allows %i calls', async (database, _, limit, handler) => {
    const folder = writeProject({ 'server.cjs': service(CLIENTS[database] + handler), 'schema.sql': SCHEMA });
    const setup = database === 'postgres' || database === 'mysql' ? shop.setup : undefined;
    const program = programIn(folder, { ...shop, databases: [database], setup });
    const { findings, gaps, notTested } = await search(program, { quick: true, keepGoing: false });
    expect(findings[0]?.details.join() ?? [...gaps, ...notTested].join()).toContain(`as ${limit - 3} more requests of buy would`);
  });
});
