/** The folders of a real server, and the user who owns them. */
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, resolve } from 'node:path';
import { giveToServer, isRoot } from '../../../../clusters/adapters/index.ts';
import { memoryFolder } from '../../runtime/disk/memory-folder.ts';

const isOpenToAll = (path: string): boolean => (statSync(path).mode & 1) === 1 && (path === '/' || isOpenToAll(dirname(path)));

/** One that the server's user can enter. */
export function temporaryRoot(): string {
  const usual = resolve(tmpdir());
  return memoryFolder() ?? (!isRoot() || isOpenToAll(usual) ? usual : '/tmp');
}

export function createServerFolder(path: string): void {
  mkdirSync(path, { mode: 0o700 });
  giveToServer(path);
}

/** Writes a file that the server may change. */
export function writeServerFile(path: string, content: Buffer | string): void {
  writeFileSync(path, content, { mode: 0o600 });
  giveToServer(path);
}

/** The contents of a folder. A file is its bytes, or the path of a file that never changes. */
export type FileTree = ReadonlyMap<string, FileTree | Buffer | string>;
export const NO_FILES: FileTree = new Map();

const subtree = (entry: FileTree | Buffer | string | undefined): FileTree => (entry instanceof Map ? entry : NO_FILES);

/** Restored files are dated 1970, so a later date shows that the server wrote to one. */
const isUntouched = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.mtimeMs === 0;

/** Of a folder that never changes. */
export const listFolder = (folder: string): FileTree =>
  new Map(
    readdirSync(folder, { withFileTypes: true }).map((entry) => {
      const path = `${folder}/${entry.name}`;
      return [entry.name, entry.isDirectory() ? listFolder(path) : path];
    }),
  );

/** Of a folder that was restored from `origin`. Only the files that were written since are read. */
export const captureFolder = (folder: string, origin: FileTree): FileTree =>
  new Map(
    readdirSync(folder, { withFileTypes: true })
      .filter((entry) => entry.isDirectory() || entry.isFile())
      .map((entry) => {
        const [path, before] = [`${folder}/${entry.name}`, origin.get(entry.name)];
        if (entry.isDirectory()) return [entry.name, captureFolder(path, subtree(before))];
        return [entry.name, before !== undefined && isUntouched(path) ? before : readFileSync(path)];
      }),
  );

/** Makes `folder`, which was last restored from `origin`, equal to `files`. Only what differs is written. */
export function restoreFolder(folder: string, files: FileTree, origin: FileTree): void {
  if (!existsSync(folder)) createServerFolder(folder);
  for (const name of readdirSync(folder)) if (!files.has(name)) rmSync(`${folder}/${name}`, { recursive: true });
  for (const [name, source] of files) {
    const path = `${folder}/${name}`;
    if (typeof source !== 'string' && !Buffer.isBuffer(source)) restoreFolder(path, source, subtree(origin.get(name)));
    else if (source !== origin.get(name) || !isUntouched(path)) {
      rmSync(path, { force: true });
      if (typeof source === 'string') copyFileSync(source, path);
      else writeFileSync(path, source, { mode: 0o600 });
      giveToServer(path);
      utimesSync(path, 0, 0);
    }
  }
}
