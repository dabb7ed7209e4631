import connect from 'knex';
import { ADVISORY_LOCK, DATABASE_URL, retry, serve } from './server.js';

const knex = connect({ client: 'pg', connection: DATABASE_URL });
const where = { id: 1 };

async function book(trx) {
  const [{ count }] = await trx('bookings').where({ room_id: 1 }).count();
  if (count >= 1) return false;
  await trx('bookings').insert({ room_id: 1 });
}

async function join(trx = knex) {
  if (await trx('members').where({ name: 'ann' }).first()) return false;
  await trx('members').insert({ name: 'ann' });
}

serve({
  async buy() {
    const { stock } = await knex('items').where(where).first();
    await knex('items')
      .where(where)
      .update('stock', stock - 1);
  },
  buy_lock: () =>
    knex.transaction(async (trx) => {
      const { stock } = await trx('items').where(where).first().forUpdate();
      await trx('items')
        .where(where)
        .update('stock', stock - 1);
    }),
  buy_compute: () => knex('items').where(where).increment('stock', -1),
  book: () => knex.transaction(book),
  book_isolation: () => retry(() => knex.transaction(book, { isolationLevel: 'serializable' })),
  join,
  join_statement: () =>
    knex.transaction(async (trx) => {
      await trx.raw(ADVISORY_LOCK);
      return join(trx);
    }),
  async tag() {
    if (await knex('tags').where({ name: 'new' }).first()) return;
    await knex('tags').insert({ name: 'new' });
  },
  async tag_upsert() {
    if (await knex('tags').where({ name: 'new' }).first()) return;
    await knex('tags').insert({ name: 'new' }).onConflict().ignore();
  },
});
