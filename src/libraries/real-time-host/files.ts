/** The file operations of durable storage. None blocks the event loop, and a test can replace them to simulate power cuts. */
import fs from 'node:fs';
import { dirname, resolve } from 'node:path';
import { promisify } from 'node:util';
import { syncDirectory } from '../../base/node/write-atomically.ts';

export interface OpenFile {
  /** Returns `length` bytes, or fewer at the end of the file. */
  read(position: number, length: number): Promise<Buffer>;
  /** Writes all bytes. They may be lost, in any order and in parts, until `sync` has finished. */
  write(bytes: Uint8Array, position: number): Promise<void>;
  sync(): Promise<void>;
  close(): Promise<void>;
}

export interface Files {
  /** `create` empties an existing file. */
  open(path: string, mode: 'read' | 'update' | 'create'): Promise<OpenFile>;
  size(path: string): Promise<number>;
  /** A text that stays the same for an unchanged file, and differs for a copy of it. */
  identity(path: string): Promise<string>;
  list(directory: string): Promise<string[]>;
  /** Creates the directory and its parents, durably. */
  makeDirectory(path: string): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  /** A missing file is no error. */
  remove(path: string): Promise<void>;
  /** Makes new, renamed and removed names durable. */
  syncDirectory(path: string): Promise<void>;
}

export function isDiskFull(error: unknown): boolean {
  const { code, errno } = (error ?? {}) as NodeJS.ErrnoException;
  // Node.js has no name for Linux's EDQUOT.
  return code === 'ENOSPC' || code === 'EDQUOT' || (process.platform === 'linux' && errno === -122);
}

export async function readWholeFile(files: Files, path: string): Promise<Buffer> {
  const file = await files.open(path, 'read');
  try {
    return await file.read(0, await files.size(path));
  } finally {
    await file.close();
  }
}

// The callback API costs less CPU for each call than a FileHandle.
const open = promisify(fs.open);
const read = promisify(fs.read);
const write = promisify(fs.write);
const fdatasync = promisify(fs.fdatasync);
const close = promisify(fs.close);

const FLAGS = { read: 'r', update: 'r+', create: 'w' } as const;

function systemFile(fd: number): OpenFile {
  return {
    async read(position, length) {
      const bytes = Buffer.allocUnsafeSlow(length);
      let filled = 0;
      while (filled < length) {
        const { bytesRead } = await read(fd, bytes, filled, length - filled, position + filled);
        if (bytesRead === 0) break;
        filled += bytesRead;
      }
      return bytes.subarray(0, filled);
    },
    async write(bytes, position) {
      for (let at = 0; at < bytes.length; ) at += (await write(fd, bytes, at, bytes.length - at, position + at)).bytesWritten;
    },
    sync: () => fdatasync(fd),
    close: () => close(fd),
  };
}

export const systemFiles: Files = {
  open: async (path, mode) => systemFile(await open(path, FLAGS[mode], 0o600)),
  size: async (path) => (await fs.promises.stat(path)).size,
  async identity(path) {
    const { ino, birthtimeNs } = await fs.promises.stat(path, { bigint: true });
    return `${ino}:${birthtimeNs}`;
  },
  list: (directory) => fs.promises.readdir(directory),
  async makeDirectory(path) {
    const first = await fs.promises.mkdir(resolve(path), { recursive: true, mode: 0o700 });
    if (first === undefined) return;
    for (let made = resolve(path); made.length >= first.length && made !== dirname(made); made = dirname(made))
      await syncDirectory(dirname(made));
  },
  rename: (from, to) => fs.promises.rename(from, to),
  remove: (path) => fs.promises.rm(path, { force: true }),
  syncDirectory,
};
