import { refuse, serve } from '../../support/http.js';
import { call } from '../../support/outside.js';
import { migrate, sql } from '../../support/sqlite.js';

migrate(new URL('./schema.sql', import.meta.url));

const queues = new Map();

function runExclusive(key, work) {
  const result = (queues.get(key) ?? Promise.resolve()).then(work);
  const forget = () => queues.delete(key);
  queues.set(key, result.then(forget, forget));
  return result;
}

serve({
  'POST /budgets/:id/expenses': ({ params, body }) =>
    runExclusive(params.id, async () => {
      const [budget] = sql('SELECT * FROM budgets WHERE id = ?', [params.id]);
      if (!budget) refuse(404, 'no such budget');
      const { rate } = await call('GET', `https://rates.example/${body.currency}`);
      const spent = budget.spent_cents + Math.round(body.cents * rate);
      return sql('UPDATE budgets SET spent_cents = ?, updated_at = ? WHERE id = ? RETURNING *', [
        spent,
        new Date().toISOString(),
        budget.id,
      ])[0];
    }),
});
