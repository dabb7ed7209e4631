/**
 * Verifies a snapshot of etcd: a bbolt database, followed by its SHA-256. Its revision is that of the last entry of the bucket `key`,
 * unless a compaction has removed that entry (mvcc/kvstore.go, `restore`). Only little-endian files are read.
 */
import { createHash } from 'node:crypto';
import { closeSync, createReadStream, fstatSync, openSync, readSync } from 'node:fs';

const CHECKSUM_BYTES = 32;
const MAGIC = 0xed0cdaed;
/** Of a page's header, of each of its elements, and of a bucket's header. */
const HEADER_BYTES = 16;
const [BRANCH, LEAF] = [1, 2];
const DEEPEST_TREE = 32;

class Malformed extends Error {}

class Database {
  readonly #fd: number;
  readonly #size: number;
  readonly #pageBytes: number;

  constructor(fd: number, size: number) {
    this.#fd = fd;
    this.#size = size;
    if (this.#read(HEADER_BYTES, 4).readUInt32LE() !== MAGIC) throw new Malformed();
    this.#pageBytes = this.#read(HEADER_BYTES + 8, 4).readUInt32LE();
  }

  #read(at: number, length: number): Buffer {
    if (at + length > this.#size) throw new Malformed();
    const bytes = Buffer.alloc(length);
    readSync(this.#fd, bytes, 0, length, at);
    return bytes;
  }

  #number(at: number): number {
    return Number(this.#read(at, 8).readBigUInt64LE());
  }

  /** The position of the header of the root bucket, in the newer of the two meta pages. */
  get root(): number {
    const transactionOf = (page: number): number => this.#number(page * this.#pageBytes + HEADER_BYTES + 48);
    return (transactionOf(1) > transactionOf(0) ? this.#pageBytes : 0) + HEADER_BYTES + 16;
  }

  /** The entries of a page and those below it, last first, each with the position of its value. */
  *#entries(page: number, depth: number): Generator<readonly [key: Buffer, valueAt: number]> {
    const header = this.#read(page, HEADER_BYTES);
    const kind = header.readUInt16LE(8);
    if ((kind !== BRANCH && kind !== LEAF) || depth > DEEPEST_TREE) throw new Malformed();
    for (let at = page + header.readUInt16LE(10) * HEADER_BYTES; at > page; at -= HEADER_BYTES) {
      if (kind === BRANCH) {
        yield* this.#entries(this.#number(at + 8) * this.#pageBytes, depth + 1);
        continue;
      }
      const element = this.#read(at, HEADER_BYTES);
      const [keyAt, keyBytes] = [at + element.readUInt32LE(4), element.readUInt32LE(8)];
      yield [this.#read(keyAt, keyBytes), keyAt + keyBytes];
    }
  }

  /** A small bucket has its only page right after its header. */
  entriesOf(bucket: number): Generator<readonly [key: Buffer, valueAt: number]> {
    return this.#entries(this.#number(bucket) * this.#pageBytes || bucket + HEADER_BYTES, 0);
  }

  find(bucket: number, name: string): number | null {
    for (const [key, valueAt] of this.entriesOf(bucket)) if (key.toString() === name) return valueAt;
    return null;
  }

  revisionAt(at: number): number {
    return Number(this.#read(at, 8).readBigUInt64BE());
  }
}

function revisionIn(database: Database): number {
  const [keys, meta] = [database.find(database.root, 'key'), database.find(database.root, 'meta')];
  if (keys === null || meta === null) throw new Malformed();
  const [last] = database.entriesOf(keys);
  const places = [
    last && last[1] - last[0].length,
    ...['scheduledCompactRev', 'finishedCompactRev'].map((name) => database.find(meta, name)),
  ];
  return Math.max(1, ...places.map((at) => (at == null ? 0 : database.revisionAt(at))));
}

/** The revision that the file holds, or what is wrong with it. `progress` may throw. */
export async function revisionOfSnapshot(path: string, progress: () => void): Promise<number | string> {
  const fd = openSync(path, 'r');
  try {
    const size = fstatSync(fd).size - CHECKSUM_BYTES;
    if (size <= 0) return 'it is cut short';
    const [hash, stored] = [createHash('sha256'), Buffer.alloc(CHECKSUM_BYTES)];
    for await (const piece of createReadStream(path, { end: size - 1, highWaterMark: 1 << 20 })) {
      hash.update(piece as Buffer);
      progress();
    }
    readSync(fd, stored, 0, CHECKSUM_BYTES, size);
    return hash.digest().equals(stored) ? revisionIn(new Database(fd, size)) : 'its checksum is wrong';
  } catch (error) {
    if (error instanceof Malformed) return 'it is no database of etcd';
    throw error;
  } finally {
    closeSync(fd);
  }
}
