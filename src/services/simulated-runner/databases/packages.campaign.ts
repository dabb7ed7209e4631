/** ORMs and a job queue run unchanged on MariaDB and MongoDB, under the default faults. It installs them with npm. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { generatePrismaClient, installProject, type Strings, simulateIn } from '../../../../test/support/npm-project.ts';
import { threadedServers } from '../../../../test/support/threaded-servers.ts';

const [mysql, mongodb] = threadedServers;

/** `/NAME/ID` calls a function of `routes.js`. */
const API = `import { createServer } from 'node:http';
import * as routes from './routes.js';
createServer((request, response) => {
  const [, name, id] = request.url.split('/');
  routes[name](Number(id)).then(
    (value) => response.end(JSON.stringify(value ?? null)),
    (error) => response.writeHead(500).end(error.message),
  );
}).listen(process.env.PORT);`;

const RETRY = `import { setTimeout as sleep } from 'node:timers/promises';
export async function retry(connect) {
  for (;;) {
    try {
      return await connect();
    } catch (error) {
      console.log(error.message);
      await sleep(1000);
    }
  }
}`;

const install = (dependencies: Strings, files: Strings): string =>
  installProject(dependencies, { 'api.js': API, 'retry.js': RETRY, ...files });

function expectToPass(folder: string): void {
  const { code, out, err } = simulateIn(folder, './program.mjs', '--seeds', '4');
  expect(code, out + err).toBe(0);
  expect(out).toMatch(/^PASS/m);
}

/** `orm.js` exports `migrate`, `find`, and `place`, which stores an order and takes an item from the stock in one transaction. */
const shop = (database: string, setup = './setup.js'): Strings => ({
  'setup.js': `import { migrate } from './orm.js';
await migrate();`,
  'routes.js': `import { find, place } from './orm.js';
const orderOf = (id) => ({ id, note: "l'été 🍋", due: new Date('2030-01-02T03:04:05Z') });
export const order = (id) => place(orderOf(id), () => {}).then(() => find(id));
export const cancel = (id) =>
  place(orderOf(id), () => { throw new Error('cancelled'); }).catch((error) => { if (error.message !== 'cancelled') throw error; });`,
  'program.mjs': `import assert from 'node:assert/strict';
const post = (url) => fetch(url, { method: 'POST', signal: AbortSignal.timeout(60_000) });
export default {
  services: { api: { entry: './api.js', nodes: 2 } },
  databases: ['${database}'],
  setup: '${setup}',
  operations: {
    order: ({ url, id }) => post(url + '/order/' + (id + 1)),
    cancel: ({ url, id }) => post(url + '/cancel/' + -(id + 1)),
  },
  async check({ history, urls, eventually, sql, mongodb }) {
    const read = (table) => ${database === 'mysql' ? "sql('SELECT * FROM ' + table)" : 'mongodb({ find: table })'};
    const placed = history.filter(({ ok, name }) => ok && name === 'order').map(({ value }) => value);
    let next = 100_000;
    for (const url of urls.api)
      await eventually(async () => {
        const response = await post(url + '/order/' + next++);
        if (!response.ok) assert.fail(url + ' did not recover: ' + (await response.text()));
        placed.push(await response.json());
      }, { timeoutMs: 20 * 60_000 });
    assert.match(await (await post(urls.api.at(-1) + '/order/' + placed[0].id)).text(), /duplicate|unique|validation/i);

    const stored = (await read('orders')).map(({ id }) => id);
    for (const { id, note, due } of placed) {
      assert.ok(stored.includes(id), 'order ' + id + ' is lost');
      assert.deepEqual([note, due], ["l'été 🍋", '2030-01-02T03:04:05.000Z']);
    }
    assert.deepEqual(stored.filter((id) => id < 0), [], 'cancelled orders were not rolled back');
    assert.equal((await read('items'))[0].stock, 1000 - stored.length, 'the stock does not match the orders');
  },
};`,
});

describe.skipIf(mysql.lacks !== null)('on MariaDB, if it is installed', () => {
  const installShop = (dependencies: Strings, files: Strings): string =>
    install({ ...dependencies, mysql2: '3.27.0' }, { ...shop('mysql'), ...files });

  it('Prisma commits and rolls back, in the tables of an SQL migration', () => {
    const folder = installShop(
      { prisma: '7.10.1', '@prisma/client': '7.10.1', '@prisma/adapter-mariadb': '7.10.1' },
      {
        ...shop('mysql', './migration.sql'),
        'migration.sql': `CREATE TABLE orders (id INTEGER PRIMARY KEY, note VARCHAR(191) NOT NULL, due DATETIME(3) NOT NULL)
  DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_unicode_ci;
CREATE TABLE items (id INTEGER PRIMARY KEY, stock INTEGER NOT NULL);
INSERT INTO items VALUES (1, 1000);`,
        'schema.prisma': `generator client {
  provider = "prisma-client"
  output   = "./generated"
}
datasource db {
  provider = "mysql"
}
model orders {
  id   Int @id
  note String
  due  DateTime
}
model items {
  id    Int @id
  stock Int
}`,
        'orm.js': `import { PrismaMariaDb } from '@prisma/adapter-mariadb';
import { PrismaClient } from './generated/client.ts';
const prisma = new PrismaClient({ adapter: new PrismaMariaDb(process.env.DATABASE_URL) });
export const find = (id) => prisma.orders.findUnique({ where: { id } });
export const place = (data, beforeCommit) =>
  prisma.$transaction(async ({ orders, items }) => {
    await orders.create({ data });
    await items.update({ where: { id: 1 }, data: { stock: { decrement: 1 } } });
    beforeCommit();
  }, { timeout: 3_600_000 });`,
      },
    );
    generatePrismaClient(folder);
    expectToPass(folder);

    // After its default timeout of 5 s, Prisma sends ROLLBACK, and then the UPDATE of a call that was under way. That UPDATE commits.
    const orm = join(folder, 'orm.js');
    writeFileSync(orm, readFileSync(orm, 'utf8').replace(', { timeout: 3_600_000 }', ''));
    const { code, out } = simulateIn(folder, './program.mjs', '--faults', 'pause', '--seeds', '20');
    expect([code, out]).toEqual([1, expect.stringContaining('the stock does not match the orders')]);
  });

  it('TypeORM commits and rolls back, in the tables of synchronize()', () => {
    const orm = `import { DataSource, EntitySchema } from 'typeorm';
import { retry } from './retry.js';
const id = { type: 'int', primary: true };
const Order = new EntitySchema({ name: 'orders', columns: { id, note: { type: 'varchar' }, due: { type: 'datetime' } } });
const Item = new EntitySchema({ name: 'items', columns: { id, stock: { type: 'int' } } });
const source = await retry(() => new DataSource({ type: 'mysql', url: process.env.DATABASE_URL, entities: [Order, Item] }).initialize());
export async function migrate() {
  await source.synchronize();
  await source.manager.save(Item, { id: 1, stock: 1000 });
  await source.destroy();
}
export const find = (id) => source.manager.findOneBy(Order, { id });
export const place = (order, beforeCommit) =>
  source.transaction(async (manager) => {
    await manager.insert(Order, order);
    const item = await manager.findOne(Item, { where: { id: 1 }, lock: { mode: 'pessimistic_write' } });
    await manager.update(Item, 1, { stock: item.stock - 1 });
    beforeCommit();
  });`;
    expectToPass(installShop({ typeorm: '1.1.4' }, { 'orm.js': orm }));
  });

  it('Sequelize commits and rolls back, in the tables of sync()', () => {
    const orm = `import { DataTypes, Sequelize } from 'sequelize';
const sequelize = new Sequelize(process.env.DATABASE_URL, { logging: false });
const Order = sequelize.define('order', { note: DataTypes.STRING, due: DataTypes.DATE });
const Item = sequelize.define('item', { stock: DataTypes.INTEGER });
export async function migrate() {
  await sequelize.sync();
  await Item.create({ stock: 1000 });
  await sequelize.close();
}
export const find = (id) => Order.findByPk(id);
export const place = (order, beforeCommit) =>
  sequelize.transaction(async (transaction) => {
    await Order.create(order, { transaction });
    await Item.decrement('stock', { where: { id: 1 }, transaction });
    beforeCommit();
  });`;
    expectToPass(installShop({ sequelize: '6.37.8' }, { 'orm.js': orm }));
  });

  it('Knex commits and rolls back, in the tables of migrate.latest()', () => {
    const migration = `exports.up = async (db) => {
  await db.schema.createTable('orders', (table) => [table.integer('id').primary(), table.string('note'), table.datetime('due')]);
  await db.schema.createTable('items', (table) => [table.increments(), table.integer('stock')]);
  await db('items').insert({ stock: 1000 });
};
exports.down = (db) => db.schema.dropTable('orders').dropTable('items');`;
    const orm = `import knex from 'knex';
const db = knex({ client: 'mysql2', connection: process.env.DATABASE_URL });
export async function migrate() {
  await db.migrate.latest({ directory: import.meta.dirname, loadExtensions: ['.cjs'] });
  await db.destroy();
}
export const find = (id) => db('orders').where({ id }).first();
export const place = (order, beforeCommit) =>
  db.transaction(async (transaction) => {
    await transaction('orders').insert(order);
    await transaction('items').where({ id: 1 }).decrement('stock');
    beforeCommit();
  });`;
    expectToPass(installShop({ knex: '3.3.0' }, { 'orm.js': orm, '001-shop.cjs': migration }));
  });
});

const mongoose = '9.13.6';
const MONGOOSE = `import mongoose from 'mongoose';
import { retry } from './retry.js';
await retry(() => mongoose.connect(process.env.MONGODB_URL, { autoIndex: false }));`;

const checkout = (env: Strings): string => `import assert from 'node:assert/strict';
export default {
  services: { api: { entry: './api.js', nodes: 2, env: ${JSON.stringify(env)} } },
  databases: ['mongodb'],
  state: () => ({ charges: new Map() }),
  hosts: {
    async 'https://payments.example'(request, { state: { charges } }) {
      const order = await request.json();
      charges.set(request.headers.get('idempotency-key') ?? charges.size, order);
      return Response.json({});
    },
  },
  operations: { checkout: ({ url, round }) => fetch(url + '/checkout/' + round, { method: 'POST' }) },
  async check({ mongodb, state: { charges } }) {
    const charged = new Set(charges.values());
    assert.equal(charged.size, charges.size, 'an order was charged twice');
    for (const { _id } of await mongodb({ find: 'orders', filter: { paid: true } })) assert.ok(charged.has(_id), 'an order was free');
  },
};`;

describe.skipIf(mongodb.lacks !== null)('on MongoDB, if it is installed', () => {
  it('Mongoose commits and rolls back, with the unique index of syncIndexes()', () => {
    const orm = `${MONGOOSE}
const Order = mongoose.model('Order', { id: { type: Number, unique: true }, note: String, due: Date });
const Item = mongoose.model('Item', { stock: Number });
export async function migrate() {
  await mongoose.syncIndexes();
  await Item.create({ stock: 1000 });
  await mongoose.disconnect();
}
export const find = (id) => Order.findOne({ id });
export const place = (order, beforeCommit) =>
  mongoose.connection.transaction(async (session) => {
    await Order.create([order], { session });
    const item = await Item.findOne().session(session);
    await item.set({ stock: item.stock - 1 }).save();
    beforeCommit();
  });`;
    expectToPass(install({ mongoose }, { ...shop('mongodb'), 'orm.js': orm }));
  });

  it('a Mongoose service charges an order twice, unless it sends an idempotency key', () => {
    const routes = `${MONGOOSE}
const Order = mongoose.model('Order', { _id: Number, paid: Boolean });
export async function checkout(id) {
  if ((await Order.findById(id))?.paid) return;
  const headers = process.env.FIXED ? { 'idempotency-key': 'order-' + id } : {};
  const response = await fetch('https://payments.example/charges', { method: 'POST', headers, body: String(id) });
  if (!response.ok) throw new Error('the charge failed');
  await Order.findByIdAndUpdate(id, { paid: true }, { upsert: true });
}`;
    const folder = install({ mongoose }, { 'routes.js': routes, 'bug.mjs': checkout({}), 'program.mjs': checkout({ FIXED: 'yes' }) });
    const { code, out, err } = simulateIn(folder, './bug.mjs', '--seeds', '50');
    expect(code, out + err).toBe(1);
    expect(out).toContain('an order was charged twice');
    expect(out).toContain('orders.find({ _id: ');
    expectToPass(folder);
  });

  it('Agenda runs each job that it has accepted, and none before its time', () => {
    const routes = `import { MongoBackend } from '@agendajs/mongo-backend';
import { Agenda } from 'agenda';
import { MongoClient } from 'mongodb';
import { retry } from './retry.js';
const db = (await retry(() => MongoClient.connect(process.env.MONGODB_URL, { socketTimeoutMS: 30_000 }))).db();
const agenda = new Agenda({ backend: new MongoBackend({ mongo: db, ensureIndex: false }), defaultLockLifetime: 30_000 });
agenda.on('error', (error) => console.log(error.message));
agenda.define('remind', ({ attrs: { data } }) =>
  retry(() => db.collection('reminders').insertOne({ id: data.id, waitedMs: Date.now() - data.acceptedMs })));
await agenda.start();
export const remind = async (id) => void (await agenda.schedule('in 3 seconds', 'remind', { id, acceptedMs: Date.now() }));`;
    // It leaves its connection open, as many scripts do.
    const setup = `import { MongoBackend } from '@agendajs/mongo-backend';
import { Agenda } from 'agenda';
await new Agenda({ backend: new MongoBackend({ address: process.env.MONGODB_URL }) }).ready;`;
    const program = `import assert from 'node:assert/strict';
export default {
  services: { api: { entry: './api.js', nodes: 2 } },
  databases: ['mongodb'],
  setup: './setup.js',
  operations: { remind: ({ url, id }) => fetch(url + '/remind/' + id, { method: 'POST' }) },
  async check({ history, mongodb, eventually }) {
    assert.ok((await mongodb({ listIndexes: 'agendaJobs' })).some(({ key }) => key.nextRunAt), 'the setup built no index');
    await eventually(async () => {
      const sent = (await mongodb({ find: 'reminders' })).map(({ id }) => id);
      for (const { ok, id } of history) assert.ok(!ok || sent.includes(id), 'job ' + id + ' never ran');
    }, { timeoutMs: 300_000 });
    assert.deepEqual(await mongodb({ find: 'reminders', filter: { waitedMs: { $lt: 2900 } } }), [], 'jobs ran early');
  },
};`;
    const dependencies = { agenda: '6.2.6', '@agendajs/mongo-backend': '4.0.3', mongodb: '7.10.1' };
    expectToPass(install(dependencies, { 'routes.js': routes, 'setup.js': setup, 'program.mjs': program }));
  });
});
