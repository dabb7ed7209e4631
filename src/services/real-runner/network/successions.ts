/**
 * Says whose a statement is while several requests move on one instance. It goes by which statement has followed which in the same
 * operation while a request moved alone, then by the connection, and then by who has waited longest.
 */
import type { Link, Owner } from './tap.ts';

export class Successions {
  readonly #seen = new Set<string>();
  readonly #latest = new WeakMap<Owner, { readonly statement: string; readonly link: Link; readonly turn: number }>();
  #turn = 0;

  #keyOf(owner: Owner, statement: string): string {
    return [owner.operation, this.#latest.get(owner)?.statement, statement].join('\n');
  }

  note(owner: Owner, link: Link, statement: string, isAlone: boolean): void {
    if (isAlone) this.#seen.add(this.#keyOf(owner, statement));
    this.#latest.set(owner, { statement, link, turn: ++this.#turn });
  }

  choose(owners: readonly Owner[], link: Link, statement: string): Owner | undefined {
    const rankOf = (owner: Owner): number => {
      const latest = this.#latest.get(owner)?.link;
      return 2 * Number(this.#seen.has(this.#keyOf(owner, statement))) + (latest === link ? 1 : latest?.isAwaiting ? -2 : 0);
    };
    const turnOf = (owner: Owner): number => this.#latest.get(owner)?.turn ?? 0;
    return owners.toSorted((a, b) => rankOf(b) - rankOf(a) || turnOf(a) - turnOf(b))[0];
  }
}
