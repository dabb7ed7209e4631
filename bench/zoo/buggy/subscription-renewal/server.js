import { refuse, serve } from '../../support/http.js';
import { transaction } from '../../support/postgres.js';

const PERIOD_MS = 30 * 86_400_000;

serve({
  'POST /subscriptions/:id/renewals': ({ params }) =>
    transaction(async (tx) => {
      const [subscription] = await tx('SELECT * FROM subscriptions WHERE id = $1', [params.id]);
      if (!subscription) refuse(404, 'no such subscription');
      const paidUntil = new Date(Math.max(Date.now(), subscription.paid_until ?? 0) + PERIOD_MS);
      await tx('UPDATE subscriptions SET paid_until = $2, updated_at = now() WHERE id = $1', [params.id, paidUntil]);
      const [renewal] = await tx('INSERT INTO renewals (subscription_id) VALUES ($1) RETURNING *', [params.id]);
      return renewal;
    }),
});
