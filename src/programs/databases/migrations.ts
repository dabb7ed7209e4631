/** Reads SQL files as migration tools and `pg_dump` write them. */
import { isUtf8 } from 'node:buffer';
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';

export interface SqlFile {
  readonly path: string;
  /** Each statement is on the line that it has in the file. */
  readonly sql: string;
  /** The rows of each `COPY ... FROM stdin`, in order. */
  readonly copies: readonly string[];
  /** `sql` with one character for each byte. Present if the file is not UTF-8, as a MySQL dump of binary columns. */
  readonly bytes?: string;
}

/** How golang-migrate, Diesel, Postgrator and Flyway name the files that undo a migration. */
const DOWN_FILE = /(^|\.)(down|undo(\..*)?)\.sql$|^U\d[\d._]*__/;
/** How db-migrate does. A migration may itself be called `scale-down`, so this counts only beside its `up` file. */
const DOWN_OF_PAIR = /([-_])down\.sql$/;
/** How dbmate, goose, sql-migrate and node-pg-migrate begin that part of a file. */
const DOWN_SECTION = /^-- *(migrate:down|\+(goose|migrate) down|down migration)/im;
/** Flyway runs its repeatable migrations after all others. */
const REPEATABLE_FILE = /^R__/;
/** What pg_dump writes for psql, and a setting that servers before 17 do not know. */
const DUMP_PREAMBLE = /^(\\(un)?restrict \w+|SET transaction_timeout = 0;)$/gm;
const COPY_WITH_ROWS = /^(COPY [^\n]* FROM stdin;\r?\n)([\s\S]*?)^\\\.$/gim;

export function readSqlFile(path: string): SqlFile {
  const content = readFileSync(path);
  const file = parseSqlFile(path, content.toString('utf8').replace(/^\uFEFF/, ''));
  return isUtf8(content) ? file : { ...file, bytes: parseSqlFile(path, content.toString('latin1').replace(/^\xEF\xBB\xBF/, '')).sql };
}

function parseSqlFile(path: string, text: string): SqlFile {
  const copies: string[] = [];
  const statements = text.replace(COPY_WITH_ROWS, (_, statement: string, rows: string) => {
    copies.push(rows);
    return statement + rows.replace(/[^\n]+/g, '');
  });
  const [up = ''] = statements.split(DOWN_SECTION, 1);
  return { path, sql: up.replace(DUMP_PREAMBLE, ''), copies };
}

/** The paths of the migrations below a folder, in the order in which they run. */
export function migrationsIn(folder: string): readonly string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.sql'));
  const undoes = (name: string): boolean =>
    DOWN_FILE.test(basename(name)) || (DOWN_OF_PAIR.test(name) && names.includes(name.replace(DOWN_OF_PAIR, '$1up.sql')));
  const rank = (name: string): number => Number(REPEATABLE_FILE.test(basename(name)));
  const { compare } = new Intl.Collator('en', { numeric: true });
  return names
    .filter((name) => !undoes(name))
    .sort((a, b) => rank(a) - rank(b) || compare(a, b))
    .map((name) => join(folder, name));
}
