/** What the adapters need of SQLite's C interface, on top of the simulated `node:sqlite`: parameters by index, and result codes. */
import type { DatabaseSync, DatabaseSyncOptions, StatementSync } from 'node:sqlite';

export type Value = null | number | bigint | string | Uint8Array;
/** As SQLite has it: an integer is a bigint. */
export type Row = readonly Value[];

/** The names of SQLite's primary result codes, by number. */
export const RESULT_CODES = (
  'OK ERROR INTERNAL PERM ABORT BUSY LOCKED NOMEM READONLY INTERRUPT IOERR CORRUPT NOTFOUND FULL CANTOPEN PROTOCOL EMPTY SCHEMA TOOBIG ' +
  'CONSTRAINT MISMATCH MISUSE NOLFS AUTH FORMAT RANGE NOTADB'
).split(' ');

/** An error of SQLite, as `node:sqlite` throws it. `errcode` is the extended result code. */
export type SqliteFailure = Error & { readonly errcode: number };

export const isFailure = (error: unknown): error is SqliteFailure => error instanceof Error && 'errcode' in error;

export const failure = (code: string, message: string): SqliteFailure =>
  Object.assign(new Error(message), { errcode: RESULT_CODES.indexOf(code) });

/** Only `node:sqlite` turns on the defensive mode of SQLite by default. */
export function openDatabase(path: string, options: DatabaseSyncOptions = {}): DatabaseSync {
  const withDefaults = { ...options, defensive: false };
  return new (process.getBuiltinModule('node:sqlite').DatabaseSync)(path, withDefaults);
}

const COMMENTS = /--.*|\/\*[\s\S]*?(?:\*\/|$)/g;
/** Comments, quoted text and words are matched so that nothing within them counts as a parameter. */
const TOKENS = /--.*|\/\*[\s\S]*?(?:\*\/|$)|'[^']*'|"[^"]*"|`[^`]*`|\[[^\]]*\]|(\?\d*|[:@$][\w$\u0080-\uffff]+)|[\w$\u0080-\uffff]+/g;

/** The first keyword in upper case, or '' if the text has no statement. */
export const firstKeyword = (sql: string): string => /[^\s;]\w*/.exec(sql.replace(COMMENTS, ' '))?.[0].toUpperCase() ?? '';

/** By index, from 0 (sqlite.org/lang_expr.html#varparam). A plain `?` is '?', and an index that nothing uses is ''. */
function parameterNames(sql: string): string[] {
  const names: string[] = [];
  for (const [, name] of sql.matchAll(TOKENS)) {
    if (name === undefined) continue;
    if (/^\?\d/.test(name)) names[Number(name.slice(1)) - 1] ||= name;
    else if (name === '?' || !names.includes(name)) names.push(name);
  }
  return Array.from(names, (name) => name ?? '');
}

/** The first statement of a text. Its methods take the values of the parameters by index; a missing value is null. */
export class Prepared {
  readonly #statement: StatementSync;
  readonly parameters: readonly string[];

  constructor(database: DatabaseSync, sql: string) {
    this.#statement = database.prepare(sql);
    this.#statement.setReadBigInts(true);
    this.#statement.setReturnArrays(true);
    this.#statement.setAllowBareNamedParameters(false);
    this.parameters = parameterNames(this.sql);
  }

  get sql(): string {
    return this.#statement.sourceSQL;
  }

  columns(): ReturnType<StatementSync['columns']> {
    return this.#statement.columns();
  }

  /** `node:sqlite` binds a named parameter only by its name. */
  #arguments(values: Row): [Record<string, Value>, ...Value[]] {
    const named: Record<string, Value> = {};
    const positional: Value[] = [];
    const hasPlain = this.parameters.includes('?');
    for (const [at, name] of this.parameters.entries()) {
      if (hasPlain && !/^[:@$]/.test(name)) positional.push(values[at] ?? null);
      else if (name !== '') named[name] = values[at] ?? null;
    }
    return [named, ...positional];
  }

  run(values: Row): { readonly changes: number; readonly lastInsertRowid: number } {
    const { changes, lastInsertRowid } = this.#statement.run(...this.#arguments(values));
    return { changes: Number(changes), lastInsertRowid: Number(lastInsertRowid) };
  }

  get(values: Row): Row | undefined {
    return this.#statement.get(...this.#arguments(values)) as unknown as Row | undefined;
  }

  all(values: Row): Row[] {
    return this.#statement.all(...this.#arguments(values)) as unknown as Row[];
  }

  iterate(values: Row): Iterator<Row> {
    return this.#statement.iterate(...this.#arguments(values)) as unknown as Iterator<Row>;
  }

  /** A row as an object, by the names of the columns. */
  named(row: readonly unknown[]): Record<string, unknown> {
    return Object.fromEntries(this.columns().map(({ name }, at) => [name, row[at]]));
  }
}

/** A blob becomes a Buffer with an ArrayBuffer of its own. */
export function toJavaScript(value: Value, keepsBigInts = false): unknown {
  if (value instanceof Uint8Array) return Buffer.from(Uint8Array.from(value).buffer);
  return typeof value === 'bigint' && !keepsBigInts ? Number(value) : value;
}
