/** The settings of `pg` with which a service survives broken connections. */
import { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { logError } from './log.js';

const SILENCE_MS = 30_000;
const UNREACHABLE = /ECONN|EPIPE|ETIMEDOUT|EHOSTUNREACH|timeout|terminat|not queryable|the database system is/i;

/** Both ends give up on a silent connection, so that no request and no lock waits for ever. */
export const connection = {
  connectionString: process.env.DATABASE_URL,
  connectionTimeoutMillis: 10_000,
  options: `-c idle_in_transaction_session_timeout=${SILENCE_MS} -c idle_session_timeout=${SILENCE_MS}`,
  stream() {
    const socket = new Socket();
    return socket.setTimeout(SILENCE_MS, () => socket.destroy(new Error('read ETIMEDOUT')));
  },
};

export function createPool() {
  return new pg.Pool(connection).on('error', logError).on('connect', (client) => client.on('error', logError));
}

/** Repeats a step of the start-up for as long as it fails because the database is away. */
export async function retryWhileUnreachable(step) {
  for (;;) {
    try {
      return await step();
    } catch (error) {
      if (!UNREACHABLE.test(`${error.code} ${error.message}`)) throw error;
      logError(error);
      await sleep(2000);
    }
  }
}
