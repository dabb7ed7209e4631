import { serve } from '../../support/http.js';
import { sql } from '../../support/mysql.js';

let queue = Promise.resolve();

function runExclusive(work) {
  const result = queue.then(work);
  queue = result.catch(() => {});
  return result;
}

async function issue(order) {
  const [{ last }] = await sql('SELECT coalesce(max(number), 1000) AS last FROM invoices');
  await sql('INSERT INTO invoices (order_id, number, issued_at) VALUES (?, ?, now(3)) ON DUPLICATE KEY UPDATE id = id', [
    order,
    Number(last) + 1,
  ]);
  return (await sql('SELECT * FROM invoices WHERE order_id = ?', [order]))[0];
}

serve({ 'POST /orders/:id/invoice': ({ params }) => runExclusive(() => issue(params.id)) });
