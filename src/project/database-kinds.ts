/** Recognises the simulated databases by their names, ports and client packages. */

export type DatabaseKind = 'postgres' | 'redis' | 'mysql' | 'mongodb';

interface Signs {
  readonly port: number;
  /** In the name of a variable or an image, a URL's scheme, or the name of a dialect. */
  readonly name: RegExp;
  readonly client: RegExp;
}

const KINDS: { readonly [kind in DatabaseKind]: Signs } = {
  postgres: {
    port: 5432,
    name: /postgres|postgis|pgvector|timescale|^pg($|_|host|port|user|password|database)/i,
    client: /(^|[/-])(pg|postgres|postgresql)($|-)|^(slonik|graphile-worker)$/,
  },
  redis: { port: 6379, name: /redis|valkey/i, client: /(^|[/-])(io)?(redis|valkey)($|[/-])|^(bullmq|bull|bee-queue|redlock)$/ },
  mysql: { port: 3306, name: /mysql|mariadb/i, client: /(^|[/-])(mysql2?|mariadb)($|-)/ },
  mongodb: { port: 27_017, name: /mongo/i, client: /(^|[/-])(mongo|mongodb|mongoose)$|^agenda$/ },
};
/** Packages that are about a client without needing its database. */
const ABOUT_A_CLIENT = /^@(types|opentelemetry|testcontainers)\/|mock|-mem\b|-memory|^eslint/;

export const databaseKinds = Object.keys(KINDS) as readonly DatabaseKind[];
export const usualPortOf = (kind: DatabaseKind): number => KINDS[kind].port;
export const kindAtPort = (port: number): DatabaseKind | undefined => databaseKinds.find((kind) => KINDS[kind].port === port);
export const kindNamedIn = (text: string): DatabaseKind | undefined => databaseKinds.find((kind) => KINDS[kind].name.test(text));
export const isClientOf = (kind: DatabaseKind, dependency: string): boolean =>
  KINDS[kind].client.test(dependency) && !ABOUT_A_CLIENT.test(dependency);
export const isSql = (kind: DatabaseKind): boolean => kind === 'postgres' || kind === 'mysql';
