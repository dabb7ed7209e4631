import { DataSource, EntitySchema } from 'typeorm';
import { ADVISORY_LOCK, DATABASE_URL, retry, serve } from './server.js';

const id = { type: 'int', primary: true, generated: true };
const entities = Object.entries({
  items: { id, stock: { type: 'int' } },
  bookings: { id, room_id: { type: 'int' } },
  members: { id, name: { type: 'text' } },
  tags: { name: { type: 'text', primary: true } },
}).map(([name, columns]) => new EntitySchema({ name, columns }));
const dataSource = await new DataSource({ type: 'postgres', url: DATABASE_URL, entities }).initialize();
const db = dataSource.manager;
const where = { id: 1 };

async function book(manager) {
  if ((await manager.countBy('bookings', { room_id: 1 })) >= 1) return false;
  await manager.insert('bookings', { room_id: 1 });
}

async function join(manager = db) {
  if (await manager.findOneBy('members', { name: 'ann' })) return false;
  await manager.insert('members', { name: 'ann' });
}

serve({
  async buy() {
    const { stock } = await db.findOne('items', { where });
    await db.update('items', where, { stock: stock - 1 });
  },
  buy_lock: () =>
    dataSource.transaction(async (manager) => {
      const { stock } = await manager.findOne('items', { where, lock: { mode: 'pessimistic_write' } });
      await manager.update('items', where, { stock: stock - 1 });
    }),
  buy_compute: () => db.increment('items', where, 'stock', -1),
  book: () => dataSource.transaction(book),
  book_isolation: () => retry(() => dataSource.transaction('SERIALIZABLE', book)),
  join,
  join_statement: () =>
    dataSource.transaction(async (manager) => {
      await manager.query(ADVISORY_LOCK);
      return join(manager);
    }),
  async tag() {
    if (await db.findOneBy('tags', { name: 'new' })) return;
    await db.insert('tags', { name: 'new' });
  },
  async tag_upsert() {
    if (await db.findOneBy('tags', { name: 'new' })) return;
    await db.createQueryBuilder().insert().into('tags').values({ name: 'new' }).orIgnore().execute();
  },
});
