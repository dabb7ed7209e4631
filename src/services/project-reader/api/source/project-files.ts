/** Lists and reads the files that a project's authors wrote. */
import { join } from 'node:path';
import { entriesOf, readText } from '../../../../base/node/optional-files.ts';

const SKIPPED = /^(\..*|node_modules|coverage|vendor|venv|site-packages|__pycache__|lightcone)$/;
const MAX_FILES = 5000;

/** The shallowest files come first. Symbolic links, hidden folders and dependencies are left out. */
export function listProjectFiles(folders: readonly string[]): string[] {
  const queue = [...new Set(folders)];
  const files = new Set<string>();
  for (const folder of queue) {
    for (const entry of entriesOf(folder)) {
      if (entry.isDirectory() && !SKIPPED.test(entry.name)) queue.push(join(folder, entry.name));
      if (entry.isFile()) files.add(join(folder, entry.name));
    }
    if (files.size >= MAX_FILES) break;
  }
  return [...files];
}

/** Returns an empty text for a file that is too large or cannot be read: a search goes on without it. */
export const readForSearch = (path: string, maxBytes: number): string => readText(path, maxBytes) ?? '';
