/**
 * Read atomic and causal consistency of registers with unique values. The versions that a transaction sees determine the
 * order of some writers of a key. The level holds if and only if this order and the reads have no cycle (Biswas & Enea
 * 2019, section 4; algorithms from AWDIT, Mathur et al. 2025, and Plume 2024). Causal consistency also respects
 * sessions, which are processes, with a vector clock for each transaction.
 */
import { getOrCreate, groupBy, partitionPoint } from '../../../base/core/index.ts';
import type { Meter } from '../budget.ts';
import { componentsOf } from './components.ts';
import type { Dependencies } from './dependencies.ts';
import { DependencyGraph, PROCESS, WR, WW } from './graph.ts';
import type { Access } from './rw-register.ts';
import type { Transactions } from './transactions.ts';

export type WeakLevel = 'read-atomic' | 'causal';

/**
 * `t` read the version of `key` from `seen` (-1: the initial one), although it had also seen `other`, which wrote the
 * key too.
 */
export interface Inference {
  readonly t: number;
  readonly key: number;
  readonly seen: number;
  readonly other: number;
}

export interface WeakDependencies {
  /** The reads, the sessions, and the order derived from them. */
  readonly graph: DependencyGraph;
  /** An Inference: the initial value was read after another version had been seen. 'cycle': the graph has a cycle. */
  readonly clash: Inference | 'cycle' | null;
  readonly inferences: ReadonlyMap<string, Inference>;
}

const MINE = WR | PROCESS;

class Visibility {
  readonly #t: Transactions;
  readonly #meter: Meter;
  readonly #committed: Uint8Array;
  readonly graph: DependencyGraph;
  readonly inferences = new Map<string, Inference>();
  clash: Inference | null = null;
  /** For each transaction, the accesses that read from other transactions. */
  readonly #reads: Access[][];
  /** The committed writers of each key. */
  readonly #writes: Set<number>[];

  constructor(
    transactions: Transactions,
    committed: Uint8Array,
    accesses: readonly Access[],
    base: DependencyGraph,
    sessions: boolean,
    meter: Meter,
  ) {
    this.#t = transactions;
    this.#meter = meter;
    this.#committed = committed;
    this.graph = new DependencyGraph(transactions.count);
    const kinds = sessions ? MINE : WR;
    for (let e = 0; e < base.edges; e++) {
      const kind = base.kind[e] as number;
      if ((kind & kinds) !== 0) this.graph.add(base.from[e] as number, base.to[e] as number, kind, base.key[e] as number);
    }
    this.#reads = Array.from({ length: transactions.count }, () => []);
    this.#writes = transactions.keys.map(() => new Set());
    for (const access of accesses) {
      if (access.read >= 0 && access.source !== access.t) (this.#reads[access.t] as Access[]).push(access);
      if (access.write >= 0) (this.#writes[access.key] as Set<number>).add(access.t);
    }
  }

  /** `t` sees `other`, which wrote the key that `t` read from `seen`. Therefore `other` precedes `seen`. */
  #infer(t: number, key: number, seen: number, other: number): void {
    if (other === seen || other === t) return;
    const inference = { t, key, seen, other };
    if (seen < 0) {
      this.clash ??= inference;
      return;
    }
    const name = `${other},${seen}`;
    if (this.inferences.has(name)) return;
    this.inferences.set(name, inference);
    this.graph.add(other, seen, WW, key);
  }

  /** A transaction sees all writes of each transaction from which it reads. */
  readAtomic(): boolean {
    for (const [t, reads] of this.#reads.entries()) {
      if (this.#committed[t] === 0) continue;
      if (!this.#meter.spend(1 + reads.length * reads.length)) return false;
      for (const { key, source } of reads)
        for (const { source: other } of reads)
          if (other >= 0 && (this.#writes[key] as Set<number>).has(other)) this.#infer(t, key, source, other);
    }
    return true;
  }

  /**
   * A transaction also sees everything on which the visible transactions depend. Precondition: reads and sessions have
   * no cycle.
   */
  causal(): boolean {
    const { history, row, count } = this.#t;
    const sessionOf = new Int32Array(count).fill(-1);
    const numberOf = new Int32Array(count);
    const sessions = new Map<number, { readonly id: number; size: number }>();
    for (let t = 0; t < count; t++) {
      if (this.#committed[t] === 0) continue;
      const process = history.process[row[t] as number] as number;
      const session = getOrCreate(sessions, process, () => ({ id: sessions.size, size: 0 }));
      sessionOf[t] = session.id;
      numberOf[t] = ++session.size;
    }
    const width = sessions.size;
    if (!this.#meter.hold(4 * width * count + 100 * count) || !this.#meter.spend(count)) return false;
    const clocks = this.#clocks(sessionOf, numberOf, width);
    return clocks !== null && this.#visibleWriters(clocks, sessionOf, numberOf, width);
  }

  #clocks(sessionOf: Int32Array, numberOf: Int32Array, width: number): Int32Array | null {
    const { count } = this.#t;
    const { of } = componentsOf(this.graph, MINE);
    // Edges lead to lower components: the highest come first.
    const order = Array.from(of.subarray(0, count).keys()).sort((x, y) => (of[y] as number) - (of[x] as number));
    const clocks = new Int32Array(count * width);
    const { starts, order: edges } = this.graph.adjacency();
    for (const t of order) {
      if (this.#committed[t] === 0) continue;
      if (!this.#meter.spend(width * (1 + (starts[t + 1] as number) - (starts[t] as number)))) return null;
      for (let at = starts[t] as number; at < (starts[t + 1] as number); at++) {
        const to = this.graph.to[edges[at] as number] as number;
        for (let s = 0; s < width; s++) {
          const mine = clocks[t * width + s] as number;
          if (mine > (clocks[to * width + s] as number)) clocks[to * width + s] = mine;
        }
        const own = to * width + (sessionOf[t] as number);
        if ((clocks[own] as number) < (numberOf[t] as number)) clocks[own] = numberOf[t] as number;
      }
    }
    return clocks;
  }

  #visibleWriters(clocks: Int32Array, sessionOf: Int32Array, numberOf: Int32Array, width: number): boolean {
    /** For each key, the writers of each session in order. */
    const writers = this.#writes.map((all) => {
      const ascending = [...all].sort((x, y) => x - y);
      return groupBy(ascending, (t) => sessionOf[t] as number);
    });
    for (let t = 0; t < this.#t.count; t++) {
      for (const { key, source } of this.#reads[t] as Access[]) {
        const bySession = writers[key] as Map<number, number[]>;
        if (!this.#meter.spend(1 + bySession.size)) return false;
        for (const [session, list] of bySession) {
          const seen = clocks[t * width + session] as number;
          const low = partitionPoint(list.length, (i) => (numberOf[list[i] as number] as number) <= seen);
          // The reader's source is itself visible: what comes before it in its session is ordered by the session already.
          if (low > 0) this.#infer(t, key, source, list[low - 1] as number);
        }
      }
    }
    return true;
  }
}

/** The order that the level demands; null if the budget ran out. */
export function weakDependencies(
  transactions: Transactions,
  found: Dependencies,
  accesses: readonly Access[],
  level: WeakLevel,
  meter: Meter,
): WeakDependencies | null {
  const visibility = new Visibility(transactions, found.committed, accesses, found.graph, level === 'causal', meter);
  const { graph, inferences } = visibility;
  const cyclic = (): boolean => componentsOf(graph, WW | WR | PROCESS).sizes.some((size) => size > 1);
  if (cyclic()) return { graph, clash: 'cycle', inferences };
  if (!(level === 'causal' ? visibility.causal() : visibility.readAtomic())) return null;
  return { graph, clash: visibility.clash ?? (cyclic() ? 'cycle' : null), inferences };
}
