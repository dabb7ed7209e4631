/**
 * Format 1 of snapshots and backups (README.md has the bytes): a header, the machine's slices, and an end mark. Each checksum
 * continues the one before it, so a slice that is missing, repeated or out of place shows like a damaged one.
 */

import { LightconeError } from '../../../base/core/index.ts';
import { setImmediate } from '../../../base/node/real-time.ts';
import { writeAtomically } from '../../../base/node/write-atomically.ts';
import { crc32, damagedFile, type Files, type OpenFile, systemFiles } from '../../real-time-host/index.ts';
import type { MemberMachine } from './contract.ts';

const MAGIC = Buffer.from('LCSNP\n');
const FORMAT = 1;
const HEADER_BYTES = 20;
const SLICE_HEADER_BYTES = 8;
/** In place of a length: the end of the file. */
const END = 0xffff_ffff;
export const MAX_SLICE_BYTES = 48 * 1024 * 1024;
/** etcd's clients expect a backup to end with padding to whole sectors, and a SHA-256. */
const MAX_BACKUP_TRAILER_BYTES = 512 + 32;
/** Unsynced data is limited, because flushing it holds up the log's fdatasync on many file systems. */
const SYNC_EVERY_BYTES = 8 * 1024 * 1024;

export type Slices = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

export function* slicesOf(pinned: { next(): Uint8Array | null }): Generator<Uint8Array> {
  for (let slice = pinned.next(); slice !== null; slice = pinned.next()) yield slice;
}

function sliceHeader(length: number, checksum: number): Buffer {
  const header = Buffer.allocUnsafe(SLICE_HEADER_BYTES);
  header.writeUInt32BE(length, 0);
  header.writeUInt32BE(checksum, 4);
  return header;
}

async function* encodeSnapshot(index: number, slices: Slices): AsyncGenerator<Uint8Array> {
  const header = Buffer.alloc(HEADER_BYTES);
  MAGIC.copy(header);
  header.writeUInt16BE(FORMAT, 6);
  header.writeBigUInt64BE(BigInt(index), 8);
  let checksum = crc32(header.subarray(0, 16));
  header.writeUInt32BE(checksum, 16);
  yield header;
  for await (const slice of slices) {
    if (slice.length > MAX_SLICE_BYTES)
      throw new LightconeError('LC_VALUE', `a snapshot slice has ${slice.length} bytes: the limit is ${MAX_SLICE_BYTES}`);
    checksum = crc32(slice, crc32(sliceHeader(slice.length, 0).subarray(0, 4), checksum));
    // The slice is not copied: large buffers make V8 collect the whole heap more often.
    yield sliceHeader(slice.length, checksum);
    yield slice;
  }
  yield sliceHeader(END, checksum);
}

export interface WrittenSnapshot {
  readonly bytes: number;
  /** Of the whole content. */
  readonly checksum: number;
}

/** The file is durable when this returns, and absent if it throws. */
export async function writeSnapshotFile(
  files: Files,
  path: string,
  temporary: string,
  index: number,
  slices: Slices,
): Promise<WrittenSnapshot> {
  let bytes = 0;
  let endMark: Uint8Array = Buffer.alloc(SLICE_HEADER_BYTES);
  const fill = async (file: OpenFile): Promise<void> => {
    let syncedBytes = 0;
    for await (const part of encodeSnapshot(index, slices)) {
      await file.write(part, bytes);
      bytes += part.length;
      endMark = part;
      if (bytes - syncedBytes < SYNC_EVERY_BYTES) continue;
      await file.sync();
      syncedBytes = bytes;
    }
  };
  await writeAtomically(files, path, fill, temporary);
  return { bytes, checksum: Buffer.from(endMark).readUInt32BE(4) };
}

/** Returns the checksum of the header. */
function checkHeader(path: string, header: Buffer, index: number | null): number {
  if (header.length < HEADER_BYTES || !header.subarray(0, 6).equals(MAGIC))
    throw new LightconeError('LC_FILE', `${path} is not a snapshot or backup of a Lightcone store`, { path, offset: 0 });
  const checksum = crc32(header.subarray(0, 16));
  if (checksum !== header.readUInt32BE(16)) throw damagedFile(path, 0, 'the checksum of its header is wrong');
  const format = header.readUInt16BE(6);
  if (format !== FORMAT)
    throw new LightconeError('LC_FILE', `${path} has snapshot format ${format}, and this release reads ${FORMAT}: update lightcone`, {
      path,
    });
  if (index !== null && header.readBigUInt64BE(8) !== BigInt(index)) throw damagedFile(path, 8, `it is not the snapshot at index ${index}`);
  return checksum;
}

/** Yields verified slices. `index`: the one that the file must have, if any. @throws LC_FILE with the offset of any damage */
export async function* readSnapshotFile(files: Files, path: string, index: number | null): AsyncGenerator<Buffer> {
  const file = await files.open(path, 'read');
  try {
    const start = await file.read(0, HEADER_BYTES + SLICE_HEADER_BYTES);
    let checksum = checkHeader(path, start, index);
    let header = start.subarray(HEADER_BYTES);
    for (let at = HEADER_BYTES; ; ) {
      if (header.length < SLICE_HEADER_BYTES) throw damagedFile(path, at, 'it ends early');
      const length = header.readUInt32BE(0);
      if (length === END) {
        if (header.readUInt32BE(4) !== checksum) throw damagedFile(path, at, 'the checksum of its end mark is wrong');
        if ((await file.read(at + SLICE_HEADER_BYTES + (index === null ? MAX_BACKUP_TRAILER_BYTES : 0), 1)).length > 0)
          throw damagedFile(path, at + SLICE_HEADER_BYTES, 'bytes follow its end mark');
        return;
      }
      if (length > MAX_SLICE_BYTES) throw damagedFile(path, at, `a slice claims ${length} bytes`);
      const bytes = await file.read(at + SLICE_HEADER_BYTES, length + SLICE_HEADER_BYTES);
      if (bytes.length < length) throw damagedFile(path, at, 'it ends early');
      const slice = bytes.subarray(0, length);
      checksum = crc32(slice, crc32(header.subarray(0, 4), checksum));
      if (checksum !== header.readUInt32BE(4)) throw damagedFile(path, at, 'the checksum of a slice is wrong');
      header = Buffer.from(bytes.subarray(length));
      at += SLICE_HEADER_BYTES + length;
      yield slice;
    }
  } finally {
    await file.close();
  }
}

/** The bytes of a backup of the state at the first read. Call `barrier` before, to include every acknowledged write. */
export async function* backupStream(machine: MemberMachine<unknown>): AsyncGenerator<Uint8Array> {
  const pinned = machine.snapshot();
  try {
    for await (const part of encodeSnapshot(0, slicesOf(pinned))) {
      yield part;
      // A reader that never waits must not keep the event loop from turning.
      await new Promise(setImmediate);
    }
  } finally {
    pinned.close();
  }
}

/** Gives `machine` the state of a backup or of a member's snapshot file. A damaged file leaves the machine as it was. */
export async function readBackup(file: string, machine: MemberMachine<unknown>): Promise<void> {
  const restore = machine.restore();
  try {
    for await (const slice of readSnapshotFile(systemFiles, file, null)) restore.add(slice);
  } catch (error) {
    const { syscall, code } = error as NodeJS.ErrnoException;
    throw syscall === undefined ? error : new LightconeError('LC_FILE', `${file} cannot be read (${code})`, { path: file }, error);
  }
  restore.finish();
}
