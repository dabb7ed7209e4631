/**
 * The identifiers that a changed row introduces, and the tokens by which it may refer to others. An identifier is a new value of a
 * unique key or of a numbered column, or a number that a counter has passed.
 */
import type { Change } from '../rows/change.ts';
import type { Table, Uniqueness } from '../tables.ts';
import type { Scope } from './scopes.ts';
import { isNumber, serialOf, tokensOf } from './tokens.ts';

export type RowChange = Pick<Change, 'kind' | 'row' | 'winnerRow' | 'collidesWith' | 'updates' | 'winnerUpdates'>;
export type TableShape = Pick<Table, 'columns' | 'key' | 'unique' | 'foreignKeys' | 'sequences'>;

/** The columns that an identifier comes from. The same value in these columns of another row is no reference. */
export interface Source {
  readonly table: TableIdentifiers;
  readonly columns: readonly number[];
}

export interface Identifier {
  readonly tokens: readonly string[];
  readonly source: Source;
  /** It has a number that the winner has given out too. */
  readonly isShared: boolean;
  /** No sequence or counter gave it out, so the WAL does not show when the client got it. */
  readonly isComputed?: boolean;
}

/** With more changed rows, a table is not searched for counters that give out blocks or whose rows have no key. */
const MOST_GLOBAL_COUNTERS = 100;
/** The most numbers that a counter is taken to give out in blocks. */
const MOST_BLOCK_NUMBERS = 10_000n;
/** Further rows with one number are referred to only together with their scope, which keeps the dependencies linear. */
const MOST_REPEATS = 100;
/** A longer document is not taken for a counter. */
const LONGEST_COUNTER = 1000;
/** The 42 of `42`, `INV-42` or `A0042`, but not of the name `ann42`. */
const SERIAL_PART = /(?:^|[^a-z\d]|(?<!\d)0)(\d{1,19})$/;

export const isForeignKey = ({ foreignKeys }: TableShape, name: string): boolean =>
  foreignKeys.some(({ columns }) => columns.some(({ own }) => own === name));

/** Returns the value at which the column stood at the fork if it behaves like a counter, or else null. */
function counterStart({ kind, updates, winnerUpdates }: RowChange, own: bigint, other: bigint | null, isGlobal: boolean): bigint | null {
  const steps = BigInt(updates);
  if (kind === 'inserted' && own === steps + 1n) return steps > 0n || other !== null ? 1n : null;
  if (other === null || steps === 0n) return null;
  if (winnerUpdates === null) return own > other && own - other <= steps ? other : null;
  const otherSteps = BigInt(winnerUpdates);
  if (own - steps <= other && other - otherSteps <= own) return own - steps;
  if (!isGlobal || steps === otherSteps || (own - other) % (steps - otherSteps) !== 0n) return null;
  const count = steps * ((own - other) / (steps - otherSteps));
  return count > 0n && count <= MOST_BLOCK_NUMBERS && count <= own ? own - count : null;
}

export class TableIdentifiers {
  readonly #table: TableShape;
  /** Only a numbered column has `scopes`. */
  readonly #keys: readonly (Source & { readonly scopes?: readonly number[] })[];
  readonly #repeats = new Map<string, number>();
  readonly #counters: readonly Source[];
  readonly #rowKey: readonly number[];
  readonly #hasGlobalCounters: boolean;
  readonly #foreign: ReadonlySet<number>;
  /** By column, the oid of the sequence that fills it. */
  readonly sequences: ReadonlyMap<number, number>;

  constructor(table: TableShape, numbered: readonly { readonly name: string; readonly scopes?: readonly Scope[] }[], changedRows: number) {
    const names = table.columns.map(({ name }) => name);
    const indexOf = (name: string | null): number => names.indexOf(name ?? '');
    // Outside a partial index, any number of rows may have one value. An index that only leaves out nulls or deleted rows still counts.
    const isIdentifying = ({ isExclusion, predicate }: Uniqueness): boolean =>
      !isExclusion && (predicate === 'true' || /^\(\S+ IS (NOT )?NULL\)$/.test(predicate));
    const unique = table.unique.filter(isIdentifying).map(({ parts }) => parts.map(({ column }) => indexOf(column)));
    this.#table = table;
    this.#foreign = new Set(names.filter((name) => isForeignKey(table, name)).map(indexOf));
    this.sequences = new Map(table.sequences.filter(({ isPlain }) => isPlain).map(({ column, oid }) => [indexOf(column), oid]));
    this.#keys = [
      ...unique.map((columns) => ({ table: this, columns })),
      ...numbered.map(({ name, scopes = [] }) => ({
        table: this,
        columns: [indexOf(name)],
        scopes: scopes.map((scope) => indexOf(scope.name)),
      })),
    ].filter(({ columns }) => !columns.includes(-1) && !columns.every((column) => this.#foreign.has(column)));
    this.#rowKey = (table.key ?? []).map(indexOf);
    this.#counters = [...names.keys()]
      .filter((column) => !this.#foreign.has(column) && !this.sequences.has(column) && !this.#rowKey.includes(column))
      .map((column) => ({ table: this, columns: [column] }));
    this.#hasGlobalCounters = changedRows <= MOST_GLOBAL_COUNTERS;
  }

  #tokens({ row }: RowChange, column: number): readonly string[] {
    return tokensOf(this.#table.columns[column]?.type ?? '', row?.[column] ?? null);
  }

  #isWritten({ kind, row, winnerRow }: RowChange, column: number): boolean {
    return kind === 'inserted' || row?.[column] !== winnerRow?.[column];
  }

  *introducedBy(change: RowChange): Generator<Identifier> {
    const { row } = change;
    if (row === null) return;
    const rival = change.collidesWith ?? change.winnerRow;
    for (const source of this.#keys) {
      const { columns, scopes } = source;
      if (scopes !== undefined && serialOf(row[columns[0] as number] ?? null) === null) continue;
      if (columns.some((column) => row[column] === null) || !columns.some((column) => this.#isWritten(change, column))) continue;
      const tokens = columns.flatMap((column) => this.#tokens(change, column));
      const collides = columns.every((column) => row[column] === rival?.[column]);
      const serialColumn = collides ? columns.findLast((i) => !this.#foreign.has(i) && SERIAL_PART.test(row[i] ?? '')) : undefined;
      const serial = serialColumn === undefined ? undefined : this.#tokens(change, serialColumn).findLast(isNumber);
      if (scopes?.[0] !== undefined && this.#countRepeat(tokens.join()) > MOST_REPEATS) tokens.push(...this.#tokens(change, scopes[0]));
      if (serial !== undefined) yield { tokens: [serial], source, isShared: true, isComputed: !this.sequences.has(serialColumn as number) };
      else if (tokens.length > 0) yield { tokens, source, isShared: false };
    }
    if (change.kind !== 'inserted' || this.sequences.size === 0) yield* this.#counted(change);
  }

  #countRepeat(value: string): number {
    const count = (this.#repeats.get(value) ?? 0) + 1;
    this.#repeats.set(value, count);
    return count;
  }

  /** The numbers of a value that may be counters: an integer, the end of `INV-0042`, or the integers of a JSON document. */
  #countersIn(row: RowChange['row'], column: number): readonly string[] {
    const [type, value] = [this.#table.columns[column]?.type ?? '', row?.[column] ?? ''];
    if (isNumber(value)) return [value];
    if (value.length > LONGEST_COUNTER) return [];
    const isLabel = /^(text|character)/.test(type) && SERIAL_PART.test(value);
    return isLabel || /^jsonb?$/.test(type)
      ? tokensOf(type, value)
          .slice(isLabel ? -1 : 0)
          .filter(isNumber)
      : [];
  }

  *#counted(change: RowChange): Generator<Identifier> {
    if ((change.updates === 0 && change.winnerRow === null) || (!this.#hasGlobalCounters && this.#rowKey.length === 0)) return;
    for (const source of this.#counters) {
      const column = source.columns[0] as number;
      const others = this.#countersIn(change.winnerRow, column).map(BigInt);
      for (const [i, last] of this.#countersIn(change.row, column).map(BigInt).entries()) {
        const start = this.#startOf(change, last, others[i] ?? null);
        if (start === null) continue;
        // The start counts too, because a counter may store the next number instead of the last.
        for (let number = start > 1n ? start : 1n; number <= last; number++) yield this.#counterIdentifier(change, source, String(number));
      }
    }
  }

  /** If too many rows have given out a shared number to follow each, it holds back the writes of any time. */
  #counterIdentifier(change: RowChange, source: Source, number: string): Identifier {
    const isShared = change.winnerUpdates !== null;
    const isFrequent = !this.#hasGlobalCounters && this.#countRepeat(`${source.columns[0]} ${isShared} ${number}`) > MOST_REPEATS;
    if (isShared) return { tokens: [number], source, isShared, isComputed: isFrequent };
    return { tokens: isFrequent ? [number, ...this.#scopeOf(change)] : [number], source, isShared };
  }

  /** Without a key, the winner's version of an updated row cannot be found. */
  #startOf(change: RowChange, own: bigint, other: bigint | null): bigint | null {
    if (this.#rowKey.length === 0) return own - BigInt(change.updates);
    return counterStart(change, own, other, this.#hasGlobalCounters);
  }

  /** Of a key such as `(7, 'invoice')`, a row that uses the counter has only the 7. */
  #scopeOf(change: RowChange): readonly string[] {
    const tokens = this.#rowKey.flatMap((column) => this.#tokens(change, column));
    const withDigits = tokens.filter((token) => /\d/.test(token));
    return withDigits.length > 0 ? withDigits : tokens;
  }

  /** Whether a value is better explained as the row's own number: an `id` that a sequence fills, or a counter that each update raised by one. */
  isLikelyOwnNumber({ kind, row, winnerRow, updates }: RowChange, column: number): boolean {
    const [own, other] = [row?.[column] ?? '', winnerRow?.[column] ?? ''];
    if (!isNumber(own)) return false;
    if (this.sequences.has(column)) return this.#table.columns[column]?.name === 'id';
    return kind === 'updated' && isNumber(other) && BigInt(own) - BigInt(other) === BigInt(updates);
  }

  /**
   * All tokens of the row, each with the columns in which it may be a new reference. A foreign key says by itself what it refers to,
   * and a key that a sequence fills is the row's own number.
   */
  tokensIn(change: RowChange): ReadonlyMap<string, readonly number[]> {
    const found = new Map<string, number[]>();
    for (let column = 0; column < (change.row?.length ?? 0); column++) {
      const isOwnNumber = this.sequences.has(column) && this.#rowKey.includes(column);
      const mayRefer = this.#isWritten(change, column) && !this.#foreign.has(column) && !isOwnNumber;
      for (const token of this.#tokens(change, column)) {
        const columns = found.get(token) ?? [];
        found.set(token, columns);
        if (mayRefer && columns.at(-1) !== column) columns.push(column);
      }
    }
    return found;
  }
}
