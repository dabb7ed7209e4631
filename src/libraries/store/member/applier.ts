/**
 * Feeds committed entries and installed snapshots to the state machine, outside Raft's steps and in short turns, so that neither a
 * long log nor a large snapshot holds up heartbeats. An entry holds a batch of commands, each with its length before it.
 */

import { Fifo, Reader } from '../../../base/core/index.ts';
import { nextTick, performance, setImmediate } from '../../../base/node/real-time.ts';
import type { Entry, Snapshot } from '../../../protocols/raft/index.ts';
import type { MemberMachine } from './contract.ts';
import { type Roster, rosterOf } from './roster.ts';

const TURN_MS = 5;
/** The memory that an entry takes besides its bytes. */
const ENTRY_OVERHEAD_BYTES = 256;

export const entryBytes = (entry: Entry): number => entry.size + ENTRY_OVERHEAD_BYTES;

/** @throws LC_CODEC unless `batch` is a sequence of commands */
export function checkBatch(batch: Uint8Array): void {
  for (const r = new Reader(batch); r.at < r.end; ) {
    const length = r.count(1);
    r.at += length;
  }
}

export interface ApplierEvents<Result> {
  readSnapshot(index: number): AsyncIterable<Uint8Array>;
  /** Called after each entry. `results`: one for each of its commands. */
  applied(entry: Entry, results: readonly Result[]): void;
  /** Called at the end of a turn, and after a restore. */
  advanced(): void;
  failed(error: Error): void;
}

export class Applier<Result> {
  /** The position of the machine, and the term and roster there. */
  index = 0;
  term = 0;
  roster: Roster;
  /** The size of all entries applied so far. */
  bytes = 0;
  /** The snapshot that is being loaded. */
  restoring: Snapshot | null = null;
  readonly #machine: MemberMachine<Result>;
  readonly #events: ApplierEvents<Result>;
  #queue = new Fifo<{ readonly entry: Entry; readonly roster: Roster }>();
  #scheduled = false;
  #stopped = false;
  #restored: Promise<void> = Promise.resolve();
  /**
   * The state that a restore is building. V8's incremental marking can miss an object that only a local variable refers to.
   * Without this field, the garbage collector would then mark every key in one long pause.
   */
  #newState: ReturnType<MemberMachine<Result>['restore']> | null = null;

  constructor(machine: MemberMachine<Result>, roster: Roster, events: ApplierEvents<Result>) {
    this.#machine = machine;
    this.roster = roster;
    this.#events = events;
  }

  get idle(): boolean {
    return this.restoring === null && this.#queue.length === 0;
  }

  push(entry: Entry, roster: Roster): void {
    this.#queue.push({ entry, roster });
    if (this.#scheduled) return;
    this.#scheduled = true;
    nextTick(this.#turn);
  }

  /** Replaces whatever waits, also an unfinished restore. */
  restore(snapshot: Snapshot): void {
    this.#queue = new Fifo();
    this.restoring = snapshot;
    this.#restored = this.#restored
      .then(() => this.#load(snapshot))
      .catch((error) => {
        if (this.restoring === snapshot) this.#events.failed(error);
      });
  }

  /** Resolves when no file is open. */
  stop(): Promise<void> {
    this.#stopped = true;
    this.restoring = null;
    return this.#restored;
  }

  async #load(snapshot: Snapshot): Promise<void> {
    if (this.restoring !== snapshot) return;
    this.#newState = this.#machine.restore();
    try {
      for await (const slice of this.#events.readSnapshot(snapshot.index)) {
        if (this.restoring !== snapshot) return;
        this.#newState.add(slice);
      }
      if (this.restoring !== snapshot) return;
      this.#newState.finish();
    } finally {
      this.#newState = null;
    }
    this.index = snapshot.index;
    this.term = snapshot.term;
    this.roster = rosterOf(snapshot.data);
    this.restoring = null;
    this.#scheduled = true;
    setImmediate(this.#turn);
  }

  readonly #turn = (): void => {
    this.#scheduled = false;
    const endMs = performance.now() + TURN_MS;
    while (this.restoring === null && !this.#stopped) {
      const next = this.#queue.shift();
      if (next === undefined) break;
      this.#apply(next.entry, next.roster);
      if (this.#queue.length === 0 || performance.now() < endMs) continue;
      this.#scheduled = true;
      setImmediate(this.#turn);
      break;
    }
    if (!this.#stopped) this.#events.advanced();
  };

  #apply(entry: Entry, roster: Roster): void {
    const results: Result[] = [];
    try {
      if (entry.op instanceof Uint8Array) for (const r = new Reader(entry.op); r.at < r.end; ) results.push(this.#machine.apply(r.blob()));
    } catch (error) {
      this.#events.failed(error as Error);
      return;
    }
    this.index++;
    this.term = entry.term;
    this.roster = roster;
    this.bytes += entryBytes(entry);
    this.#events.applied(entry, results);
  }
}
