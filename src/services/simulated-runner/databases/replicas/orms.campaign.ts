/** The replica routing of Prisma, Drizzle, TypeORM and Sequelize runs unchanged. It installs them with npm. */
import { expect, it } from 'vitest';
import { generatePrismaClient, installProject, type Strings, simulateIn } from '../../../../../test/support/npm-project.ts';

/** `orm.js` exports `create`, `find` with the ORM's own routing, and `findOnPrimary`. */
const API = `import { createServer } from 'node:http';
import * as orm from './orm.js';

async function answer([, action, key]) {
  const id = Number(key);
  if (action === 'browse') return { isListed: Boolean(await orm.find(id)) };
  await orm.create(id);
  return { isFound: Boolean(await orm[process.env.READ_BACK](id)) };
}

createServer((request, response) =>
  answer(request.url.split('/')).then(
    (value) => response.end(JSON.stringify(value)),
    (error) => response.writeHead(500).end(error.message),
  ),
).listen(process.env.PORT);`;

/** `browse` may be stale in both programs. */
const program = (readBack: string): string => `import assert from 'node:assert/strict';
export default {
  services: { api: { entry: './api.js', env: { READ_BACK: '${readBack}' } } },
  databases: ['postgres'],
  replicas: { postgres: 1 },
  setup: './schema.sql',
  faults: ['replica-lag', 'replica-restart'],
  operations: {
    order: ({ url, id }) => fetch(url + '/order/' + id, { method: 'POST' }),
    browse: ({ url, id, random }) => fetch(url + '/browse/' + random.between(0, id)),
  },
  check({ history }) {
    assert.ok(history.some(({ value }) => value?.isFound !== undefined), 'no order was placed');
    assert.ok(!history.some(({ value }) => value?.isFound === false), 'an order was not found after its own write');
  },
};`;

const install = (dependencies: Strings, files: Strings): string =>
  installProject(
    { ...dependencies, pg: '8.23.1' },
    {
      ...files,
      'api.js': API,
      'schema.sql': 'CREATE TABLE orders (id integer PRIMARY KEY)',
      'replica.mjs': program('find'),
      'primary.mjs': program('findOnPrimary'),
    },
  );

function expectOnlyTheReplicaToBeStale(folder: string): void {
  const stale = simulateIn(folder, './replica.mjs', '--seeds', '50');
  expect(stale.code, stale.out + stale.err).toBe(1);
  expect(stale.out).toContain('an order was not found after its own write');
  expect(stale.out).toMatch(/postgres-2.* behind/);

  const fixed = simulateIn(folder, './primary.mjs', '--seeds', '10');
  expect(fixed.code, fixed.out + fixed.err).toBe(0);
  expect(fixed.out).toMatch(/^PASS/m);
  expect(fixed.out).toContain('replicas of postgres: a read was stale');
}

const POOL = `import pg from 'pg';
const pool = (connectionString) =>
  new pg.Pool({ connectionString }).on('error', () => {}).on('connect', (client) => client.on('error', () => {}));`;

it('Prisma with its extension for read replicas misses its own write, unless it reads from $primary()', () => {
  const folder = install(
    { prisma: '7.10.1', '@prisma/client': '7.10.1', '@prisma/adapter-pg': '7.10.1', '@prisma/extension-read-replicas': '0.5.0' },
    {
      'schema.prisma': `generator client {
  provider = "prisma-client"
  output   = "./generated"
}
datasource db {
  provider = "postgresql"
}
model orders {
  id Int @id
}`,
      'orm.js': `import { PrismaPg } from '@prisma/adapter-pg';
import { readReplicas } from '@prisma/extension-read-replicas';
import { PrismaClient } from './generated/client.ts';
const client = (connectionString) => new PrismaClient({ adapter: new PrismaPg({ connectionString }) });
const prisma = client(process.env.DATABASE_URL).$extends(readReplicas({ replicas: [client(process.env.DATABASE_REPLICA_URL)] }));
export const create = (id) => prisma.orders.create({ data: { id } });
export const find = (id) => prisma.orders.findUnique({ where: { id } });
export const findOnPrimary = (id) => prisma.$primary().orders.findUnique({ where: { id } });`,
    },
  );
  generatePrismaClient(folder);
  expectOnlyTheReplicaToBeStale(folder);
});

it('Drizzle with withReplicas misses its own write, unless it reads from $primary', () => {
  const orm = `${POOL}
import { eq } from 'drizzle-orm';
import { drizzle } from 'drizzle-orm/node-postgres';
import { integer, pgTable, withReplicas } from 'drizzle-orm/pg-core';
const orders = pgTable('orders', { id: integer().primaryKey() });
const db = withReplicas(drizzle(pool(process.env.DATABASE_URL)), [drizzle(pool(process.env.DATABASE_REPLICA_URL))]);
export const create = (id) => db.insert(orders).values({ id });
export const find = async (id) => (await db.select().from(orders).where(eq(orders.id, id)))[0];
export const findOnPrimary = async (id) => (await db.$primary.select().from(orders).where(eq(orders.id, id)))[0];`;
  expectOnlyTheReplicaToBeStale(install({ 'drizzle-orm': '0.45.4' }, { 'orm.js': orm }));
});

it('TypeORM with replication misses its own write, unless it reads with a query runner of the master', () => {
  const orm = `import { DataSource, EntitySchema } from 'typeorm';
const Order = new EntitySchema({ name: 'Order', tableName: 'orders', columns: { id: { type: 'integer', primary: true } } });
const replication = { master: { url: process.env.DATABASE_URL }, slaves: [{ url: process.env.DATABASE_REPLICA_URL }] };
const source = await new DataSource({ type: 'postgres', replication, entities: [Order] }).initialize();
export const create = (id) => source.manager.insert(Order, { id });
export const find = (id) => source.manager.findOneBy(Order, { id });
export function findOnPrimary(id) {
  const runner = source.createQueryRunner('master');
  return runner.manager.findOneBy(Order, { id }).finally(() => runner.release());
}`;
  expectOnlyTheReplicaToBeStale(install({ typeorm: '1.1.4' }, { 'orm.js': orm }));
});

it('Sequelize with replication misses its own write, unless it reads with useMaster', () => {
  const orm = `import { Sequelize } from 'sequelize';
function server(url) {
  const { hostname, port, username, pathname } = new URL(url);
  return { host: hostname, port, username, database: pathname.slice(1) };
}
const replication = { write: server(process.env.DATABASE_URL), read: [server(process.env.DATABASE_REPLICA_URL)] };
const Order = new Sequelize({ dialect: 'postgres', replication, logging: false }).define('order', {}, { timestamps: false });
export const create = (id) => Order.create({ id });
export const find = (id) => Order.findByPk(id);
export const findOnPrimary = (id) => Order.findByPk(id, { useMaster: true });`;
  expectOnlyTheReplicaToBeStale(install({ sequelize: '6.37.8' }, { 'orm.js': orm }));
});
