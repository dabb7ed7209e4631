/**
 * An eventually consistent store in memory. Every node accepts writes and sends them to the others, and the later time
 * stamp wins. Updates that cannot be delivered wait for the heal. The zoo's targets override the protected methods.
 */
import type { Random } from '../../src/base/core/index.ts';
import type { ClusterUnderTest } from '../../src/clusters/suites/index.ts';
import { sleep } from '../../test/support/virtual-time.ts';

export interface Update {
  readonly key: string;
  readonly value: string;
  readonly stamp: number;
  readonly from: string;
}

export interface Hint {
  readonly to: string;
  readonly update: Update;
}

export class MergingStore {
  readonly nodes: readonly string[] = ['a', 'b', 'c'];
  protected readonly random: Random;
  protected groups: readonly (readonly string[])[] = [this.nodes];
  protected readonly hints: Hint[] = [];
  readonly #copies = new Map(this.nodes.map((node) => [node, new Map<string, Update>()]));
  #writes = 0;

  constructor(random: Random) {
    this.random = random;
  }

  /** The store as a user would describe it. */
  cluster(): ClusterUnderTest {
    const later = (work: () => unknown, mostMs = 4) => sleep(this.random.between(1, mostMs)).then(work);
    return {
      nodes: this.nodes,
      consistency: 'eventual',
      write: (node, key, value) => later(() => this.write(node, key, value)),
      read: (node, key) => later(() => this.stored(node, key)?.value),
      partition: (groups) => later(() => this.partition(groups), 40),
      heal: () => later(() => this.heal(), 40),
    };
  }

  protected stored(node: string, key: string): Update | undefined {
    return this.#copies.get(node)?.get(key);
  }

  protected store(node: string, update: Update): void {
    this.#copies.get(node)?.set(update.key, update);
  }

  protected stamp(_node: string, _key: string): number {
    return performance.now() + ++this.#writes / 1e6;
  }

  protected write(from: string, key: string, value: string): void {
    const update = { key, value, from, stamp: this.stamp(from, key) };
    this.merge(from, update);
    for (const to of this.nodes) if (to !== from) this.send(to, update);
  }

  protected lagMs(_to: string, _update: Update): number {
    return this.random.between(5, 40);
  }

  protected reaches(from: string, to: string): boolean {
    return this.groups.some((group) => group.includes(from) && group.includes(to));
  }

  protected send(to: string, update: Update): void {
    const arrive = () => (this.reaches(update.from, to) ? this.merge(to, update) : this.hints.push({ to, update }));
    setTimeout(arrive, this.lagMs(to, update));
  }

  protected merge(node: string, update: Update): void {
    const old = this.stored(node, update.key);
    if (old === undefined || (update.stamp - old.stamp || update.from.localeCompare(old.from)) > 0) this.store(node, update);
  }

  protected partition(groups: readonly (readonly string[])[]): void {
    this.groups = groups;
  }

  protected repairMs(): number {
    return this.random.between(100, 400);
  }

  protected heal(): void {
    this.groups = [this.nodes];
    const hints = this.hints.splice(0);
    setTimeout(() => this.repair(hints), this.repairMs());
  }

  protected repair(hints: readonly Hint[]): void {
    for (const { to, update } of hints) this.send(to, update);
  }
}
