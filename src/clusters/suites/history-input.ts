/**
 * Reads a recorded history as a stream of bytes, from a file or standard input. Gzip is recognised by its content,
 * whatever the file's name, and unpacked. Other archives are refused by name. The unpacked size is limited, because a
 * small file can unpack to terabytes.
 */
import { createReadStream, readFileSync, type Stats, statSync } from 'node:fs';
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { LightconeError } from '../../base/core/index.ts';

const PIECE_BYTES = 1 << 18;
export const MAX_UNPACKED_BYTES = 8 * 2 ** 30;

/** The first bytes of common archive formats, and the command that unpacks each. */
const archives: readonly (readonly [name: string, magic: readonly number[], unpack: string])[] = [
  ['zip archive', [0x50, 0x4b, 0x03, 0x04], 'unzip -p'],
  ['zstd file', [0x28, 0xb5, 0x2f, 0xfd], 'zstdcat'],
  ['xz file', [0xfd, 0x37, 0x7a, 0x58, 0x5a], 'xzcat'],
  ['bzip2 file', [0x42, 0x5a, 0x68], 'bzcat'],
];

export interface HistoryInput {
  /** The content in pieces, unpacked. */
  readonly pieces: AsyncIterable<Uint8Array>;
  /** Bytes read so far, before unpacking. */
  readonly read: () => number;
  /** null if the size is unknown (standard input). */
  readonly totalBytes: number | null;
}

/** Throws LC_FILE and the file system's errors, as does reading the pieces. */
export async function openHistory(path: string, source: string, maxUnpackedBytes = MAX_UNPACKED_BYTES): Promise<HistoryInput> {
  const stats = path === '-' ? null : statSync(path);
  let read = 0;
  const given: AsyncIterable<Uint8Array> = stats === null ? process.stdin : piecesOfFile(path, stats);
  const counted = async function* (): AsyncGenerator<Uint8Array> {
    for await (const piece of given) {
      read += piece.length;
      yield piece;
    }
  };
  return { pieces: unpacked(counted(), source, maxUnpackedBytes), read: () => read, totalBytes: stats?.size ?? null };
}

/** A stream, and the trips to the thread pool, cost more than the check of a small file. */
async function* piecesOfFile(path: string, stats: Stats): AsyncGenerator<Uint8Array> {
  if (stats.isFile() && stats.size > 0 && stats.size <= PIECE_BYTES) yield readFileSync(path);
  else yield* createReadStream(path, { highWaterMark: PIECE_BYTES });
}

async function* unpacked(pieces: AsyncGenerator<Uint8Array>, source: string, maxBytes: number): AsyncGenerator<Uint8Array> {
  let head = new Uint8Array(0);
  // Standard input may come byte by byte.
  while (head.length < 5) {
    const next = await pieces.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }
  const starts = (magic: readonly number[]): boolean => magic.every((byte, at) => head[at] === byte);
  const archive = archives.find(([, magic]) => starts(magic));
  if (archive !== undefined) {
    const [name, , unpack] = archive;
    throw new LightconeError('LC_FILE', `${source} is a ${name}: unpack it first, as in \`${unpack} FILE | lightcone check --history -\``);
  }
  const all = async function* (): AsyncGenerator<Uint8Array> {
    if (head.length > 0) yield head;
    yield* pieces;
  };
  if (!starts([0x1f, 0x8b])) {
    yield* all();
    return;
  }
  yield* gunzipped(all(), source, maxBytes);
}

async function* gunzipped(packed: AsyncGenerator<Uint8Array>, source: string, maxBytes: number): AsyncGenerator<Uint8Array> {
  const gunzip = createGunzip({ chunkSize: PIECE_BYTES });
  // What goes wrong on the way reaches the reader of `gunzip`, below.
  pipeline(Readable.from(packed, { objectMode: false }), gunzip, () => {});
  let bytes = 0;
  try {
    for await (const piece of gunzip as AsyncIterable<Uint8Array>) {
      bytes += piece.length;
      if (bytes > maxBytes) {
        const sentence = `${source} unpacks to more than ${maxBytes} bytes: unpack it yourself if it is what you mean`;
        throw new LightconeError('LC_TRACE_LIMIT', sentence, { source });
      }
      yield piece;
    }
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (error instanceof LightconeError || (code !== 'Z_DATA_ERROR' && code !== 'Z_BUF_ERROR')) throw error;
    const why = code === 'Z_BUF_ERROR' ? 'it ends too early' : 'its content does not fit its checksum or form';
    throw new LightconeError('LC_FILE', `${source} is a damaged gzip file: ${why}`, { source }, error);
  }
}
