/** The SQL that a setup sends by itself, with the client of each database. */
import { pathToFileURL } from 'node:url';
import { addressIn, databaseAddressesOf, type ProgramDatabases } from '../../../definition/databases/addresses.ts';
import type { SqlClient } from '../../databases/database.ts';
import { type DatabaseName, databases } from '../../databases/databases.ts';
import { libraryPath } from '../../databases/libraries.ts';
import type { SqlFile } from '../../../definition/sql-files/migrations.ts';
import { creationsOf } from '../../databases/server-options.ts';
import { load } from '../../runtime/modules/load.ts';

export interface SqlWork {
  readonly client: SqlClient;
  /** The address of the client's package. */
  readonly library: string;
  readonly url: string;
  readonly files: readonly SqlFile[];
}

/** For the first database of that server. Empty if there is nothing to send. Throws LC_ENVIRONMENT. */
export function sqlWorkOf(name: DatabaseName, program: ProgramDatabases, files: readonly SqlFile[]): readonly SqlWork[] {
  const client = databases[name].sql;
  if (client === undefined || files.length === 0) return [];
  const { url } = addressIn(databaseAddressesOf(program), name);
  return [{ client, library: pathToFileURL(libraryPath(client.library)).href, url, files }];
}

/** Creates the databases and users that `servers` names. Throws LC_ENVIRONMENT. */
export const creationWorkOf = (program: ProgramDatabases): readonly SqlWork[] =>
  program.databases.flatMap((name) => sqlWorkOf(name, { databases: [name] }, creationsOf(name, program.servers)));

/** Within a simulated process. */
export async function runSqlWork({ client, library, url, files }: SqlWork): Promise<void> {
  await client.run(files, url, ((await load(library)) as { readonly default: unknown }).default);
}
