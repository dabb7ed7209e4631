/**
 * Every write of a run, and from that the values which a key may have once the replicas agree. A value is ruled out only
 * by a write that every correct store orders after it. Stores resolve concurrent writes in different ways, and a write
 * with an unknown outcome may take effect at any time, or never.
 */
import { getOrCreate, type Outcome } from '../../../../base/core/index.ts';

/** Two writes through one node that are closer than this may get the same time stamp. */
export const SAME_NODE_GAP_MS = 5;
/** The clocks of two nodes may differ by this much, in a store in which the last write wins. */
export const CLOCK_SKEW_MS = 1000;

export interface Write {
  readonly key: number;
  readonly value: number;
  /** Null if the protocol's own client chose it. */
  readonly node: string | null;
  readonly beganMs: number;
  endedMs: number;
  outcome: Outcome;
  /** When each node first returned this value. */
  readonly seenMs: Map<string | null, number>;
}

/** The possible values of some keys. */
export type Expected = ReadonlyMap<number, ReadonlySet<unknown>>;

export class Ledger {
  /** In the order of their acknowledgements. */
  readonly acknowledged: Write[] = [];
  readonly #linearizable: boolean;
  /** Every write has a value of its own: its position here, from 1. */
  readonly #writes: Write[] = [];
  readonly #byKey = new Map<number, Write[]>();

  constructor(linearizable: boolean) {
    this.#linearizable = linearizable;
  }

  begin(key: number, node: string | null, beganMs: number): Write {
    const write: Write = { key, value: this.#writes.length + 1, node, beganMs, endedMs: beganMs, outcome: 'info', seenMs: new Map() };
    this.#writes.push(write);
    getOrCreate(this.#byKey, key, () => []).push(write);
    return write;
  }

  end(write: Write, outcome: Outcome, endedMs: number): void {
    write.outcome = outcome;
    write.endedMs = endedMs;
    if (outcome === 'ok') this.acknowledged.push(write);
  }

  seen(value: unknown, node: string | null, atMs: number): void {
    const seenMs = this.writeOf(value)?.seenMs;
    if (seenMs?.has(node) === false) seenMs.set(node, atMs);
  }

  writeOf(value: unknown): Write | undefined {
    return typeof value === 'number' ? this.#writes[value - 1] : undefined;
  }

  /** The keys for which a write was sent, whatever its outcome. */
  keys(): number[] {
    return [...this.#byKey.keys()];
  }

  /** The number of writes that were sent for this key. */
  countOf(key: number): number {
    return this.#byKey.get(key)?.length ?? 0;
  }

  isAcknowledged(key: number): boolean {
    return this.#byKey.get(key)?.some(({ outcome }) => outcome === 'ok') === true;
  }

  /** Null stands for a missing key. */
  possibleValues(key: number): Set<unknown> {
    const writes = (this.#byKey.get(key) ?? []).filter(({ outcome }) => outcome !== 'fail');
    const lastBeganMs = new Map<string | null, number>();
    for (const { node, outcome, beganMs } of writes) if (outcome === 'ok') lastBeganMs.set(node, beganMs);
    const isOverwritten = (write: Write): boolean =>
      write.outcome === 'ok' && [...lastBeganMs].some(([node, beganMs]) => this.#follows(write, node, beganMs));
    const values = writes.filter((write) => !isOverwritten(write)).map(({ value }) => value);
    return new Set(lastBeganMs.size === 0 ? [null, ...values] : values);
  }

  expected(keys: readonly number[]): Expected {
    return new Map(keys.map((key) => [key, this.possibleValues(key)]));
  }

  /** The number of acknowledged writes that a later one has certainly overwritten. */
  overwrites(): number {
    const possible = this.expected(this.keys());
    return this.acknowledged.filter(({ key, value }) => possible.get(key)?.has(value) === false).length;
  }

  /** True if a write through `node` that begins at this time must win over `earlier`. */
  #follows(earlier: Write, node: string | null, beganMs: number): boolean {
    if (this.#linearizable) return beganMs > earlier.endedMs;
    if (node === null) return false;
    if (node === earlier.node) return beganMs >= earlier.endedMs + SAME_NODE_GAP_MS;
    return beganMs >= earlier.endedMs + CLOCK_SKEW_MS && beganMs > (earlier.seenMs.get(node) ?? Number.POSITIVE_INFINITY);
  }
}
