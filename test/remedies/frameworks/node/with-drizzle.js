import { count, eq, sql } from 'drizzle-orm';
import { drizzle } from 'drizzle-orm/node-postgres';
import { integer, pgTable, serial, text } from 'drizzle-orm/pg-core';
import { ADVISORY_LOCK, DATABASE_URL, retry, serve } from './server.js';

const db = drizzle(DATABASE_URL);
const items = pgTable('items', { id: integer(), stock: integer() });
const bookings = pgTable('bookings', { id: serial(), room_id: integer() });
const members = pgTable('members', { id: serial(), name: text() });
const tags = pgTable('tags', { name: text() });
const isItem = eq(items.id, 1);

async function book(tx) {
  const [{ booked }] = await tx.select({ booked: count() }).from(bookings).where(eq(bookings.room_id, 1));
  if (booked >= 1) return false;
  await tx.insert(bookings).values({ room_id: 1 });
}

async function join(tx = db) {
  if ((await tx.select().from(members).where(eq(members.name, 'ann'))).length > 0) return false;
  await tx.insert(members).values({ name: 'ann' });
}

serve({
  async buy() {
    const [{ stock }] = await db.select().from(items).where(isItem);
    await db
      .update(items)
      .set({ stock: stock - 1 })
      .where(isItem);
  },
  buy_lock: () =>
    db.transaction(async (tx) => {
      const [{ stock }] = await tx.select().from(items).where(isItem).for('update');
      await tx
        .update(items)
        .set({ stock: stock - 1 })
        .where(isItem);
    }),
  buy_compute: () =>
    db
      .update(items)
      .set({ stock: sql`${items.stock} - 1` })
      .where(isItem),
  book: () => db.transaction(book),
  book_isolation: () => retry(() => db.transaction(book, { isolationLevel: 'serializable' })),
  join,
  join_statement: () =>
    db.transaction(async (tx) => {
      await tx.execute(ADVISORY_LOCK);
      return join(tx);
    }),
  async tag() {
    if ((await db.select().from(tags).where(eq(tags.name, 'new'))).length > 0) return;
    await db.insert(tags).values({ name: 'new' });
  },
  async tag_upsert() {
    if ((await db.select().from(tags).where(eq(tags.name, 'new'))).length > 0) return;
    await db.insert(tags).values({ name: 'new' }).onConflictDoNothing();
  },
});
