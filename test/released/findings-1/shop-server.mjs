/** Each action has one bug that the serial comparison finds. */
import { query } from './database.mjs';
import { serve } from './serve.mjs';

serve({
  async deposit() {
    const [{ balance }] = await query('SELECT balance FROM accounts WHERE id = 1');
    await query('UPDATE accounts SET balance = $1 WHERE id = 1', balance + 10);
  },
  async register(id) {
    if ((await query('SELECT id FROM users WHERE id = $1', id)).length === 0) await query('INSERT INTO users VALUES ($1)', id);
  },
  async draw() {
    await query('UPDATE counters SET value = value + 1');
    return { ticket: (await query('SELECT value FROM counters'))[0].value };
  },
  async paid() {
    await query('UPDATE wallets SET credits = credits + 10 WHERE id = 1');
  },
});
