/**
 * What `node:fs` asks of the operating system, a simulated process asks of its node's disk. An answer that is waited for
 * takes a little time, and two that are waited for together may come in either order, as with the threads of Node.js.
 */
import fs from 'node:fs';
import os from 'node:os';
import { noteSharedState } from '../container/untested.ts';
import { type Life, outside, perLife, refuse } from '../process/life.ts';
import { binding } from '../process/node-internals.ts';
import { refuseWhileSimulated, whileSimulated } from '../process/replace.ts';
import { type Disk, TEMPORARY_FOLDER } from './disk.ts';
import { Files } from './files.ts';
import { simulateWholeFileJobs } from './whole-file-jobs.ts';

/** Calls `done` when an fsync that begins now is over. */
type Sync = (done: () => void) => void;

interface FileSystem {
  readonly files: Files;
  readonly disk: Disk;
  readonly sync: Sync;
}

/** Node's own object for one request of a callback function. */
interface FileRequest {
  oncomplete(error: unknown, ...result: readonly unknown[]): void;
}
type Done = (error: unknown, result?: unknown) => void;
type Native = (...args: readonly unknown[]) => unknown;

const FASTEST_US = 10;
const SLOWEST_US = 100;

const systems = new WeakMap<Life, FileSystem>();

function systemOf(life: Life): FileSystem {
  const system = systems.get(life);
  if (system === undefined) throw refuse(life.name, 'files in a callback from outside the simulation', 'use synchronous functions');
  return system;
}

export const fileSystemOf = (life: Life): Pick<FileSystem, 'files' | 'disk'> => systemOf(life);

/** Gives a process the disk of its node. */
export function mount(life: Life, disk: Disk, sync: Sync): void {
  disk.close();
  systems.set(life, { files: new Files(life, disk), disk, sync });
}

/** Gives a child the disk of its parent. The threads of a process share their open files. */
export function mountForChild(child: Life, parent: Life): void {
  const { files, disk } = systemOf(parent);
  const syncForChild: Sync = (done) => {
    const waiting = child.schedule(Number.POSITIVE_INFINITY, () => undefined);
    systemOf(child.root).sync(() => {
      waiting.run = null;
      child.post(0, done);
    });
  };
  systems.set(child, { files: child.isThread ? files : new Files(child, disk, files), disk, sync: syncForChild });
}

/** `work` on the host's files; what the host says of its own paths is told as the node knows them. */
export function onHost<T>({ folder }: Disk, work: () => T): T {
  try {
    return outside(work);
  } catch (error) {
    if (error instanceof Error && error.message.includes(folder))
      for (const field of ['message', 'path', 'dest', 'stack']) {
        const text: unknown = Reflect.get(error, field);
        if (typeof text === 'string') Reflect.set(error, field, text.replaceAll(folder, ''));
      }
    throw error;
  }
}

/** The same function for those who wait: `done` hears what it gave. */
function later(
  life: Life,
  { disk, files, sync }: FileSystem,
  name: string,
  work: () => unknown,
  args: readonly unknown[],
  done: Done,
): void {
  const isSync = name === 'fsync' || name === 'fdatasync';
  life.schedule(life.random.between(FASTEST_US, SLOWEST_US), () => {
    let result: unknown;
    try {
      result = isSync ? onHost(disk, () => files.syncing(Number(args[0]))) : work();
    } catch (error) {
      return done(error);
    }
    if (!isSync) return done(null, result);
    const synced = (): void => {
      onHost(disk, result as () => void);
      done(null);
    };
    // Nothing that was written waits for room.
    if (disk.full > 0) synced();
    else sync(synced);
  });
}

/** `process.exit` only throws here, so a `finally` block may run after it. */
const changesFiles = (name: string, [, flags]: readonly unknown[]): boolean =>
  name.startsWith('open')
    ? (Number(flags) & (fs.constants.O_CREAT | fs.constants.O_TRUNC)) !== 0
    : /^(write|unlink|rename|mk|rm|ftruncate|copyFile|link)/.test(name);

/** For each file of a node, the child that has last opened it to write synchronously. */
const writersOn = perLife(() => new Map<string, Life>());

/** Appending is atomic, and so is creating a file that must not exist. */
function noteSynchronousWrite(life: Life, name: string, args: readonly unknown[]): void {
  const { O_WRONLY, O_RDWR, O_APPEND, O_EXCL } = fs.constants;
  const [path] = args;
  const flags = Number(name === 'open' ? args[1] : name === 'writeFileUtf8' ? args[2] : 0);
  if (typeof path !== 'string' || (flags & (O_WRONLY | O_RDWR)) === 0 || (flags & (O_APPEND | O_EXCL)) !== 0) return;
  const writers = writersOn(life.root);
  if ((writers.get(path) ?? life) !== life) noteSharedState('a file');
  writers.set(path, life);
}

function simulateCalls(): void {
  const natives = binding<{ readonly [name: string]: unknown }>('fs');
  const { kUsePromises, FSReqCallback: Callback } = natives as { kUsePromises: unknown; FSReqCallback: new () => object };
  for (const [name, original] of Object.entries(natives)) {
    // Where the loader of modules looks for them.
    if (typeof original !== 'function' || /^[A-Z]|^(legacyMainResolve|getFormatOfExtensionlessFile)$/.test(name)) continue;
    whileSimulated(natives, name, (life, args) => {
      if (life.hasExited && changesFiles(name, args)) throw new Error('the process has ended');
      const system = systemOf(life);
      const call: unknown = Reflect.get(system.files, name);
      if (typeof call !== 'function') throw refuse(life.name, `files (${name})`, 'copy files one by one, without links');
      const at = args.findIndex((arg) => arg === kUsePromises || arg instanceof Callback);
      const plain = at < 0 ? args : args.with(at, undefined);
      const work = (): unknown => onHost(system.disk, () => Reflect.apply(call as Native, system.files, plain));
      if (at < 0 && life.parent !== null) noteSynchronousWrite(life, name, args);
      if (at < 0) return work();
      if (args[at] === kUsePromises)
        return new Promise((resolve, reject) => {
          later(life, system, name, work, args, (error, result) => (error === null ? resolve(result) : reject(error)));
        });
      const request = args[at] as FileRequest;
      later(life, system, name, work, args, (error, result) => {
        if (error !== null || result === undefined) request.oncomplete(error);
        else request.oncomplete(null, result);
      });
      return undefined;
    });
  }
}

interface DirectoryHandle {
  read(encoding: BufferEncoding, size: number, request?: FileRequest): unknown;
  close(request?: FileRequest): void;
}

/** A folder that is read piece by piece: all of it is the first piece. */
function openFolder(life: Life, path: fs.PathLike, options: fs.OpenDirOptions = {}): fs.Dir {
  if (options.recursive === true) throw refuse(life.name, 'files (opendir with `recursive`)', 'use readdir');
  const entries = fs.readdirSync(path, { withFileTypes: true }).flatMap((entry) => [entry.name, entry.isDirectory() ? 2 : 1]);
  const answer = (request: FileRequest | undefined, result: unknown): unknown =>
    request === undefined ? result : void life.schedule(FASTEST_US, () => request.oncomplete(null, result));
  const handle: DirectoryHandle = {
    read: (_encoding, _size, request) => answer(request, entries.length === 0 ? null : entries.splice(0)),
    close: (request) => void answer(request, undefined),
  };
  const Dir = fs.Dir as unknown as new (handle: DirectoryHandle, path: string, options: object) => fs.Dir;
  return new Dir(handle, String(path), options);
}

function simulateFolders(): void {
  const given = (life: Life, args: readonly unknown[]): fs.Dir => openFolder(life, args[0] as fs.PathLike, args[1] as fs.OpenDirOptions);
  whileSimulated(fs, 'opendirSync', given);
  whileSimulated(fs.promises, 'opendir', async (life, args) => given(life, args));
  whileSimulated(fs, 'opendir', (_, args) => {
    const done = args.at(-1) as Done;
    fs.promises
      .opendir(args[0] as string, args.length > 2 ? (args[1] as fs.OpenDirOptions) : {})
      .then((folder) => done(null, folder), done);
  });
  whileSimulated(os, 'tmpdir', () => TEMPORARY_FOLDER);
}

export function simulateFiles(): void {
  simulateCalls();
  simulateFolders();
  simulateWholeFileJobs();
  for (const owner of [fs, fs.promises]) {
    refuseWhileSimulated(owner, ['cp', 'cpSync', 'openAsBlob', 'openAsBlobSync'], 'files (cp, openAsBlob)', 'copy or read file by file');
    refuseWhileSimulated(owner, ['mkstemp', 'mkstempSync'], 'files (mkstemp)', 'use mkdtemp');
  }
}
