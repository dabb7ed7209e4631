/** Writes groups of transactions to the three files of their database, and counts them for the review. */
import { setImmediate as yieldToEvents } from 'node:timers/promises';
import type { FileWriter } from '../../saved-files.ts';
import type { ShownWrite } from '../../step.ts';
import { SHOWN_WRITES, type Tally } from '../../tally.ts';
import { GroupSql, type NamedRow, type SavedGroup, type SavedRow } from '../reapply/saved-groups.ts';
import { commentSql } from '../reapply/sql-file.ts';
import type { Row } from '../session.ts';
import { type Column, labelOf, type Table } from '../tables.ts';
import type { Transactions } from '../wal/transactions.ts';
import type { Comparison } from './change.ts';
import type { Group } from './groups.ts';
import type { Spool, SpooledChange } from './spool.ts';

const NAMED_TRANSACTIONS = 5;
const PROGRESS_ROWS = 5000;
/** The SQL file cannot see what became of a transaction in another database. */
const OTHER_DATABASE = 'it depends on another database: use lightcone recover reapply';
const HELD_WITH_OTHERS = 'its transaction is held back';

/** A row of nulls for each table. Copying it is fast, and keeps a column that is named `__proto__`. */
const blankRows = new WeakMap<Table, NamedRow>();

function named(table: Table, values: Row | null): NamedRow | null {
  if (values === null) return null;
  const { columns } = table;
  if (!blankRows.has(table)) blankRows.set(table, Object.fromEntries(columns.map(({ name }) => [name, null])));
  const row = { ...blankRows.get(table) };
  for (let i = 0; i < columns.length; i++) row[(columns[i] as Column).name] = values[i] ?? null;
  return row;
}

function keyText(table: Table, values: Row | null): string {
  const shown = table.columns.flatMap(({ name }, i) =>
    table.key === null || table.key.includes(name) ? [`${name} = ${values?.[i]}`] : [],
  );
  const unique = new Set(table.unique.flatMap(({ parts }) => parts.map(({ column }) => column)));
  const more = table.columns.flatMap(({ name }, i) =>
    unique.has(name) && table.key?.includes(name) === false ? [`${name} = ${values?.[i]}`] : [],
  );
  return [...shown, ...more].join(', ');
}

const shownWrite = (table: Table, { kind, conflict, row, winnerRow, collidesWith }: SpooledChange): ShownWrite => ({
  place: labelOf(table),
  key: keyText(table, row ?? winnerRow),
  change: kind,
  conflict,
  loser: named(table, row),
  winner: named(table, collidesWith ?? winnerRow),
});

export function savedGroupOf({ number, family, transactions: members, changes, needs, hold }: Group, all: Transactions): SavedGroup {
  const timeMs = all.timeMsOf(members.at(-1) as number);
  return {
    group: number,
    family,
    transactions: [...members].flatMap((member) => all.xidOf(member) ?? []),
    committedAt: timeMs === 0 ? null : new Date(timeMs).toISOString(),
    writes: changes.length,
    needs,
    conflict: hold,
    isTried: hold === null,
  };
}

export function titleOf(database: string, { group, transactions, committedAt }: SavedGroup): string {
  const more = transactions.length > NAMED_TRANSACTIONS ? ` and ${transactions.length - NAMED_TRANSACTIONS} more` : '';
  const names = `${transactions.length === 1 ? 'transaction' : 'transactions'} ${transactions.slice(0, NAMED_TRANSACTIONS).join(', ')}${more}`;
  const time =
    committedAt === null ? '' : `, ${transactions.length === 1 ? 'committed' : 'until'} ${committedAt.slice(0, 19).replace('T', ' ')} UTC`;
  return `Group ${group} of ${database}: ${transactions.length === 0 ? 'unknown transactions' : names}${time}`;
}

export interface GroupFiles {
  readonly database: string;
  /** The SQL file numbers them from 1. */
  readonly tables: readonly Table[];
  readonly spool: Spool;
  readonly groups: FileWriter;
  readonly rows: FileWriter;
  readonly sql: FileWriter;
  readonly tally: Tally;
}

export class GroupWriter {
  /** The groups that a reapply tries. */
  tried = 0;
  readonly #comparison: Comparison;
  readonly #files: GroupFiles;
  readonly #sql: GroupSql;
  readonly #numbers: ReadonlyMap<number, number>;
  #rows = 0;

  constructor(comparison: Comparison, files: GroupFiles) {
    this.#comparison = comparison;
    this.#files = files;
    this.#sql = new GroupSql((text) => files.sql.write(text));
    this.#numbers = new Map(files.tables.map(({ oid }, i) => [oid, i + 1]));
  }

  #describe(group: Group): SavedGroup {
    const { transactions, graph } = this.#comparison;
    const saved = savedGroupOf(group, transactions);
    if (!saved.isTried || graph.foreignDependencies.size === 0) return saved;
    const needed = new Set([...group.transactions].flatMap((member) => [...(graph.foreignDependencies.get(member) ?? [])]));
    return needed.size === 0 ? saved : { ...saved, needsElsewhere: [...needed].flatMap((number) => transactions.xidOf(number) ?? []) };
  }

  async write(group: Group): Promise<void> {
    const { database, spool, groups, sql, tally } = this.#files;
    const saved = this.#describe(group);
    const [title, reason] = [titleOf(database, saved), saved.conflict];
    groups.write(`${JSON.stringify(saved)}\n`);
    const remark = reason === null ? '' : `. It is left out: ${reason}`;
    sql.write(`\n${commentSql(`${title}${remark}.`)}`);
    if (saved.needsElsewhere !== undefined) this.#sql.group({ ...saved, obstacle: OTHER_DATABASE });
    else if (saved.isTried) this.#sql.group(saved);
    this.tried += Number(saved.isTried);
    const [conflicting, others]: [SpooledChange[], SpooledChange[]] = [[], []];
    for (const number of group.changes) {
      const change = spool.read(number);
      const examples = change.conflict === null ? others : conflicting;
      if (examples.length < SHOWN_WRITES) examples.push(change);
      this.#writeChange(saved, change, this.#comparison.graph.writers.at(number));
      if (this.#rows % PROGRESS_ROWS !== 0) continue;
      // Ctrl-C arrives as an event.
      await yieldToEvents();
      this.#comparison.progress(`writing the changes of ${database}: ${this.#rows.toLocaleString('en')}`);
    }
    this.#sql.flush();
    const writes = (): ShownWrite[] => [...conflicting, ...others].map((change) => shownWrite(this.#tableOf(change), change));
    tally.countTransactions(
      saved.transactions.length,
      reason === null ? null : () => ({ title, reason, writes: writes(), writeCount: saved.writes }),
    );
  }

  #tableOf(change: SpooledChange): Table {
    return this.#comparison.loser.tables.get(change.table) as Table;
  }

  #writeChange({ group, conflict: reason, isTried, needsElsewhere }: SavedGroup, change: SpooledChange, writer: number): void {
    const { database, rows, tally } = this.#files;
    const { kind, row, winnerRow, winnerPlace, winnerVersion } = change;
    const table = this.#tableOf(change);
    const line: SavedRow = {
      number: ++this.#rows,
      schema: table.schema,
      table: table.name,
      change: kind,
      conflict: change.conflict ?? (reason === null ? null : HELD_WITH_OTHERS),
      transaction: this.#comparison.transactions.xidOf(writer),
      group,
      row: named(table, row),
      winner: named(table, winnerRow ?? change.collidesWith),
      winnerVersion: winnerVersion ?? undefined,
      winnerPlace: winnerPlace ?? undefined,
    };
    rows.write(`${JSON.stringify(line)}\n`);
    tally.count(`${database}: ${labelOf(table)}`, kind, line.conflict, () => keyText(table, row ?? winnerRow));
    if (isTried && needsElsewhere === undefined) this.#sql.change(group, this.#numbers.get(table.oid) as number, row, winnerRow, line);
  }
}
