/**
 * A disk that several processes share. An open file keeps its inode when its name is replaced. A power cut keeps any subset of the
 * sectors and of the directory changes that were not synced.
 */
import type { Random } from '../../../src/base/core/index.ts';
import type { Files, OpenFile } from '../../../src/libraries/real-time-host/index.ts';
import { world } from './world.ts';

const SECTOR_BYTES = 512;
const SYNC_MS = 8;

export const systemError = (code: string, path: string): Error =>
  Object.assign(new Error(`${code}: ${path}`), { code, syscall: 'call', path });

function overwritten(file: Buffer, bytes: Uint8Array, position: number): Buffer {
  const result = position + bytes.length <= file.length ? file : Buffer.concat([file], position + bytes.length);
  result.set(bytes, position);
  return result;
}

export class Inode {
  readonly number = world().random.u32();
  bytes: Buffer = Buffer.alloc(0);
  #synced: Buffer = Buffer.alloc(0);
  #unsynced: (readonly [bytes: Buffer, position: number])[] = [];

  write(bytes: Uint8Array, position: number): void {
    this.bytes = overwritten(this.bytes, bytes, position);
    this.#unsynced.push([Buffer.from(bytes), position]);
  }

  sync(): void {
    for (const [bytes, position] of this.#unsynced.splice(0)) this.#synced = overwritten(this.#synced, bytes, position);
  }

  cutPower(random: Random): void {
    const keptPercent = random.pick([0, 50, 100]);
    for (const [bytes, position] of this.#unsynced.splice(0))
      for (let at = 0, end = 0; at < bytes.length; at = end) {
        end = at + SECTOR_BYTES - ((position + at) % SECTOR_BYTES);
        if (random.below(100) < keptPercent) this.#synced = overwritten(this.#synced, bytes.subarray(at, end), position + at);
      }
    this.bytes = Buffer.from(this.#synced);
  }

  copy(): Inode {
    const copy = new Inode();
    copy.write(this.bytes, 0);
    copy.sync();
    return copy;
  }
}

type Change = readonly (readonly [name: string, node: Inode | Directory | null])[];

function applyChange(names: Map<string, Inode | Directory>, change: Change): void {
  for (const [name, node] of change) {
    if (node === null) names.delete(name);
    else names.set(name, node);
  }
}

export class Directory {
  names = new Map<string, Inode | Directory>();
  readonly #synced = new Map<string, Inode | Directory>();
  readonly #unsynced: Change[] = [];

  change(...change: Change): void {
    applyChange(this.names, change);
    this.#unsynced.push(change);
  }

  sync(): void {
    for (const change of this.#unsynced.splice(0)) applyChange(this.#synced, change);
  }

  cutPower(random: Random): void {
    for (const change of this.#unsynced.splice(0)) if (random.below(2) === 0) applyChange(this.#synced, change);
    this.names = new Map(this.#synced);
    for (const node of this.names.values()) node.cutPower(random);
  }

  copy(): Directory {
    const copy = new Directory();
    for (const [name, node] of this.names) copy.change([name, node.copy()]);
    copy.sync();
    return copy;
  }
}

const paths = new Map<string, readonly string[]>();

/** Splitting the same few paths would be a twentieth of a run. */
function namesIn(path: string): readonly string[] {
  if (paths.size > 1000) paths.clear();
  if (!paths.has(path)) paths.set(path, path.split('/').slice(1));
  return paths.get(path) as readonly string[];
}

export class Disk {
  readonly data: Directory;
  readonly #root = new Directory();

  /** `backups` is a volume that all machines share. */
  constructor(backups: Directory, data = new Directory()) {
    this.data = data;
    this.#root.change(['data', data], ['backups', backups]);
  }

  find(path: string): Inode | Directory | undefined {
    let node: Inode | Directory | undefined = this.#root;
    for (const name of namesIn(path)) node = node instanceof Directory ? node.names.get(name) : undefined;
    return node;
  }

  file(path: string): Inode {
    const node = this.find(path);
    if (node instanceof Inode) return node;
    throw systemError('ENOENT', path);
  }

  directory(path: string): Directory {
    const node = this.find(path);
    if (node instanceof Directory) return node;
    throw systemError('ENOENT', path);
  }

  /** Null removes the name. */
  link(path: string, node: Inode | Directory | null): void {
    if (node !== null || this.find(path) !== undefined) this.directory(parentOf(path)).change([nameOf(path), node]);
  }
}

const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/'));
const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

/** It takes effect a little later, and only when the process runs. So a process can freeze between a check and its write. */
function operate<T>(operation: (disk: Disk) => T, longestMs = 1): Promise<T> {
  const { current: process, random } = world();
  if (process === null) throw new Error('only processes have a disk');
  return new Promise((resolve, reject) => {
    if (longestMs < SYNC_MS && process.interruption === null && !world().hasSlowCalls) return resolve(operation(process.disk));
    const run = (): void => {
      const { interruption } = process;
      if (interruption !== null && interruption.operations-- === 0) {
        process.interruption = null;
        world().after(0, interruption.run, null);
        world().after(0, run);
        return;
      }
      try {
        resolve(operation(process.disk));
      } catch (error) {
        reject(error);
      }
    };
    world().after(random.below(1000 * longestMs) / 1000, run);
  });
}

const openFile = (inode: Inode): OpenFile => ({
  read: (position, length) => operate(() => Buffer.from(inode.bytes.subarray(position, position + length))),
  write: (bytes, position) => operate(() => inode.write(bytes, position)),
  sync: () => operate(() => inode.sync(), SYNC_MS),
  close: async () => {},
});

/** The disk of whichever process is running. */
export const simulatedFiles: Files = {
  open: (path, mode) =>
    operate((disk) => {
      if (mode === 'create') disk.link(path, new Inode());
      return openFile(disk.file(path));
    }),
  size: (path) => operate((disk) => disk.file(path).bytes.length),
  identity: (path) => operate((disk) => String(disk.file(path).number)),
  list: (path) => operate((disk) => [...disk.directory(path).names.keys()]),
  makeDirectory: (path) =>
    operate((disk) => {
      if (disk.find(path) !== undefined) return;
      disk.link(path, new Directory());
      disk.directory(parentOf(path)).sync();
    }),
  rename: (from, to) =>
    operate((disk) => {
      const node = disk.find(from);
      if (node === undefined) throw systemError('ENOENT', from);
      disk.directory(parentOf(from)).change([nameOf(from), null], [nameOf(to), node]);
    }),
  remove: (path) => operate((disk) => disk.link(path, null)),
  syncDirectory: (path) => operate((disk) => disk.directory(path).sync(), SYNC_MS),
};
