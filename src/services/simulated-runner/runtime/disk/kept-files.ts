/** Carries what a setup has stored from its disk to the disks of the services: SQLite databases, and everything in DATA_DIR. */
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DATA_FOLDER, type Disk } from './disk.ts';

/** Contents by the path that a node sees. Null is a folder. */
export type KeptFiles = ReadonlyMap<string, Uint8Array | null>;

const SQLITE_HEADER = 'SQLite format 3\0';
/** What SQLite needs of a database that was not closed. It rebuilds the `-shm` file. */
const SQLITE_LOG = /-(wal|journal)$/;

const isSqlite = (content: Uint8Array | null | undefined): boolean =>
  String.fromCharCode(...(content?.subarray(0, SQLITE_HEADER.length) ?? [])) === SQLITE_HEADER;

export const sqliteFilesIn = (files: KeptFiles): readonly string[] => [...files.keys()].filter((path) => isSqlite(files.get(path)));

/** Ends the processes of the disk. */
export function takeKeptFiles(disk: Disk): KeptFiles {
  disk.close();
  const all = new Map<string, Buffer | null>();
  for (const name of readdirSync(disk.folder, { recursive: true, encoding: 'utf8' }).sort()) {
    const place = join(disk.folder, name);
    all.set(`/${name}`, statSync(place).isDirectory() ? null : readFileSync(place));
  }
  const isKept = (path: string): boolean =>
    isSqlite(all.get(path.replace(SQLITE_LOG, ''))) ||
    (path.startsWith(`${DATA_FOLDER}/`) && !isSqlite(all.get(path.replace(/-shm$/, ''))));
  return new Map([...all].filter(([path]) => isKept(path)));
}

/** Before the first process of a node. The files are as durable as those of an image. */
export function placeKeptFiles(disk: Disk, files: KeptFiles): void {
  for (const [path, content] of files) {
    const place = disk.own(path);
    mkdirSync(content === null ? place : dirname(place), { recursive: true });
    if (content !== null) writeFileSync(place, content);
  }
}
