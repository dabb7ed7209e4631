/** Reads a base backup in any of the formats of `pg_basebackup` (plain, tar, compressed tar) as the entries of one data folder. */
import { spawn } from 'node:child_process';
import { createReadStream, existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import zlib from 'node:zlib';
import { LightconeError } from '../../../../base/core/index.ts';
import { diskError } from '../../saved-files.ts';
import { BadCopy } from './bad-copy.ts';
import { MANIFEST } from './manifest.ts';
import { type Entry, readTar, type Visit } from './tar.ts';

/** The archive of a tablespace is named by its oid. */
const ARCHIVE = /^(base|pg_wal|\d+)\.tar(?:\.(gz|zst|lz4))?$/;

const fileChunks = (path: string): ReturnType<typeof createReadStream> => createReadStream(path, { highWaterMark: 1 << 20 });

/** For what Node.js cannot decompress: LZ4, and in its older versions Zstandard. */
async function* chunksFromProgram(program: string, path: string): AsyncGenerator<Buffer> {
  const child = spawn(program, ['-d', '-c', path], { stdio: ['ignore', 'pipe', 'ignore'] });
  const ended = new Promise<number | Error | null>((resolve) => child.once('error', resolve).once('close', resolve));
  try {
    yield* child.stdout;
    const result = await ended;
    if (result instanceof Error)
      throw new LightconeError(
        'LC_ENVIRONMENT',
        `${path} cannot be read without the program ${program}: install it, and run the same command again`,
      );
    if (result !== 0) throw new BadCopy(`${path} cannot be decompressed`);
  } finally {
    child.kill();
  }
}

function decompressed(path: string, compression: string): AsyncIterable<Buffer> {
  const create = compression === 'gz' ? zlib.createGunzip : compression === 'zst' ? zlib.createZstdDecompress : undefined;
  if (create === undefined) return chunksFromProgram(compression === 'zst' ? 'zstd' : 'lz4', path);
  return pipeline(fileChunks(path), create({ chunkSize: 1 << 20 }), () => undefined);
}

/** Throws BadCopy and LC_FILE. */
async function* chunksOf(path: string, compression: string | undefined, tick: () => void): AsyncGenerator<Buffer> {
  try {
    for await (const chunk of compression === undefined ? fileChunks(path) : decompressed(path, compression)) {
      tick();
      yield chunk as Buffer;
    }
  } catch (error) {
    throw /^Z(STD)?_/.test((error as NodeJS.ErrnoException).code ?? '')
      ? new BadCopy(`${path} cannot be decompressed`)
      : diskError(error, path);
  }
}

/** In the order of their names, and through the links to tablespaces and to the WAL. */
function* entriesIn(root: string, folder = ''): Generator<Entry> {
  for (const name of readdirSync(join(root, folder)).sort()) {
    const path = folder === '' ? name : `${folder}/${name}`;
    const status = statSync(join(root, path), { throwIfNoEntry: false });
    if (status?.isFile() === true) yield { path, kind: 'file', size: status.size };
    if (status?.isDirectory() !== true) continue;
    yield { path, kind: 'folder', size: 0 };
    yield* entriesIn(root, path);
  }
}

/** The files on the disk, relative to the folder. */
export const filesIn = (folder: string): readonly string[] =>
  existsSync(folder) ? [...entriesIn(folder)].flatMap(({ path, kind }) => (kind === 'file' ? [path] : [])) : [];

/** Visits everything in a folder as it is. `tick` is called often, and may throw. */
export async function readFolder(folder: string, visit: Visit, tick: () => void): Promise<void> {
  for (const entry of existsSync(folder) ? entriesIn(folder) : []) {
    const sink = entry.path === MANIFEST ? null : visit(entry);
    if (sink === null) continue;
    if (entry.size > 0) for await (const chunk of chunksOf(join(folder, entry.path), undefined, tick)) sink.write(chunk);
    sink.end();
  }
}

/** A tablespace appears under `pg_tblspc/OID`. Throws BadCopy and LC_FILE. */
export async function readBackup(folder: string, visit: Visit, tick: () => void): Promise<void> {
  if (existsSync(join(folder, 'PG_VERSION'))) return await readFolder(folder, visit, tick);
  for (const name of readdirSync(folder).sort()) {
    const [, stem, compression] = ARCHIVE.exec(name) ?? [];
    if (stem === undefined) continue;
    const prefix = stem === 'base' ? '' : stem === 'pg_wal' ? 'pg_wal/' : `pg_tblspc/${stem}/`;
    await readTar(chunksOf(join(folder, name), compression, tick), name, (entry) => visit({ ...entry, path: prefix + entry.path }));
  }
}
