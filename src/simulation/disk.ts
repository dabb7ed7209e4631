/**
 * A node's journal. Records become durable in groups: a sync covers all records written before it began. A crash keeps a
 * prefix of the other records.
 */
import { Fifo, type Random } from '../core/index.ts';

export interface DiskPlan {
  readonly syncMinUs: number;
  readonly syncMaxUs: number;
}

/** What a crash does to the records that are not yet durable. */
export type CrashMode = 'drop' | 'keep' | 'prefix' | 'torn';

interface Unsynced {
  readonly record: unknown;
  readonly checkpoint: boolean;
  readonly done: (more: boolean) => void;
}

export class Disk {
  /** The durable records since the newest durable checkpoint, which comes first. */
  journal: unknown[] = [];
  /** Written, not durable. */
  records = new Fifo<Unsynced>();
  /** The number of unsynced records that the current sync covers. 0: no sync is under way. */
  syncing = 0;
  full = false;
  /** Replaces the plan's latency while it is >= 0. */
  slowUs = -1;
  readonly #plan: DiskPlan;
  readonly #random: Random;
  readonly #durable: (record: unknown) => void;

  /** `durable` is called with each record once it would survive a crash. */
  constructor(plan: DiskPlan, random: Random, durable: (record: unknown) => void) {
    this.#durable = durable;
    this.#plan = plan;
    this.#random = random;
  }

  write(record: unknown, checkpoint: boolean, done: Unsynced['done']): void {
    this.records.push({ record, checkpoint, done });
  }

  /** Begins a sync of all written records. Returns its latency, or -1 if there is nothing to do or the disk is full. */
  beginSync(): number {
    if (this.syncing > 0 || this.full || this.records.length === 0) return -1;
    this.syncing = this.records.length;
    if (this.slowUs >= 0) return this.slowUs;
    const { syncMinUs, syncMaxUs } = this.#plan;
    return syncMinUs === syncMaxUs ? syncMinUs : this.#random.between(syncMinUs, syncMaxUs);
  }

  /** The current sync has ended. Its records are durable, unless the disk is full. */
  endSync(): void {
    const count = this.full ? 0 : this.syncing;
    this.syncing = 0;
    for (let i = 1; i <= count; i++) this.#keepOldest().done(i < count);
  }

  /** The process crashes. Returns the number of unsynced records that were lost. */
  crash(mode: CrashMode): number {
    const waiting = this.records.length;
    let kept = 0;
    if (mode === 'keep') kept = waiting;
    else if (mode === 'prefix') kept = this.#random.below(waiting + 1);
    else if (mode === 'torn' && waiting > 0) kept = this.#random.below(waiting);
    for (let i = 0; i < kept; i++) this.#keepOldest();
    this.records = new Fifo();
    this.syncing = 0;
    return waiting - kept;
  }

  lose(): void {
    this.journal = [];
  }

  #keepOldest(): Unsynced {
    const oldest = this.records.shift() as Unsynced;
    if (oldest.checkpoint) this.journal = [];
    this.journal.push(oldest.record);
    this.#durable(oldest.record);
    return oldest;
  }
}
