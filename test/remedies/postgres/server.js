/** Each route has a race with another remedy. */
import { refuse, serve } from '../../../bench/zoo/support/http.js';
import { sql, transaction } from '../../../bench/zoo/support/postgres.js';

serve({
  async 'POST /register'() {
    const taken = await sql('SELECT id FROM "user" WHERE lower("eMail") = lower($1)', ['Ann@example.com']);
    if (taken.length > 0) refuse(409, 'the address is taken');
    await sql('INSERT INTO "user" ("eMail") VALUES ($1)', ['Ann@example.com']);
  },
  async 'POST /subscribe'() {
    const active = await sql("SELECT id FROM subscriptions WHERE user_id = $1 AND phase = 'active'", [7]);
    if (active.length > 0) refuse(409, 'already subscribed');
    await sql("INSERT INTO subscriptions (user_id, phase) VALUES ($1, 'active')", [7]);
  },
  async 'POST /cancel'() {
    await sql("UPDATE subscriptions SET phase = 'cancelled' WHERE user_id = $1", [7]);
  },
  async 'POST /buy'() {
    const [{ stock }] = await sql('SELECT stock FROM products WHERE id = $1', [1]);
    if (stock < 1) refuse(409, 'sold out');
    await sql('UPDATE products SET stock = stock - 1 WHERE id = $1', [1]);
  },
  'POST /book': () =>
    transaction(async (tx) => {
      const clashes = await tx('SELECT id FROM bookings WHERE room = $1 AND first_day <= $3 AND last_day >= $2', [5, 10, 12]);
      if (clashes.length > 0) refuse(409, 'the room is taken');
      await tx('INSERT INTO bookings (room, first_day, last_day) VALUES ($1, $2, $3)', [5, 10, 12]);
    }),
  async 'POST /redeem'() {
    await sql({ name: 'coupon', text: 'SELECT remaining FROM coupons WHERE id = $1' }, [1]);
    const earlier = await sql('SELECT id FROM redemptions WHERE coupon_id = $1 AND user_id = $2', [1, 7]);
    if (earlier.length > 0) refuse(409, 'already redeemed');
    await sql('UPDATE coupons SET remaining = remaining - 1 WHERE id = $1', [1]);
    await sql('INSERT INTO redemptions (coupon_id, user_id) VALUES ($1, $2)', [1, 7]);
  },
  async 'POST /tag'() {
    const known = await sql('SELECT id FROM tags WHERE name = $1', ['new']);
    if (known.length === 0) await sql('INSERT INTO tags (name) VALUES ($1)', ['new']);
  },
  'POST /sign/:id': ({ params }) =>
    transaction(async (tx) => {
      await tx('SELECT 1 FROM contracts WHERE id = $1', [9]);
      await tx('UPDATE signers SET has_signed = true WHERE id = $1', [params.id]);
      const waiting = await tx('SELECT 1 FROM signers WHERE contract_id = $1 AND NOT has_signed', [9]);
      if (waiting.length === 0) await tx('UPDATE contracts SET is_complete = true WHERE id = $1', [9]);
      await tx('INSERT INTO visits (signer) VALUES ($1)', [params.id]);
    }),
  async 'POST /openProject'() {
    if ((await sql('SELECT id FROM projects WHERE code = $1', ['PP'])).length > 0) refuse(409, 'the code is taken');
    await sql('INSERT INTO projects (code, notes) VALUES ($1, $2)', ['PP', 'long '.repeat(5000)]);
    await sql("INSERT INTO boards (title) VALUES ('open'), ('done')");
  },
  async 'POST /order'() {
    await sql('SELECT pg_advisory_xact_lock(1)');
    await sql('INSERT INTO orders DEFAULT VALUES');
    await sql('INSERT INTO order_items (item) SELECT item FROM cart');
    await sql('DELETE FROM cart');
  },
  async 'POST /addToCart'() {
    await sql("INSERT INTO cart (item) VALUES ('pen')");
  },
  async 'POST /copyTags'() {
    await sql('INSERT INTO tags (name) SELECT name FROM tags LIMIT 1');
  },
});
