/** Finds a file of an earlier save. Release 0343bf1b took copies without recording them in the journal. */
import { existsSync } from 'node:fs';
import { fileNameOf, type SavedFiles } from './saved-files.ts';

/** The path of `name` in the newest save of this server that has it, relative to `files`. */
export function earlierFile(files: SavedFiles, node: string, name: string): string | null {
  let found: string | null = null;
  for (let number = 1; ; number++) {
    const folder = `saved/${fileNameOf(node)}${number === 1 ? '' : `-${number}`}`;
    if (!existsSync(files.path(folder))) return found;
    if (existsSync(files.path(`${folder}/${name}`))) found = `${folder}/${name}`;
  }
}
