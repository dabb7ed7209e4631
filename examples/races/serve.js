/** What the services of the gallery share: a pool of connections, transactions, and a server for `POST /ACTION/ID/ARGUMENT`. */
import { createServer } from 'node:http';
import pg from 'pg';

/** Each service has its bug, and the fix beside it. */
export const FIXED = process.env.FIXED === 'yes';

export const db = new pg.Pool({ connectionString: process.env.DATABASE_URL });
db.on('error', (error) => console.error(`idle connection lost: ${error.message}`));

export async function transaction(begin, work) {
  const client = await db.connect();
  try {
    await client.query(begin);
    await work(client);
    await client.query('COMMIT');
  } catch (error) {
    await client.query('ROLLBACK');
    throw error;
  } finally {
    client.release();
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
