/** Recognises the database clients of any language by the names in a list of dependencies, or in source code. */
import { type DatabaseKind, databaseKinds } from '../database-kinds.ts';

const CLIENTS: { readonly [kind in DatabaseKind]: RegExp } = {
  postgres: /psycopg|asyncpg|pg8000|postgres|postgis|pgsql|postgrex|lib\/pq|jackc\/pgx|go-pg\/|pgdriver|\bpg_connect|['"]pg['"]/i,
  redis: /redis(?![a-z]*(?:tribut|cover|play|patch))|valkey|sidekiq|resque|jedis|lettuce|redigo|asynq|django[-_]rq|laravel\/horizon/i,
  mysql: /mysql|mariadb|asyncmy|trilogy|myxql/i,
  mongodb: /mongo|\bmotor\b|beanie/i,
};

export const clientsIn = (text: string): readonly DatabaseKind[] => databaseKinds.filter((kind) => CLIENTS[kind].test(text));

/** A server that can hold the project's data. Redis alone is usually a cache or a queue. */
export const hasMainDatabase = (databases: readonly DatabaseKind[]): boolean => databases.some((kind) => kind !== 'redis');

/** The settings have chosen `main`, so the clients of other main databases do not count. */
export const withMainDatabase = (main: DatabaseKind, clients: readonly DatabaseKind[]): readonly DatabaseKind[] =>
  databaseKinds.filter((kind) => kind === main || (clients.includes(kind) && (kind === 'redis' || kind === 'mongodb')));
