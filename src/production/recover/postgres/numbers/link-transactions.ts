/**
 * Makes each transaction of a save depend on the earlier transactions whose identifiers it contains, in any table and database.
 * So whatever keeps an order from being put back, at the save or later, also holds back its payment.
 */
import { setImmediate as yieldToEvents } from 'node:timers/promises';
import type { Exclusion } from '../../filter.ts';
import { SHARED_NUMBER } from '../reapply/skip-causes.ts';
import type { Dependencies } from '../rows/change-graph.ts';
import type { Spool, SpooledChange } from '../rows/spool.ts';
import { labelOf, type Table } from '../tables.ts';
import type { Transactions } from '../wal/transactions.ts';
import { ANY_TIME, References } from './references.ts';
import { isWithin, type Range } from './shared-ranges.ts';
import type { TableIdentifiers } from './table-identifiers.ts';
import { isNumber } from './tokens.ts';

const PROGRESS_ROWS = 5000;

export interface SharedNumbers {
  /** The oid of the loser's sequence. */
  readonly sequence: number;
  readonly name: string;
  /** The oids of the tables that take values from the sequence. */
  readonly usedBy: readonly number[];
  readonly ranges: readonly Range[];
  /** Earlier transactions cannot have got these numbers. */
  readonly firstTransaction: number;
}

export interface LinkedDatabase {
  readonly oid: string;
  readonly spool: Spool;
  /** For each change, the number of its transaction. */
  readonly writers: Int32Array;
  readonly dependencies: Dependencies;
  /** The three maps are keyed by table oid. `identifiers` has only the tables whose ids still matter under the filter. */
  readonly tables: ReadonlyMap<number, Table>;
  readonly exclusions: ReadonlyMap<number, Exclusion>;
  readonly identifiers: ReadonlyMap<number, TableIdentifiers>;
  readonly sharedNumbers: readonly SharedNumbers[];
}

type Visitor = (table: TableIdentifiers, change: SpooledChange, writer: number) => void;

async function forEachChange(
  { writers, spool, identifiers }: LinkedDatabase,
  progress: (text: string) => void,
  visit: Visitor,
): Promise<void> {
  for (const [number, writer] of writers.entries()) {
    const change = spool.read(number);
    const table = identifiers.get(change.table);
    if (change.row !== null && table !== undefined) visit(table, change, writer);
    if (number % PROGRESS_ROWS !== 0) continue;
    // Ctrl-C arrives as an event.
    await yieldToEvents();
    progress(`following numbers through the changed rows: ${number.toLocaleString('en')}`);
  }
}

function hasSharedSerial({ sharedNumbers }: LinkedDatabase, table: TableIdentifiers, { kind, row }: SpooledChange): boolean {
  if (kind !== 'inserted') return false;
  return [...table.sequences].some(([column, oid]) => {
    const value = row?.[column]?.replace('-', '') ?? '';
    return isNumber(value) && sharedNumbers.some(({ sequence, ranges }) => sequence === oid && isWithin(ranges, BigInt(value)));
  });
}

function findSharedSequence(all: readonly SharedNumbers[], tokens: ReadonlyMap<string, readonly number[]>, writer: number): string | null {
  if (all.length === 0) return null;
  for (const [token, columns] of tokens) {
    if (columns.length === 0 || !isNumber(token)) continue;
    const number = BigInt(token);
    const shared = all.find(({ ranges, firstTransaction }) => writer >= firstTransaction && isWithin(ranges, number));
    if (shared !== undefined) return shared.name;
  }
  return null;
}

export async function linkTransactions(
  transactions: Transactions,
  databases: readonly LinkedDatabase[],
  progress: (text: string) => void,
): Promise<void> {
  const references = new References();
  const sharedNumbers = databases.flatMap((database) => database.sharedNumbers);
  const labels = new Map<TableIdentifiers, string>();
  const leftOut = new Set<TableIdentifiers>();
  for (const database of databases) {
    for (const [oid, table] of database.identifiers) {
      labels.set(table, labelOf(database.tables.get(oid) as Table));
      if (database.exclusions.has(oid)) leftOut.add(table);
    }
    await forEachChange(database, progress, (table, change, writer) => {
      const isShared = references.define(table, change, writer) || hasSharedSerial(database, table, change);
      if (isShared && !leftOut.has(table)) transactions.hold(writer, `${labels.get(table)}: ${SHARED_NUMBER}`);
    });
  }
  for (const database of databases)
    await forEachChange(database, progress, (table, change, writer) => {
      if (transactions.holdOf(writer) !== null || leftOut.has(table)) return;
      const holdShared = (source: string | undefined): void =>
        transactions.hold(writer, `${labels.get(table)}: ${SHARED_NUMBER}, from ${source}`);
      const tokens = table.tokensIn(change);
      const sequence = findSharedSequence(sharedNumbers, tokens, writer);
      if (sequence !== null) return holdShared(sequence);
      for (const { issuer, isShared, source } of references.issuersOf(table, change, tokens)) {
        if (issuer === ANY_TIME) return holdShared(labels.get(source));
        // The writers of a left-out row are not joined, so its first writer may be any transaction.
        if (leftOut.has(source)) return transactions.hold(writer, `it needs an id from ${labels.get(source)}, which --only leaves out`);
        // The issuer is the last writer of its row. The root of its group is no later than the first writer.
        const root = transactions.rootOf(issuer);
        if (root > writer || root === transactions.rootOf(writer)) continue;
        if (isShared) holdShared(labels.get(source));
        else if (transactions.isIn(issuer, database.oid)) database.dependencies.add(writer, issuer);
        else database.dependencies.addForeign(writer, issuer);
      }
    });
}
