/** Reads a ustar archive, as `pg_basebackup` writes it, from a stream and in constant memory. */
import { BadCopy } from './bad-copy.ts';

const BLOCK = 512;

export interface Entry {
  readonly path: string;
  readonly kind: 'file' | 'folder' | 'other';
  readonly size: number;
}

/** Takes the contents of one file. */
export interface Sink {
  write(bytes: Buffer): void;
  end(): void;
}

/** Null skips the contents. */
export type Visit = (entry: Entry) => Sink | null;

const textAt = (header: Buffer, at: number, length: number): string => header.toString('utf8', at, at + length).split('\0', 1)[0] as string;

/** A size of 8 GB or more is binary, and marked by the highest bit. */
const sizeIn = (header: Buffer): number =>
  header.readUInt8(124) & 0x80 ? Number(header.readBigUInt64BE(128)) : Number.parseInt(textAt(header, 124, 12), 8);

function entryOf(header: Buffer, name: string): Entry {
  // The field of the checksum counts as blanks.
  const sum = header.reduce((total, byte, at) => total + (at >= 148 && at < 156 ? 0x20 : byte), 0);
  const size = sizeIn(header);
  if (sum !== Number.parseInt(textAt(header, 148, 8), 8) || !(size >= 0)) throw new BadCopy(`${name} has a damaged header`);
  const parts = `${textAt(header, 345, 155)}/${textAt(header, 0, 100)}`.split('/').filter((part) => part !== '' && part !== '.');
  if (parts.includes('..')) throw new BadCopy(`${name} has a path that leads out of its folder`);
  const type = textAt(header, 156, 1);
  return { path: parts.join('/'), kind: type === '' || type === '0' ? 'file' : type === '5' ? 'folder' : 'other', size };
}

/** `name` is for messages. Throws BadCopy. */
export async function readTar(chunks: AsyncIterable<Buffer> | Iterable<Buffer>, name: string, visit: Visit): Promise<void> {
  const header = Buffer.alloc(BLOCK);
  let [filled, left, padding] = [0, 0, 0];
  let sink: Sink | null = null;
  let hasEnded = false;
  for await (const chunk of chunks)
    for (let at = 0; at < chunk.length && !hasEnded; ) {
      const part = chunk.subarray(at, at + (left || padding || BLOCK - filled));
      at += part.length;
      if (left > 0) {
        sink?.write(part);
        left -= part.length;
        if (left === 0) sink?.end();
      } else if (padding > 0) padding -= part.length;
      else filled += part.copy(header, filled);
      if (filled < BLOCK) continue;
      filled = 0;
      hasEnded = header.every((byte) => byte === 0);
      if (hasEnded) break;
      const entry = entryOf(header, name);
      [sink, left, padding] = [visit(entry), entry.size, (BLOCK - (entry.size % BLOCK)) % BLOCK];
      if (left === 0) sink?.end();
    }
  if (!hasEnded) throw new BadCopy(`${name} is cut short`);
}
