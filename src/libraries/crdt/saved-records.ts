/**
 * The binary form of what `Replication` saves, version 2. Version 1 is read for its data only: its numbers cannot tell a restored
 * copy from the original, so such a replica exchanges one whole state with each peer.
 */
import { copyBytes, LightconeError, Reader, Writer } from '../../base/core/index.ts';
import type { LogEntry } from './change-log.ts';
import { type Heard, readHeard, writeHeard } from './messages.ts';

/** `history` is a digest of all changes before the record, as its writer numbered them. */
export type SavedRecord =
  | {
      readonly kind: 'snapshot';
      readonly history: string;
      readonly last: number;
      readonly log: readonly LogEntry[];
      readonly ancestors: Heard;
      readonly heard: Heard;
      readonly state: Uint8Array;
    }
  /** `session` is empty before the first greeting. `heard` is the cursor of the session that sent the change. */
  | { readonly kind: 'change'; readonly history: string; readonly session: string; readonly heard: number; readonly entry: LogEntry }
  /** A session has told its name to a peer. */
  | { readonly kind: 'session'; readonly history: string; readonly session: string }
  /** The cursor of a peer's session has moved without a new change. It replaces those of some of the peer's ancestors. */
  | { readonly kind: 'cursor'; readonly session: string; readonly heard: number; readonly replaces: readonly string[] };

/** A change or a state from a record of version 1. */
export interface UnnumberedRecord {
  readonly kind: 'unnumbered';
  readonly state: Uint8Array;
}

const VERSION = 2;
const SNAPSHOT = 0;
const CHANGE = 1;
const SESSION = 2;
const CURSOR = 3;

export function recordBytes(record: SavedRecord): Uint8Array {
  const w = new Writer();
  w.u8(VERSION);
  w.u8({ snapshot: SNAPSHOT, change: CHANGE, session: SESSION, cursor: CURSOR }[record.kind]);
  if (record.kind === 'cursor') {
    w.text(record.session);
    w.uint(record.heard);
    w.uint(record.replaces.length);
    for (const session of record.replaces) w.text(session);
    return w.take();
  }
  w.text(record.history);
  if (record.kind === 'snapshot') {
    w.uint(record.last);
    w.uint(record.log.length);
    for (const entry of record.log) writeEntry(w, entry);
    writeHeard(w, record.ancestors);
    writeHeard(w, record.heard);
    w.blob(record.state);
  } else w.text(record.session);
  if (record.kind === 'change') {
    w.uint(record.heard);
    writeEntry(w, record.entry);
  }
  return w.take();
}

/** Throws LC_CODEC for bytes that no version wrote, and LC_DELTA for a newer version. */
export function recordFrom(bytes: Uint8Array): SavedRecord | UnnumberedRecord {
  const r = new Reader(bytes);
  const version = r.u8();
  if (version !== 1 && version !== VERSION)
    throw new LightconeError('LC_DELTA', `a saved record has version ${version}, and only 1 and ${VERSION} can be read: update lightcone`, {
      version,
    });
  const record = version === 1 ? readVersion1(r) : readRecord(r);
  r.done();
  return record;
}

function readRecord(r: Reader): SavedRecord {
  const kind = r.u8();
  if (kind === CURSOR)
    return { kind: 'cursor', session: r.text(), heard: r.uint(), replaces: Array.from({ length: r.count(1) }, () => r.text()) };
  const history = r.text();
  if (kind === SESSION) return { kind: 'session', history, session: r.text() };
  if (kind === CHANGE) return { kind: 'change', history, session: r.text(), heard: r.uint(), entry: readEntry(r) };
  if (kind !== SNAPSHOT) r.fail(`${kind} is not a kind of record`);
  const last = r.uint();
  const log = Array.from({ length: r.count(4) }, () => readEntry(r));
  return { kind: 'snapshot', history, last, log, ancestors: readHeard(r), heard: readHeard(r), state: r.blob() };
}

function readVersion1(r: Reader): UnnumberedRecord {
  const readChange = (): Uint8Array => {
    r.blob(); // The sender.
    r.uint(); // The time.
    return r.blob();
  };
  if (r.u8() !== SNAPSHOT) {
    r.uint(); // The sender's cursor.
    return { kind: 'unnumbered', state: readChange() };
  }
  r.blob(); // The name.
  r.uint(); // The last number.
  for (let left = r.count(3); left > 0; left--) readChange();
  readHeard(r);
  return { kind: 'unnumbered', state: r.blob() };
}

function writeEntry(w: Writer, { from, fromNumber, atMs, change }: LogEntry): void {
  w.text(from);
  w.uint(fromNumber);
  w.uint(atMs);
  w.blob(change);
}

const readEntry = (r: Reader): LogEntry => ({ from: r.text(), fromNumber: r.uint(), atMs: r.uint(), change: copyBytes(r.blob()) });
