/** Format 1 of the records in a member's log (README.md), and how they add up to Raft's state after a restart. */
import { Reader, type Schema, schema, Writer } from '../../../base/core/index.ts';
import { type Entry, type RaftRecord, recordSchema, type Snapshot } from '../../../protocols/raft/index.ts';
import { damagedFile, type RecordPlace } from '../../real-time-host/index.ts';
import { configurationOf, type Roster, rosterSchema, rosterValue } from './roster.ts';

/** How far a folder is known to have come. */
export interface FolderProgress {
  readonly member: number;
  readonly folderId: number;
  /** The number of durable Raft records. */
  readonly writes: number;
}

/** What a member keeps besides Raft's entries. The newest one counts. */
export interface FolderState {
  readonly own: FolderProgress;
  readonly peers: readonly FolderProgress[];
  /** The identity of `member.json` when the folder was last known to be up to date. It differs in a copy of the folder. */
  readonly stamp: string;
  readonly term: number;
  readonly vote: number;
  readonly commit: number;
  /** 0: there is no snapshot yet. */
  readonly snapshotIndex: number;
  readonly snapshotTerm: number;
  readonly roster: Roster;
}

const { uint } = schema;
const progressSchema = schema.struct<FolderProgress>({ member: uint, folderId: uint, writes: uint });
const stateSchema = schema.struct<FolderState>({
  own: progressSchema,
  peers: schema.list(progressSchema),
  stamp: schema.text,
  term: uint,
  vote: uint,
  commit: uint,
  snapshotIndex: uint,
  snapshotTerm: uint,
  roster: rosterSchema,
});

const RAFT = 1;
const STATE = 2;

function encode<T>(kind: number, recordType: Schema<T>, value: T, w: Writer): Uint8Array {
  w.reset();
  w.u8(kind);
  recordType.write(w, value);
  return w.bytes.subarray(0, w.length);
}

/** The result may be a view of `scratch`. */
export function encodeRaftRecord(record: RaftRecord, scratch: Writer): Uint8Array {
  let capacity = 64;
  for (const { size } of record.entries) capacity += size + 48;
  return encode(RAFT, recordSchema, record, capacity <= scratch.bytes.length ? scratch : new Writer(capacity));
}

export const encodeState = (state: FolderState): Uint8Array => encode(STATE, stateSchema, state, new Writer());

export function afterRaftRecord(state: FolderState, { term, vote, commit, snapshot }: RaftRecord): FolderState {
  const next = { ...state, own: { ...state.own, writes: state.own.writes + 1 }, term, vote, commit };
  if (snapshot === null) return next;
  return { ...next, snapshotIndex: snapshot.index, snapshotTerm: snapshot.term, roster: snapshot.data as unknown as Roster };
}

export function raftSnapshot(index: number, term: number, roster: Roster): Snapshot {
  return { index, term, configuration: configurationOf(roster), data: rosterValue(roster) };
}

/** The highest entry index that each segment holds. */
export class SegmentIndexes extends Map<number, number> {
  note(segment: number, { first, entries, snapshot }: RaftRecord): void {
    // An installed snapshot replaces all earlier entries.
    if (snapshot !== null) this.clear();
    if (entries.length > 0) this.set(segment, Math.max(this.get(segment) ?? 0, first + entries.length - 1));
  }

  /** Forgets the leading segments before `limit` that have no entry after `index`, and returns the first one to keep. */
  dropUpTo(index: number, limit: number): number {
    for (const [segment, highest] of this) {
      if (segment >= limit || highest > index) return Math.min(segment, limit);
      this.delete(segment);
    }
    return limit;
  }
}

export class LogReplay {
  state: FolderState | null = null;
  readonly segments = new SegmentIndexes();
  #first = 1;
  #entries: Entry[] = [];
  #firstPlace: RecordPlace | null = null;

  add(bytes: Buffer, place: RecordPlace): void {
    try {
      // A plain view: entries are then copied out of the segment, which can be freed.
      const r = new Reader(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length));
      const kind = r.u8();
      if (kind === STATE) this.state = stateSchema.read(r);
      else if (kind === RAFT) this.#addRaftRecord(recordSchema.read(r), place);
      else r.fail(`${kind} is not a kind of record`);
      r.done();
    } catch (error) {
      throw damagedFile(place.path, place.offset, (error as Error).message);
    }
  }

  #addRaftRecord(record: RaftRecord, place: RecordPlace): void {
    const { first, entries, snapshot } = record;
    // The oldest segment may start before the oldest state that is left.
    if (this.state !== null) this.state = afterRaftRecord(this.state, record);
    this.segments.note(place.segment, record);
    if (snapshot === null && entries.length === 0) return;
    if (snapshot !== null || first <= this.#first || first > this.#first + this.#entries.length) {
      this.#first = first;
      this.#firstPlace = place;
    }
    this.#entries.length = first - this.#first;
    for (const entry of entries) this.#entries.push(entry);
  }

  /** Everything as one checkpoint. Entries before the snapshot are kept for followers that are slightly behind. */
  checkpoint({ term, vote, commit, snapshotIndex, snapshotTerm, roster }: FolderState): RaftRecord {
    const snapshot = snapshotIndex === 0 ? null : raftSnapshot(snapshotIndex, snapshotTerm, roster);
    const entries = this.#entries;
    const common = { term, vote, commit, snapshot };
    if (this.#firstPlace !== null && this.#first > snapshotIndex + 1)
      throw damagedFile(
        this.#firstPlace.path,
        this.#firstPlace.offset,
        `the entries ${snapshotIndex + 1} to ${this.#first - 1} are missing`,
      );
    if (this.#first + entries.length <= snapshotIndex) return { ...common, first: snapshotIndex + 1, entries: [], baseTerm: snapshotTerm };
    if (this.#first === snapshotIndex + 1) return { ...common, first: this.#first, entries, baseTerm: snapshotTerm };
    return { ...common, first: this.#first + 1, entries: entries.slice(1), baseTerm: (entries[0] as Entry).term };
  }
}
