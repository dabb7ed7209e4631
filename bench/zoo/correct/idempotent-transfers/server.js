import { randomUUID } from 'node:crypto';
import { refuse, serve } from '../../support/http.js';
import { transaction } from '../../support/mysql.js';

async function book(tx, transfer, account, cents) {
  await tx('UPDATE accounts SET cents = ? WHERE id = ?', [account.cents + cents, account.id]);
  await tx('INSERT INTO entries (transfer_id, account_id, cents, balance_after) VALUES (?, ?, ?, ?)', [
    transfer,
    account.id,
    cents,
    account.cents + cents,
  ]);
}

serve({
  'POST /transfers': ({ body: { from, to, cents }, headers }) =>
    transaction(async (tx) => {
      // Locking in the order of the ids prevents deadlocks.
      const accounts = await tx('SELECT * FROM accounts WHERE id IN (?, ?) ORDER BY id FOR UPDATE', [from, to]);
      if (accounts.length < 2) refuse(404, 'no such account');
      const key = headers['idempotency-key'];
      const [earlier] = await tx('SELECT response FROM idempotency_keys WHERE request_key = ?', [key]);
      if (earlier) return { ...JSON.parse(earlier.response), replayed: true };
      const [payer, payee] = from < to ? accounts : accounts.toReversed();
      if (payer.cents < cents) refuse(422, 'insufficient funds');
      const response = { id: randomUUID(), balance: payer.cents - cents, bookedAt: new Date() };
      await book(tx, response.id, payer, -cents);
      await book(tx, response.id, payee, cents);
      await tx('INSERT INTO idempotency_keys VALUES (?, ?, now() + INTERVAL 1 DAY)', [key, JSON.stringify(response)]);
      return response;
    }),
});
