/** Questions to one PostgreSQL server, on a connection of their own, for observers. */

import { failureCode } from '../completion.ts';
import { Deadline, type Patience } from '../patience.ts';
import type { Destination } from '../tls.ts';
import type { Login } from './login.ts';
import { Postgres, type Row } from './protocol.ts';

export type PostgresQuery = (text: string) => Promise<readonly Row[]>;

export interface PostgresFailure {
  /** `LC_TIMEOUT`, `ECONNREFUSED`, `PASSWORD_WANTED`, `SQL_57P03` ... */
  readonly code: string;
  /** The server's own text, if it sent one. */
  readonly message: string;
}

export interface PostgresSession {
  readonly isOpen: boolean;
  /** Throws Broken and Refused. */
  readonly query: PostgresQuery;
  /** For statements that change nothing. The session stays open after a StatementError. */
  readonly read: PostgresQuery;
  close(): void;
}

/** Throws Broken and Refused. */
export async function openPostgres(address: Destination, login: Login, patience: Patience): Promise<PostgresSession> {
  const server = await Postgres.connect(address, patience, login);
  return {
    get isOpen() {
      return server.isOpen;
    },
    query: async (text) => (await server.query(text)).rows,
    read: async (text) => (await server.read(text)).rows,
    close: () => server.close(),
  };
}

/** Describes an error of a session, or of parsing its JSON. Throws any other error again. */
export function postgresFailure(error: unknown): PostgresFailure {
  if (error instanceof SyntaxError) return { code: 'NOT_POSTGRES', message: '' };
  return { code: failureCode(error), message: (error as Error).message };
}

/** Does the work on one connection. `timeoutMs` is for all of it, including the login. */
export async function withPostgres<T>(
  address: Destination,
  login: Login,
  timeoutMs: number,
  work: (query: PostgresQuery) => Promise<T>,
): Promise<{ readonly value: T } | PostgresFailure> {
  const deadline = new Deadline(timeoutMs);
  deadline.begin();
  try {
    const server = await openPostgres(address, login, deadline.left);
    try {
      return { value: await work(server.query) };
    } finally {
      server.close();
    }
  } catch (error) {
    return postgresFailure(error);
  }
}

/** The rows, or the code of the error. */
export async function askPostgres(
  address: Destination,
  login: Login,
  question: string,
  timeoutMs: number,
): Promise<readonly Row[] | string> {
  const result = await withPostgres(address, login, timeoutMs, (query) => query(question));
  return 'value' in result ? result.value : result.code;
}
