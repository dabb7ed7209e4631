/** libpq's password file (manual, "The Password File"): lines of `host:port:database:user:password`, in which `*` matches anything. */
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { LightconeError } from '../../../base/core/index.ts';

type Environment = { readonly [name: string]: string | undefined };

const FIELD = String.raw`((?:\\.|[^:\\])*)`;
const LINE = new RegExp(`^${Array.from({ length: 5 }, () => FIELD).join(':')}`);
const unescaped = (field: string): string => field.replace(/\\(.)/g, '$1');

/** The password of the first line that matches `[host, port, database, user]`. */
export function passwordIn(text: string, wanted: readonly string[]): string | undefined {
  for (const line of text.split(/\r?\n/)) {
    const fields = line.startsWith('#') ? undefined : LINE.exec(line)?.slice(1);
    if (fields !== undefined && wanted.every((value, i) => fields[i] === '*' || unescaped(fields[i] ?? '') === value))
      return unescaped(fields[4] ?? '');
  }
  return undefined;
}

/**
 * The text of the file that `passfile` or PGPASSFILE names, or else of `~/.pgpass`. Like libpq, it does not use a file that others
 * may access. Throws LC_FILE if a named file cannot be used.
 */
export function passwordFileText(passfile: string | undefined, { PGPASSFILE, HOME, APPDATA }: Environment): string {
  const isWindows = process.platform === 'win32';
  const named = passfile || PGPASSFILE || undefined;
  const home = isWindows ? APPDATA : HOME;
  const path = named ?? (home === undefined ? undefined : join(home, isWindows ? 'postgresql/pgpass.conf' : '.pgpass'));
  if (path === undefined) return '';
  let reason = 'others may access it (run chmod 600 on it)';
  try {
    if (isWindows || (statSync(path).mode & 0o077) === 0) return readFileSync(path, 'utf8');
  } catch (error) {
    reason = (error as NodeJS.ErrnoException).code ?? 'unknown';
  }
  if (named === undefined) return '';
  throw new LightconeError('LC_FILE', `the password file ${path} cannot be used: ${reason}`, { path });
}
