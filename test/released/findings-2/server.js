// A cafe. A payment has two stale reads in one table. Two other routes share one stale read, which also damages a log.
import { createServer } from 'node:http';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
const row = async (sql, ...values) => (await pool.query(sql, values)).rows[0];

async function pay() {
  const { points } = await row('SELECT points FROM cards WHERE id = 1');
  await row('UPDATE cards SET points = $1 WHERE id = 1', points + 1);
  const { prepaid } = await row('SELECT prepaid FROM cards WHERE id = 1');
  await row('UPDATE cards SET prepaid = $1 WHERE id = 1', prepaid - 3);
}

async function takeCup() {
  const { cups } = await row('SELECT cups FROM stock WHERE id = 1');
  await row('UPDATE stock SET cups = $1 WHERE id = 1', cups - 1);
  await row('INSERT INTO audit (cups) VALUES ($1)', cups - 1);
}

const routes = { '/pay': pay, '/brew': takeCup, '/pour': takeCup };

createServer(async (request, response) => {
  await routes[request.url]?.();
  response.writeHead(200, { 'content-type': 'application/json' }).end('{}');
}).listen(process.env.PORT);
