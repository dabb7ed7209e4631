/**
 * Derives more of the version order from an order that all transactions must respect (real time, reads, known versions).
 * For two writers of a key: a writer that precedes a reader of the other's version also precedes the other writer. A
 * writer that follows the writer of a version also follows its readers (saturation, Biswas & Enea 2019, section 4). This
 * is repeated until nothing new is found. A vector for each transaction gives its predecessors: its position in each
 * chain of transactions that follow each other in real time.
 */
import { partitionPoint } from '../../../base/core/index.ts';
import { NEVER } from '../../trace/index.ts';
import type { Meter } from '../budget.ts';
import { type DependencyGraph, RW, WW } from './graph.ts';
import type { Access } from './rw-register.ts';
import type { Transactions } from './transactions.ts';

const ROUNDS_MAX = 30;

export interface Saturated {
  /** A copy of the graph with the derived version order. */
  readonly graph: DependencyGraph;
  /** True if the constraints contradict each other, so that no order is possible. */
  readonly cyclic: boolean;
}

/** null if the budget ran out. */
export function saturated(
  graph: DependencyGraph,
  transactions: Transactions,
  accesses: readonly Access[],
  committed: Uint8Array,
  meter: Meter,
): Saturated | null {
  const chains = new Chains(transactions, committed);
  if (!meter.hold(4 * graph.nodes * chains.count + 60 * graph.nodes + 40 * graph.edges)) return null;
  const more = graph.copy();
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const order = topological(more);
    if (order === null) return { graph: more, cyclic: true };
    if (!meter.spend(more.edges)) return null;
    const before = more.edges;
    const found = new Round(more, chains, clocksOf(more, order, chains), accesses).run(meter);
    if (!found) return null;
    if (more.edges === before) break;
  }
  return { graph: more, cyclic: false };
}

/**
 * Divides the committed transactions into chains, in which each began after the previous one had completed. If real time
 * is unknown, each process is a chain.
 */
class Chains {
  readonly of: Int32Array;
  /** The position in the chain, from 1. */
  readonly place: Int32Array;
  count = 0;

  constructor({ count, history, row }: Transactions, committed: Uint8Array) {
    this.of = new Int32Array(count);
    this.place = new Int32Array(count);
    const ends: number[] = [];
    const processes = history.completionsAlone ? new Map<number, number>() : null;
    const lengths: number[] = [];
    for (let t = 0; t < count; t++) {
      if (committed[t] === 0) continue;
      const began = history.invoke[row[t] as number] as number;
      const process = history.process[row[t] as number] as number;
      let chain = processes === null ? ends.findIndex((end) => end < began) : (processes.get(process) ?? -1);
      if (chain < 0) chain = ends.push(NEVER) - 1;
      processes?.set(process, chain);
      ends[chain] = history.complete[row[t] as number] as number;
      lengths[chain] = (lengths[chain] ?? 0) + 1;
      this.of[t] = chain;
      this.place[t] = lengths[chain] as number;
    }
    this.count = ends.length;
  }
}

/** The nodes in an order in which every edge leads forward; null if there is a cycle. */
function topological(graph: DependencyGraph): Int32Array | null {
  const { starts, order } = graph.adjacency();
  const waiting = new Int32Array(graph.nodes);
  for (let e = 0; e < graph.edges; e++) waiting[graph.to[e] as number] = (waiting[graph.to[e] as number] as number) + 1;
  const sorted = new Int32Array(graph.nodes);
  let [count, done] = [0, 0];
  for (let n = 0; n < graph.nodes; n++) if (waiting[n] === 0) sorted[count++] = n;
  for (; done < count; done++) {
    const n = sorted[done] as number;
    for (let at = starts[n] as number; at < (starts[n + 1] as number); at++) {
      const to = graph.to[order[at] as number] as number;
      waiting[to] = (waiting[to] as number) - 1;
      if (waiting[to] === 0) sorted[count++] = to;
    }
  }
  return count === graph.nodes ? sorted : null;
}

/** For each node, how far its predecessors and itself reach into each chain. */
function clocksOf(graph: DependencyGraph, sorted: Int32Array, { count, of, place }: Chains): Int32Array {
  const clocks = new Int32Array(graph.nodes * count);
  const { starts, order } = graph.adjacency();
  for (const n of sorted) {
    if (n < graph.transactions && (place[n] as number) > 0) clocks[n * count + (of[n] as number)] = place[n] as number;
    for (let at = starts[n] as number; at < (starts[n + 1] as number); at++) {
      const to = (graph.to[order[at] as number] as number) * count;
      for (let c = 0, from = n * count; c < count; c++, from++)
        if ((clocks[from] as number) > (clocks[to + c] as number)) clocks[to + c] = clocks[from] as number;
    }
  }
  return clocks;
}

/** The writers of one key, by chain, in the order of the chain. */
type Writers = ReadonlyMap<number, readonly number[]>;

class Round {
  readonly #graph: DependencyGraph;
  readonly #chains: Chains;
  readonly #clocks: Int32Array;
  readonly #accesses: readonly Access[];
  readonly #writers = new Map<number, Map<number, number[]>>();

  constructor(graph: DependencyGraph, chains: Chains, clocks: Int32Array, accesses: readonly Access[]) {
    this.#graph = graph;
    this.#chains = chains;
    this.#clocks = clocks;
    this.#accesses = accesses;
    for (const { t, key, write } of accesses) {
      if (write < 0 || chains.place[t] === 0) continue;
      const byChain = this.#writers.get(key) ?? new Map<number, number[]>();
      this.#writers.set(key, byChain);
      const chain = chains.of[t] as number;
      const list = byChain.get(chain);
      if (list) list.push(t);
      else byChain.set(chain, [t]);
    }
  }

  /** True if `one` precedes `other`, or is the same transaction. */
  #precedes(one: number, other: number): boolean {
    const { of, place, count } = this.#chains;
    return (this.#clocks[other * count + (of[one] as number)] as number) >= (place[one] as number);
  }

  /** False if the budget ran out. */
  run(meter: Meter): boolean {
    for (const access of this.#accesses) {
      if (access.read < 0 || access.source < 0 || access.source === access.t) continue;
      const writers = this.#writers.get(access.key) as Writers | undefined;
      if (writers === undefined) continue;
      if (!meter.spend(writers.size)) return false;
      for (const list of writers.values()) this.#place(access, list);
    }
    return true;
  }

  /** Orders the writers of one chain relative to a reader and the writer of its version. */
  #place({ t, source, key }: Access, writers: readonly number[]): void {
    const before = partitionPoint(writers.length, (i) => this.#precedes(writers[i] as number, t)) - 1;
    for (let at = before; at >= 0; at--) {
      const writer = writers[at] as number;
      if (writer === source || writer === t) continue;
      if (!this.#precedes(writer, source)) this.#graph.add(writer, source, WW, key);
      break;
    }
    for (let at = partitionPoint(writers.length, (i) => !this.#precedes(source, writers[i] as number)); at < writers.length; at++) {
      const writer = writers[at] as number;
      if (writer === source || writer === t) continue;
      if (!this.#precedes(t, writer)) this.#graph.add(t, writer, RW, key);
      break;
    }
  }
}
