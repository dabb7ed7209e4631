/**
 * Decides a level if the order of some versions is unknown. Of two writers of a key, one must come first. If one order
 * contradicts the known facts, the reverse becomes a known fact. For the remaining pairs, both orders are tried. Every
 * level becomes a question of reachability, which a bit matrix answers. This works for histories with some hundred
 * transactions.
 */
import { getOrCreate } from '../../../base/core/index.ts';
import type { Meter } from '../budget.ts';
import type { OpenOrder } from './dependencies.ts';
import { type DependencyGraph, RW, WR, WW } from './graph.ts';

/**
 * The cycles that a level forbids: all; those without two consecutive anti-dependencies (snapshot isolation: a
 * transaction sees exactly what was committed before its start); or those with a single anti-dependency.
 */
export type ForbiddenCycles = 'all' | 'nonadjacent' | 'single';

/** The order of two writers of a key: `first` precedes `second`. */
export interface VersionPair {
  readonly key: number;
  readonly first: number;
  readonly second: number;
}

export interface VersionQuestion {
  readonly graph: DependencyGraph;
  readonly committed: Uint8Array;
  readonly open: readonly OpenOrder[];
  /** The transactions that read the version of `writer` (-1: the initial one), for open keys. */
  readonly readersOf: (key: number, writer: number) => readonly number[];
  readonly cycles: ForbiddenCycles;
  /** PROCESS and REALTIME, if the level respects them. */
  readonly order: number;
}

export interface VersionAnswer {
  readonly answer: 'found' | 'none' | 'unknown';
  /**
   * If there is no order: the pairs found one after another, each because its reverse is impossible. null if
   * alternatives had to be tried.
   */
  readonly proof: readonly VersionPair[] | null;
}

/** Stores which nodes reach each other, and which must not. Each alternative has its own copy. */
class Reach {
  readonly nodes: number;
  readonly words: number;
  readonly #after: Uint32Array;
  /**
   * The nodes that a node must not reach: readers of a version that one of its predecessors replaced. null if the level
   * forbids only cycles.
   */
  readonly #barred: Uint32Array | null;

  constructor(nodes: number, bars: boolean, from?: Reach) {
    this.nodes = nodes;
    this.words = (nodes + 31) >>> 5;
    this.#after = from === undefined ? new Uint32Array(nodes * this.words) : from.#after.slice();
    this.#barred = from === undefined ? (bars ? new Uint32Array(nodes * this.words) : null) : (from.#barred?.slice() ?? null);
    if (from === undefined) for (let n = 0; n < nodes; n++) this.#after[n * this.words + (n >>> 5)] = 1 << (n & 31);
  }

  get bytes(): number {
    return 8 * this.#after.length;
  }

  copy(): Reach {
    return new Reach(this.nodes, false, this);
  }

  /** True also for `from` = `to`. */
  has(from: number, to: number): boolean {
    return (((this.#after[from * this.words + (to >>> 5)] as number) >>> (to & 31)) & 1) === 1;
  }

  /** True if `from` can precede `to`. */
  fits(from: number, to: number): boolean {
    if (this.has(to, from)) return false;
    if (this.#barred === null) return true;
    for (let w = 0; w < this.words; w++)
      if (((this.#barred[from * this.words + w] as number) & (this.#after[to * this.words + w] as number)) !== 0) return false;
    return true;
  }

  add(from: number, to: number): void {
    if (this.has(from, to)) return;
    for (let n = 0; n < this.nodes; n++) {
      if (this.has(n, from)) this.#merge(this.#after, n, to);
      if (this.#barred !== null && this.has(to, n)) this.#merge(this.#barred, n, from);
    }
  }

  /** Forbids `from` to reach `to` from now on. */
  bar(from: number, to: number): void {
    const barred = this.#barred as Uint32Array;
    for (let n = 0; n < this.nodes; n++) {
      const at = n * this.words + (to >>> 5);
      if (this.has(from, n)) barred[at] = (barred[at] as number) | (1 << (to & 31));
    }
  }

  #merge(rows: Uint32Array, into: number, from: number): void {
    const { words } = this;
    for (let w = 0; w < words; w++) rows[into * words + w] = (rows[into * words + w] as number) | (rows[from * words + w] as number);
  }
}

class VersionSearch {
  readonly #question: VersionQuestion;
  readonly #meter: Meter;
  /** The number of nodes for each transaction. With 'nonadjacent' there are two: its start and its commit. */
  readonly #width: number;
  readonly #place: Int32Array;
  #count = 0;
  readonly #proof: VersionPair[] = [];
  #branched = false;

  constructor(question: VersionQuestion, meter: Meter) {
    this.#question = question;
    this.#meter = meter;
    this.#width = question.cycles === 'nonadjacent' ? 2 : 1;
    this.#place = Int32Array.from(question.committed, (one) => (one === 1 ? this.#count++ : -1));
  }

  #start(t: number): number {
    return (this.#place[t] as number) * this.#width;
  }

  #commit(t: number): number {
    return this.#start(t) + this.#width - 1;
  }

  /** True if `from` can precede `to`, by an anti-dependency if `kind` is RW, otherwise by a dependency. */
  #fits(reach: Reach, from: number, to: number, kind: number): boolean {
    if (from === to) return true;
    if (kind !== RW) return reach.fits(this.#commit(from), this.#start(to));
    return !reach.has(this.#commit(to), this.#start(from));
  }

  #add(reach: Reach, from: number, to: number, kind: number): void {
    if (from === to) return;
    this.#meter.spend(1 + ((reach.nodes * reach.words) >>> 3));
    if (kind !== RW) reach.add(this.#commit(from), this.#start(to));
    else if (this.#question.cycles === 'single') reach.bar(this.#start(to), this.#start(from));
    else reach.add(this.#start(from), this.#commit(to));
  }

  /** The certain dependencies; null if the budget ran out. */
  #certain(): Reach | null {
    const { graph, committed, open, readersOf, order } = this.#question;
    const nodes = this.#count * this.#width;
    if (!this.#meter.hold((nodes * nodes) / 4)) return null;
    const reach = new Reach(nodes, this.#question.cycles === 'single');
    if (this.#width === 2) for (let n = 0; n < nodes; n += 2) reach.add(n, n + 1);
    const { starts, order: edges } = graph.adjacency();
    const follow = (node: number, from: number, kind: number, seen: Set<number>): void => {
      if (node < graph.transactions) {
        if (committed[node] === 1) this.#add(reach, from, node, kind);
        return;
      }
      if (seen.has(node)) return;
      seen.add(node);
      for (let at = starts[node] as number; at < (starts[node + 1] as number); at++)
        follow(graph.to[edges[at] as number] as number, from, kind, seen);
    };
    for (let t = 0; t < graph.transactions; t++) {
      if (committed[t] === 0) continue;
      if (this.#meter.exhausted !== null) return null;
      const seen = new Map<number, Set<number>>();
      for (let at = starts[t] as number; at < (starts[t + 1] as number); at++) {
        const e = edges[at] as number;
        const kind = graph.kind[e] as number;
        if ((kind & (WW | WR | RW | order)) === 0) continue;
        const nodesOfKind = getOrCreate(seen, kind, () => new Set());
        follow(graph.to[e] as number, t, kind, nodesOfKind);
      }
    }
    for (const { key, writers } of open)
      for (const reader of readersOf(key, -1)) for (const writer of writers) this.#add(reach, reader, writer, RW);
    return reach;
  }

  #possible(reach: Reach, { key, first, second }: VersionPair): boolean {
    return (
      this.#fits(reach, first, second, WW) && this.#question.readersOf(key, first).every((reader) => this.#fits(reach, reader, second, RW))
    );
  }

  /** False if the pair causes a contradiction. */
  #settle(reach: Reach, pair: VersionPair): boolean {
    const { key, first, second } = pair;
    if (!this.#branched) this.#proof.push(pair);
    if (!this.#possible(reach, pair)) return false;
    this.#add(reach, first, second, WW);
    for (const reader of this.#question.readersOf(key, first)) {
      if (!this.#fits(reach, reader, second, RW)) return false;
      this.#add(reach, reader, second, RW);
    }
    return true;
  }

  /** Orders all pairs for which only one order is possible. null after a contradiction, or if the budget ran out. */
  #propagate(reach: Reach, pairs: readonly VersionPair[]): readonly VersionPair[] | null {
    let left = pairs;
    for (let again = true; again; ) {
      again = false;
      const open: VersionPair[] = [];
      if (!this.#meter.spend(1 + left.length)) return null;
      for (const pair of left) {
        const reverse = { key: pair.key, first: pair.second, second: pair.first };
        const [one, other] = [this.#possible(reach, pair), this.#possible(reach, reverse)];
        if (one && other) {
          open.push(pair);
          continue;
        }
        if (!this.#settle(reach, one ? pair : reverse)) return null;
        again = true;
      }
      left = open;
    }
    return left;
  }

  run(): VersionAnswer {
    const certain = this.#certain();
    const pairs = this.#question.open.flatMap(({ key, writers }) =>
      writers.flatMap((first, i) => writers.slice(i + 1).map((second): VersionPair => ({ key, first, second }))),
    );
    const stack: { readonly reach: Reach; readonly pairs: readonly VersionPair[] }[] = certain === null ? [] : [{ reach: certain, pairs }];
    for (let next = stack.pop(); next !== undefined && this.#meter.exhausted === null; next = stack.pop()) {
      const { reach } = next;
      const left = this.#propagate(reach, next.pairs);
      if (left === null) continue;
      const [pair, ...rest] = left;
      if (pair === undefined) return { answer: 'found', proof: null };
      this.#branched = true;
      if (!this.#meter.hold((stack.length + 2) * reach.bytes)) break;
      for (const [first, second] of [
        [pair.second, pair.first],
        [pair.first, pair.second],
      ] as const) {
        const other = reach.copy();
        if (this.#settle(other, { key: pair.key, first, second })) stack.push({ reach: other, pairs: rest });
      }
    }
    if (this.#meter.exhausted !== null) return { answer: 'unknown', proof: null };
    return { answer: 'none', proof: this.#branched ? null : this.#proof };
  }
}

/** Searches for an order of all versions without a forbidden cycle. */
export const searchVersionOrder = (question: VersionQuestion, meter: Meter): VersionAnswer => new VersionSearch(question, meter).run();
