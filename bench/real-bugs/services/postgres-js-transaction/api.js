import postgres from 'postgres';
import { call, serve } from '../support/http.js';

const sql = postgres(process.env.DATABASE_URL, { max: 2, connection: { idle_in_transaction_session_timeout: 30_000 } });

serve({
  'POST /transfers': (id) =>
    sql.begin(async (transaction) => {
      await transaction`UPDATE accounts SET cents = cents - 1 WHERE name = 'buyer'`;
      await call(process.env.RISK_URL, { id });
      await transaction`UPDATE accounts SET cents = cents + 1 WHERE name = 'seller'`;
    }),
});
