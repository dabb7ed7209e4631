import { randomBytes } from 'node:crypto';
import { serve } from '../../support/http.js';
import { call } from '../../support/outside.js';
import { migrate, sql } from '../../support/sqlite.js';

migrate(new URL('./schema.sql', import.meta.url));

const MAX_AGE_MS = 5000;
const QUOTE_MS = 15 * 60_000;

/** Overlapping misses each fetch the rate, which is harmless. */
async function rateOf(currency) {
  const [cached] = sql('SELECT rate FROM rates WHERE currency = ? AND fetched_at > ?', [currency, Date.now() - MAX_AGE_MS]);
  if (cached) return cached.rate;
  const { rate } = await call('GET', `https://rates.example/${currency}`);
  sql('INSERT OR REPLACE INTO rates VALUES (?, ?, ?)', [currency, rate, Date.now()]);
  return rate;
}

serve({
  async 'POST /quotes'({ body: { currency, cents } }) {
    const converted = Math.round(cents * (await rateOf(currency)));
    const id = `q_${Date.now().toString(36)}${randomBytes(3).toString('hex')}`;
    return sql('INSERT INTO quotes VALUES (?, ?, ?, ?) RETURNING *', [
      id,
      currency,
      converted,
      new Date(Date.now() + QUOTE_MS).toUTCString(),
    ])[0];
  },
});
