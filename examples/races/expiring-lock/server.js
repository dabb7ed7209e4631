/** A lock that expires: its holder stalls for longer than the lock lasts, and then overwrites the work of the next holder. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';
import { db, FIXED, serve } from '../serve.js';

const redis = new Redis(process.env.REDIS_URL).on('error', (error) => console.error(error.message));
const RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end";

serve({
  async sell(item) {
    const [lock, owner] = [`lock:${item}`, randomUUID()];
    while ((await redis.set(lock, owner, 'PX', 1000, 'NX')) === null) await sleep(200);
    try {
      const { sold } = (await db.query('SELECT sold FROM items WHERE id = $1', [item])).rows[0];
      // The fix: the database itself refuses a write that rests on an old read.
      const update = `UPDATE items SET sold = $2 + 1 WHERE id = $1${FIXED ? ' AND sold = $2' : ''}`;
      if ((await db.query(update, [item, sold])).rowCount === 0) throw new Error('the lock has expired');
    } finally {
      await redis.eval(RELEASE, 1, lock, owner);
    }
  },
});
