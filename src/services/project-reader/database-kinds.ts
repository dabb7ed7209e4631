/** Recognises the databases by their client packages. */
import type { DatabaseKind } from '../server-addresses/index.ts';

export { type DatabaseKind, databaseKinds, kindAtPort, kindNamedIn, usualPortOf } from '../server-addresses/index.ts';

const CLIENTS: { readonly [kind in DatabaseKind]: RegExp } = {
  postgres: /(^|[/-])(pg|postgres|postgresql)($|-)|^(slonik|graphile-worker)$/,
  redis: /(^|[/-])(io)?(redis|valkey)($|[/-])|^(bullmq|bull|bee-queue|redlock)$/,
  mysql: /(^|[/-])(mysql2?|mariadb)($|-)/,
  mongodb: /(^|[/-])(mongo|mongodb|mongoose)$|^agenda$/,
};
/** Packages that are about a client without needing its database. */
const ABOUT_A_CLIENT = /^@(types|opentelemetry|testcontainers)\/|mock|-mem\b|-memory|^eslint/;

export const isClientOf = (kind: DatabaseKind, dependency: string): boolean =>
  CLIENTS[kind].test(dependency) && !ABOUT_A_CLIENT.test(dependency);
export const isSql = (kind: DatabaseKind): boolean => kind === 'postgres' || kind === 'mysql';
