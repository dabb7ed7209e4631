/** Finds the SQLite databases of a project by their header, whatever their names and whichever library opens them. */
import { closeSync, openSync, readSync, realpathSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { dirname, resolve } from 'node:path';
import { isFile, isFolder, statOf } from '../../../base/node/optional-files.ts';
import { foldersUpFrom, type Variables } from '../../definition/index.ts';
import { filesIn, pathFrom, pathsBelow, textOfFile } from '../files.ts';

const HEADER = 'SQLite format 3\0';
const SMALLEST_PAGE_BYTES = 512;
/** A database without tables has one page. */
const USUAL_PAGE_BYTES = 4096;
/** Most files of a project, and the database of Python's coverage tool. */
const NO_DATABASE = /\.([cm]?[jt]sx?|json|map|py|rb|php|go|java|class|md|html|s?css|svg|png|jpe?g|ya?ml|coverage)$/;
const SETTINGS_FILE = /(config|settings|database|knexfile)[^/]*(\/[^/]+)?$|\.(ini|toml|conf|cfg|properties)$/i;
/** A path that may lead out of the project. */
const OUTER_PATH = /(?<![\w./-])(~|\.\.)?(\/+[\w.@-]+)+/g;

export function isSqliteFile(path: string): boolean {
  const stats = NO_DATABASE.test(path) ? undefined : statOf(path);
  if (stats?.isFile() !== true || stats.size === 0 || stats.size % SMALLEST_PAGE_BYTES !== 0) return false;
  try {
    const [file, start] = [openSync(path, 'r'), Buffer.alloc(HEADER.length)];
    try {
      readSync(file, start);
    } finally {
      closeSync(file);
    }
    return start.toString('latin1') === HEADER;
  } catch {
    return false;
  }
}

/** The real paths of the databases in the repositories of `folders`, and of those whose file or folder a setting names. */
export function findSqliteFiles(folders: readonly string[], variables: Partial<Variables>): readonly string[] {
  const roots = new Set(folders.map((folder) => foldersUpFrom(resolve(folder)).at(-1) as string));
  const inside = [...roots].flatMap((root) => [...pathsBelow(root)]);
  const pathsIn = (text: string, bases: readonly string[]): readonly string[] =>
    (text.match(OUTER_PATH) ?? []).flatMap((path) => bases.map((base) => resolve(base, path.replace(/^~/, homedir()))));
  const named = [
    ...pathsIn(Object.values(variables).join('\n'), folders),
    ...inside.filter((path) => SETTINGS_FILE.test(path)).flatMap((path) => pathsIn(textOfFile(path), [...folders, dirname(path)])),
  ];
  // A folder of the project may be a link to a data folder elsewhere.
  const linked = inside.filter((path) => !NO_DATABASE.test(path) && isFolder(path) && realpathSync.native(path) !== path);
  const outside = [...new Set([...named, ...linked])]
    .filter((path) => ![homedir(), tmpdir(), '/tmp'].includes(path))
    .flatMap((path) => (isFile(path) ? path : filesIn(path).map((name) => resolve(path, name))));
  return [...new Set([...inside, ...outside].filter(isSqliteFile).map((path) => realpathSync(path)))];
}

/** The databases that may hold the developer's own data, as paths from the working directory. */
export const findOwnSqliteFiles = (folders: readonly string[], variables: Partial<Variables>): readonly string[] =>
  findSqliteFiles(folders, variables)
    .map((path) => pathFrom('.', path))
    .filter((path) => !/(\b|_)(tests?|testdata|fixtures|vendor|cache)(\b|_)/.test(path) && statOf(path)?.size !== USUAL_PAGE_BYTES);
