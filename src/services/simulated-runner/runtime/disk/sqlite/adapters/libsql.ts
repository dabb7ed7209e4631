/**
 * Replaces the native part of `libsql` 0.3.18 to 0.5, which `@libsql/client` uses for local databases. The package's JavaScript runs
 * unchanged, and calls these functions with a handle as `this`. They follow its `src/database.rs` and `src/statement.rs`.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import { type Life, outside, refuse } from '../../../process/life.ts';
import { refuseOnUse } from '../../../process/replace.ts';
import { failure, firstKeyword, isFailure, openDatabase, Prepared, RESULT_CODES, type Row, toJavaScript, type Value } from './prepared.ts';

interface DatabaseHandle {
  readonly database: DatabaseSync;
  safeIntegers: boolean;
}

interface StatementHandle {
  readonly database: DatabaseSync;
  /** Null for a text without a statement. */
  readonly prepared: Prepared | null;
  /** Since 0.5, a result says how long its statement took. */
  readonly timing: { readonly duration: 0 } | null;
  safeIntegers: boolean;
  isRaw: boolean;
}

interface RowsHandle {
  readonly statement: StatementHandle;
  readonly values: Row;
  /** The rows that are left; null before the statement has run. */
  rest: Row[] | null;
}

const USE_LOCAL = 'use a `file:` URL without `syncUrl`';
const USE_SYNCHRONOUS = 'import `libsql` or `@libsql/client`';

/** The functions, what they are, and the way out. */
const REFUSED: readonly (readonly [readonly string[], string, string])[] = [
  [['databaseOpenWithSync', 'databaseOpenWithRpcSync'], 'an embedded replica of libSQL', USE_LOCAL],
  [['databaseSyncSync', 'databaseSyncAsync', 'databaseSyncUntilSync', 'databaseSyncUntilAsync'], 'sync() of libSQL', USE_LOCAL],
  [['databaseExecAsync', 'databasePrepareAsync', 'statementRowsAsync'], 'libsql/promise', USE_SYNCHRONOUS],
  [['databaseInterrupt', 'statementInterrupt'], 'interrupt() of libSQL', 'leave it out'],
  [['databaseAuthorizer'], 'an authorizer of libSQL', 'leave it out'],
  [['databaseLoadExtension'], 'an extension of SQLite', 'leave it out'],
];

/** SQL that libSQL adds to SQLite. */
const OWN_SQL = /\balter\s+column\s+\S+\s+to\b|\brandom\s+rowid\b|\b(?:libsql_\w+|vector(?:\d+|1bit|b16|_\w+)?)(?=\s*\()/i;

/** The suffixes of extended result codes, from 1. */
const EXTENDED: Readonly<Record<string, readonly string[]>> = {
  ABORT: ['', 'ROLLBACK'],
  BUSY: ['RECOVERY', 'SNAPSHOT'],
  CONSTRAINT: ['CHECK', 'COMMITHOOK', 'FOREIGNKEY', 'FUNCTION', 'NOTNULL', 'PRIMARYKEY', 'TRIGGER', 'UNIQUE', 'VTAB', 'ROWID'],
  READONLY: ['RECOVERY', 'CANTLOCK', 'ROLLBACK', 'DBMOVED'],
};

function codeName(code: number): string {
  const primary = RESULT_CODES[code & 255] ?? '';
  if (code <= 255) return `SQLITE_${primary}`;
  const suffix = EXTENDED[primary]?.[(code >> 8) - 1];
  return suffix ? `SQLITE_${primary}_${suffix}` : `UNKNOWN_ERROR_${code}`;
}

function withLibsqlErrors<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!isFailure(error)) throw error;
    throw Object.assign(new Error(error.message), { rawCode: error.errcode, code: codeName(error.errcode), libsqlError: true });
  }
}

function toValue(given: unknown): Value {
  if (given === null || given === undefined) return null;
  if (typeof given === 'number' || typeof given === 'string' || typeof given === 'bigint' || given instanceof Uint8Array) return given;
  if (given instanceof Float32Array) return new Uint8Array(given.buffer);
  throw new Error('SQLite3 can only bind numbers, strings, bigints, buffers, and null');
}

function valuesOf({ prepared }: StatementHandle, given: object): Row {
  if (Array.isArray(given)) return given.map(toValue);
  return (prepared?.parameters ?? []).map((name) => toValue(Reflect.get(given, name.slice(1))));
}

function preparedOf({ prepared }: StatementHandle): Prepared {
  if (prepared === null) throw failure('OK', 'not an error');
  return prepared;
}

const totalChanges = (database: DatabaseSync): unknown => outside(() => database.prepare('SELECT total_changes() AS n').get()?.n);

const isReader = ({ prepared }: StatementHandle): boolean => prepared !== null && prepared.columns().length > 0;

const statementFunctions = {
  statementRaw(this: StatementHandle, isRaw: boolean): void {
    if (!isReader(this)) throw new Error('The raw() method is only for statements that return data');
    this.isRaw = isRaw;
  },
  statementIsReader(this: StatementHandle): boolean {
    return isReader(this);
  },
  statementSafeIntegers(this: StatementHandle, isOn: boolean): void {
    this.safeIntegers = isOn;
  },
  statementColumns(this: StatementHandle): object[] {
    return (this.prepared?.columns() ?? []).map(({ name, column, table, database, type }) => ({ name, column, table, database, type }));
  },
  statementRun(this: StatementHandle, given: object): object {
    const before = totalChanges(this.database);
    const { changes, lastInsertRowid } = withLibsqlErrors(() => preparedOf(this).run(valuesOf(this, given)));
    return { changes: totalChanges(this.database) === before ? 0 : changes, ...this.timing, lastInsertRowid };
  },
  statementGet(this: StatementHandle, given: object): unknown {
    const row = withLibsqlErrors(() => preparedOf(this).get(valuesOf(this, given)))?.map((value) => toJavaScript(value, this.safeIntegers));
    if (row === undefined || this.isRaw) return row;
    const named = preparedOf(this).named(row);
    return this.timing === null ? named : { ...named, _metadata: { ...this.timing } };
  },
  statementRowsSync(this: StatementHandle, given: object): RowsHandle {
    return { statement: { ...this }, values: valuesOf(this, given), rest: null };
  },
  /** Fills the array with the next rows. */
  rowsNext(this: RowsHandle, batch: unknown[]): void {
    const { statement } = this;
    this.rest ??= withLibsqlErrors(() => preparedOf(statement).all(this.values));
    for (const [at, row] of this.rest.splice(0, batch.length).entries()) {
      const values = row.map((value) => toJavaScript(value, statement.safeIntegers));
      batch[at] = statement.isRaw ? values : preparedOf(statement).named(values.map((one) => (Buffer.isBuffer(one) ? one.buffer : one)));
    }
  },
};

function openLocal(life: Life, path: string, encryptionKey: string | undefined): DatabaseSync {
  if (/^(libsql|https?):\/\//.test(path)) throw refuse(life.name, 'a remote database of libSQL', USE_LOCAL);
  if (encryptionKey) throw refuse(life.name, 'an encrypted database of libSQL', 'leave out `encryptionKey`');
  try {
    return openDatabase(path);
  } catch (error) {
    if (!isFailure(error)) throw error;
    const message = `ConnectionFailed("Unable to open connection to local database ${path}: ${error.errcode}")`;
    throw Object.assign(new Error(message), { code: '' });
  }
}

export function createLibsqlAddon(life: Life, addonPath: string): object {
  const { version } = JSON.parse(outside(() => readFileSync(join(dirname(addonPath), 'package.json'), 'utf8'))) as { version: string };
  if (!/^0\.(3\.(1[89]|2\d)|[45]\.\d+)\b/.test(version)) return refuseOnUse(life, `libsql ${version}`, 'use a version from 0.3.18 to 0.5');
  const timing = version.startsWith('0.5.') ? ({ duration: 0 } as const) : null;
  function compile<T>({ database }: DatabaseHandle, sql: string, work: () => T): T {
    if (!database.isOpen) throw new TypeError('The database connection is not open');
    try {
      return withLibsqlErrors(work);
    } catch (error) {
      const isUnknown =
        error instanceof Error && /syntax error|no such function|unknown table option|no such table: vector_/.test(error.message);
      const own = isUnknown ? OWN_SQL.exec(sql)?.[0] : undefined;
      throw own === undefined ? error : refuse(life.name, `SQL that only libSQL has (${own})`, 'use the SQL of SQLite');
    }
  }
  const refusals = REFUSED.flatMap(([names, what, instead]) =>
    names.map((name) => [
      name,
      () => {
        throw refuse(life.name, what, instead);
      },
    ]),
  );
  return {
    ...Object.fromEntries(refusals),
    ...statementFunctions,
    databaseOpen: (path: string, _token: string, _cipher: string, encryptionKey?: string): DatabaseHandle => ({
      database: openLocal(life, path, encryptionKey),
      safeIntegers: false,
    }),
    databaseInTransaction: ({ database }: DatabaseHandle): boolean => database.isOpen && database.isTransaction,
    // Only a replica has one.
    databaseMaxWriteReplicationIndex: (): undefined => undefined,
    databaseClose(this: DatabaseHandle): void {
      if (this.database.isOpen) this.database.close();
    },
    databaseDefaultSafeIntegers(this: DatabaseHandle, isOn: boolean): void {
      this.safeIntegers = isOn;
    },
    databaseExecSync(this: DatabaseHandle, sql: string): void {
      compile(this, sql, () => this.database.exec(sql));
    },
    databasePrepareSync(this: DatabaseHandle, sql: string): StatementHandle {
      const prepared = compile(this, sql, () => (firstKeyword(sql) === '' ? null : new Prepared(this.database, sql)));
      return { database: this.database, prepared, timing, safeIntegers: this.safeIntegers, isRaw: false };
    },
  };
}
