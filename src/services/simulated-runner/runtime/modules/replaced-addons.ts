/** Addons that are never loaded, because they have a copy of SQLite or read the real clock. An adapter onto the simulation takes their place. */

import { createLibsqlAddon } from '../disk/sqlite/adapters/libsql.ts';
import { createSqlite3Addon } from '../disk/sqlite/adapters/sqlite3.ts';
import type { Life } from '../process/life.ts';
import { createMicrotimeAddon } from '../time/microtime.ts';

type CreateAddon = (life: Life, path: string) => object;

const ADAPTERS: readonly (readonly [RegExp, CreateAddon])[] = [
  [/[\\/]@libsql[\\/][\w-]+[\\/]index\.node$/, createLibsqlAddon],
  [/[\\/]node_modules[\\/]sqlite3[\\/](?:build|lib)[\\/].*node_sqlite3\.node$/, createSqlite3Addon],
  [/[\\/]node_modules[\\/]microtime[\\/].*\.node$/, createMicrotimeAddon],
];

export const adapterFor = (path: string): CreateAddon | undefined => ADAPTERS.find(([pattern]) => pattern.test(path))?.[1];
