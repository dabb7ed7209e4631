/** Facts and what follows from them, for spreading a conflict to the writes that depend on it. It needs 20 bytes for an implication. */
import { partitionPoint } from '../core/index.ts';

/** Distinct facts have distinct numbers. */
export type Fact = number;

/** 52 bits of a hash in hexadecimal, and never 0. A collision only adds a conflict. */
export const factOf = (hash: string): Fact => Number.parseInt(hash.slice(0, 13), 16) + 1;

export class Implications {
  readonly #holding = new Set<Fact>();
  readonly #causes: Fact[] = [];
  readonly #effects: Fact[] = [];

  assert(fact: Fact): void {
    this.#holding.add(fact);
  }

  implies(cause: Fact, effect: Fact): void {
    this.#causes.push(cause);
    this.#effects.push(effect);
  }

  /** Returns whether a fact holds, after all implications. */
  settle(): (fact: Fact) => boolean {
    const [causes, effects] = [this.#causes, this.#effects];
    const order = Uint32Array.from(causes.keys()).sort((a, b) => (causes[a] as Fact) - (causes[b] as Fact));
    const causeAt = (i: number): Fact => causes[order[i] as number] as Fact;
    // A set's iterator also visits what is added meanwhile.
    for (const fact of this.#holding) {
      let low = partitionPoint(order.length, (i) => causeAt(i) < fact);
      for (; low < order.length && causeAt(low) === fact; low++) this.#holding.add(effects[order[low] as number] as Fact);
    }
    return (fact) => this.#holding.has(fact);
  }
}
