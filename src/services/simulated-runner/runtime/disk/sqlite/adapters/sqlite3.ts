/** Replaces the native part of `sqlite3` 5 and 6. The package's JavaScript runs unchanged, and adds its methods to these classes. */
import { type Life, refuse } from '../../../process/life.ts';
import { RESULT_CODES } from './prepared.ts';
import { Database, OPEN_FLAGS } from './sqlite3-database.ts';
import { Statement } from './sqlite3-statement.ts';

const LIMITS = (
  'LENGTH SQL_LENGTH COLUMN EXPR_DEPTH COMPOUND_SELECT VDBE_OP FUNCTION_ARG ATTACHED LIKE_PATTERN_LENGTH VARIABLE_NUMBER TRIGGER_DEPTH ' +
  'WORKER_THREADS'
).split(' ');

/** Each process gets classes of its own, because the package changes their prototypes. */
export function createSqlite3Addon(life: Life): object {
  const version = process.versions.sqlite ?? '';
  return {
    Database: class extends Database {
      constructor(filename: unknown, ...rest: unknown[]) {
        super(life, filename, rest);
      }
    },
    Statement: class extends Statement {},
    Backup: class {
      constructor() {
        throw refuse(life.name, 'a backup by SQLite', 'close the database and copy its file');
      }
    },
    ...OPEN_FLAGS,
    VERSION: version,
    VERSION_NUMBER: version.split('.').reduce((number, part) => number * 1000 + Number(part), 0),
    ...Object.fromEntries(RESULT_CODES.map((name, code) => [name, code])),
    ...Object.fromEntries(LIMITS.map((name, id) => [`LIMIT_${name}`, id])),
  };
}
