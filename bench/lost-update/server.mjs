// A counter with a lost update: each request reads the balance and writes it back, in a transaction that takes no lock.
import { createServer } from 'node:http';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });

createServer(async (request, response) => {
  const client = await pool.connect();
  await client.query('BEGIN');
  const { rows } = await client.query('SELECT balance FROM account');
  if (request.method === 'POST') await client.query('UPDATE account SET balance = $1', [rows[0].balance + 1]);
  await client.query('COMMIT');
  client.release();
  response.end(String(rows[0].balance));
}).listen(Number(process.env.PORT));
