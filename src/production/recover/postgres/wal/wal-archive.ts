/**
 * Reads WAL files that have left `pg_wal`, from the folders that `restore_command` and `archive_command` name. The commands are not run
 * here, and never printed, because they may contain secrets. A segment counts only if its header has this cluster's identifier.
 */
import { gunzipSync } from 'node:zlib';
import { attempt } from '../../../../base/node/attempt.ts';
import { parseScript, wordsOfCommands } from '../../../../base/node/shell-syntax.ts';
import { isRefusal, type Session } from '../session.ts';

/** Where an operator puts the files of an archive that only a program can read. It is relative to the data folder. */
export const RESTORED_FOLDER = 'pg_wal/restored';

const COMMANDS = "SELECT setting FROM pg_settings WHERE name IN ('restore_command', 'archive_command') ORDER BY name DESC";
const MODULE_FOLDER = "SELECT setting || '/%f' FROM pg_settings WHERE name = 'basic_archive.archive_directory' AND setting <> ''";
const CHUNK_BYTES = 1 << 22;
const SYSTEM_IDENTIFIER_OFFSET = 24;

/** The paths at which a shell command may keep a file, with `%f` for the file's name. */
export function archivePathsIn(command: string): readonly string[] {
  const words = wordsOfCommands(parseScript(command)).flatMap((own) => own.map((word) => word.replace(/^\d?[<>&]+\s*/, '')));
  const paths = words.flatMap((word, i) => {
    if (words[i - 1] === '-c' && /(^|\/)\w*sh$/.test(words[i - 2] ?? '')) return archivePathsIn(word);
    const substituted = /\$\((.*)\)/s.exec(word)?.[1];
    if (substituted !== undefined) return archivePathsIn(substituted);
    const path = word.replace(/^[\w-]+=/, '');
    if (!path.includes('/') || /[$`]|^[^/]*:/.test(path)) return [];
    if (path.includes('%f')) return [path];
    return words[i - 1] === '%p' ? [`${path.replace(/\/$/, '')}/%f`] : [];
  });
  return [...new Set(paths)];
}

export async function archivePathsOf(session: Session): Promise<readonly string[]> {
  const fromCommands = (await session.rows(COMMANDS)).flatMap(([command]) => archivePathsIn(command ?? ''));
  return [...fromCommands, ...(await session.rows(MODULE_FOLDER)).map(([path]) => path as string)];
}

/** Returns null if the file is missing, is larger than `limit`, or may not be read. */
async function readWholeFile(session: Session, path: string, limit: number): Promise<Buffer | null> {
  const chunks: Buffer[] = [];
  for (let offset = 0; offset <= limit; offset += CHUNK_BYTES) {
    const text = await session
      .value('SELECT pg_read_binary_file($1, $2, $3, true)', [path, offset, CHUNK_BYTES])
      .catch((error: unknown) => (isRefusal(error) ? null : Promise.reject(error)));
    if (text === null) return null;
    const chunk = Buffer.from(text.slice(2), 'hex');
    chunks.push(chunk);
    if (chunk.length < CHUNK_BYTES) return Buffer.concat(chunks);
  }
  return null;
}

/** Returns null for a damaged gzip file. */
function decompress(bytes: Buffer, limit: number): Buffer | null {
  if (bytes[0] !== 0x1f || bytes[1] !== 0x8b) return bytes;
  return attempt(() => gunzipSync(bytes, { maxOutputLength: limit })) ?? null;
}

export class WalArchive {
  readonly #segmentBytes: number;
  #cached: { readonly name: string; readonly bytes: Buffer } | null = null;

  constructor(segmentBytes: number) {
    this.#segmentBytes = segmentBytes;
  }

  /** Returns a whole segment or history file, or null if no folder has it. */
  async read(session: Session, name: string): Promise<Buffer | null> {
    if (this.#cached?.name === name) return this.#cached.bytes;
    for (const pattern of new Set([`${RESTORED_FOLDER}/%f`, ...(await archivePathsOf(session))])) {
      const path = pattern.replace(/%[f%]/g, (placeholder) => (placeholder === '%f' ? name : '%'));
      const stored = await readWholeFile(session, path, 2 * this.#segmentBytes);
      const bytes = stored && decompress(stored, this.#segmentBytes);
      if (bytes === null || !(name.endsWith('.history') || (await this.#isOwnSegment(session, bytes)))) continue;
      this.#cached = { name, bytes };
      return bytes;
    }
    return null;
  }

  async #isOwnSegment(session: Session, bytes: Buffer): Promise<boolean> {
    if (bytes.length !== this.#segmentBytes) return false;
    const identifier = await session.value('SELECT system_identifier FROM pg_control_system()');
    return identifier === String(bytes.readBigInt64LE(SYSTEM_IDENTIFIER_OFFSET));
  }
}
