/** One question to one PostgreSQL server, on a connection of its own, for observers. */

import { completionOf } from '../completion.ts';
import { Deadline } from '../patience.ts';
import type { Destination } from '../tls.ts';
import type { Login } from './login.ts';
import { Postgres, type Row } from './protocol.ts';

/** The rows, or the code of the error: `LC_TIMEOUT`, `ECONNREFUSED`, `PASSWORD_WANTED`, `SQL_57P03` ... */
export async function askPostgres(
  address: Destination,
  login: Login,
  question: string,
  timeoutMs: number,
): Promise<readonly Row[] | string> {
  const deadline = new Deadline(timeoutMs);
  deadline.begin();
  try {
    const server = await Postgres.connect(address, deadline.left, login);
    try {
      return (await server.query(question)).rows;
    } finally {
      server.close();
    }
  } catch (error) {
    return completionOf(error, true).code ?? 'ERROR';
  }
}
