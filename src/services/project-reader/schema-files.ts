/** Ranks the SQL files anywhere in a project by their contents: the file that creates the most tables is probably its schema. */
import { readFileSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { attempt } from '../../base/node/attempt.ts';
import { type DatabaseName, kindNamedIn } from './database-kinds.ts';
import { pathFrom, sourceFilesIn } from './files.ts';

export interface SqlStep {
  readonly path: string;
  /** Absent: it may suit either server. */
  readonly dialect?: DatabaseName | undefined;
  /** The files that run after it, such as those with its first rows. */
  readonly followers?: readonly SqlStep[];
}

const NOT_OWN = /^(vendor|venv|site-packages|target|docs?|examples|fixtures|testdata|plugins|extensions[\w-]*)$/;
const NOT_WANTED = /(^|[^a-z])(sqlite3?|mssql|sqlsrv|oracle|tests?|bench\w*|drop|clean|down|uninstall)([^a-z]|$)/i;
const CHANGES_SCHEMA = /upgrad|updat|patch|archive|migrat/i;
/** The commands of psql that run another file. */
const INCLUDE = /^[ \t]*\\(?:ir?|include(?:_relative)?)[ \t]+'?([^\s';]+)/gm;
const MOST_BYTES = 64 << 20;
const MOST_SCHEMAS = 3;

/** Returns the text of the file, followed by the text of each file that it includes. `seen` keeps a file from being read twice. */
function readWithIncludes(path: string, seen = new Set<string>()): string {
  if (seen.has(path)) return '';
  seen.add(path);
  const unpack = (bytes: Buffer): Buffer => (path.endsWith('.gz') ? gunzipSync(bytes, { maxOutputLength: MOST_BYTES }) : bytes);
  const text = attempt(() => (statSync(path).size > MOST_BYTES ? '' : unpack(readFileSync(path)).toString('latin1'))) ?? '';
  const included = [...text.matchAll(INCLUDE)].flatMap(([, name = '']) => [posix.join(posix.dirname(path), name), posix.normalize(name)]);
  return [text, ...included.map((each) => readWithIncludes(each, seen))].join('\n');
}

function readSqlFile(path: string) {
  const parts = new Set<string>();
  const text = readWithIncludes(path, parts);
  parts.delete(path);
  const ofSyntax = /AUTO_INCREMENT|\bENGINE ?=/i.test(text)
    ? 'mysql'
    : /\b(bigserial|bytea|jsonb|timestamptz)\b/i.test(text)
      ? 'postgres'
      : undefined;
  const dialect = kindNamedIn(path.replace('pgsql', 'postgres')) ?? ofSyntax;
  return { path, parts, dialect, size: text.length, tables: text.match(/\bCREATE TABLE/gi)?.length ?? 0, hasRows: /^INSERT /im.test(text) };
}

/** Alternatives, the most likely first. */
export function findSchemaFiles(root: string): readonly SqlStep[] {
  const all = sourceFilesIn(root, /\.sql(\.gz)?$/i, NOT_OWN)
    .map((path) => pathFrom('.', path))
    .filter((path) => !NOT_WANTED.test(path));
  const read = all.filter((path) => !CHANGES_SCHEMA.test(path)).map(readSqlFile);
  const parts = new Set(read.flatMap((file) => [...file.parts]));
  const files = read.filter(({ path }) => !parts.has(path));
  const schemas = files.filter(({ tables }) => tables > 0).toSorted((a, b) => b.tables - a.tables);
  const whole = schemas.filter(({ tables }) => 2 * tables >= (schemas[0]?.tables ?? 0)).slice(0, MOST_SCHEMAS);
  return whole.flatMap(({ path, dialect }) => {
    const folder = posix.dirname(path);
    // Large tables refer to small ones.
    const rows = files
      .filter((file) => file.tables === 0 && file.hasRows && posix.dirname(file.path) === folder)
      .toSorted((a, b) => a.size - b.size)
      .map((file) => file.path);
    // Within a version, tables come before rows.
    const keyOf = (file: string): string => file.replace(/schema|structure/g, '_');
    const upgrades = all
      .filter((file) => /^(upgrade|update|migration)s?\//.test(posix.relative(folder, file)))
      .toSorted((a, b) => keyOf(a).localeCompare(keyOf(b), 'en', { numeric: true }));
    const sequences = upgrades.length === 0 ? [rows] : [rows, [...upgrades, ...rows]];
    return sequences.map((paths) => ({ path, dialect, followers: paths.map((each) => ({ path: each })) }));
  });
}
