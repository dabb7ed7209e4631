/** A pool of MySQL connections with timeouts. */
import mysql from 'mysql2/promise';
import { Refusal } from './http.js';

const TIMEOUT_MS = 20_000;

const pool = mysql.createPool({ uri: process.env.MYSQL_URL, timezone: 'Z', enableKeepAlive: true, keepAliveInitialDelay: 10_000 });
pool.on('connection', (connection) => {
  connection.on('error', (error) => console.error(`connection lost: ${error.message}`));
  // Frees the locks of a client that has vanished.
  connection.query({ sql: 'SET SESSION idle_transaction_timeout = 15', timeout: TIMEOUT_MS }, (error) => {
    if (error) console.error(`session setup failed: ${error.message}`);
  });
});

async function withConnection(work) {
  const connection = await pool.getConnection();
  try {
    const result = await work(async (text, values) => (await connection.query({ sql: text, values, timeout: TIMEOUT_MS }))[0]);
    connection.release();
    return result;
  } catch (error) {
    // Closing the connection also rolls its transaction back.
    if (error instanceof Refusal) connection.release();
    else connection.destroy();
    throw error;
  }
}

/** Returns the rows of a statement, or its `affectedRows` and `insertId`. */
export const sql = (text, values) => withConnection((query) => query(text, values));

/** `work` gets a function like `sql`. */
export const transaction = (work) =>
  withConnection(async (query) => {
    await query('BEGIN');
    try {
      const result = await work(query);
      await query('COMMIT');
      return result;
    } catch (error) {
      if (error instanceof Refusal) await query('ROLLBACK');
      throw error;
    }
  });
