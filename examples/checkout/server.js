/** A checkout service on PostgreSQL and a payment provider. It has a bug: it can charge an order twice. */
import { createServer } from 'node:http';
import pg from 'pg';

const db = new pg.Pool({ connectionString: process.env.DATABASE_URL });
db.on('error', (error) => console.error(`idle connection lost: ${error.message}`));

async function checkout(id) {
  const { rows } = await db.query('SELECT status, cents FROM orders WHERE id = $1', [id]);
  const [order] = rows;
  if (order === undefined) return 404;
  if (order.status === 'paid') return 200;

  const charge = await fetch('https://payments.example/charges', {
    method: 'POST',
    body: JSON.stringify({ order: id, cents: order.cents }),
  });
  if (!charge.ok) return 502;
  console.log(`charged order ${id}`);

  await db.query("UPDATE orders SET status = 'paid' WHERE id = $1", [id]);
  return 200;
}

createServer(async (request, response) => {
  const [, id] = /^\/orders\/(\d+)\/checkout$/.exec(request.url) ?? [];
  try {
    response.statusCode = request.method === 'POST' && id !== undefined ? await checkout(Number(id)) : 404;
  } catch (error) {
    console.error(`checkout of order ${id} failed: ${error.message}`);
    response.statusCode = 500;
  }
  response.end();
}).listen(process.env.PORT);
