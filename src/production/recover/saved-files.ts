/** The files of one recovery. Only their owner may read them, and a file has its name only once it is whole and on the disk. */
import { createHash } from 'node:crypto';
import { createReadStream, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { LightconeError } from '../../base/core/index.ts';
import { checkFolderLock } from '../../base/node/file-lock.ts';
import { nodeFiles, writeAtomically } from '../../base/node/write-atomically.ts';
import { syncDirectorySync } from '../../base/node/write-atomically-sync.ts';

export const OWNER_ONLY = 0o600;
export const EVIDENCE_FILE = 'evidence.bin';
const BUFFER_BYTES = 1 << 20;

/** Gives an error of the file system its code and advice. Other errors are returned as they are. */
export function diskError(error: unknown, path: string): unknown {
  const { code, syscall } = error as NodeJS.ErrnoException;
  if (error instanceof LightconeError || syscall === undefined) return error;
  // Every subcommand gets here, and each names its folder in another way, so the advice names no option.
  const elsewhere = path.startsWith(join(tmpdir(), 'lightcone-copy-'))
    ? 'set TMPDIR to another folder'
    : 'move the folder of the recovery and name its new place';
  if (code !== 'ENOSPC' && code !== 'EDQUOT' && code !== 'EFBIG')
    return new LightconeError('LC_FILE', `${path} cannot be used (${code}): check its permissions, or ${elsewhere}`, { path });
  const advice = `free some space, or ${elsewhere}; then run the same command again`;
  return new LightconeError('LC_DISK_FULL', `there is no space left for ${path}: ${advice}`, { path });
}

export function onDisk<T>(path: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw diskError(error, path);
  }
}

export function makeFolder(path: string): void {
  if (existsSync(path)) return;
  makeFolder(dirname(path));
  mkdirSync(path, { mode: 0o700, recursive: true });
  syncDirectorySync(dirname(path));
}

/** A name from a server as a part of a file name. Different names stay different, also where case is ignored. */
export function fileNameOf(name: string): string {
  if (/^[a-z0-9][a-z0-9_.-]{0,59}$/.test(name)) return name;
  if (/^[a-z0-9][a-z0-9.-]{0,53}:\d+$/.test(name)) return name.replace(':', '+');
  return `${name.replace(/[^A-Za-z0-9]+/g, '_').slice(0, 40)}~${createHash('sha256').update(name).digest('hex').slice(0, 8)}`;
}

export class FileWriter {
  /** The number of bytes written so far, including buffered bytes. */
  length = 0;
  readonly #path: string;
  readonly #fd: number;
  #pending: Buffer[] = [];
  #pendingBytes = 0;

  constructor(path: string, fd: number) {
    this.#path = path;
    this.#fd = fd;
  }

  /** Throws LC_DISK_FULL and LC_FILE. */
  write(data: string | Buffer): void {
    const bytes = typeof data === 'string' ? Buffer.from(data) : data;
    this.length += bytes.length;
    this.#pending.push(bytes);
    this.#pendingBytes += bytes.length;
    if (this.#pendingBytes >= BUFFER_BYTES) this.flush();
  }

  flush(): void {
    const bytes = Buffer.concat(this.#pending);
    [this.#pending, this.#pendingBytes] = [[], 0];
    onDisk(this.#path, () => writeFileSync(this.#fd, bytes));
  }
}

export class SavedFiles {
  readonly folder: string;

  constructor(folder: string) {
    this.folder = folder;
  }

  path(relative: string): string {
    return join(this.folder, relative);
  }

  /** Writes a file. If `fill` or the disk fails, nothing is left of it. Throws LC_DISK_FULL, LC_FILE and what `fill` throws. */
  async write<T>(relative: string, fill: (file: FileWriter) => T | Promise<T>): Promise<T> {
    const path = this.path(relative);
    // An error of `fill` may be one of the network, and must not be blamed on the disk.
    let outcome = null as { readonly result: T } | { readonly error: unknown } | null;
    const fillFile = async ({ fd }: FileHandle): Promise<void> => {
      const file = new FileWriter(path, fd);
      try {
        outcome = { result: await fill(file) };
        checkFolderLock(path);
      } catch (error) {
        outcome = { error };
        throw error;
      }
      file.flush();
    };
    checkFolderLock(path);
    try {
      makeFolder(dirname(path));
      await writeAtomically(nodeFiles({ mode: OWNER_ONLY }), path, fillFile, `${path}.partial`);
    } catch (error) {
      throw outcome !== null && 'error' in outcome ? outcome.error : diskError(error, path);
    }
    return (outcome as { readonly result: T }).result;
  }

  writeText(relative: string, text: string): Promise<void> {
    return this.write(relative, (file) => file.write(text));
  }

  remove(relative: string): void {
    checkFolderLock(this.path(relative));
    onDisk(this.path(relative), () => rmSync(this.path(relative), { recursive: true, force: true }));
  }

  /** The SHA-256 of a file. Null: it cannot be read. `progress` may throw. */
  async digest(relative: string, progress: (path: string) => void = () => undefined): Promise<string | null> {
    const hash = createHash('sha256');
    try {
      for await (const chunk of createReadStream(this.path(relative), { highWaterMark: BUFFER_BYTES })) {
        hash.update(chunk as Buffer);
        progress(relative);
      }
    } catch (error) {
      if (error instanceof LightconeError) throw error;
      return null;
    }
    return hash.digest('hex');
  }

  /** Throws LC_FILE if a file cannot be read. */
  async digests(paths: readonly string[], progress: (path: string) => void): Promise<{ readonly [path: string]: string }> {
    const digests: { [path: string]: string } = {};
    for (const path of paths) {
      const digest = await this.digest(path, progress);
      if (digest === null)
        throw new LightconeError('LC_FILE', `${this.path(path)} cannot be read back: check the disk and the file's permissions`, { path });
      digests[path] = digest;
    }
    return digests;
  }

  /** The path of the first file that is missing or has another digest. Null: all are intact. */
  async firstChanged(digests: { readonly [path: string]: string }, progress: (path: string) => void): Promise<string | null> {
    for (const [path, digest] of Object.entries(digests)) if ((await this.digest(path, progress)) !== digest) return this.path(path);
    return null;
  }
}

/** V8's format keeps typed arrays and shared objects, and later versions of Node.js read it. */
export async function writeEvidence(files: SavedFiles, folder: string, evidence: object): Promise<{ path: string; use: string }> {
  const path = `${folder}/${EVIDENCE_FILE}`;
  await files.write(path, (file) => file.write(serialize(evidence)));
  return { path, use: 'what `reapply` needs for --only and --except' };
}

export const readEvidence = <T>(path: string): T => onDisk(path, () => deserialize(readFileSync(path)) as T);
