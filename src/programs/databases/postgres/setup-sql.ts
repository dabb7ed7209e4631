/** Sends the SQL files of a setup to PostgreSQL. No public declaration may reach this file, because it needs the types of `pg`. */
import type { Client } from 'pg';
import type { SqlFile } from '../migrations.ts';

type Pg = typeof import('pg');

/** The methods of pg's connection that its declarations leave out. */
interface CopyConnection {
  sendCopyFromChunk(rows: Buffer): void;
  endCopyFrom(): void;
}

const missingRole = (error: unknown): string | undefined => /^role "(.+)" does not exist$/.exec((error as Error).message)?.[1];
/** Comments, strings, quoted names and the bodies of functions. */
const NO_STATEMENT = /--.*|\/\*[\s\S]*?\*\/|\bE'(?:\\[\s\S]|[^'\\])*'|'[^']*'|"[^"]*"|(?<!\w)(\$(?:[a-z_]\w*)?\$)[\s\S]*?\1/gi;
/** A file that does not is a single transaction, so a failure leaves nothing of it behind. */
const commits = (sql: string): boolean => /(^|;)\s*commit\b/i.test(sql.replace(NO_STATEMENT, ' '));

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
  for (;;) {
    try {
      return await send(pg, client, file);
    } catch (error) {
      const role = missingRole(error);
      if (role === undefined || commits(file.sql)) throw error;
      await client.query(`ROLLBACK; CREATE ROLE ${client.escapeIdentifier(role)} LOGIN`);
    }
  }
}

function describeFailure({ path, sql }: SqlFile, error: unknown): string {
  const { message, position } = error as Error & { readonly position?: string };
  const line = position === undefined ? '' : `:${[...sql].slice(0, Number(position)).join('').split('\n').length}`;
  const psqlAdvice = message.endsWith('at or near "\\"') ? '; commands of psql are not available here, so remove that line' : '';
  return `${path}${line}: ${message}${missingRole(error) === undefined ? psqlAdvice : '; create it in an earlier file'}`;
}

/** Runs each file as one query of a new session, and names the file and line of an error. */
export async function runSqlFiles(files: readonly SqlFile[], url: string, pg: Pg): Promise<void> {
  for (const file of files) {
    const client = new pg.Client({ connectionString: url, ssl: false });
    await client.connect();
    try {
      await sendCreatingRoles(pg, client, file);
      if (client.getTransactionStatus() === 'T') throw new Error('it ends within a transaction, which would be rolled back: add a COMMIT');
    } catch (error) {
      throw new Error(describeFailure(file, error), { cause: error });
    } finally {
      await client.end();
    }
  }
}
