/** What the services share. A reservation locks its user, so only two different users can take the same seat. */
import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import pg from 'pg';

export const pool = new pg.Pool().on('error', () => {}).on('connect', (client) => client.on('error', () => {}));
export const addUser = (email) => pool.query('INSERT INTO users VALUES ($1) ON CONFLICT DO NOTHING', [email]);

export async function reserve(email) {
  if (!email) return new Response(null, { status: 401 });
  const client = await pool.connect();
  await client.query('BEGIN');
  await client.query('SELECT 1 FROM users WHERE email = $1 FOR UPDATE', [email]);
  const { rowCount } = await client.query('SELECT 1 FROM seats WHERE seat = 14');
  if (rowCount === 0) await client.query('INSERT INTO seats (seat, holder) VALUES (14, $1)', [email]);
  await client.query('COMMIT');
  client.release();
  return Response.json({}, { status: rowCount === 0 ? 200 : 409 });
}

export function serve(handle) {
  createServer(async (incoming, outgoing) => {
    const { method, headers } = incoming;
    const url = new URL(incoming.url, `http://${headers.host}`);
    const request = new Request(url, { method, headers, body: method === 'POST' ? await buffer(incoming) : null });
    const response = await handle(request, url).catch((error) => new Response(String(error), { status: 400 }));
    outgoing.writeHead(response.status, [...response.headers].flat()).end(await response.text());
  }).listen(process.env.PORT);
}
