/**
 * What the comparison has found, table by table, before any filter. The groups follow from this, the spooled changes and a filter, so
 * `reapply` can make them again when the loser and its WAL are gone.
 */
import { describeCut, type Exclusion, type Filter, INDIVISIBLE, isIgnored, LEFT_OUT } from '../../filter.ts';
import { type LinkedDatabase, linkTransactions, type SharedNumbers } from '../numbers/link-transactions.ts';
import { TableIdentifiers } from '../numbers/table-identifiers.ts';
import type { SavedDatabase } from '../reapply/saved-groups.ts';
import { AFTER_MIGRATION } from '../reapply/skip-causes.ts';
import { isMigrationLog, labelOf, namesOfTable, type Table } from '../tables.ts';
import { type TransactionLog, Transactions } from '../wal/transactions.ts';
import { Dependencies, INSERTED, type Needs, type ResolvedChanges } from './change-graph.ts';
import { type Group, groupsOf } from './groups.ts';
import type { Spool } from './spool.ts';
import { locksIn } from './table-history.ts';

export interface TableEvidence {
  readonly table: Table;
  /** The files of the table and of its TOAST table. The transaction log records the table's conflicts under these names. */
  readonly files: readonly string[];
  readonly writers: readonly number[];
  /** Transactions that locked a row, and the writers of those rows. */
  readonly locks: Needs;
  /** The numbers of its first change and of the next table's first change. */
  readonly changes: readonly [from: number, to: number];
  readonly changedRows: number;
  /** The updates that gave a row a new unique value, or gave a key to another row. */
  readonly rekeyed: ReadonlySet<number>;
}

export interface DatabaseEvidence {
  readonly oid: string;
  readonly saved: SavedDatabase;
  readonly members: readonly number[];
  /** The tables that have changes are in the order of `saved.tables`. */
  readonly tables: readonly TableEvidence[];
  readonly changes: ResolvedChanges;
  readonly offsets: Float64Array;
  readonly sharedNumbers: readonly SharedNumbers[];
}

export interface Evidence {
  readonly transactions: TransactionLog;
  readonly databases: readonly DatabaseEvidence[];
}

/** One database under one filter. */
export interface FilteredDatabase extends LinkedDatabase {
  readonly evidence: DatabaseEvidence;
  readonly tables: ReadonlyMap<number, Table>;
  /** The transactions that wrote both a table that is left out and another table. */
  readonly cut: ReadonlySet<number>;
  groups(): Iterable<Group>;
}

/** Holds back the transactions that the filter leaves out, wholly or in part. Returns those left out in part. */
function holdFiltered(
  { tables }: DatabaseEvidence,
  exclusions: LinkedDatabase['exclusions'],
  all: Transactions,
  isPartial: boolean,
): Set<number> {
  const chosen = new Set(tables.flatMap(({ table, writers }) => (exclusions.has(table.oid) ? [] : writers.map((one) => all.rootOf(one)))));
  const [cut, chosenRoots] = [
    new Set<number>(),
    new Set(tables.flatMap(({ table }) => (exclusions.has(table.oid) || table.isPartitioned ? [] : table.root))),
  ];
  for (const { table, writers } of tables.filter(({ table }) => exclusions.has(table.oid)))
    for (const writer of writers) {
      if (!chosen.has(all.rootOf(writer))) all.hold(writer, LEFT_OUT);
      else if (cut.add(writer) && chosenRoots.has(table.root)) all.hold(writer, describeCut(labelOf(table), INDIVISIBLE));
      else if (!isPartial) all.hold(writer, describeCut(labelOf(table)));
    }
  return cut;
}

/** Drops the dependencies of left-out rows, and holds back what needs a new left-out row. The winner's constraints check the rest. */
function filterNeeds({ tables, changes }: DatabaseEvidence, exclusions: LinkedDatabase['exclusions'], all: Transactions): Needs {
  const leftOut = new Array<TableEvidence | undefined>(exclusions.size === 0 ? 0 : changes.writers.length);
  for (const one of tables) if (exclusions.has(one.table.oid)) leftOut.fill(one, ...one.changes);
  const needs: Needs = { from: [], to: [] };
  for (const [i, change] of changes.needs.from.entries()) {
    const needed = changes.needs.to[i] as number;
    const parent = leftOut[needed];
    if (leftOut[change] !== undefined) continue;
    if (parent === undefined) {
      needs.from.push(change);
      needs.to.push(needed);
    } else if (changes.kinds[needed] === INSERTED || parent.rekeyed.has(needed))
      all.hold(changes.writers[change] as number, `it needs a new row of ${labelOf(parent.table)}, which is left out`);
  }
  return needs;
}

function filterDatabase(
  evidence: DatabaseEvidence,
  spool: Spool,
  exclusions: LinkedDatabase['exclusions'],
  all: Transactions,
  filter: Filter,
): FilteredDatabase {
  const { oid, saved, members, changes } = evidence;
  const cut = holdFiltered(evidence, exclusions, all, filter.isPartial);
  const needs = filterNeeds(evidence, exclusions, all);
  const dependencies = new Dependencies();
  for (const { table, locks, writers } of evidence.tables) {
    if (!isIgnored(exclusions.get(table.oid)))
      for (const [i, locker] of locks.from.entries()) dependencies.add(locker, locks.to[i] as number);
    // If the migration log was written before any schema change, any transaction may belong to the migration.
    if (isMigrationLog(table) && !isIgnored(exclusions.get(table.oid)) && writers.some((writer) => writer < all.firstMigration))
      all.firstMigration = 0;
  }
  const identifiers = evidence.tables
    .filter(({ changes: [from, to] }) => from < to)
    .map(({ table, changedRows }, i) => [table.oid, new TableIdentifiers(table, saved.tables[i]?.numbered ?? [], changedRows)] as const)
    .filter(([table]) => !isIgnored(exclusions.get(table)));
  return {
    evidence,
    oid,
    spool,
    exclusions,
    cut,
    dependencies,
    writers: changes.writers,
    tables: new Map(evidence.tables.map(({ table }) => [table.oid, table])),
    identifiers: new Map(identifiers),
    sharedNumbers: evidence.sharedNumbers.filter(
      ({ usedBy }) => usedBy.length === 0 || !usedBy.every((table) => isIgnored(exclusions.get(table))),
    ),
    groups: () => groupsOf(all, members, { ...changes, needs }, dependencies),
  };
}

/** `spools` are in the order of the databases. */
export async function applyFilter(
  evidence: Evidence,
  spools: readonly Spool[],
  filter: Filter,
  progress: (text: string) => void,
): Promise<readonly [Transactions, readonly FilteredDatabase[]]> {
  const files = { leftOut: new Set<string>(), chosen: new Set<string>() };
  const exclusions = evidence.databases.map(({ saved, tables }) => {
    const [byOid, found] = [new Map(tables.map(({ table }) => [table.oid, table])), new Map<number, Exclusion>()];
    for (const { table, files: own } of tables) {
      const exclusion = filter.exclusionOfTable(namesOfTable(saved.database, table, byOid));
      if (exclusion !== null) found.set(table.oid, exclusion);
      for (const file of own) files[exclusion === null ? 'chosen' : 'leftOut'].add(file);
      if (isIgnored(exclusion)) files.leftOut.add(locksIn(table.file));
    }
    return found;
  });
  const all = Transactions.from(evidence.transactions);
  const databases = evidence.databases.map(
    (database, i) => [database, spools[i] as Spool, exclusions[i] as Map<number, Exclusion>] as const,
  );
  // Tables that were rewritten together share their earlier files.
  const counts = (file: string): boolean => !files.leftOut.has(file) || files.chosen.has(file);
  all.replayJoins(evidence.transactions, counts);
  const filtered = databases.map((parts) => filterDatabase(...parts, all, filter));
  all.replayHolds(evidence.transactions, counts);
  for (const { members } of evidence.databases)
    for (const member of members) if (member >= all.firstMigration) all.hold(member, AFTER_MIGRATION);
  await linkTransactions(all, filtered, progress);
  return [all, filtered];
}
