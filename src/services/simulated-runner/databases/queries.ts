/** `sql`, `redis` and `mongodb`: how the code of a test reads and writes the databases, over the simulated network. */

import { inspect } from 'node:util';
import { type AddedField, LightconeError, type OptionFields } from '../../../base/core/index.ts';
import { queryMongodb, queryRedis, type SqlSession } from '../../database-changes/index.ts';
import { isDocument, MONGODB_PORT, REDIS_PORT } from '../../wire/index.ts';
import { hostOf } from '../runtime/network/tcp-handle.ts';
import { checkFieldsInRun } from '../runtime/process/check-fields.ts';
import { current, type Life, stopRun } from '../runtime/process/life.ts';
import type { ProgramDatabases } from '../../definition/databases/addresses.ts';
import { type DatabaseName, databases, sqlDatabases } from './databases.ts';
import { databaseOfServices } from './logins/database-routes.ts';
import { DEFAULT_DATABASE } from './mongodb/server.ts';

type Word = string | number;

type Fields = { readonly [name: string]: unknown };

/** Runs a command on MongoDB: `mongodb({ find: 'orders', filter: { paid: true } })`. Returns the documents of its cursor, or else a list of its reply. */
type MongodbQuery = <Document = Fields>(command: Fields) => Promise<Document[]>;

/** Direct access to the databases of a program. With `replicas`, it goes where new connections to the primary go. */
export interface Queries extends AddedField<'mongodb', MongodbQuery> {
  /**
   * Runs a statement on PostgreSQL or MySQL and returns its rows: `sql('select * from orders where id = $1', [id])`, with `?` for MySQL.
   * `database` chooses one of those that `servers` names. `server` is by default the one that comes first in `databases`.
   */
  sql<Row = { readonly [column: string]: unknown }>(
    text: string,
    values?: readonly unknown[],
    options?: { readonly database?: string; readonly server?: 'postgres' | 'mysql' },
  ): Promise<Row[]>;
  /** Runs a command on Redis and returns its reply: `redis('LRANGE', 'jobs', 0, -1)`. An array is spread. */
  redis<Reply = unknown>(...command: readonly (Word | readonly Word[])[]): Promise<Reply>;
}

const SQL_FIELDS: OptionFields<Parameters<Queries['sql']>[2]> = { database: { otherNames: ['db'] }, server: 'refuse' };

/** For one simulated process, whose statements share one session for each database of SQL, and for each primary. */
export function createQueries({ databases: available, servers }: ProgramDatabases): Queries & { readonly mongodb: MongodbQuery } {
  const sessions = new Map<string, Promise<SqlSession>>();
  const misuse = (what: string): Error => stopRun(new LightconeError('LC_USAGE', what));
  const defaultDatabase = (name: DatabaseName): string | undefined =>
    databaseOfServices(current() as Life, name) ?? servers?.[name]?.databases?.[0];
  return {
    async sql<Row>(text: string, values: readonly unknown[] = [], options: Parameters<Queries['sql']>[2] = {}): Promise<Row[]> {
      checkFieldsInRun('sql', options, SQL_FIELDS);
      const name = options.server ?? available.find((each) => sqlDatabases.includes(each)) ?? 'postgres';
      const client = available.includes(name) ? databases[name].sql : undefined;
      if (client === undefined) throw misuse(`\`sql\` needs \`databases: ['${name}']\``);
      if (typeof text !== 'string') throw misuse("`sql` is a function and no template tag: write sql('select $1', [value])");
      const url = databases[name].url(name, databases[name].port, options.database ?? defaultDatabase(name));
      const key = `${hostOf(current() as Life).lookUp(name)} ${url}`;
      const session = sessions.get(key) ?? client.connect(url, () => sessions.delete(key));
      sessions.set(key, session);
      const query = await session.catch((error: unknown) => {
        sessions.delete(key);
        throw error instanceof LightconeError ? stopRun(error) : error;
      });
      return (await query(text, values)) as Row[];
    },
    async mongodb<Document>(command: Fields): Promise<Document[]> {
      if (!available.includes('mongodb')) throw misuse("`mongodb` needs `databases: ['mongodb']`");
      if (!isDocument(command)) throw misuse(`\`mongodb\` takes a command, such as { find: 'orders' }, not ${inspect(command)}`);
      const database = defaultDatabase('mongodb') ?? DEFAULT_DATABASE;
      return (await queryMongodb({ host: 'mongodb', port: MONGODB_PORT }, command, database)) as Document[];
    },
    async redis<Reply>(...command: readonly (Word | readonly Word[])[]): Promise<Reply> {
      if (!available.includes('redis')) throw misuse("`redis` needs `databases: ['redis']`");
      const words = command.flat();
      for (const word of words)
        if (!['string', 'number', 'bigint'].includes(typeof word))
          throw misuse(`\`redis\` takes strings and numbers, not ${inspect(word)}`);
      return (await queryRedis({ host: 'redis', port: REDIS_PORT }, words)) as Reply;
    },
  };
}
