/** The releases lie in different folders here, but in the same folder in production. So what a node has stored there moves with its release. */
import { existsSync, mkdirSync, readdirSync, renameSync, statSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import type { Disk } from '../../runtime/disk/disk.ts';

/** Call it while the node has no process. One of the folders may lie within the other. */
export function moveFiles(disk: Disk, from: string, to: string): void {
  const [source, target] = [disk.own(from), disk.own(to)];
  if (!existsSync(source)) return;
  disk.close();
  // A power cut could not take back a change of a name that has moved.
  disk.sync(null)();
  const isInTarget = (path: string): boolean => target.startsWith(source + sep) && `${path}${sep}`.startsWith(target + sep);
  for (const name of readdirSync(source, { recursive: true, encoding: 'utf8' }).sort()) {
    const [path, moved] = [join(source, name), join(target, name)];
    if (isInTarget(path)) continue;
    const isFolder = statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
    mkdirSync(isFolder ? moved : dirname(moved), { recursive: true });
    if (!isFolder) renameSync(path, moved);
  }
}
