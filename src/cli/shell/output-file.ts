/**
 * Writes output files completely or not at all. Each is written under a temporary name in the same folder, then linked
 * to its final name. An existing file is never overwritten (LC_FILE_EXISTS).
 */
import { accessSync, constants, existsSync, writeFileSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { LightconeError } from '../../base/core/index.ts';
import { nodeFiles, writeAtomically } from '../../base/node/write-atomically.ts';
import { writeAtomicallySync } from '../../base/node/write-atomically-sync.ts';

const exists = (path: string): LightconeError =>
  new LightconeError('LC_FILE_EXISTS', `${path} is there already, and nothing is overwritten: choose another name`, { path });

/** Refuses an existing file before the work begins, not after it. */
export function refuseExisting(path: string | undefined): void {
  if (path !== undefined && existsSync(path)) throw exists(path);
}

/** Checks before long work that the result can be written: the folder exists and accepts files. */
export function refuseUnwritable(path: string | undefined): void {
  if (path === undefined) return;
  refuseExisting(path);
  try {
    accessSync(dirname(path), constants.W_OK);
  } catch (error) {
    throw fileError(error, path);
  }
}

const temporaryFor = (path: string): string => join(dirname(path), `.${basename(path)}.${process.pid}.partial`);

const NEW_FILE = { exclusive: true, directorySync: 'if possible' } as const;

const writeError = (error: unknown, path: string): unknown =>
  (error as NodeJS.ErrnoException).code === 'EEXIST' ? exists(path) : fileError(error, path);

export function writeOutput(path: string, content: string | Uint8Array): void {
  refuseExisting(path);
  try {
    writeAtomicallySync(path, (fd) => writeFileSync(fd, content), { ...NEW_FILE, temporary: temporaryFor(path) });
  } catch (error) {
    throw writeError(error, path);
  }
}

/** Writes what comes piece by piece, for output that is larger than the memory. */
export async function writeOutputPieces(path: string, pieces: AsyncIterable<string | Uint8Array>, mode = 0o666): Promise<void> {
  refuseExisting(path);
  const fill = async (file: FileHandle): Promise<void> => {
    // Unlike `write`, this fails if the disk takes only a part.
    for await (const piece of pieces) await file.appendFile(piece);
  };
  try {
    await writeAtomically(nodeFiles({ ...NEW_FILE, mode }), path, fill, temporaryFor(path));
  } catch (error) {
    throw writeError(error, path);
  }
}

const reasons: { readonly [code: string]: string } = {
  ENOENT: 'there is no such file or folder',
  EACCES: 'permission is denied',
  EPERM: 'permission is denied',
  EISDIR: 'it is a folder',
  ENOTDIR: 'part of the path is not a folder',
  EROFS: 'the file system is read-only',
  EMFILE: 'too many files are open',
};

/** Converts an error of the file system to a LightconeError. Other errors are returned unchanged. */
export function fileError(error: unknown, path?: string): unknown {
  if (error instanceof LightconeError || !(error instanceof Error)) return error;
  const { code, syscall, path: named } = error as NodeJS.ErrnoException;
  if (code === undefined || syscall === undefined) return error;
  const file = path ?? named ?? 'the output';
  if (code === 'ENOSPC' || code === 'EDQUOT')
    return new LightconeError('LC_DISK_FULL', `no space is left to write ${file}`, { path: file }, error);
  return new LightconeError('LC_FILE', `${file} cannot be used: ${reasons[code] ?? code}`, { path: file, code }, error);
}
