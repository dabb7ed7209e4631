/**
 * Writes output files completely or not at all. Each is written under a temporary name in the same folder, then linked
 * to its final name. An existing file is never overwritten (LC_FILE_EXISTS).
 */
import { accessSync, constants, existsSync, linkSync, renameSync, unlinkSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { LightconeError } from '../../core/index.ts';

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

export function writeOutput(path: string, content: string | Uint8Array): void {
  refuseExisting(path);
  const temporary = temporaryFor(path);
  try {
    writeFileSync(temporary, content, { flag: 'wx' });
    place(temporary, path);
  } catch (error) {
    throw fileError(error, path);
  } finally {
    if (existsSync(temporary)) unlinkSync(temporary);
  }
}

/** Writes what comes piece by piece, for output that is larger than the memory. */
export async function writeOutputPieces(path: string, pieces: AsyncIterable<string | Uint8Array>, mode = 0o666): Promise<void> {
  refuseExisting(path);
  const temporary = temporaryFor(path);
  try {
    const file = await open(temporary, 'wx', mode);
    try {
      // Unlike `write`, this fails if the disk takes only a part.
      for await (const piece of pieces) await file.appendFile(piece);
      await file.sync();
    } finally {
      await file.close();
    }
    place(temporary, path);
  } catch (error) {
    throw fileError(error, path);
  } finally {
    if (existsSync(temporary)) unlinkSync(temporary);
  }
}

/** A link never replaces an existing file, but a rename does. Some file systems have no links. */
function place(temporary: string, path: string): void {
  try {
    linkSync(temporary, path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EEXIST') throw exists(path);
    if (code !== 'EPERM' && code !== 'ENOTSUP' && code !== 'ENOSYS') throw error;
    refuseExisting(path);
    renameSync(temporary, path);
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
