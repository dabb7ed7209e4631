/** The `backup_manifest` of a base backup (PostgreSQL's manual, "Backup Manifest Format"), and the checksums that it may use. */
import { createHash } from 'node:crypto';
import { positionOf } from '../sql-text.ts';
import { BadCopy } from './bad-copy.ts';
import { crc32c } from './crc32c.ts';

export const MANIFEST = 'backup_manifest';

export interface ListedFile {
  readonly size: number;
  readonly algorithm: string;
  readonly checksum: string;
}

export interface WalRange {
  readonly timeline: number;
  readonly start: number;
  readonly end: number;
}

export interface Manifest {
  /** By their path in the data folder. */
  readonly files: ReadonlyMap<string, ListedFile>;
  /** The WAL that makes the files consistent, oldest first. There is at least one range. */
  readonly ranges: readonly WalRange[];
}

interface Written {
  readonly Files: readonly {
    readonly Path?: string;
    readonly 'Encoded-Path'?: string;
    readonly Size: number;
    readonly 'Checksum-Algorithm'?: string;
    readonly Checksum?: string;
  }[];
  readonly 'WAL-Ranges': readonly { readonly Timeline: number; readonly 'Start-LSN': string; readonly 'End-LSN': string }[];
}

/** The last line has the SHA-256 of all lines before it. Throws BadCopy. */
export function parseManifest(bytes: Buffer): Manifest {
  const lastLine = bytes.lastIndexOf('\n', -2) + 1;
  const checksum = createHash('sha256').update(bytes.subarray(0, lastLine)).digest('hex');
  if (bytes.toString('latin1', lastLine) !== `"Manifest-Checksum": "${checksum}"}\n`)
    throw new BadCopy(`${MANIFEST} is cut short, or does not match its own checksum`);
  const written = JSON.parse(bytes.toString()) as Written;
  const files = new Map<string, ListedFile>();
  for (const file of written.Files) {
    const { Size: size, 'Checksum-Algorithm': algorithm, Checksum: sum } = file;
    if (algorithm === undefined || sum === undefined)
      throw new BadCopy(`${MANIFEST} has no checksums, because of --manifest-checksums=NONE`);
    files.set(file.Path ?? Buffer.from(file['Encoded-Path'] ?? '', 'hex').toString(), { size, algorithm, checksum: sum });
  }
  const ranges = written['WAL-Ranges']
    .map((range) => ({ timeline: range.Timeline, start: positionOf(range['Start-LSN']), end: positionOf(range['End-LSN']) }))
    .sort((a, b) => a.timeline - b.timeline);
  if (ranges.length === 0) throw new BadCopy(`${MANIFEST} names no WAL`);
  return { files, ranges };
}

export interface Checksum {
  update(bytes: Buffer): unknown;
  digest(): Buffer;
}

/** A manifest has a CRC in the byte order of the server. Like the reader of the WAL, this knows only little-endian ones. */
export function checksumOf(algorithm: string): Checksum {
  if (/^SHA(224|256|384|512)$/.test(algorithm)) return createHash(algorithm);
  if (algorithm !== 'CRC32C') throw new BadCopy(`${MANIFEST} has checksums of the unknown kind ${algorithm}`);
  const result = Buffer.alloc(4);
  return { update: (bytes) => result.writeUInt32LE(crc32c(bytes, result.readUInt32LE())), digest: () => result };
}
