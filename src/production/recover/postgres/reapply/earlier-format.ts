/**
 * Completes a save of an earlier release. Format 2 lacks the winner's state, and the rules for entities and migrations. Format 1 also lacks
 * references and numbered columns. The loser and its WAL are gone, so this works from the saved rows and the winner's definitions.
 */

import { linesIn } from '../../json-lines.ts';
import { type RecoveryPlan, winnerOf } from '../../plan.ts';
import type { ReapplyRequest } from '../../saved-recovery.ts';
import { UNCONFIRMED } from '../acknowledgements.ts';
import { Entities } from '../entities.ts';
import { ColumnSurvey } from '../numbers/numbered-columns.ts';
import { ANY_TIME, References } from '../numbers/references.ts';
import { type RowChange, TableIdentifiers, type TableShape } from '../numbers/table-identifiers.ts';
import { synchronousKey } from '../prevention.ts';
import type { Row } from '../session.ts';
import { sqlNameOf, type Table } from '../tables.ts';
import { oldestOf, precedes } from '../wal/wal-records.ts';
import { groupsIn, type NamedRow, type SavedFile, type SavedGroup, type SavedRow } from './saved-groups.ts';
import { AFTER_MIGRATION, CHANGES_CATALOG, SHARED_NUMBER } from './skip-causes.ts';
import type { SavedTable } from './table-functions.ts';

type Group = Omit<SavedGroup, 'needsElsewhere' | 'obstacle'> & {
  readonly database: string;
  readonly needsElsewhere: number[];
  obstacle?: string;
};
type ForEachChange = (visit: (table: SavedTable, change: RowChange, group: Group, line: SavedRow) => void) => Promise<void>;

/** In a group with more writes, each row is taken to be updated by fewer transactions, which keeps the work linear. */
const MOST_UPDATES_PER_TRANSACTION = 100;

function shapeOf(saved: SavedTable, current: Table | undefined): TableShape {
  const columns = saved.columns.map(
    (name) =>
      current?.columns.find((column) => column.name === name) ?? { number: 0, name, type: 'text', isGenerated: false, isFixed: false },
  );
  return { key: null, unique: [], foreignKeys: [], sequences: [], ...current, columns };
}

function changeOf({ columns }: SavedTable, { change: kind, row, winner, conflict }: SavedRow, saved: Group): RowChange {
  const values = (named: NamedRow | null): Row | null => named && columns.map((name) => named[name] ?? null);
  const isContested = conflict?.startsWith('both sides') === true;
  const isCollision = kind === 'inserted' && !isContested;
  const writers = Math.ceil(saved.transactions.length * Math.min(1, MOST_UPDATES_PER_TRANSACTION / saved.writes));
  return {
    kind,
    row: values(row),
    winnerRow: isCollision ? null : values(winner),
    collidesWith: isCollision ? values(winner) : null,
    updates: Math.max(0, kind === 'inserted' ? writers - 1 : writers),
    winnerUpdates: isContested ? Number.MAX_SAFE_INTEGER : null,
  };
}

/** Only the time of a group's last commit is known. Within a millisecond, a transaction is later if both its id and its group's number are. */
function mayPrecede(issuer: Group, reader: Group): boolean {
  if (issuer.transactions.length > 1) return true;
  if (issuer.committedAt === null) return false;
  if (issuer.committedAt !== reader.committedAt) return issuer.committedAt < (reader.committedAt ?? '');
  if (issuer.database !== reader.database || reader.transactions.length > 1 || issuer.group < reader.group) return true;
  return !precedes(reader.transactions[0] ?? 0, issuer.transactions[0] ?? 0);
}

function addNeed({ needsElsewhere }: Group, { transactions: [xid = 0] }: Group): void {
  if (needsElsewhere.at(-1) !== xid) needsElsewhere.push(xid);
}

/** Returns the survey of each table, which has its numbered columns. */
async function linkNumbers(
  shapes: ReadonlyMap<SavedTable, TableShape>,
  forEachChange: ForEachChange,
): Promise<ReadonlyMap<SavedTable, ColumnSurvey>> {
  const surveys = new Map([...shapes].map(([table, shape]) => [table, new ColumnSurvey(shape)]));
  await forEachChange((table, change, { group }) => surveys.get(table)?.add(change, group));
  const identifiers = new Map<SavedTable, TableIdentifiers>();
  for (const [table, { candidates, changedRows }] of surveys)
    identifiers.set(table, new TableIdentifiers(shapes.get(table) as TableShape, candidates, changedRows));
  const references = new References();
  const issuers: Group[] = [];
  await forEachChange((table, change, group) => {
    if (issuers.at(-1) !== group) issuers.push(group);
    if (references.define(identifiers.get(table) as TableIdentifiers, change, issuers.length - 1)) group.obstacle ??= SHARED_NUMBER;
  });
  await forEachChange((table, change, group) => {
    for (const { issuer: number, isShared } of references.issuersOf(identifiers.get(table) as TableIdentifiers, change)) {
      const issuer = issuers[number] as Group;
      if (number !== ANY_TIME && (issuer === group || !mayPrecede(issuer, group))) continue;
      if (isShared) group.obstacle ??= SHARED_NUMBER;
      else addNeed(group, issuer);
    }
  });
  return surveys;
}

/** Makes each group that wrote an entity depend on the previous such group. An unknown order adds a cycle, which holds them all back. */
function linkWriters(writers: ReadonlySet<Group>): void {
  const ordered = [...writers].sort((a, b) => (a.committedAt ?? '').localeCompare(b.committedAt ?? ''));
  for (const [i, later] of ordered.slice(1).entries()) {
    addNeed(later, ordered[i] as Group);
    if (mayPrecede(later, ordered[i] as Group)) addNeed(ordered[0] as Group, later);
  }
}

/** Gives each file its `groups`, and what its header lacks. */
export async function completeEarlierSave(
  { folder: { journal }, progress }: ReapplyRequest,
  node: string,
  files: readonly SavedFile[],
  winnerTables: (database: string) => Promise<ReadonlyMap<number, Table>>,
): Promise<void> {
  const all: Group[] = [];
  const shapes = new Map<SavedTable, TableShape>();
  const composites = new Map<SavedTable, ReturnType<Entities['compositesIn']>>();
  for (const file of files) {
    const [{ database, tables }, start] = [file.saved, all.length];
    for await (const group of groupsIn(file)) all.push({ ...group, database, needsElsewhere: [...(group.needsElsewhere ?? [])] });
    file.groups = all.slice(start);
    const current = tables.length === 0 ? new Map<number, Table>() : await winnerTables(database);
    const [byName, entities] = [new Map([...current.values()].map((table) => [sqlNameOf(table), table])), new Entities(current)];
    for (const saved of tables) {
      const table = byName.get(sqlNameOf(saved));
      shapes.set(saved, shapeOf(saved, table));
      if (table !== undefined) composites.set(saved, entities.compositesIn({ ...table, ...shapes.get(saved) }));
    }
  }
  const forEachChange: ForEachChange = async (visit) => {
    for (const { saved, rowsPath, groups = [] } of files.filter((file) => file.saved.tables.length > 0)) {
      const tables = new Map(saved.tables.map((table) => [sqlNameOf(table), table]));
      for await (const line of linesIn<SavedRow>(rowsPath)) {
        const table = tables.get(sqlNameOf({ schema: line.schema, name: line.table })) as SavedTable;
        const group = groups[line.group - 1] as Group;
        if (line.number % 5000 === 0) progress(`${saved.database}: following references through row ${line.number}`);
        visit(table, changeOf(table, line, group), group, line);
      }
    }
  };
  const isFormat1 = files.some(({ saved }) => saved.format === 1);
  const migrations = all.filter(({ conflict }) => conflict === CHANGES_CATALOG || conflict?.startsWith('pg_'));
  for (const group of all)
    if (group.conflict !== null) group.obstacle = group.conflict;
    else if (isFormat1 && (journal.recall<number>(synchronousKey(node)) ?? 0) > 0) group.obstacle = UNCONFIRMED;
    else if (migrations.some((migration) => mayPrecede(migration, group))) group.obstacle = AFTER_MIGRATION;
  const surveys = isFormat1 ? await linkNumbers(shapes, forEachChange) : null;
  // Both sides went on from the same transaction id at the fork.
  const xids = all.flatMap(({ transactions }) => transactions);
  const writers = new Map<string, Set<Group>>();
  await forEachChange((table, { row, winnerRow, winnerUpdates }, group, { winnerVersion }) => {
    if (winnerUpdates !== null && winnerVersion !== undefined) xids.push(Number(winnerVersion));
    const entities = [row, winnerRow].flatMap((values) => composites.get(table)?.(values) ?? []);
    for (const key of entities.map((entity) => `${group.database} ${entity}`))
      writers.set(key, (writers.get(key) ?? new Set<Group>()).add(group));
  });
  for (const groups of writers.values()) linkWriters(groups);
  const winner = { firstXid: oldestOf(xids), position: winnerOf(journal.plan as RecoveryPlan).position, tables: {} };
  for (const file of files) {
    const tables = file.saved.tables.map((table) => ({ numbered: surveys?.get(table)?.candidates ?? [], ...table }));
    file.saved = { ...file.saved, winner, tables };
  }
}
