/** Recognises the kinds of database by their names and ports. */

export type DatabaseKind = 'postgres' | 'redis' | 'mysql' | 'mongodb';

interface Signs {
  readonly port: number;
  /** In the name of a variable or an image, a URL's scheme, or the name of a dialect. */
  readonly name: RegExp;
}

const KINDS: { readonly [kind in DatabaseKind]: Signs } = {
  postgres: { port: 5432, name: /postgres|postgis|pgvector|timescale|^pg($|_|host|port|user|password|database)/i },
  redis: { port: 6379, name: /redis|valkey/i },
  mysql: { port: 3306, name: /mysql|mariadb/i },
  mongodb: { port: 27_017, name: /mongo/i },
};

export const databaseKinds = Object.keys(KINDS) as readonly DatabaseKind[];
export const usualPortOf = (kind: DatabaseKind): number => KINDS[kind].port;
export const kindAtPort = (port: number): DatabaseKind | undefined => databaseKinds.find((kind) => KINDS[kind].port === port);
export const kindNamedIn = (text: string): DatabaseKind | undefined => databaseKinds.find((kind) => KINDS[kind].name.test(text));
