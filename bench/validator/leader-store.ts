/**
 * A linearizable store with a leader, in memory. A node serves while it reaches a leader that has a majority. A write is
 * copied to all such nodes before it is acknowledged. The protected methods are where the zoo's targets put their bugs.
 */
import type { Random } from '../../src/base/core/index.ts';
import type { ClusterUnderTest } from '../../src/clusters/suites/index.ts';
import { sleep } from '../../test/support/virtual-time.ts';

export type Copy = Map<string, string>;

export interface LogEntry {
  readonly key: string;
  readonly value: string;
  readonly before: string | undefined;
  readonly atMs: number;
}

export class LeaderStore {
  readonly nodes: readonly string[];
  protected readonly random: Random;
  protected readonly log: LogEntry[] = [];
  protected groups: readonly (readonly string[])[];
  protected leader: string;
  /** The leader that the newest partition cut off. */
  protected deposed: string | null = null;
  /** The nodes that have missed writes, or may have. */
  protected readonly behind = new Set<string>();
  protected cutMs = Number.NEGATIVE_INFINITY;
  protected electedMs = Number.NEGATIVE_INFINITY;
  protected healedMs = Number.NEGATIVE_INFINITY;
  readonly #copies: Map<string, Copy>;
  #timers: ReturnType<typeof setTimeout>[] = [];

  constructor(random: Random, size = 3) {
    this.nodes = [...'abcde'].slice(0, size);
    this.random = random;
    this.groups = [this.nodes];
    this.leader = random.pick(this.candidates(this.nodes));
    this.#copies = new Map(this.nodes.map((node) => [node, new Map()]));
  }

  /** The store as a user would describe it. */
  cluster(): ClusterUnderTest {
    return {
      nodes: this.nodes,
      write: (node, key, value) => this.request(node, () => this.write(node, key, value)),
      read: (node, key) => this.request(node, () => this.read(node, key)),
      leader: (node) => (this.sideOf(node).includes(this.leader) ? this.leader : null),
      partition: (groups) => sleep(this.random.between(1, 40)).then(() => this.partition(groups)),
      heal: () => sleep(this.random.between(1, 40)).then(() => this.heal()),
    };
  }

  protected async request(_node: string, work: () => unknown): Promise<unknown> {
    await sleep(this.random.between(1, 4));
    return work();
  }

  protected copy(node: string): Copy {
    return this.#copies.get(node) as Copy;
  }

  protected sideOf(node: string): readonly string[] {
    return this.groups.find((group) => group.includes(node)) ?? [];
  }

  protected inMajority(node: string): boolean {
    return this.sideOf(node).length * 2 > this.nodes.length;
  }

  protected serves(node: string): boolean {
    return this.inMajority(node) && this.sideOf(node).includes(this.leader) && !this.behind.has(node);
  }

  protected since(ms: number): number {
    return performance.now() - ms;
  }

  protected write(node: string, key: string, value: string): unknown {
    if (this.serves(node)) return this.commit(key, value);
    if (!this.acceptsAlone(node)) throw new Error('no quorum');
    return void this.copy(node).set(key, value);
  }

  protected commit(key: string, value: string): void {
    this.log.push({ key, value, before: this.copy(this.leader).get(key), atMs: performance.now() });
    for (const node of this.nodes) if (this.serves(node)) this.replicate(node, key, value);
  }

  protected replicate(node: string, key: string, value: string): void {
    this.copy(node).set(key, value);
  }

  protected read(node: string, key: string): unknown {
    if (!this.serves(node) && !this.answersAlone(node)) throw new Error('no quorum');
    return this.copy(node).get(key);
  }

  /** True if a node without a leader acknowledges writes. */
  protected acceptsAlone(_node: string): boolean {
    return false;
  }

  /** True if a node without a leader answers reads from its copy. */
  protected answersAlone(_node: string): boolean {
    return false;
  }

  protected candidates(nodes: readonly string[]): readonly string[] {
    return nodes;
  }

  protected electionMs(): number {
    return this.random.between(300, 900);
  }

  protected rejoinMs(): number {
    return this.random.between(100, 300);
  }

  protected partition(groups: readonly (readonly string[])[]): void {
    for (const timer of this.#timers.splice(0)) clearTimeout(timer);
    this.groups = groups;
    this.cutMs = performance.now();
    this.deposed = this.inMajority(this.leader) ? null : this.leader;
    for (const node of this.nodes) if (!this.inMajority(node)) this.behind.add(node);
    const current = this.candidates(this.nodes.filter((node) => this.inMajority(node) && !this.behind.has(node)));
    if (this.deposed !== null && current.length > 0)
      this.#timers.push(setTimeout(() => this.elect(this.random.pick(current)), this.electionMs()));
    this.#rejoin();
  }

  protected elect(node: string): void {
    this.leader = node;
    this.electedMs = performance.now();
    this.#rejoin();
  }

  protected heal(): void {
    for (const timer of this.#timers.splice(0)) clearTimeout(timer);
    this.groups = [this.nodes];
    this.healedMs = performance.now();
    this.behind.delete(this.leader);
    this.#rejoin();
  }

  #rejoin(): void {
    for (const node of this.behind) {
      if (!this.inMajority(node) || !this.sideOf(node).includes(this.leader)) continue;
      const timer = setTimeout(() => this.behind.delete(node) && this.catchUp(this.copy(node), node), this.rejoinMs());
      this.#timers.push(timer);
    }
  }

  protected catchUp(copy: Copy, _node: string): void {
    const current = [...this.copy(this.leader)];
    copy.clear();
    for (const [key, value] of current) copy.set(key, value);
  }

  /** Undoes these writes, newest first, on the side of the leader. */
  protected undo(entries: readonly LogEntry[]): void {
    for (const { key, before } of entries.toReversed())
      for (const node of this.sideOf(this.leader)) before === undefined ? this.copy(node).delete(key) : this.copy(node).set(key, before);
  }
}

/** Followers refuse reads and writes. */
export class LeaderOnlyStore extends LeaderStore {
  protected override request(node: string, work: () => unknown): Promise<unknown> {
    return super.request(node, () => (node === this.leader ? work() : Promise.reject(new Error('not primary'))));
  }
}
