// A library that loses a loan. It refuses to work without its secret argument, its variable, and the setting and rows of its database.
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.LIBRARY_URL }).on('error', () => {});
const row = async (sql, ...values) => (await pool.query(sql, values)).rows[0];

async function answer(request) {
  const { zone } = await row("SELECT current_setting('TimeZone') AS zone");
  const isConfigured = await row('SELECT 1 FROM branch WHERE token = $1 AND key = $2 AND zone = $3', process.argv[3], process.env.BRANCH_KEY, zone);
  if (!isConfigured) return 503;
  if (request.method === 'GET') return 200;
  const { title } = await json(request);
  const book = await row('SELECT id, copies FROM books WHERE title = $1', title);
  if (!book) return 404;
  await row('UPDATE books SET copies = $2 WHERE id = $1', book.id, book.copies - 1);
  return 200;
}

createServer(async (request, response) => {
  response.writeHead(await answer(request), { 'content-type': 'application/json' }).end('{}');
}).listen(process.env.PORT);
