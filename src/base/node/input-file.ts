/** Reads a description or a recording from disk. */
import { readFileSync, statSync } from 'node:fs';
import { LightconeError } from '../core/index.ts';

export const MEGABYTE = 1_000_000;

/** `problem` continues a sentence that begins with the path. */
export const fileError = (path: string, problem: string): LightconeError => new LightconeError('LC_FILE', `${path} ${problem}`, { path });

/** Throws LC_FILE. `advice` says how to get a smaller file. */
export function readInputFile(path: string, maxBytes: number, advice: string): string {
  let bytes: Buffer;
  try {
    const stats = statSync(path);
    if (!stats.isFile()) throw fileError(path, 'is not a file');
    if (stats.size > maxBytes)
      throw fileError(path, `has ${Math.ceil(stats.size / MEGABYTE)} MB, and the limit is ${maxBytes / MEGABYTE} MB: ${advice}`);
    bytes = readFileSync(path);
  } catch (error) {
    if (error instanceof LightconeError) throw error;
    const { code } = error as NodeJS.ErrnoException;
    throw fileError(path, code === 'ENOENT' ? 'does not exist' : `cannot be read (${code})`);
  }
  const isUtf16 = bytes[0] === 0xff && bytes[1] === 0xfe;
  return bytes.toString(isUtf16 ? 'utf16le' : 'utf8').replace(/^\uFEFF/, '');
}
