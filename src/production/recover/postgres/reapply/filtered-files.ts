/** Applies a filter to the saved files of one loser. */
import { dirname, join } from 'node:path';
import { countPlaces, type Filter, filterWholeGroup } from '../../filter.ts';
import { linesIn } from '../../json-lines.ts';
import { fileNameOf, readEvidence } from '../../saved-files.ts';
import type { ReapplyRequest } from '../../saved-recovery.ts';
import { applyFilter, type Evidence } from '../rows/evidence.ts';
import { GroupWriter } from '../rows/saved-rows.ts';
import { Spool } from '../rows/spool.ts';
import { namesOfTable, sqlNameOf, type Table } from '../tables.ts';
import { CHANGES_FILE, GROUPS_FILE, groupsIn, ROWS_FILE, type SavedFile, type SavedGroup, type SavedRow } from './saved-groups.ts';

/** Relative to the folder of the recovery. */
export const SCRATCH_FOLDER = 'filtered';

/** Makes the groups again, and writes them to scratch files. Returns `saved` with those files in place of the saved ones. */
export async function regroup(request: ReapplyRequest, evidencePath: string, saved: readonly SavedFile[]): Promise<readonly SavedFile[]> {
  const { folder, filter, progress } = request;
  const evidence = readEvidence<Evidence>(folder.files.path(evidencePath));
  const spools = evidence.databases.map(
    ({ saved: { database }, offsets }) =>
      new Spool(folder.files.path(join(dirname(evidencePath), fileNameOf(database) + CHANGES_FILE)), offsets),
  );
  try {
    const [transactions, databases] = await applyFilter(evidence, spools, filter, progress);
    const regrouped: SavedFile[] = [];
    for (const file of saved) {
      const database = databases.find((one) => one.evidence.saved.id === file.saved.id);
      if (database === undefined) {
        regrouped.push(file);
        continue;
      }
      const base = join(SCRATCH_FOLDER, file.saved.id);
      await folder.files.write(base + GROUPS_FILE, (groups) =>
        folder.files.write(base + ROWS_FILE, (rows) => new GroupWriter(transactions, database, { groups, rows }, progress).writeAll()),
      );
      regrouped.push({
        saved: file.saved,
        groupsPath: folder.files.path(base + GROUPS_FILE),
        rowsPath: folder.files.path(base + ROWS_FILE),
      });
    }
    return regrouped;
  } finally {
    for (const spool of spools) spool.close();
  }
}

/** Filters the groups of an earlier format, each as a whole. `current` are the winner's tables, which show the partitions. */
export async function filterEarlierGroups(
  file: SavedFile,
  filter: Filter,
  current: ReadonlyMap<number, Table>,
): Promise<readonly SavedGroup[]> {
  const [{ database, tables }, rows] = [file.saved, linesIn<SavedRow>(file.rowsPath)];
  const byName = new Map([...current.values()].map((table) => [sqlNameOf(table), table]));
  const places = new Map(
    tables.map(({ schema, name }) => {
      const table = byName.get(sqlNameOf({ schema, name }));
      const names = table === undefined ? [[database, schema, name] as const] : namesOfTable(database, table, current);
      return [sqlNameOf({ schema, name }), [`${schema}.${name}`, filter.exclusionOfTable(names)] as const];
    }),
  );
  const groups: SavedGroup[] = [];
  for await (const group of file.groups ?? groupsIn(file)) {
    const written: SavedRow[] = [];
    while (written.length < group.writes) written.push((await rows.next()).value as SavedRow);
    const counts = countPlaces(written.flatMap(({ schema, table: name }) => [places.get(sqlNameOf({ schema, name })) ?? [name, null]]));
    const conflict = filterWholeGroup(counts);
    groups.push({ ...group, places: counts, ...(conflict === null ? {} : { conflict, isTried: false }) });
  }
  await rows.return(undefined);
  return groups;
}
