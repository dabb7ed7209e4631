/**
 * A disk in memory whose power can be cut. A cut keeps any subset of the sectors that were not synced, and any subset of the
 * directory changes that were not synced. Each operation takes one turn of the event loop, in the order of the calls.
 */
import { dirname } from 'node:path';
import type { Random } from '../../base/core/index.ts';
import type { Files, OpenFile } from './files.ts';

const SECTOR_BYTES = 512;

class Inode {
  readonly number: number;
  bytes: Buffer = Buffer.alloc(0);
  synced: Buffer = Buffer.alloc(0);
  unsynced: { readonly bytes: Buffer; readonly position: number }[] = [];

  constructor(number: number) {
    this.number = number;
  }
}

/** Names and what they lead to. Null: the name is removed. */
type NameChange = readonly (readonly [path: string, target: Inode | 'directory' | null])[];

function overwritten(file: Buffer, bytes: Uint8Array, position: number): Buffer {
  const result = position + bytes.length <= file.length ? file : Buffer.concat([file], position + bytes.length);
  result.set(bytes, position);
  return result;
}

const systemError = (code: string, syscall: string, path: string): Error =>
  Object.assign(new Error(`${code}: ${syscall} ${path}`), { code, syscall, path });

export class SimulatedDisk {
  /** Writes that would make the files larger than this fail with ENOSPC. */
  capacity = Number.POSITIVE_INFINITY;
  /** Awaited by each sync of a file. It can make the sync hang or fail. */
  beforeSync: () => Promise<void> | void = () => {};
  /** Called before each operation. It can cut the power. */
  beforeOperation: (syscall: string, path: string) => void = () => {};
  #names = new Map<string, Inode | 'directory'>([['/', 'directory']]);
  #syncedNames = new Map(this.#names);
  #changes: NameChange[] = [];
  #inodes = 0;
  #life = 0;

  get usedBytes(): number {
    return [...this.#names.values()].reduce((sum, node) => sum + (node === 'directory' ? 0 : node.bytes.length), 0);
  }

  /** The process dies: its operations fail from now on, and the page cache stays. */
  kill(): void {
    this.#life++;
  }

  cutPower(random: Random): void {
    this.kill();
    const keptPercent = random.pick([0, 50, 90, 100]);
    for (const change of this.#changes.splice(0)) if (random.below(2) === 0) applyChange(this.#syncedNames, change);
    for (const [path, node] of this.#syncedNames) {
      if (!this.#syncedNames.has(dirname(path))) this.#syncedNames.delete(path);
      if (node === 'directory') continue;
      for (const { bytes, position } of node.unsynced.splice(0)) {
        for (let at = 0; at < bytes.length; ) {
          const end = at + SECTOR_BYTES - ((position + at) % SECTOR_BYTES);
          if (random.below(100) < keptPercent) node.synced = overwritten(node.synced, bytes.subarray(at, end), position + at);
          at = end;
        }
      }
      node.bytes = Buffer.from(node.synced);
    }
    this.#names = new Map(this.#syncedNames);
  }

  /** The operations of one process, until the next `kill` or `cutPower`. */
  files(): Files {
    const life = this.#life;
    const run = async <T>(syscall: string, path: string, operation: () => T): Promise<T> => {
      await new Promise(setImmediate);
      if (life === this.#life) this.beforeOperation(syscall, path);
      if (life !== this.#life) throw systemError('EIO', syscall, path);
      return operation();
    };
    const handle = (path: string, node: Inode): OpenFile => ({
      read: (position, length) => run('read', path, () => Buffer.from(node.bytes.subarray(position, position + length))),
      write: (bytes, position) => run('write', path, () => this.#write(path, node, Buffer.from(bytes), position)),
      sync: async () => {
        await this.beforeSync();
        await run('fdatasync', path, () => {
          for (const { bytes, position } of node.unsynced.splice(0)) node.synced = overwritten(node.synced, bytes, position);
        });
      },
      close: async () => {},
    });
    return {
      open: (path, mode) =>
        run('open', path, () => {
          if (mode === 'create') this.#change([[path, new Inode(++this.#inodes)]]);
          return handle(path, this.#file(path));
        }),
      size: (path) => run('stat', path, () => this.#file(path).bytes.length),
      identity: (path) => run('stat', path, () => String(this.#file(path).number)),
      list: (dir) =>
        run('scandir', dir, () =>
          [...this.#names.keys()].filter((path) => path !== dir && dirname(path) === dir).map((path) => path.split('/').at(-1) as string),
        ),
      makeDirectory: (path) => run('mkdir', path, () => this.#makeDirectory(path)),
      rename: (from, to) =>
        run('rename', from, () =>
          this.#change([
            [from, null],
            [to, this.#file(from)],
          ]),
        ),
      remove: (path) => run('unlink', path, () => this.#change([[path, null]])),
      syncDirectory: (dir) => run('fsync', dir, () => this.#syncDirectory(dir)),
    };
  }

  #file(path: string): Inode {
    const node = this.#names.get(path);
    if (node === undefined || node === 'directory') throw systemError('ENOENT', 'open', path);
    return node;
  }

  #write(path: string, node: Inode, bytes: Buffer, position: number): void {
    const growth = position + bytes.length - node.bytes.length;
    if (growth > 0 && this.usedBytes + growth > this.capacity) throw systemError('ENOSPC', 'write', path);
    node.bytes = overwritten(node.bytes, bytes, position);
    node.unsynced.push({ bytes, position });
  }

  #change(change: NameChange): void {
    applyChange(this.#names, change);
    this.#changes.push(change);
  }

  #makeDirectory(path: string): void {
    if (this.#names.has(path)) return;
    this.#makeDirectory(dirname(path));
    this.#change([[path, 'directory']]);
    this.#syncDirectory(dirname(path));
  }

  #syncDirectory(dir: string): void {
    const isInside = (change: NameChange): boolean => change.some(([path]) => dirname(path) === dir);
    for (const change of this.#changes.filter(isInside)) applyChange(this.#syncedNames, change);
    this.#changes = this.#changes.filter((change) => !isInside(change));
  }
}

function applyChange(names: Map<string, Inode | 'directory'>, change: NameChange): void {
  for (const [path, target] of change) {
    if (target === null) names.delete(path);
    else names.set(path, target);
  }
}
