/**
 * A user namespace knows only the user's own id and main group. overlayfs refuses to copy up any other entry (EOVERFLOW), and so also
 * every write below such a folder. This finds the entries that the user may write all the same, such as /var/lib/php/sessions or a
 * project's `storage` with the group www-data, and gives them copies. What the search does not reach stays read-only.
 */
import { constants, realpathSync, type Stats } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { attempt } from '../../../base/node/attempt.ts';
import { namesIn } from '../../../base/node/optional-files.ts';
import { entryAt, hasAccess, isPipeOrSocket, type OwnedCopies } from './owned-copies.ts';

interface SearchLimits {
  readonly entries: number;
  readonly entriesPerFolder: number;
}

const IN_PROJECT: SearchLimits = { entries: 50_000, entriesPerFolder: 10_000 };
const ELSEWHERE: SearchLimits = { entries: 2000, entriesPerFolder: 200 };
const MOST_FURTHER_PLACES = 30;
export const PACKAGE_FOLDERS = ['.git', 'node_modules', 'site-packages', 'vendor'];

const isUnmapped = ({ uid, gid }: Stats): boolean => uid !== process.geteuid?.() || gid !== process.getegid?.();
/** The bits of the group also show what an access control list allows. */
const isWritable = (path: string, { uid, mode }: Stats): boolean =>
  uid === process.geteuid?.() || ((mode & 0o022) !== 0 && hasAccess(path, constants.W_OK));

interface Visit {
  readonly path: string;
  /** The nearest folder above the path that needs a copy. */
  readonly unmappedFolder: string;
  /** A rename needs a copy too, even of a file that cannot be written. */
  readonly canBeRenamed: boolean;
}

/** Searches breadth first. Returns the places that it has not entered: packages, and the targets of symbolic links. */
function search(copies: OwnedCopies, root: string, limits: SearchLimits, isExcluded: (path: string) => boolean): readonly string[] {
  const visits: Visit[] = [{ path: root, unmappedFolder: dirname(root), canBeRenamed: false }];
  const further: string[] = [];
  for (const { path, unmappedFolder, canBeRenamed } of visits) {
    const stats = isExcluded(path) ? undefined : entryAt(path);
    if (stats === undefined || isPipeOrSocket(stats)) continue;
    const canBeWritten = !stats.isSymbolicLink() && isWritable(path, stats);
    const nearest = stats.isDirectory() && isUnmapped(stats) ? path : unmappedFolder;
    if (canBeWritten) copies.addFolder(nearest);
    if (!stats.isDirectory() && isUnmapped(stats) && (canBeWritten || canBeRenamed)) copies.addFile(path, stats);
    if (stats.isSymbolicLink() || (path !== root && PACKAGE_FOLDERS.includes(basename(path)))) further.push(path);
    else if (stats.isDirectory() && visits.length < limits.entries) {
      const isSticky = (stats.mode & 0o1000) !== 0;
      for (const name of namesIn(path).slice(0, limits.entriesPerFolder))
        visits.push({ path: join(path, name), unmappedFolder: nearest, canBeRenamed: canBeWritten && !isSticky });
    }
  }
  return further;
}

export interface Places {
  readonly project: readonly string[];
  readonly others: readonly string[];
  isExcluded(path: string): boolean;
}

export function copyUnmappedEntries(copies: OwnedCopies, { project, others, isExcluded }: Places): void {
  const further = project.flatMap((root) => search(copies, root, IN_PROJECT, isExcluded));
  const targets = further.slice(0, MOST_FURTHER_PLACES).flatMap((path) => attempt(() => realpathSync(path)) ?? []);
  for (const root of new Set([...targets, ...others])) search(copies, root, ELSEWHERE, isExcluded);
}
