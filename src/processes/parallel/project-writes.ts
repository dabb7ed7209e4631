/** Notices writes to the folders of a project. All sessions share these, so a cache, a lock or a build there would couple them. */
import { type Dirent, type FSWatcher, fstatSync, lstatSync, realpathSync, type Stats, statSync, watch } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { entriesOf } from '../../optional-files/index.ts';

/** Services do not read logs back, and Python's bytecode is the same whoever writes it. */
const HARMLESS = /^(\.git|\.lightcone|__pycache__|logs?|.*\.log)$/;
/** These are too large to watch. They are searched once, for what `setup` has installed or generated. */
const PACKAGES = ['node_modules', 'site-packages', 'vendor'];
const MOST_WATCHED = 5000;

const foldersUpFrom = (folder: string): readonly string[] =>
  folder === dirname(folder) ? [] : [folder, ...foldersUpFrom(dirname(folder))];
const statOf = (path: string): Stats | undefined => lstatSync(path, { throwIfNoEntry: false });
const isOwnOutput = (file: Stats | undefined): boolean =>
  [1, 2].map((fd) => fstatSync(fd)).some(({ dev, ino }) => dev === file?.dev && ino === file.ino);
const isLinkToFolder = (entry: Dirent, path: string): boolean =>
  entry.isSymbolicLink() && statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

export class ProjectWrites {
  /** Why sessions cannot share the folders, or null. */
  obstacle: string | null = null;
  readonly #sinceMs: number;
  readonly #searched = new Set<string>();
  readonly #watchers: FSWatcher[] = [];

  /** Searches for files that have changed after the date `sinceMs`, and watches for further changes. */
  constructor(folders: readonly string[], sinceMs: number) {
    this.#sinceMs = sinceMs;
    try {
      for (const folder of folders) this.#search(realpathSync(folder), true);
      for (const folder of folders.flatMap(foldersUpFrom)) this.#search(join(folder, 'node_modules'), false);
    } catch (error) {
      this.#giveUp(error as Error);
    }
  }

  #search(folder: string, isWatched: boolean): void {
    if (this.obstacle !== null || this.#searched.has(folder)) return;
    this.#searched.add(folder);
    if (isWatched) this.#watch(folder);
    for (const entry of entriesOf(folder).filter(({ name }) => !HARMLESS.test(name))) {
      const path = join(folder, entry.name);
      const watchesEntry = isWatched && !PACKAGES.includes(entry.name);
      if (entry.isDirectory()) this.#search(path, watchesEntry);
      else if (isWatched && isLinkToFolder(entry, path)) this.#search(realpathSync(path), watchesEntry);
      else if (Math.floor(statOf(path)?.ctimeMs ?? 0) > this.#sinceMs) this.#noteWrite(path);
    }
  }

  #watch(folder: string): void {
    if (this.#watchers.length >= MOST_WATCHED) throw new Error(`there are more than ${MOST_WATCHED}`);
    const watcher = watch(folder, (_, name) => this.#noteWrite(join(folder, name ?? '')));
    this.#watchers.push(watcher.on('error', (error) => this.#giveUp(error)));
  }

  #noteWrite(path: string): void {
    try {
      if (HARMLESS.test(basename(path)) || isOwnOutput(statOf(path))) return;
    } catch {
      // A file that cannot be examined has changed all the same.
    }
    this.obstacle ??= `${path} was written, and workers would share that file`;
  }

  #giveUp({ message }: Error): void {
    this.obstacle ??= `the project's folders cannot be watched for writes (${message})`;
  }

  close(): void {
    for (const watcher of this.#watchers) watcher.close();
  }
}
