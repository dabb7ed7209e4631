/**
 * Orders in PostgreSQL. A transaction that failed is tried again: also one that was committed, and whose answer was lost.
 */
import { randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';

const timeoutMs = Number(process.env.TIMEOUT_MS ?? 300);
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, connectionTimeoutMillis: timeoutMs, query_timeout: timeoutMs });
pool.on('error', () => undefined).on('connect', (client) => client.on('error', () => undefined));

async function transaction(work) {
  const client = await pool.connect();
  try {
    await client.query('BEGIN');
    await work(client);
    await client.query('COMMIT');
    client.release();
  } catch (error) {
    client.release(error);
    throw error;
  }
}

async function persistently(work) {
  for (let left = 10; ; left--)
    try {
      return await transaction(work);
    } catch (error) {
      if (left === 0) throw error;
      await sleep(100 + 100 * Math.random());
    }
}

const TABLE = 'CREATE TABLE IF NOT EXISTS orders (number serial PRIMARY KEY, customer text, item text, request uuid UNIQUE)';
const ADD = 'INSERT INTO orders (customer, item, request) VALUES ($1, $2, $3) ON CONFLICT (request) DO NOTHING';
const LIST = 'SELECT item FROM orders WHERE customer = $1 ORDER BY number DESC';

const ready = persistently((client) => client.query(TABLE));

/** With ONCE, all attempts have the same request, and only the first one that is committed counts. */
async function order(customer, item) {
  const request = process.env.ONCE === 'yes' ? randomUUID() : null;
  await persistently((client) => client.query(ADD, [customer, item, request]));
}

const server = createServer(async (request, response) => {
  let body = '';
  for await (const piece of request) body += piece;
  const customer = request.url.slice('/orders/'.length);
  try {
    await ready;
    if (request.method === 'POST') await order(customer, body);
    const { rows } = await pool.query(LIST, [customer]);
    response.end(JSON.stringify(rows.map(({ item }) => item)));
  } catch (error) {
    response.writeHead(503).end(error.message);
  }
});

server.listen(Number(process.env.PORT));
