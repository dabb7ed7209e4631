/**
 * Makes each transaction of a save depend on the earlier transactions whose identifiers it contains, in any table and database.
 * So whatever keeps an order from being put back, at the save or later, also holds back its payment.
 */
import { setImmediate as yieldToEvents } from 'node:timers/promises';
import { SHARED_NUMBER } from '../reapply/skip-causes.ts';
import type { Comparison } from '../rows/change.ts';
import type { Spool, SpooledChange } from '../rows/spool.ts';
import { labelOf, type Table } from '../tables.ts';
import { ANY_TIME, References } from './references.ts';
import { isWithin, type Range } from './shared-ranges.ts';
import type { TableIdentifiers } from './table-identifiers.ts';
import { isNumber } from './tokens.ts';

const PROGRESS_ROWS = 5000;

export interface SharedNumbers {
  /** The oid of the loser's sequence. */
  readonly sequence: number;
  readonly ranges: readonly Range[];
  /** Earlier transactions cannot have got these numbers. */
  readonly firstTransaction: number;
}

export interface LinkedDatabase {
  readonly comparison: Comparison;
  readonly spool: Spool;
  /** By the oid of each changed table. */
  readonly identifiers: ReadonlyMap<number, TableIdentifiers>;
  readonly sharedNumbers: readonly SharedNumbers[];
}

type Visitor = (table: TableIdentifiers, change: SpooledChange, writer: number) => void;

async function forEachChange({ comparison, spool, identifiers }: LinkedDatabase, visit: Visitor): Promise<void> {
  const { writers } = comparison.graph;
  for (let number = 0; number < writers.length; number++) {
    const change = spool.read(number);
    if (change.row !== null) visit(identifiers.get(change.table) as TableIdentifiers, change, writers.at(number));
    if (number % PROGRESS_ROWS !== 0) continue;
    // Ctrl-C arrives as an event.
    await yieldToEvents();
    comparison.progress(`following numbers through the changed rows: ${number.toLocaleString('en')}`);
  }
}

function holdShared({ transactions, loser }: Comparison, change: SpooledChange, writer: number): void {
  transactions.hold(writer, `${labelOf(loser.tables.get(change.table) as Table)}: ${SHARED_NUMBER}`);
}

function hasSharedSerial({ sharedNumbers }: LinkedDatabase, table: TableIdentifiers, { kind, row }: SpooledChange): boolean {
  if (kind !== 'inserted') return false;
  return [...table.sequences].some(([column, oid]) => {
    const value = row?.[column]?.replace('-', '') ?? '';
    return isNumber(value) && sharedNumbers.some(({ sequence, ranges }) => sequence === oid && isWithin(ranges, BigInt(value)));
  });
}

function containsSharedNumber(all: readonly SharedNumbers[], tokens: ReadonlyMap<string, readonly number[]>, writer: number): boolean {
  if (all.length === 0) return false;
  for (const [token, columns] of tokens) {
    if (columns.length === 0 || !isNumber(token)) continue;
    const number = BigInt(token);
    if (all.some(({ ranges, firstTransaction }) => writer >= firstTransaction && isWithin(ranges, number))) return true;
  }
  return false;
}

/** The databases must have been compared with the same histories. */
export async function linkTransactions(databases: readonly LinkedDatabase[]): Promise<void> {
  const references = new References();
  const sharedNumbers = databases.flatMap((database) => database.sharedNumbers);
  for (const database of databases)
    await forEachChange(database, (table, change, writer) => {
      if (references.define(table, change, writer) || hasSharedSerial(database, table, change))
        holdShared(database.comparison, change, writer);
    });
  for (const database of databases) {
    const { comparison } = database;
    const { transactions, graph } = comparison;
    await forEachChange(database, (table, change, writer) => {
      if (transactions.holdOf(writer) !== null) return;
      const tokens = table.tokensIn(change);
      if (containsSharedNumber(sharedNumbers, tokens, writer)) return holdShared(comparison, change, writer);
      for (const [issuer, isShared] of references.issuersOf(table, change, tokens)) {
        if (issuer === ANY_TIME) return holdShared(comparison, change, writer);
        // The issuer is the last writer of its row. The root of its group is no later than the first writer.
        const root = transactions.rootOf(issuer);
        if (root > writer || root === transactions.rootOf(writer)) continue;
        if (isShared) holdShared(comparison, change, writer);
        else if (transactions.isIn(issuer, comparison.database)) graph.dependsOn(writer, issuer);
        else graph.dependsOnOtherDatabase(writer, issuer);
      }
    });
  }
}
