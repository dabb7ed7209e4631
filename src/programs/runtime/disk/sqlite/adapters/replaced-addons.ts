/** Addons with a copy of SQLite that are never loaded. An adapter onto the simulated `node:sqlite` takes their place. */
import type { Life } from '../../../process/life.ts';
import { createLibsqlAddon } from './libsql.ts';
import { createSqlite3Addon } from './sqlite3.ts';

type CreateAddon = (life: Life, path: string) => object;

const ADAPTERS: readonly (readonly [RegExp, CreateAddon])[] = [
  [/[\\/]@libsql[\\/][\w-]+[\\/]index\.node$/, createLibsqlAddon],
  [/[\\/]node_modules[\\/]sqlite3[\\/](?:build|lib)[\\/].*node_sqlite3\.node$/, createSqlite3Addon],
];

export const adapterFor = (path: string): CreateAddon | undefined => ADAPTERS.find(([pattern]) => pattern.test(path))?.[1];
