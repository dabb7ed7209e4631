/**
 * Reads PostgreSQL's write-ahead log (xlog_internal.h, xlogrecord.h, heapam_xlog.h; the layout is the same from 13 to 18). It yields
 * only what tells two sides apart: the transaction of each record, and the row versions that it makes and deletes. Unlike
 * `pg_walinspect`, this needs no extension, and works on a standby and before version 15. It knows only little-endian servers.
 */

export interface WalLayout {
  /** `server_version_num` */
  readonly version: number;
  readonly pageBytes: number;
  readonly segmentBytes: number;
}

/** A row version's place in the file of its table: `ctid` as one number. It is never 0. */
export const tupleAt = (block: number, offset: number): number => block * TUPLES_PER_BLOCK + offset;
export const TUPLES_PER_BLOCK = 2048;

export interface WalListener {
  transaction(xid: number): void;
  /** A table has got a new file, as by VACUUM FULL or TRUNCATE. Rows that are copied into it have no records. */
  created(file: string): void;
  /** A commit names the subtransactions of its transaction. */
  subtransaction(xid: number, top: number): void;
  /** `isMove`: an update moves the row to another partition, and the transaction's next insert is that row. */
  deleted(file: string, tuple: number, xid: number, isMove: boolean): void;
  /** `file` is `DATABASE/RELFILENODE`. `replaced`: the version that an update replaces, or null for an insert. */
  tuple(file: string, tuple: number, replaced: number | null, xid: number): void;
}

/** The log is not what was expected, so nothing may be concluded from it. */
export class UnreadableWal extends Error {}

const RECORD_HEADER = 24;
const [LONG_HEADER, OVERWRITES_CONTINUATION] = [0x2, 0x8];
const [XLOG, XACT, STORAGE, HEAP2, HEAP] = [0, 1, 2, 9, 10];
const CREATE = 0x10;
const [COMMIT_WITH_INFO, HAS_DATABASE, HAS_SUBTRANSACTIONS, DELETE, IS_PARTITION_MOVE] = [0x80, 0x1, 0x2, 0x10, 0x10];
const [SWITCH, INSERT, UPDATE, HOT_UPDATE, MULTI_INSERT, INIT_PAGE] = [0x40, 0x00, 0x20, 0x40, 0x50, 0x80];
const [HAS_IMAGE, SAME_RELATION, HAS_HOLE] = [0x10, 0x80, 0x01];
const [DATA_SHORT, DATA_LONG, ORIGIN, TOP_XID] = [255, 254, 253, 252];
/** All headers and page images of a heap record, and so the start of its main data, lie within this. */
const KEPT_BYTES = 256 * 1024;

const uint64 = (bytes: Buffer, at: number): number => bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * 2 ** 32;

interface Body {
  readonly blocks: readonly { readonly file: string; readonly block: number }[];
  /** Where the main data begin. */
  readonly main: number;
}

function bodyOf(record: Buffer, version: number): Body {
  const blocks: { file: string; block: number }[] = [];
  const compressed = version >= 150_000 ? 0x1c : 0x02;
  for (let at = RECORD_HEADER, file = ''; ; ) {
    const id = record.readUInt8(at++);
    if (id === DATA_SHORT || id === DATA_LONG)
      return { blocks, main: record.readUInt32LE(0) - (id === DATA_SHORT ? record.readUInt8(at) : record.readUInt32LE(at)) };
    if (id === ORIGIN || id === TOP_XID) {
      at += id === ORIGIN ? 2 : 4;
      continue;
    }
    const flags = record.readUInt8(at);
    at += 3;
    if (flags & HAS_IMAGE) at += record.readUInt8(at + 4) & HAS_HOLE && record.readUInt8(at + 4) & compressed ? 7 : 5;
    if (!(flags & SAME_RELATION)) {
      file = `${record.readUInt32LE(at + 4)}/${record.readUInt32LE(at + 8)}`;
      at += 12;
    }
    blocks[id] = { file, block: record.readUInt32LE(at) };
    at += 4;
  }
}

function reportTuples(record: Buffer, xid: number, version: number, listener: WalListener): void {
  const [info, manager] = [record.readUInt8(16), record.readUInt8(17)];
  const operation = info & 0x70;
  if (manager === HEAP ? ![INSERT, DELETE, UPDATE, HOT_UPDATE].includes(operation) : manager !== HEAP2 || operation !== MULTI_INSERT)
    return;
  const { blocks, main } = bodyOf(record, version);
  const [target, source = target] = blocks;
  if (target === undefined || source === undefined) throw new UnreadableWal('a heap record names no block');
  const { file, block } = target;
  const offset = (at: number): number => record.readUInt16LE(main + at);
  if (manager === HEAP2)
    for (let i = 0; i < offset(2); i++) listener.tuple(file, tupleAt(block, info & INIT_PAGE ? i + 1 : offset(4 + 2 * i)), null, xid);
  else if (operation === INSERT) listener.tuple(file, tupleAt(block, offset(0)), null, xid);
  else if (operation === DELETE)
    listener.deleted(file, tupleAt(block, offset(4)), xid, (record.readUInt8(main + 7) & IS_PARTITION_MOVE) !== 0);
  else listener.tuple(file, tupleAt(block, offset(12)), tupleAt(source.block, offset(4)), xid);
}

function reportFile(record: Buffer, version: number, listener: WalListener): void {
  if (record.readUInt8(17) !== STORAGE || (record.readUInt8(16) & 0xf0) !== CREATE) return;
  const { main } = bodyOf(record, version);
  // The main fork has the number 0.
  if (record.readUInt32LE(main + 12) === 0) listener.created(`${record.readUInt32LE(main + 4)}/${record.readUInt32LE(main + 8)}`);
}

/** The list follows the time, the flags, and the database if a flag says so. Of a very long one, only the start was kept. */
function reportSubtransactions(record: Buffer, xid: number, version: number, listener: WalListener): void {
  if (record.readUInt8(17) !== XACT || (record.readUInt8(16) & 0xf0) !== COMMIT_WITH_INFO) return;
  const { main } = bodyOf(record, version);
  const flags = record.readUInt32LE(main + 8);
  if (!(flags & HAS_SUBTRANSACTIONS)) return;
  const count = main + (flags & HAS_DATABASE ? 20 : 12);
  const end = Math.min(record.length - 3, count + 4 + 4 * record.readUInt32LE(count));
  for (let at = count + 4; at < end; at += 4) listener.subtransaction(record.readUInt32LE(at), xid);
}

export class WalReader {
  readonly #layout: WalLayout;
  readonly #listener: WalListener;
  #position: number;
  #previous: number | null = null;
  #partial: { readonly start: number; readonly parts: Buffer[]; kept: number; left: number } | null = null;

  /** A record must begin at `from`, or after the page header there. */
  constructor(layout: WalLayout, from: number, listener: WalListener) {
    this.#layout = layout;
    this.#position = from;
    this.#listener = listener;
  }

  /** Everything before it has been read. */
  get position(): number {
    return this.#position;
  }

  /** Reads whole pages that begin at `start`, up to the position `end`. Throws UnreadableWal. */
  read(pages: Buffer, start: number, end: number): void {
    const { pageBytes } = this.#layout;
    try {
      for (let at = 0; at < pages.length && start + at < end; at += pageBytes)
        if (start + at + pageBytes > this.#position) this.#readPage(pages.subarray(at, at + pageBytes), start + at, end);
    } catch (error) {
      throw error instanceof RangeError ? new UnreadableWal('a record is shorter than its headers say') : error;
    }
  }

  #readPage(page: Buffer, address: number, end: number): void {
    // A recycled file still has the pages of an earlier position.
    if (page.readUInt8(1) !== 0xd1 || uint64(page, 8) !== address) throw new UnreadableWal('a page does not belong at its position');
    const flags = page.readUInt16LE(2);
    // After a crash, the rest of a record is missing, and the log goes on at this page.
    if (flags & OVERWRITES_CONTINUATION && this.#position <= address) this.#partial = null;
    const limit = Math.min(page.length, end - address);
    let at = Math.max(flags & LONG_HEADER ? 40 : 24, this.#position - address);
    while (at < limit) {
      this.#partial ??= { start: address + at, parts: [], kept: 0, left: page.readUInt32LE(at) };
      const partial = this.#partial;
      const part = page.subarray(at, Math.min(limit, at + partial.left));
      if (partial.kept < KEPT_BYTES) partial.parts.push(part);
      partial.kept += part.length;
      partial.left -= part.length;
      at += part.length;
      if (partial.left > 0) break;
      at = Math.ceil(at / 8) * 8;
      if (this.#finish(partial.start, partial.parts.length === 1 ? part : Buffer.concat(partial.parts))) {
        this.#position = Math.ceil((address + at) / this.#layout.segmentBytes) * this.#layout.segmentBytes;
        return;
      }
    }
    this.#position = address + at;
  }

  /** Returns whether the rest of the segment is unused. */
  #finish(start: number, record: Buffer): boolean {
    const previous = record.length < RECORD_HEADER ? Number.NaN : uint64(record, 8);
    if (this.#previous === null ? !(previous < start) : previous !== this.#previous)
      throw new UnreadableWal('a record does not follow the one before it');
    [this.#previous, this.#partial] = [start, null];
    const xid = record.readUInt32LE(4);
    if (xid !== 0) this.#listener.transaction(xid);
    reportTuples(record, xid, this.#layout.version, this.#listener);
    reportFile(record, this.#layout.version, this.#listener);
    reportSubtransactions(record, xid, this.#layout.version, this.#listener);
    return record.readUInt8(17) === XLOG && (record.readUInt8(16) & 0xf0) === SWITCH;
  }
}
