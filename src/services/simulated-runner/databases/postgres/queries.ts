/** The session behind `sql`. No public declaration may reach this file, because it needs the types of `pg`. */
import { createRequire } from 'node:module';
import type { SqlSession } from '../../../database-changes/index.ts';
import { outside } from '../../runtime/process/life.ts';

export async function connectPostgres(url: string, onEnd: () => void): Promise<SqlSession> {
  const pg = outside(() => createRequire(import.meta.url)('pg') as typeof import('pg'));
  const client = new pg.Client({ connectionString: url, ssl: false });
  await client.on('error', onEnd).on('end', onEnd).connect();
  return async (text, values) => [await client.query(text, [...values])].flat().at(-1)?.rows ?? [];
}
