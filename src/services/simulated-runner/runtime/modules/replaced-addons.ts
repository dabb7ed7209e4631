/** Addons that are never loaded, because they have a copy of SQLite or read the real clock. An adapter onto the simulation takes their place. */

import { createLibsqlAddon } from '../disk/sqlite/adapters/libsql.ts';
import { createSqlite3Addon } from '../disk/sqlite/adapters/sqlite3.ts';
import type { Life } from '../process/life.ts';

type CreateAddon = (life: Life, path: string) => object;

/** Stands in for the addon of the package `microtime`, which reads the real clock. */
function createMicrotimeAddon(life: Life): object {
  const now = (): number => Math.round(life.dateMs * 1000);
  return { now, nowDouble: () => now() / 1e6, nowStruct: () => [Math.floor(now() / 1e6), now() % 1e6] };
}

const ADAPTERS: readonly (readonly [RegExp, CreateAddon])[] = [
  [/[\\/]@libsql[\\/][\w-]+[\\/]index\.node$/, createLibsqlAddon],
  [/[\\/]node_modules[\\/]sqlite3[\\/](?:build|lib)[\\/].*node_sqlite3\.node$/, createSqlite3Addon],
  [/[\\/]node_modules[\\/]microtime[\\/].*\.node$/, createMicrotimeAddon],
];

export const adapterFor = (path: string): CreateAddon | undefined => ADAPTERS.find(([pattern]) => pattern.test(path))?.[1];
