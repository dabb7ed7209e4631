/**
 * A node's journal. Records become durable in groups: a sync covers all records written before it began. A crash keeps a
 * prefix of the other records.
 */
import { Fifo, type NodeId, type Random, type RunningNode, type Token } from '../../base/core/index.ts';

export interface DiskPlan {
  readonly syncMinUs: number;
  readonly syncMaxUs: number;
}

/** What a crash does to the records that are not yet durable. */
export type CrashMode = 'drop' | 'keep' | 'prefix' | 'torn';

type Running = RunningNode<unknown, unknown, unknown>;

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
  readonly #running: () => Running | null;

  /** `durable` is called with each record once it would survive a crash. `running` returns the node that uses the disk. */
  constructor(plan: DiskPlan, random: Random, durable: (record: unknown) => void, running: () => Running | null = () => null) {
    this.#running = running;
    this.#durable = durable;
    this.#plan = plan;
    this.#random = random;
  }

  write(record: unknown, checkpoint: boolean, done: Unsynced['done']): void;
  /** @deprecated Use `persist` or `checkpoint` of the node's effects. */
  write(token: Token, record: unknown, checkpoint: boolean): void;
  write(first: unknown, second: unknown, third: Unsynced['done'] | boolean): void {
    if (typeof third === 'function') return this.records.push({ record: first, checkpoint: second === true, done: third });
    const running = this.#running();
    if (running === null) this.records.push({ record: second, checkpoint: third, done: () => {} });
    else running[third ? 'checkpoint' : 'persist'](first as Token, second);
  }

  /** Begins a sync of all written records. Returns its latency, or -1 if there is nothing to do or the disk is full. */
  beginSync(): number {
    if (this.syncing > 0 || this.full || this.records.length === 0) return -1;
    this.syncing = this.records.length;
    if (this.slowUs >= 0) return this.slowUs;
    const { syncMinUs, syncMaxUs } = this.#plan;
    return syncMinUs === syncMaxUs ? syncMinUs : this.#random.between(syncMinUs, syncMaxUs);
  }

  /** The current sync has ended. Its records are durable, unless the disk is full. Their tokens are added to `tokens`. */
  endSync(tokens?: Token[]): void {
    const count = this.full ? 0 : this.syncing;
    tokens?.push(...this.tokens.slice(0, count));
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

  // The first release kept tokens and waiting messages here. The node's host has them now, so the lists are frozen copies.

  /** @deprecated Use `records`. */
  get tokens(): Token[] {
    return frozen(this.#running()?.unsyncedTokens ?? []);
  }

  /** @deprecated Use `records`. */
  get checkpoints(): boolean[] {
    return frozen(this.records.toArray().map(({ checkpoint }) => checkpoint));
  }

  /** The token for which each held message waits. @deprecated */
  get waitingFor(): Token[] {
    return frozen(this.#waiting.map(({ after }) => after));
  }

  /** The receiver of each held message. @deprecated */
  get waitingTo(): NodeId[] {
    return frozen(this.#waiting.map(({ to }) => to));
  }

  /** The messages that are held until a record is durable. @deprecated */
  get waitingMessages(): unknown[] {
    return frozen(this.#waiting.map(({ message }) => message));
  }

  /** The token of the newest durable record, or 0 while the node is down. @deprecated */
  get durable(): Token {
    return this.#running()?.durable ?? 0;
  }
  set durable(token: Token) {
    const running = this.#running();
    if (running !== null) running.durable = token;
  }

  /** Takes out the held messages whose record is durable, and passes them to `send`. @deprecated The node's host sends them. */
  release(send: (to: NodeId, message: unknown) => void): void {
    const running = this.#running();
    if (running === null) return;
    for (const held of running.held.toArray()) {
      running.held.shift();
      if (held.after <= running.durable) send(held.to, held.message);
      else running.held.push(held);
    }
  }

  get #waiting(): ReturnType<Running['held']['toArray']> {
    return this.#running()?.held.toArray() ?? [];
  }

  #keepOldest(): Unsynced {
    const oldest = this.records.shift() as Unsynced;
    if (oldest.checkpoint) this.journal = [];
    this.journal.push(oldest.record);
    this.#durable(oldest.record);
    return oldest;
  }
}

/** A change of the copy would have no effect, so it throws. */
const frozen = <T>(items: readonly T[]): T[] => Object.freeze([...items]) as T[];
