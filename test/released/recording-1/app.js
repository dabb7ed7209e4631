// A gym whose passes lose a punch. It refuses each request that has an outdated key, cookie, token, id or code.
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import pg from 'pg';

process.loadEnvFile();
export const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
const row = async (text, ...values) => (await pool.query(text, values)).rows[0];

async function answer(request) {
  const { headers } = request;
  const { pathname, searchParams } = new URL(request.url, 'http://gym');
  const body = await json(request);
  if (pathname === '/login') {
    const password = atob(headers.authorization.slice('Basic '.length)).slice('door:'.length);
    if ([headers['x-key'], searchParams.get('key'), body.key, password].some((key) => key !== process.env.DOOR_API_KEY)) return [401];
    const { id, csrf } = await row('INSERT INTO sessions DEFAULT VALUES RETURNING *');
    return [200, { csrf }, { 'set-cookie': `session=${id}; HttpOnly` }];
  }
  if (!(await row('SELECT 1 FROM sessions WHERE id = $1 AND csrf = $2', headers.cookie.split('=')[1], headers['x-csrf']))) return [401];
  if (pathname === '/passes') return [201, await row('INSERT INTO passes (visits) VALUES ($1) RETURNING id, code', body.visits)];
  const pass = await row('SELECT * FROM passes WHERE id = $1 AND code = $2', pathname.split('/')[2], body.code);
  if (!pass) return [404];
  await row('UPDATE passes SET visits = $2 WHERE id = $1', pass.id, pass.visits - 1);
  return [200];
}

export const server = createServer(async (request, response) => {
  const [status, body = {}, headers] = await answer(request).catch(() => [400]);
  response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(body));
});
