/** Sends the SQL files of a setup to PostgreSQL. No public declaration may reach this file, because it needs the types of `pg`. */
import type { Client } from 'pg';
import type { SqlFile } from './setup.ts';

/** Runs each file as one query of a new session, and names the file and line of an error. */
export async function runSqlFiles(files: readonly SqlFile[], url: string, PgClient: typeof Client): Promise<void> {
  for (const { path, sql } of files) {
    const client = new PgClient({ connectionString: url, ssl: false });
    await client.connect();
    try {
      await client.query(sql);
    } catch (error) {
      const { message, position } = error as Error & { readonly position?: string };
      const line = position === undefined ? '' : `:${sql.slice(0, Number(position)).split('\n').length}`;
      throw new Error(`${path}${line}: ${message}`, { cause: error });
    } finally {
      await client.end();
    }
  }
}
