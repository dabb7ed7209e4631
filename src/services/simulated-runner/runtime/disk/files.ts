/**
 * The files that one simulated process has open, and what `node:fs` asks the operating system for: each method has the
 * name and the arguments of a native function, without the one that says who waits for the answer. All of them work at
 * once, on the disk of the process's node.
 */
import * as fs from 'node:fs';
import { constants as system } from 'node:os';
import { isAbsolute, join, resolve } from 'node:path';
import * as util from 'node:util';
import { describesMachine } from '../../../definition/index.ts';
import { readLog } from '../cache/results.ts';
import { notifyWatchers } from '../container/file-watchers.ts';
import { workingDirectoryOf } from '../container/working-directory.ts';
import type { Life } from '../process/life.ts';
import { binding } from '../process/node-internals.ts';
import type { Disk, Inode } from './disk.ts';
import { type Device, describe, deviceAt } from './machine-files.ts';

type Path = string | Uint8Array;
type Stats = Float64Array | BigInt64Array;
type Encoding = BufferEncoding | 'buffer' | undefined;
type Position = number | bigint | null | undefined;

interface Natives {
  stat(path: string, bigint: boolean, request: undefined, mustExist: boolean): Stats | undefined;
  lstat(path: string, bigint: boolean, request: undefined, mustExist: boolean): Stats | undefined;
  fstat(fd: number, bigint: boolean): Stats;
  readdir(path: string, encoding: string, types: true): [string[], number[]];
  internalModuleStat(path: string): number;
  realpath(path: string, encoding: string): string;
}

interface OpenFile {
  readonly fd: number;
  /** Under which it was opened. */
  readonly path: string;
  /** Null: a file of the host, which is only read. */
  readonly inode: Inode | null;
  readonly appends: boolean;
  /** Each write is fsynced. */
  readonly syncs: boolean;
  position: number;
  /** Null: a file. What is written to a device is nobody's. */
  readonly device: Device | null;
}

const { O_WRONLY, O_RDWR, O_CREAT, O_TRUNC, O_APPEND, O_SYNC, O_DSYNC = 0, O_EXCL, COPYFILE_EXCL } = fs.constants;
const FIRST_FREE = 3;
const BLOCK = 4096;
/** 16 GiB. */
const BLOCKS = 4_194_304;
const EXT4 = 0xef53;

const text = (path: Path): string => (typeof path === 'string' ? path : Buffer.from(path).toString());
const encoded = (name: string, encoding: Encoding): string | Buffer =>
  encoding === 'buffer' ? Buffer.from(name) : encoding === undefined ? name : Buffer.from(name).toString(encoding);
const folderBy = (path: string): boolean => fs.statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

function failure(code: 'EBADF' | 'ENOSPC' | 'ENOTEMPTY', call: string, path?: string): Error {
  const errno = -system.errno[code];
  const message = `${code}: ${util.getSystemErrorMessage(errno)}, ${call}${path === undefined ? '' : ` '${path}'`}`;
  return Object.assign(new Error(message), { errno, code, syscall: call, ...(path === undefined ? {} : { path }) });
}

export class Files {
  readonly #life: Life;
  readonly #disk: Disk;
  /** By the numbers that the process knows. */
  readonly #open: (OpenFile | undefined)[] = [];
  readonly #aliases: Map<string, string>;

  constructor(life: Life, disk: Disk, parent?: Files) {
    this.#aliases = new Map(parent === undefined ? [] : parent.#aliases);
    this.#life = life;
    this.#disk = disk;
    const closeAll = (): void => {
      disk.processes.delete(closeAll);
      for (const file of this.#open.splice(0)) if (file !== undefined) fs.closeSync(file.fd);
    };
    disk.processes.add(closeAll);
    life.atEnd(closeAll);
  }

  /** From now on, the process finds the file `target` at `path`. */
  alias(path: string, target: string): void {
    this.#aliases.set(path, target);
  }

  /** The whole path. What describes the machine there is written first. */
  #path(given: Path): string {
    const named = text(given);
    const path = isAbsolute(named) ? resolve(named) : resolve(workingDirectoryOf(this.#life), named);
    return describesMachine(path) ? describe(this.#life, path, (place) => this.#disk.own(place)) : (this.#aliases.get(path) ?? path);
  }

  #file(fd: number, call: string): OpenFile {
    const file = this.#open[fd];
    if (file === undefined) throw failure('EBADF', call);
    return file;
  }

  /** The path under which an open file was opened. */
  pathOf(fd: number): string {
    return this.#file(fd, 'spawn').path;
  }

  #inode(hostNumber: number, isNew = false): Inode {
    return this.#disk.inode(hostNumber, this.#life.dateMs, isNew);
  }

  // Open files.

  open(given: Path, flags: number, mode?: number): number {
    const path = this.#path(given);
    const disk = this.#disk;
    const changes = (flags & (O_WRONLY | O_RDWR | O_CREAT | O_TRUNC)) !== 0;
    const place = changes ? disk.change(path, (flags & (O_WRONLY | O_EXCL)) === O_WRONLY) : disk.read(path);
    const isNew = changes && !fs.existsSync(place);
    // What is overwritten has to be read before.
    const access = changes ? O_RDWR : 0;
    const fd = fs.openSync(place, (flags & ~(O_WRONLY | O_TRUNC | O_APPEND | O_SYNC | O_DSYNC)) | access, mode);
    if (isNew) this.#created(path);
    const inode = place === path ? null : this.#inode(fs.fstatSync(fd).ino, isNew);
    const syncs = (flags & (O_SYNC | O_DSYNC)) !== 0;
    let number = FIRST_FREE;
    while (this.#open[number] !== undefined) number++;
    this.#open[number] = { fd, path, inode, appends: (flags & O_APPEND) !== 0, syncs, position: 0, device: deviceAt(path) };
    if ((flags & O_TRUNC) !== 0) this.ftruncate(number, 0);
    return number;
  }

  /** What `node:fs/promises` has of an open file. */
  openFileHandle(path: Path, flags: number, mode: number): object {
    const fd = this.open(path, flags, mode);
    // Called by the process, and so simulated again.
    return {
      fd,
      close: util.promisify(fs.close).bind(null, fd),
      closeSync: () => fs.closeSync(fd),
      releaseFD: () => fd,
      getAsyncId: () => 0,
    };
  }

  close(fd: number): void {
    if (fd < FIRST_FREE) return;
    const file = this.#file(fd, 'close');
    this.#open[fd] = undefined;
    fs.closeSync(file.fd);
  }

  read(fd: number, buffer: NodeJS.ArrayBufferView, offset: number, length: number, position: Position): number {
    if (fd === 0) return this.#life.stdio.readSync?.(new Uint8Array(buffer.buffer, buffer.byteOffset + offset, length)) ?? 0;
    const file = this.#file(fd, 'read');
    if (file.device === 'random') {
      const bytes = new Uint8Array(buffer.buffer, buffer.byteOffset + offset, length);
      for (let i = 0; i < length; i++) bytes[i] = this.#life.random.u32() & 255;
      return length;
    }
    const own = position === null || position === undefined || position < 0;
    const count = fs.readSync(file.fd, buffer, offset, length, own ? file.position : position);
    if (own) file.position += count;
    return count;
  }

  readBuffers(fd: number, buffers: readonly NodeJS.ArrayBufferView[], position: Position): number {
    let total = 0;
    for (const buffer of buffers) {
      const at = typeof position === 'number' && position >= 0 ? position + total : null;
      const count = this.read(fd, buffer, 0, buffer.byteLength, at);
      total += count;
      if (count < buffer.byteLength) break;
    }
    return total;
  }

  readFileUtf8(path: Path | number, flags: number): string {
    const fd = typeof path === 'number' ? path : this.open(path, flags);
    try {
      const pieces: Buffer[] = [];
      for (let size = fd === 0 ? BLOCK : fs.fstatSync(this.#file(fd, 'read').fd).size + 1; ; size = BLOCK) {
        const piece = Buffer.allocUnsafe(size);
        const count = this.read(fd, piece, 0, size, null);
        pieces.push(piece.subarray(0, count));
        if (count === 0) return Buffer.concat(pieces).toString('utf8');
      }
    } finally {
      if (fd !== path) this.close(fd);
    }
  }

  #write(fd: number, data: Uint8Array, position: Position): number {
    if (fd === 1 || fd === 2) {
      this.#life.write(fd === 2 ? 2 : 1, Buffer.from(data));
      return data.length;
    }
    const file = this.#file(fd, 'write');
    if (file.device !== null) return data.length;
    if (file.inode === null) throw failure('EBADF', 'write');
    const { size } = fs.fstatSync(file.fd);
    const own = typeof position !== 'number' || position < 0;
    const at = file.appends ? size : own ? file.position : position;
    if (this.#disk.full > 0 && at + data.length > size) throw failure('ENOSPC', 'write');
    this.#disk.overwrite(file.inode, file.fd, size, at, at + data.length);
    for (let done = 0; done < data.length; ) done += fs.writeSync(file.fd, data, done, data.length - done, at + done);
    if (own) file.position = at + data.length;
    this.#changed(file);
    return data.length;
  }

  #changed({ path, inode, syncs }: OpenFile): void {
    if (inode === null) return;
    notifyWatchers(this.#life, 'change', path);
    inode.modifiedMs = this.#life.dateMs;
    inode.changedMs = inode.modifiedMs;
    if (syncs) this.#disk.sync(inode)();
  }

  writeBuffer(fd: number, data: NodeJS.ArrayBufferView, offset: number, length: number, position: Position): number {
    return this.#write(fd, new Uint8Array(data.buffer, data.byteOffset + offset, length), position);
  }

  writeBuffers(fd: number, chunks: readonly Uint8Array[], position: Position): number {
    return this.#write(fd, Buffer.concat(chunks), position);
  }

  writeString(fd: number, data: string, position: Position, encoding?: BufferEncoding): number {
    return this.#write(fd, Buffer.from(data, encoding), position);
  }

  writeFileUtf8(path: Path | number, data: string, flags: number, mode: number): void {
    const fd = typeof path === 'number' ? path : this.open(path, flags, mode);
    try {
      this.writeString(fd, data, null);
    } finally {
      if (fd !== path) this.close(fd);
    }
  }

  ftruncate(fd: number, length = 0): void {
    const file = this.#file(fd, 'ftruncate');
    if (file.inode === null) throw failure('EBADF', 'ftruncate');
    const { size } = fs.fstatSync(file.fd);
    this.#disk.overwrite(file.inode, file.fd, size, Math.min(length, size), size);
    fs.ftruncateSync(file.fd, length);
    this.#changed(file);
  }

  /** An fsync begins; what it returns is called when it ends. */
  syncing(fd: number): () => void {
    return this.#disk.sync(this.#file(fd, 'fsync').inode);
  }

  fsync(fd: number): void {
    this.syncing(fd)();
  }

  fdatasync(fd: number): void {
    this.fsync(fd);
  }

  // What is known of files.

  /** Numbers and times that the host's file system chose are replaced. */
  #stats(raw: Stats | undefined, own: boolean): Stats | undefined {
    if (raw === undefined) return undefined;
    const stats = raw.slice();
    const set = (at: number, value: number): void => void Reflect.set(stats, at, typeof stats[at] === 'bigint' ? BigInt(value) : value);
    const setTime = (at: number, ms: number): void => {
      set(at, Math.floor(ms / 1000));
      set(at + 1, Math.round((ms % 1000) * 1000) * 1000);
    };
    // Reading a file of the host changes when it was read.
    for (const at of [10, 11]) stats[at] = stats[at + 2] as never;
    if (!own) return stats;
    const inode = this.#inode(Number(stats[7]));
    const isFolder = (Number(stats[1]) & fs.constants.S_IFMT) === fs.constants.S_IFDIR;
    const size = isFolder ? BLOCK : Number(stats[8]);
    for (const [at, value] of [0, -1, isFolder ? 1 : -1, -1, -1, -1, BLOCK, inode.number, size, Math.ceil(size / 512)].entries())
      if (value >= 0) set(at, value);
    for (const [i, ms] of [inode.readMs, inode.modifiedMs, inode.changedMs, inode.bornMs].entries()) setTime(10 + 2 * i, ms);
    return stats;
  }

  stat(given: Path, bigint: boolean, _: undefined, mustExist = true): Stats | undefined {
    const path = this.#path(given);
    const place = this.#disk.find(path);
    return this.#stats(binding<Natives>('fs').stat(place, bigint, undefined, mustExist), place !== path);
  }

  lstat(given: Path, bigint: boolean, _: undefined, mustExist = true): Stats | undefined {
    const path = this.#path(given);
    const place = this.#disk.find(path);
    readLog()?.note(place, 'content');
    return this.#stats(binding<Natives>('fs').lstat(place, bigint, undefined, mustExist), place !== path);
  }

  fstat(fd: number, bigint: boolean): Stats | undefined {
    if (fd < FIRST_FREE) return binding<Natives>('fs').fstat(fd, bigint).slice();
    const file = this.#file(fd, 'fstat');
    return this.#stats(binding<Natives>('fs').fstat(file.fd, bigint), file.inode !== null);
  }

  statfs(_path: Path, bigint: boolean): Stats {
    const free = this.#disk.full > 0 ? 0 : BLOCKS;
    const values = [EXT4, BLOCK, BLOCKS, free, free, BLOCKS, BLOCKS];
    return bigint ? BigInt64Array.from(values, BigInt) : Float64Array.from(values);
  }

  #found(path: Path): string {
    return this.#disk.find(this.#path(path));
  }

  access(path: Path, mode?: number): void {
    fs.accessSync(this.#found(path), mode);
  }

  existsSync(path: Path): boolean {
    return fs.existsSync(this.#found(path));
  }

  internalModuleStat(path: Path): number {
    return binding<Natives>('fs').internalModuleStat(this.#found(path));
  }

  realpath(path: Path, encoding: Encoding): string | Buffer {
    const real = binding<Natives>('fs').realpath(this.#found(path), 'utf8');
    return encoded(real.startsWith(this.#disk.folder) ? real.slice(this.#disk.folder.length) || '/' : real, encoding);
  }

  readlink(path: Path, encoding: Encoding): string | Buffer {
    return encoded(fs.readlinkSync(this.#found(path)), encoding);
  }

  readdir(path: Path, encoding: Encoding, types: boolean): unknown {
    const found = this.#disk.list(this.#path(path), (folder) => binding<Natives>('fs').readdir(folder, 'utf8', true));
    const names = found.map(([name]) => encoded(name, encoding));
    return types ? [names, found.map(([, type]) => type)] : names;
  }

  /** Breadth first. With `types`, the entries are grouped by folder, and `counts` has the size of each group. */
  readdirRecursive(path: Path, encoding: Encoding, types: boolean): unknown {
    const folders = [''];
    const counts: number[] = [];
    const entries: { readonly name: string | Buffer; readonly type: number }[] = [];
    for (const folder of folders) {
      const [names, kinds] = this.readdir(join(text(path), folder), 'utf8', true) as [string[], number[]];
      counts.push(names.length);
      for (const [index, name] of names.entries()) {
        entries.push({ name: encoded(types ? name : join(folder, name), encoding), type: kinds[index] ?? 0 });
        if (folderBy(this.#found(join(text(path), folder, name)))) folders.push(join(folder, name));
      }
    }
    const names = entries.map(({ name }) => name);
    return types ? [names, entries.map(({ type }) => type), counts, folders.map((folder) => encoded(folder, encoding))] : names;
  }

  // Names.

  #created(path: string): void {
    this.#disk.created(path);
    notifyWatchers(this.#life, 'rename', path);
  }

  #remove(path: string): void {
    this.#disk.remove(path);
    notifyWatchers(this.#life, 'rename', path);
  }

  mkdir(given: Path, mode: number, recursive: boolean): string | undefined {
    const path = this.#path(given);
    const made = fs.mkdirSync(this.#disk.change(path), { recursive, mode });
    if (recursive && made === undefined) return undefined;
    const first = made === undefined ? path : made.slice(this.#disk.folder.length);
    this.#created(first);
    return first;
  }

  mkdtemp(prefix: Path, encoding: Encoding): string | Buffer {
    const path = text(prefix) + Array.from({ length: 6 }, () => this.#life.random.below(36).toString(36)).join('');
    this.mkdir(path, 0o700, false);
    return encoded(path, encoding);
  }

  rename(path: Path, to: Path): void {
    const paths = [this.#path(path), this.#path(to)] as const;
    this.#disk.rename(...paths);
    for (const changed of paths) notifyWatchers(this.#life, 'rename', changed);
  }

  link(path: Path, to: Path): void {
    const target = this.#path(to);
    fs.linkSync(this.#disk.change(this.#path(path)), this.#disk.change(target));
    this.#created(target);
  }

  copyFile(path: Path, to: Path, mode: number): void {
    const [from, target] = [this.#found(path), this.#found(to)];
    const isExclusive = (mode & COPYFILE_EXCL) !== 0;
    // The host says what is wrong.
    if (!fs.existsSync(from) || (isExclusive && fs.existsSync(target))) fs.copyFileSync(from, target, COPYFILE_EXCL);
    const data = this.open(path, 0);
    try {
      const { size, mode: rights } = fs.fstatSync(this.#file(data, 'copyfile').fd);
      const copy = this.open(to, O_WRONLY | O_CREAT | (isExclusive ? O_EXCL : O_TRUNC), rights);
      const piece = Buffer.allocUnsafe(Math.min(size, 1 << 20));
      for (let count = size; count > 0; ) {
        count = this.read(data, piece, 0, piece.length, null);
        this.#write(copy, piece.subarray(0, count), null);
      }
      this.close(copy);
    } finally {
      this.close(data);
    }
  }

  unlink(given: Path): void {
    const path = this.#path(given);
    const place = this.#disk.find(path);
    // The host says what is wrong.
    if (folderBy(place) || !fs.existsSync(place)) fs.unlinkSync(this.#disk.change(path));
    this.#remove(path);
  }

  rmdir(given: Path): void {
    const path = this.#path(given);
    const place = this.#disk.change(path);
    if (!folderBy(place)) fs.rmdirSync(place);
    if ((this.readdir(path, undefined, false) as string[]).length > 0) throw failure('ENOTEMPTY', 'rmdir', path);
    this.#remove(path);
  }

  rmSync(path: Path): void {
    this.#remove(this.#path(path));
  }

  // Rights and times.

  chmod(path: Path, mode: number): void {
    fs.chmodSync(this.#disk.change(this.#path(path)), mode);
  }

  fchmod(fd: number, mode: number): void {
    fs.fchmodSync(this.#file(fd, 'fchmod').fd, mode);
  }

  /** There is one user. */
  chown(path: Path): void {
    this.access(path);
  }

  lchown(path: Path): void {
    this.access(path);
  }

  fchown(fd: number): void {
    this.#file(fd, 'fchown');
  }

  #setTimes(inode: Inode | null, read: number, modified: number): void {
    if (inode !== null) Object.assign(inode, { readMs: read * 1000, modifiedMs: modified * 1000, changedMs: this.#life.dateMs });
  }

  utimes(path: Path, read: number, modified: number): void {
    this.#setTimes(this.#inode(fs.statSync(this.#disk.change(this.#path(path))).ino), read, modified);
  }

  lutimes(path: Path, read: number, modified: number): void {
    this.utimes(path, read, modified);
  }

  futimes(fd: number, read: number, modified: number): void {
    this.#setTimes(this.#file(fd, 'futimes').inode, read, modified);
  }
}
