/** The `setup` of a program, as its user gives it: the schema or the migrations that its databases start with. */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { LightconeError } from '../../core/index.ts';
import { type DatabaseName, sqlDatabases } from '../databases/databases.ts';
import { migrationsIn, readSqlFile, type SqlFile } from '../databases/migrations.ts';

export type Setup<Addresses> =
  | { readonly kind: 'sql'; readonly files: readonly SqlFile[] }
  | { readonly kind: 'module'; readonly url: URL }
  | { readonly kind: 'function'; readonly run: (databases: Addresses) => unknown };

/** Throws LC_USAGE or LC_FILE; `source` names what holds the definition, and a relative path begins at `base`. */
export function checkedSetup<Addresses>(given: unknown, databases: readonly DatabaseName[], source: string, base: URL): Setup<Addresses> {
  const invalid = (code: 'LC_USAGE' | 'LC_FILE', what: string): Error =>
    new LightconeError(code, `${source}: \`setup\` ${what}`, { source });
  if (databases.length === 0) throw invalid('LC_USAGE', 'prepares databases, but the program has no `databases`');
  if (typeof given === 'function') return { kind: 'function', run: given as () => unknown };
  if (typeof given !== 'string' && !(given instanceof URL && given.protocol === 'file:'))
    throw invalid('LC_USAGE', `must be a function, or the path of a module, a .sql file or a folder, not ${JSON.stringify(given)}`);
  const path = String(given).startsWith('file:') ? fileURLToPath(given) : resolve(fileURLToPath(new URL('.', base)), String(given));
  const found = statSync(path, { throwIfNoEntry: false });
  if (found === undefined) throw invalid('LC_FILE', `${String(given)} cannot be read: there is no such file`);
  if (!found.isDirectory() && !path.endsWith('.sql')) return { kind: 'module', url: pathToFileURL(path) };
  if (!databases.some((name) => sqlDatabases.includes(name)))
    throw invalid('LC_USAGE', `${String(given)} is SQL, but \`databases\` does not have ${sqlDatabases.join(' or ')}`);
  const paths = found.isDirectory() ? migrationsIn(path) : [path];
  if (paths.length === 0) throw invalid('LC_FILE', `${String(given)} has no .sql files: name a module that runs your migrations`);
  return { kind: 'sql', files: paths.map(readSqlFile) };
}
