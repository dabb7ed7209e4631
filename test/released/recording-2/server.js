// A theatre with three races that need a variation: a second user for a seat, other dates for a room, and a flow for a bill's number.
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});

const routes = {
  '/register': (row, body) => row('INSERT INTO users (name, password) VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING id', body.name, body.password),
  '/login': (row, body) => row('SELECT token FROM users WHERE name = $1 AND password = $2', body.name, body.password),
  async '/seats'(row, { seat }, token) {
    const user = await row('SELECT id FROM users WHERE token = $1 FOR UPDATE', token);
    if (await row('SELECT id FROM seats WHERE seat = $1', seat)) return undefined;
    return row('INSERT INTO seats (seat, holder) VALUES ($1, $2) RETURNING id', seat, user.id);
  },
  async '/bookings'(row, { room, starts, ends }) {
    if (await row('SELECT id FROM bookings WHERE room = $1 AND starts < $3 AND ends > $2', room, starts, ends)) return undefined;
    return row('INSERT INTO bookings (room, starts, ends) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING RETURNING id', room, starts, ends);
  },
  '/form': (row) => row('SELECT max(number) + 1 AS next FROM bills'),
  '/bills': (row, { number }) => row('INSERT INTO bills (number) VALUES ($1) RETURNING id', number),
};

createServer(async (request, response) => {
  const body = JSON.parse((await text(request)) || '{}');
  const client = await pool.connect();
  const row = async (sql, ...values) => (await client.query(sql, values)).rows[0];
  await row('BEGIN');
  const result = await routes[request.url]?.(row, body, request.headers.authorization?.slice('Bearer '.length)).catch(() => undefined);
  await row('COMMIT');
  client.release();
  response.writeHead(result ? 200 : 409, { 'content-type': 'application/json' }).end(JSON.stringify(result ?? {}));
}).listen(process.env.PORT);
