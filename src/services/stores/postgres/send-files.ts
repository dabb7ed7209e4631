/** Sends the SQL files of a setup to PostgreSQL. No public declaration may reach this file, because it needs the types of `pg`. */
import type { Client } from 'pg';
import { lineAt, lineBreaksOf, maskSql, type SqlFile } from '../sql/sql-file.ts';
import { countCopies } from './psql.ts';

type Pg = typeof import('pg');

/** The methods of pg's connection that its declarations leave out. */
interface CopyConnection {
  sendCopyFromChunk(rows: Buffer): void;
  endCopyFrom(): void;
}

/** A statement cannot run in a transaction, or uses a value that the same transaction has added to an enum. */
const NEEDS_OWN_TRANSACTION = ['25001', '2D000', '55P04'];
const DUPLICATE_DATABASE = '42P04';
const DUPLICATE_OBJECT = '42710';
const OBJECT_IN_USE = '55006';
const CREATES_DATABASE = /^\s*create\s+database\s+("[^"]+"|\w+)/im;
const CHANGES_SERVER = /(^|;)\s*((create|drop)\s+database|drop\s+role\s+(if\s+exists\s+)?postgres)\b/i;

const codeOf = (error: unknown): string => String((error as { readonly code?: string }).code);
const missingRole = (error: unknown): string | undefined => /^role "(.+)" does not exist$/.exec((error as Error).message)?.[1];
/** A file that does not is a single transaction, so a failure leaves nothing of it behind. */
const commits = (sql: string): boolean => /(^|;)\s*commit\b/i.test(maskSql(sql, 'postgres'));

/** Splits a file into statements, as psql does. */
export function statementsOf(file: SqlFile): readonly SqlFile[] {
  const masked = `${maskSql(file.sql, 'postgres')};`;
  const [statements, copies] = [[] as SqlFile[], [...file.copies]];
  let [start, parentheses, blocks, linesBefore] = [0, 0, 0, 0];
  for (const { 0: token, index } of masked.matchAll(/[();]|\b(begin\s+atomic|case|end)\b/gi)) {
    if (token === '(' || token === ')') parentheses += token === '(' ? 1 : -1;
    else if (token !== ';') blocks = Math.max(0, blocks + (/^end$/i.test(token) ? -1 : 1));
    else if ((parentheses <= 0 && blocks === 0) || index === masked.length - 1) {
      const sql = file.sql.slice(start, index + 1);
      if (masked.slice(start, index).trim() !== '')
        statements.push({ path: file.path, sql, linesBefore, copies: copies.splice(0, countCopies(sql)) });
      [start, linesBefore] = [index + 1, linesBefore + lineBreaksOf(sql).length];
    }
  }
  return statements;
}

function send(pg: Pg, client: Client, { sql, copies }: SqlFile): Promise<void> {
  const rows = [...copies];
  return new Promise((resolve, reject) => {
    const handleCopyInResponse = (connection: CopyConnection): void => {
      connection.sendCopyFromChunk(Buffer.from(rows.shift() ?? ''));
      connection.endCopyFrom();
    };
    client.query(Object.assign(new pg.Query(sql, (error) => (error ? reject(error) : resolve())), { handleCopyInResponse }));
  });
}

/** Roles belong to a server and not to a database, so dumps and migrations name them without creating them. */
async function sendCreatingRoles(pg: Pg, client: Client, file: SqlFile): Promise<void> {
  const isInTransaction = client.getTransactionStatus() === 'T';
  for (;;) {
    try {
      return await send(pg, client, file);
    } catch (error) {
      const role = missingRole(error);
      if (role === undefined || isInTransaction || commits(file.sql)) throw error;
      const creation = `CREATE ROLE ${client.escapeIdentifier(role)} LOGIN`;
      // A dump may have switched to an owner who cannot create roles.
      await client.query(`ROLLBACK; ${creation}`).catch(() => client.query(`SET LOCAL SESSION AUTHORIZATION DEFAULT; ${creation}`));
    }
  }
}

function failureOf({ path, sql, linesBefore = 0 }: SqlFile, error: unknown): Error {
  const { message, position } = error as Error & { readonly position?: string };
  // The server counts a surrogate pair as one character.
  const line = position === undefined ? '' : `:${linesBefore + lineAt(sql.replace(/[\uD800-\uDBFF]/g, ''), Number(position))}`;
  const psqlAdvice = /at or near "[\\:]"$/.test(message) ? '; commands and variables of psql are not available here' : '';
  return new Error(`${path}${line}: ${message}${missingRole(error) === undefined ? psqlAdvice : '; create it in an earlier file'}`, {
    cause: error,
  });
}

/**
 * A first-start script or the output of pg_dumpall expects an empty server. This one has `postgres` and the names of `servers`
 * already, and may lack the locales of the original.
 */
async function sendStatement(pg: Pg, client: Client, statement: SqlFile): Promise<void> {
  const wasInTransaction = client.getTransactionStatus() === 'T';
  try {
    await sendCreatingRoles(pg, client, statement);
  } catch (error) {
    const [code, masked] = [codeOf(error), maskSql(statement.sql, 'postgres').trim()];
    const exists = code === DUPLICATE_DATABASE || (code === DUPLICATE_OBJECT && /^create\s+(role|user)\b/i.test(masked));
    const dropsOwn = code === OBJECT_IN_USE && /^drop\s+(database|role|user)\b/i.test(masked);
    if ((exists || dropsOwn) && !wasInTransaction) return;
    const plain = CREATES_DATABASE.exec(statement.sql.trim())?.[0];
    if (plain === undefined || plain === statement.sql || !/locale/i.test((error as Error).message)) throw failureOf(statement, error);
    await sendStatement(pg, client, { ...statement, sql: plain });
  }
}

/** As one query. If that cannot be one transaction, statement by statement, as psql and the tools' `no transaction` modes do. */
async function sendFile(pg: Pg, client: Client, file: SqlFile): Promise<void> {
  const wasInTransaction = client.getTransactionStatus() === 'T';
  // pg_dump commits its large objects. After a COMMIT, the whole file cannot be retried once a missing role has been created.
  if (!CHANGES_SERVER.test(maskSql(file.sql, 'postgres')) && !/^BEGIN;\s+(SELECT pg_catalog\.lo_open|COMMIT;)/m.test(file.sql)) {
    try {
      return await sendCreatingRoles(pg, client, file);
    } catch (error) {
      const isRepeatable = !wasInTransaction && !commits(file.sql);
      const hasRole = codeOf(error) === DUPLICATE_OBJECT && (error as Error).message.startsWith('role ');
      if (!isRepeatable || !(hasRole || NEEDS_OWN_TRANSACTION.includes(codeOf(error)))) throw failureOf(file, error);
    }
    await client.query('ROLLBACK');
  }
  for (const statement of statementsOf(file)) await sendStatement(pg, client, statement);
}

async function runSession(pg: Pg, url: string, parts: readonly SqlFile[]): Promise<void> {
  const { path, database } = parts[0] as SqlFile;
  const connectionString = database === undefined ? url : Object.assign(new URL(url), { pathname: `/${database}` }).href;
  const client = new pg.Client({ connectionString, ssl: false });
  // A lost connection also rejects the running query, which reports the failure.
  await client.on('error', () => undefined).connect();
  try {
    for (const part of parts) await sendFile(pg, client, part);
    if (client.getTransactionStatus() === 'T')
      throw new Error(`${path}: it ends within a transaction, which would be rolled back: add a COMMIT`);
  } finally {
    await client.end();
  }
}

/** Runs each file in a new session, and names the file and line of an error. */
export async function sendToPostgres(files: readonly SqlFile[], url: string, pg: Pg): Promise<void> {
  const sessions: SqlFile[][] = [];
  for (const file of files) {
    if (file.continuesSession === true) sessions.at(-1)?.push(file);
    else sessions.push([file]);
  }
  for (const parts of sessions) await runSession(pg, url, parts);
}
