/** What the services of the gallery share: a pool of connections, transactions, and a server for `POST /ACTION/ID/ARGUMENT`. */
import { createServer } from 'node:http';
import pg from 'pg';

/** Each service has its bug, and the fix beside it. */
export const FIXED = process.env.FIXED === 'yes';

// Without a timeout, a query waits for ever if its connection is dropped silently.
export const db = new pg.Pool({ connectionString: process.env.DATABASE_URL, query_timeout: 20_000 });
db.on('error', (error) => console.error(`idle connection lost: ${error.message}`));
// The pool listens only to idle connections. One that breaks while it is in use would end the process.
db.on('connect', (client) => client.on('error', () => undefined));

export async function transaction(begin, work) {
  const client = await db.connect();
  try {
    await client.query(begin);
    await work(client);
    await client.query('COMMIT');
    client.release();
  } catch (error) {
    // This closes the connection, which rolls the transaction back.
    client.release(error);
    throw error;
  }
}

export function serve(actions) {
  createServer(async (request, response) => {
    const [, action, id, argument] = request.url.split('/');
    try {
      await actions[action](Number(id), argument);
    } catch (error) {
      console.error(`${request.url} failed: ${error.message}`);
      response.statusCode = 500;
    }
    response.end();
  }).listen(process.env.PORT);
}
