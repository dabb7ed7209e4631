/**
 * Reads PostgreSQL's write-ahead log (xlog_internal.h, xlogrecord.h, heapam_xlog.h; the layout is the same from 13 to 18). It yields
 * the row versions that each transaction makes, locks and deletes, whether it commits, and sequences (xact.h, standbydefs.h). Unlike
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

/** The commit or abort record of a transaction. */
export interface TransactionEnd {
  readonly xid: number;
  readonly isCommit: boolean;
  /** Those that share its fate. One that was rolled back to a savepoint has an abort record of its own. */
  readonly subtransactions: readonly number[];
  /** The files that it removes, such as the one that VACUUM FULL has replaced. */
  readonly dropped: readonly string[];
  readonly timeMs: number;
}

/**
 * What an update may have changed. A heap-only update keeps every indexed value. The server marks a change of a key, but takes only
 * unique indexes without expression and predicate for keys (heap_update, RelationGetIndexAttrBitmap).
 */
export const [KEEPS_INDEXES, MAY_CHANGE_INDEX, MAY_CHANGE_KEY] = [0, 1, 2];

/** A file is named `DATABASE/RELFILENODE`. `position` is where the record begins. */
export interface WalListener {
  /** An insert has no version that it `replaced`, and a deletion has no new `tuple`. These are then 0. */
  written(xid: number, file: string, replaced: number, tuple: number, indexChange?: number): void;
  /** SELECT FOR UPDATE or FOR SHARE. The weaker lock of a foreign key's check is not reported. */
  locked?(xid: number, file: string, tuple: number, isExclusive: boolean): void;
  /** A sequence has reserved its numbers up to `value`, or was set to it. */
  sequenceLogged?(file: string, value: bigint, position: number): void;
  /** INSERT ON CONFLICT has lost a race, and takes its row back. */
  withdrawn?(xid: number, file: string, tuple: number): void;
  /** A table has got a new file, as by VACUUM FULL or TRUNCATE. Rows that are copied into it have no records. `xid` may be 0. */
  created?(xid: number, file: string, position: number): void;
  ended(end: TransactionEnd, position: number): void;
  /** Every transaction before `nextXid` has ended, but for these. */
  running?(xids: readonly number[], nextXid: number, position: number): void;
}

/** Whether one transaction id is older than another. They wrap around. */
export const precedes = (a: number, b: number): boolean => ((a - b) | 0) < 0;
export const oldestOf = (xids: readonly number[]): number => xids.reduce((a, b) => (precedes(a, b) ? a : b), xids[0] ?? 0);

/** The log is not what was expected, so nothing may be concluded from it. */
export class UnreadableWal extends Error {}

const RECORD_HEADER = 24;
const [CONTINUES, LONG_HEADER, OVERWRITES_CONTINUATION] = [0x1, 0x2, 0x8];
const [XLOG, XACT, STORAGE, STANDBY, HEAP2, HEAP, SEQUENCE] = [0, 1, 2, 8, 9, 10, 15];
/** FOR SHARE sets both bits. */
const [LOCK, EXCLUSIVE_BIT, KEY_SHARE_BIT] = [0x60, 0x04, 0x08];
const KEYS_UPDATED_BIT = 0x10;
const [FILE_NAME_BYTES, TUPLE_HEADER_LENGTH_OFFSET] = [12, 22];
const [CREATE, RUNNING_XACTS, DELETE, IS_WITHDRAWN] = [0x10, 0x10, 0x10, 0x08];
const [COMMIT, ABORT, COMMIT_PREPARED, ABORT_PREPARED, HAS_INFO] = [0x00, 0x20, 0x30, 0x40, 0x80];
const [HAS_DATABASE, HAS_SUBTRANSACTIONS, HAS_FILES, HAS_INVALIDATIONS, IS_PREPARED, HAS_STATISTICS] = [0x1, 0x2, 0x4, 0x8, 0x10, 0x100];
const POSTGRES_EPOCH_MS = Date.UTC(2000, 0, 1);
const [SWITCH, INSERT, UPDATE, HOT_UPDATE, MULTI_INSERT, INIT_PAGE] = [0x40, 0x00, 0x20, 0x40, 0x50, 0x80];
const [HAS_IMAGE, SAME_RELATION, HAS_HOLE] = [0x10, 0x80, 0x01];
const [DATA_SHORT, DATA_LONG, ORIGIN, TOP_XID] = [255, 254, 253, 252];
/** All headers and page images of a heap record, and so the start of its main data, lie within this. Lists of transactions are kept whole. */
const KEPT_BYTES = 256 * 1024;

const uint64 = (bytes: Buffer, at: number): number => bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * 2 ** 32;

/** A file's name has three numbers. The first is its tablespace. */
const fileAt = (record: Buffer, at: number): string => `${record.readUInt32LE(at + 4)}/${record.readUInt32LE(at + 8)}`;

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
      file = fileAt(record, at);
      at += 12;
    }
    blocks[id] = { file, block: record.readUInt32LE(at) };
    at += 4;
  }
}

function reportTuples(record: Buffer, xid: number, version: number, listener: WalListener): void {
  const [info, manager] = [record.readUInt8(16), record.readUInt8(17)];
  const operation = info & 0x70;
  if (manager === HEAP ? ![INSERT, DELETE, UPDATE, HOT_UPDATE, LOCK].includes(operation) : manager !== HEAP2 || operation !== MULTI_INSERT)
    return;
  const { blocks, main } = bodyOf(record, version);
  const [target, source = target] = blocks;
  if (target === undefined || source === undefined) throw new UnreadableWal('a heap record names no block');
  const { file, block } = target;
  const offset = (at: number): number => record.readUInt16LE(main + at);
  if (manager === HEAP2)
    for (let i = 0; i < offset(2); i++) listener.written(xid, file, 0, tupleAt(block, info & INIT_PAGE ? i + 1 : offset(4 + 2 * i)));
  else if (operation === INSERT) listener.written(xid, file, 0, tupleAt(block, offset(0)));
  else if (operation === LOCK) {
    const bits = record.readUInt8(main + 6);
    if (bits & EXCLUSIVE_BIT) listener.locked?.(xid, file, tupleAt(block, offset(4)), !(bits & KEY_SHARE_BIT));
  } else if (operation !== DELETE) {
    const marked = record.readUInt8(main + 6) & KEYS_UPDATED_BIT ? MAY_CHANGE_KEY : MAY_CHANGE_INDEX;
    const indexChange = operation === HOT_UPDATE ? KEEPS_INDEXES : marked;
    listener.written(xid, file, tupleAt(source.block, offset(4)), tupleAt(block, offset(12)), indexChange);
  } else if (record.readUInt8(main + 7) & IS_WITHDRAWN) listener.withdrawn?.(xid, file, tupleAt(block, offset(4)));
  else listener.written(xid, file, tupleAt(block, offset(4)), 0);
}

/** The time is followed by flags, and these by the parts that they announce. Null: the record ends no transaction. */
function transactionEndIn(record: Buffer, version: number): TransactionEnd | null {
  const info = record.readUInt8(16);
  const operation = info & 0x70;
  if (![COMMIT, ABORT, COMMIT_PREPARED, ABORT_PREPARED].includes(operation)) return null;
  const { main } = bodyOf(record, version);
  const flags = info & HAS_INFO ? record.readUInt32LE(main + 8) : 0;
  let at = main + (flags & HAS_DATABASE ? 20 : 12);
  const list = <T>(flag: number, itemBytes: number, item: (at: number) => T): readonly T[] => {
    if (!(flags & flag)) return [];
    const [count, first] = [record.readUInt32LE(at), at + 4];
    at = first + count * itemBytes;
    if (at > record.length) throw new RangeError('the list leaves its record');
    return Array.from({ length: count }, (_, i) => item(first + i * itemBytes));
  };
  const subtransactions = list(HAS_SUBTRANSACTIONS, 4, (from) => record.readUInt32LE(from));
  const dropped = list(HAS_FILES, 12, (from) => fileAt(record, from));
  list(HAS_STATISTICS, version >= 180_000 ? 16 : 12, () => null);
  list(HAS_INVALIDATIONS, 16, () => null);
  return {
    xid: record.readUInt32LE(flags & IS_PREPARED ? at : 4),
    isCommit: operation === COMMIT || operation === COMMIT_PREPARED,
    subtransactions,
    dropped,
    timeMs: POSTGRES_EPOCH_MS + Math.floor(uint64(record, main) / 1000),
  };
}

function report(record: Buffer, position: number, version: number, listener: WalListener): void {
  const [xid, operation, manager] = [record.readUInt32LE(4), record.readUInt8(16) & 0xf0, record.readUInt8(17)];
  if (manager === XACT) {
    const end = transactionEndIn(record, version);
    if (end !== null) listener.ended(end, position);
  } else if (manager === STORAGE && operation === CREATE) {
    const { main } = bodyOf(record, version);
    // The main fork has the number 0.
    if (record.readUInt32LE(main + 12) === 0) listener.created?.(xid, fileAt(record, main), position);
  } else if (manager === STANDBY && operation === RUNNING_XACTS) {
    const { main } = bodyOf(record, version);
    const xids = Array.from({ length: record.readUInt32LE(main) }, (_, i) => record.readUInt32LE(main + 24 + 4 * i));
    listener.running?.(xids, record.readUInt32LE(main + 12), position);
  } else if (manager === SEQUENCE) {
    const { main } = bodyOf(record, version);
    const tuple = main + FILE_NAME_BYTES;
    const value = record.readBigInt64LE(tuple + record.readUInt8(tuple + TUPLE_HEADER_LENGTH_OFFSET));
    listener.sequenceLogged?.(fileAt(record, main), value, position);
  } else reportTuples(record, xid, version, listener);
}

const isKeptWhole = (parts: readonly Buffer[]): boolean =>
  [XACT, STANDBY].includes(Buffer.concat(parts.slice(0, 2), RECORD_HEADER).readUInt8(17));

export class WalReader {
  readonly #layout: WalLayout;
  readonly #listener: WalListener;
  #position: number;
  #previous: number | null = null;
  #partial: { readonly start: number; readonly parts: Buffer[]; kept: number; left: number } | null = null;

  /** A record must begin at `from`, unless that is the start of a page. The rest of an earlier record there is skipped. */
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
    if (flags & CONTINUES && this.#partial === null && this.#position <= address)
      at = Math.min(page.length, at + Math.ceil(page.readUInt32LE(16) / 8) * 8);
    while (at < limit) {
      this.#partial ??= { start: address + at, parts: [], kept: 0, left: page.readUInt32LE(at) };
      const partial = this.#partial;
      const part = page.subarray(at, Math.min(limit, at + partial.left));
      if (partial.kept < KEPT_BYTES || isKeptWhole(partial.parts)) partial.parts.push(part);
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
    report(record, start, this.#layout.version, this.#listener);
    return record.readUInt8(17) === XLOG && (record.readUInt8(16) & 0xf0) === SWITCH;
  }
}
