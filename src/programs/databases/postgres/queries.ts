/** The session behind `sql`. No public declaration may reach this file, because it needs the types of `pg`. */
import { createRequire } from 'node:module';
import type { Client } from 'pg';
import { outside } from '../../process/life.ts';
import { postgres } from './database.ts';

export async function connectPostgres(onEnd: () => void): Promise<Client> {
  const pg = outside(() => createRequire(import.meta.url)('pg') as typeof import('pg'));
  const client = new pg.Client({ connectionString: postgres.url('postgres', postgres.port), ssl: false });
  await client.on('error', onEnd).on('end', onEnd).connect();
  return client;
}
