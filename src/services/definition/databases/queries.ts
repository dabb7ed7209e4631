/** `sql`, `redis` and `mongodb`: how the code of a definition reads and writes the databases. */
import type { AddedField } from '../../../base/core/index.ts';

export type Word = string | number;

export type Fields = { readonly [name: string]: unknown };

/** Runs a command on MongoDB: `mongodb({ find: 'orders', filter: { paid: true } })`. Returns the documents of its cursor, or else a list of its reply. */
export type MongodbQuery = <Document = Fields>(command: Fields) => Promise<Document[]>;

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
