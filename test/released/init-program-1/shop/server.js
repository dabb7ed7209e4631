/** A shop with a login. Two overlapping payments of one order charge it twice. */
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import pg from 'pg';

const { DB_HOST: host, DB_PORT: port, DB_USER: user, DB_PASSWORD: password, DB_NAME: database, PAYMENT_KEY } = process.env;
if (!PAYMENT_KEY) throw new Error('PAYMENT_KEY is required');
const pool = new pg.Pool({ host, port, user, password, database });
pool.on('error', () => undefined);
const row = async (sql, ...values) => (await pool.query(sql, values)).rows[0];

async function answer({ url, headers }, body) {
  if (url === '/register') return [201, await row('INSERT INTO users VALUES ($1, $2) RETURNING email', body.email, body.password)];
  if (url === '/login') return [200, await row('SELECT token FROM users WHERE email = $1 AND password = $2', body.email, body.password)];
  if (!(await row("SELECT email FROM users WHERE 'Bearer ' || token = $1", headers.authorization))) return [401, {}];
  if (url === '/orders') return [201, await row('INSERT INTO orders (title) VALUES ($1) RETURNING *', body.title)];
  const order = await row('SELECT * FROM orders WHERE id = $1', Number(/^\/orders\/(\d+)\/pay$/.exec(url)?.[1] ?? 0));
  if (order === undefined) return [404, {}];
  if (!order.paid) await fetch('https://payments.example/charges', { method: 'POST', body: JSON.stringify({ order: order.id }) });
  return [200, await row('UPDATE orders SET paid = true WHERE id = $1 RETURNING *', order.id)];
}

createServer(async (request, response) => {
  try {
    const [status, body] = await answer(request, JSON.parse((await text(request)) || '{}'));
    response.writeHead(body === undefined ? 401 : status, { 'content-type': 'application/json' }).end(JSON.stringify(body ?? {}));
  } catch {
    response.writeHead(500).end();
  }
}).listen(4000);
