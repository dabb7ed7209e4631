/**
 * The replicated log in memory: `entries` after a compacted base, and how far the log was handed to storage, is durable,
 * is committed and is applied. Reads never touch storage. The entries that are not yet durable are a suffix.
 * Invariants: base <= applied <= committed <= last; base < offset <= inProgress <= last + 1.
 */
import { invariant, type Writer } from '../../base/core/index.ts';
import type { InForceFrom } from '../../base/ordering/index.ts';
import type { Configuration } from './confchange.ts';
import { type Entry, entrySchema, NO_ENTRIES, type Snapshot, snapshotSchema } from './message.ts';
import type { RaftRecord } from './record.ts';

export class RaftLog {
  /** The index and term of the entry before the first one in memory. */
  base = 0;
  baseTerm = 0;
  /** Shared until an entry is written. */
  #entries: Entry[] = [];
  /** True while a clone may hold the same array: copy before writing. Not encoded: the content is the same. */
  #shared = false;
  committed = 0;
  /** The last index handed to the layer above. */
  applied = 0;
  /** The first index that is not known to be durable. */
  offset = 1;
  /** The first index that was not yet handed to storage. */
  inProgress = 1;
  /** The newest snapshot, for followers that are too far behind. */
  snapshot: Snapshot | null = null;
  /** The index of a received snapshot that is not yet durable, or 0. Nothing is applied until it is durable. */
  pendingSnapshot = 0;
  snapshotInProgress = false;
  /**
   * The lowest index that was replaced since an observer last set this field to Infinity. Not state: invariants use it to
   * look only at changes.
   */
  changedFrom = Number.POSITIVE_INFINITY;

  get first(): number {
    return this.base + 1;
  }

  get last(): number {
    return this.base + this.#entries.length;
  }

  get lastTerm(): number {
    const { length } = this.#entries;
    return length === 0 ? this.baseTerm : (this.#entries[length - 1] as Entry).term;
  }

  get hasUnstable(): boolean {
    return this.last >= this.offset;
  }

  /** The term at `index`, or -1 if it is unknown because the entry is compacted or not there yet. */
  term(index: number): number {
    const at = index - this.base;
    if (at > 0) return at <= this.#entries.length ? (this.#entries[at - 1] as Entry).term : -1;
    return at === 0 ? this.baseTerm : -1;
  }

  entry(index: number): Entry {
    const entry = this.#entries[index - this.base - 1];
    if (entry === undefined) invariant(false, 'log-bounds', `entry ${index} is not in [${this.first}, ${this.last}]`);
    return entry;
  }

  matches(index: number, term: number): boolean {
    return term >= 0 && this.term(index) === term;
  }

  /** Returns whether a log that ends with (index, term) is at least as new as this one (Raft 5.4.1). */
  isUpToDate(index: number, term: number): boolean {
    const own = this.lastTerm;
    return term > own || (term === own && index >= this.last);
  }

  /** Returns the entries from `lo` on, up to `maxBytes`, but at least one if there is one. */
  from(lo: number, maxBytes: number): readonly Entry[] {
    return this.between(lo, this.last + 1, maxBytes);
  }

  /** Returns the entries [lo, hi), up to `maxBytes`, but at least one if there is one. */
  between(lo: number, hi: number, maxBytes: number): readonly Entry[] {
    if (lo >= hi) return NO_ENTRIES;
    // The words are made only when they are needed: this is the hot path.
    if (lo <= this.base || hi > this.last + 1) invariant(false, 'log-bounds', `[${lo}, ${hi}) is not in [${this.first}, ${this.last}]`);
    const start = lo - this.base - 1;
    const stop = hi - this.base - 1;
    if (maxBytes === Number.POSITIVE_INFINITY) return this.#entries.slice(start, stop);
    let end = start + 1;
    for (let bytes = (this.#entries[start] as Entry).size; end < stop; end++) {
      bytes += (this.#entries[end] as Entry).size;
      if (bytes > maxBytes) break;
    }
    return this.#entries.slice(start, end);
  }

  /** The size of the operations in [lo, hi). */
  bytesBetween(lo: number, hi: number): number {
    let bytes = 0;
    for (let index = lo; index < hi; index++) bytes += this.entry(index).size;
    return bytes;
  }

  /** Returns the first index at which this log differs from `entries`, which start at `first`. 0: the log holds all of them. */
  findConflict(first: number, entries: readonly Entry[]): number {
    for (let i = 0; i < entries.length; i++) if (this.term(first + i) !== (entries[i] as Entry).term) return first + i;
    return 0;
  }

  /**
   * Returns the largest index <= `index` whose term here is <= `term` or unknown, and that term (0 if unknown). A
   * rejected append and this log may meet there. This skips whole terms, which is faster than probing index by index.
   */
  findConflictByTerm(index: number, term: number): { index: number; term: number } {
    for (let at = index; at > 0; at--) {
      const own = this.term(at);
      if (own < 0) return { index: at, term: 0 };
      if (own <= term) return { index: at, term: own };
    }
    return { index: 0, term: 0 };
  }

  /** Appends one entry. */
  push(entry: Entry): void {
    if (this.#shared) this.#unshare();
    this.#entries.push(entry);
  }

  /** Replaces everything from `first` on by entries[skip..]. */
  replaceFrom(first: number, entries: readonly Entry[], skip: number): void {
    if (first <= this.committed)
      invariant(false, 'committed-is-final', `entry ${first} would replace a committed one (commit ${this.committed})`);
    if (this.#shared) this.#unshare();
    if (first < this.changedFrom) this.changedFrom = first;
    const keep = first - this.base - 1;
    if (keep < this.#entries.length) {
      this.#entries.length = keep;
      if (first < this.offset) this.offset = first;
      if (first < this.inProgress) this.inProgress = Math.max(first, this.offset);
    }
    for (let i = skip; i < entries.length; i++) this.#entries.push(entries[i] as Entry);
  }

  commitTo(index: number): void {
    if (index <= this.committed) return;
    if (index > this.last)
      invariant(false, 'commit-bounds', `commit ${index} is beyond the last entry ${this.last}: the log was lost or truncated`);
    this.committed = index;
  }

  /** Everything up to (index, term) is durable, if that entry is still in the log. */
  stableTo(index: number, term: number): void {
    if (index < this.offset || this.term(index) !== term) return;
    this.offset = index + 1;
    if (this.inProgress < this.offset) this.inProgress = this.offset;
  }

  /** Drops the entries up to `index`. They must be applied. */
  compactTo(index: number): void {
    if (index <= this.base) return;
    const term = this.term(index);
    invariant(term >= 0 && index <= this.applied, 'compaction', `cannot compact to ${index}: applied ${this.applied}, last ${this.last}`);
    this.#entries = this.#entries.slice(index - this.base);
    this.#shared = false;
    this.base = index;
    this.baseTerm = term;
    if (this.offset <= index) this.offset = index + 1;
    if (this.inProgress < this.offset) this.inProgress = this.offset;
  }

  /** Replaces everything by a snapshot that has arrived. It is not durable yet. */
  install(snapshot: Snapshot): void {
    this.reset(snapshot.index, snapshot.term);
    this.snapshot = snapshot;
    this.pendingSnapshot = snapshot.index;
    this.snapshotInProgress = false;
    this.applied = snapshot.index;
  }

  /** A snapshot waits to be handed to storage. */
  get snapshotDue(): boolean {
    return this.pendingSnapshot !== 0 && !this.snapshotInProgress;
  }

  /** Everything was handed to storage. */
  handedOver(): void {
    this.inProgress = this.last + 1;
    if (this.pendingSnapshot !== 0) this.snapshotInProgress = true;
  }

  snapshotDurable(index: number): void {
    if (index !== this.pendingSnapshot) return;
    this.pendingSnapshot = 0;
    this.snapshotInProgress = false;
  }

  /** Continues with what the disk kept. */
  recover(records: readonly RaftRecord[]): void {
    for (const { snapshot, first, baseTerm, entries, commit } of records) {
      if (snapshot !== null) {
        this.reset(first - 1, baseTerm);
        this.committed = 0;
        this.snapshot = snapshot;
      }
      if (first <= this.last + 1 && first > this.base) {
        this.committed = Math.min(this.committed, first - 1);
        if (entries.length > 0) this.replaceFrom(first, entries, 0);
      }
      this.committed = Math.max(this.committed, commit);
    }
    const snapshotIndex = this.snapshot?.index ?? 0;
    this.committed = Math.min(Math.max(this.committed, snapshotIndex), this.last);
    this.applied = snapshotIndex;
    this.offset = this.last + 1;
    this.inProgress = this.last + 1;
  }

  /** Drops all entries. The log now starts after (index, term). */
  reset(index: number, term: number): void {
    this.#entries = [];
    this.#shared = false;
    this.base = index;
    this.baseTerm = term;
    this.changedFrom = 0;
    this.offset = index + 1;
    this.inProgress = index + 1;
    this.committed = index;
  }

  #unshare(): void {
    this.#entries = this.#entries.slice();
    this.#shared = false;
  }

  clone(): RaftLog {
    const copy = new RaftLog();
    copy.copy(this);
    return copy;
  }

  copy(from: RaftLog): void {
    this.base = from.base;
    this.baseTerm = from.baseTerm;
    this.#entries = from.#entries;
    this.#shared = true;
    from.#shared = true;
    this.committed = from.committed;
    this.applied = from.applied;
    this.offset = from.offset;
    this.inProgress = from.inProgress;
    this.snapshot = from.snapshot;
    this.pendingSnapshot = from.pendingSnapshot;
    this.snapshotInProgress = from.snapshotInProgress;
  }

  encode(w: Writer): void {
    w.uint(this.base);
    w.uint(this.baseTerm);
    w.uint(this.committed);
    w.uint(this.applied);
    w.uint(this.offset);
    w.uint(this.inProgress);
    w.uint(this.pendingSnapshot);
    w.bool(this.snapshotInProgress);
    w.uint(this.#entries.length);
    for (let i = 0; i < this.#entries.length; i++) entrySchema.write(w, this.#entries[i] as Entry);
    w.bool(this.snapshot !== null);
    if (this.snapshot !== null) snapshotSchema.write(w, this.snapshot);
  }
}

/** The configuration in force from an applied index on. */
export type ConfigurationAt = InForceFrom<Configuration>;
