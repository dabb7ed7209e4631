/** A pool of PostgreSQL connections with timeouts and error listeners. */
import pg from 'pg';
import { Refusal } from './http.js';

const pool = new pg.Pool({
  connectionString: process.env.DATABASE_URL,
  connectionTimeoutMillis: 5000,
  statement_timeout: 15_000,
  query_timeout: 20_000,
  idle_in_transaction_session_timeout: 15_000,
});
pool.on('error', (error) => console.error(`idle connection lost: ${error.message}`));
pool.on('connect', (client) => client.on('error', (error) => console.error(`connection lost: ${error.message}`)));

/** Returns the rows of a statement. */
export const sql = async (text, values) => (await pool.query(text, values)).rows;

/** `work` gets a function like `sql`. */
export async function transaction(work, isolation = 'READ COMMITTED') {
  const client = await pool.connect();
  let isReusable = true;
  try {
    await client.query(`BEGIN ISOLATION LEVEL ${isolation}`);
    const result = await work(async (text, values) => (await client.query(text, values)).rows);
    await client.query('COMMIT');
    return result;
  } catch (error) {
    isReusable = false;
    // After any other error the connection is closed, which also rolls back.
    if (error instanceof Refusal) {
      await client.query('ROLLBACK');
      isReusable = true;
    }
    throw error;
  } finally {
    client.release(!isReusable);
  }
}
