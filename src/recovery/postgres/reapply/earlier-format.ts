/**
 * Finds the references and numbered columns of a save of format 1, which did not record them. The loser and its WAL are gone, so this
 * works from the saved rows and the winner's definitions, and assumes the worse case where they do not tell.
 */
import { linesIn } from '../../json-lines.ts';
import { ColumnSurvey } from '../numbers/numbered-columns.ts';
import { ANY_TIME, References } from '../numbers/references.ts';
import { type RowChange, TableIdentifiers, type TableShape } from '../numbers/table-identifiers.ts';
import type { Row } from '../session.ts';
import { sqlNameOf, type Table } from '../tables.ts';
import { precedes } from '../wal/wal-records.ts';
import type { GroupLinks, LinkedGroup } from './group-links.ts';
import type { NamedRow, SavedDatabase, SavedRow } from './saved-groups.ts';
import { SHARED_NUMBER } from './skip-causes.ts';
import type { SavedTable } from './table-functions.ts';

export interface SavedFile {
  saved: SavedDatabase;
  readonly groupsPath: string;
  readonly rowsPath: string;
}

type Visitor = (table: SavedTable, change: RowChange, group: LinkedGroup) => void;

/** In a group with more writes, each row is taken to be updated by fewer transactions, which keeps the work linear. */
const MOST_UPDATES_PER_TRANSACTION = 100;

function shapeOf(saved: SavedTable, current: Table | undefined): TableShape {
  const columns = saved.columns.map(
    (name) =>
      current?.columns.find((column) => column.name === name) ?? { number: 0, name, type: 'text', isGenerated: false, isFixed: false },
  );
  return { key: null, unique: [], foreignKeys: [], sequences: [], ...current, columns };
}

function changeOf({ columns }: SavedTable, { change: kind, row, winner, conflict }: SavedRow, { saved }: LinkedGroup): RowChange {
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
function mayPrecede({ saved: issuer, database }: LinkedGroup, { saved: reader, database: readerDatabase }: LinkedGroup): boolean {
  if (issuer.transactions.length > 1) return true;
  if (issuer.committedAt === null) return false;
  if (issuer.committedAt !== reader.committedAt) return issuer.committedAt < (reader.committedAt ?? '');
  if (database !== readerDatabase || reader.transactions.length > 1 || issuer.group < reader.group) return true;
  return !precedes(reader.transactions[0] ?? 0, issuer.transactions[0] ?? 0);
}

/** Adds the references to `links`, and the numbered columns to each file's tables. */
export async function completeEarlierSave(
  files: readonly SavedFile[],
  links: GroupLinks,
  winnerTables: (database: string) => Promise<readonly Table[]>,
  progress: (text: string) => void,
): Promise<void> {
  const withRows = files.filter(({ saved }) => saved.tables.length > 0);
  const forEachChange = async (visit: Visitor): Promise<void> => {
    for (const { saved, rowsPath } of withRows) {
      const tables = new Map(saved.tables.map((table) => [sqlNameOf(table), table]));
      for await (const line of linesIn<SavedRow>(rowsPath)) {
        const table = tables.get(sqlNameOf({ schema: line.schema, name: line.table })) as SavedTable;
        const group = links.get(saved.database, line.group);
        if (line.number % 5000 === 0) progress(`${saved.database}: following numbers through row ${line.number}`);
        visit(table, changeOf(table, line, group), group);
      }
    }
  };
  const shapes = new Map<SavedTable, TableShape>();
  for (const { saved } of withRows) {
    const current = new Map((await winnerTables(saved.database)).map((table) => [sqlNameOf(table), table]));
    for (const table of saved.tables) shapes.set(table, shapeOf(table, current.get(sqlNameOf(table))));
  }
  const surveys = new Map([...shapes].map(([table, shape]) => [table, new ColumnSurvey(shape)]));
  await forEachChange((table, change, { saved }) => surveys.get(table)?.add(change, saved.group));
  const identifiers = new Map<SavedTable, TableIdentifiers>();
  for (const [table, { candidates, changedRows }] of surveys)
    identifiers.set(table, new TableIdentifiers(shapes.get(table) as TableShape, candidates, changedRows));
  const references = new References();
  const issuers: LinkedGroup[] = [];
  await forEachChange((table, change, group) => {
    if (issuers.at(-1) !== group) issuers.push(group);
    if (references.define(identifiers.get(table) as TableIdentifiers, change, issuers.length - 1))
      group.verdict ??= { state: 'skipped', reason: SHARED_NUMBER };
  });
  await forEachChange((savedTable, change, group) => {
    const table = identifiers.get(savedTable) as TableIdentifiers;
    for (const [number, isShared] of references.issuersOf(table, change)) {
      const issuer = issuers[number] as LinkedGroup;
      if (number !== ANY_TIME && (issuer === group || !mayPrecede(issuer, group))) continue;
      if (isShared) group.verdict ??= { state: 'skipped', reason: SHARED_NUMBER };
      else if (issuer.dependents.at(-1) !== group) issuer.dependents.push(group);
    }
  });
  for (const file of withRows)
    file.saved = {
      ...file.saved,
      tables: file.saved.tables.map((table) => ({ ...table, numbered: surveys.get(table)?.candidates ?? [] })),
    };
}
