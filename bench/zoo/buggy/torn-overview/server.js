import { refuse, serve } from '../../support/http.js';
import { sql, transaction } from '../../support/mysql.js';

const balanceOf = async (kind) => (await sql('SELECT cents FROM accounts WHERE kind = ?', [kind]))[0].cents;

serve({
  'POST /savings': ({ body: { cents }, headers }) =>
    transaction(async (tx) => {
      const [checking] = await tx("SELECT cents FROM accounts WHERE kind = 'checking' FOR UPDATE");
      const { affectedRows } = await tx('INSERT IGNORE INTO transfers VALUES (?, ?, now(3))', [headers['idempotency-key'], cents]);
      if (affectedRows === 0) return;
      if (checking.cents < cents) refuse(422, 'insufficient funds');
      await tx("UPDATE accounts SET cents = cents - ? WHERE kind = 'checking'", [cents]);
      await tx("UPDATE accounts SET cents = cents + ? WHERE kind = 'savings'", [cents]);
    }),
  async 'GET /overview'() {
    const checking = await balanceOf('checking');
    const savings = await balanceOf('savings');
    return { checking, savings, total: checking + savings, asOf: new Date() };
  },
});
