/**
 * Decision diagrams (Bryant 1986): a function of yes-or-no variables as a graph, in which equal parts stand once. A
 * majority of n nodes has 2^n sets to judge, but only about n^2 / 4 places in its diagram. Quorums in an order that tears
 * their groups apart can need very many places; beyond `LARGEST` they are refused.
 */
import { getOrCreate } from '../../../base/core/index.ts';
import { type Quorums, quorumError, totalWeight } from './quorums.ts';

/** A place in a diagram. */
export type Place = number;
export const never: Place = 0;
export const always: Place = 1;

const LARGEST = 250_000;

export class Diagram {
  /** By place: the variable that is asked there, and the places for yes and no. Variables ascend along every way. */
  readonly variable: number[] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY];
  readonly yes: Place[] = [never, always];
  readonly no: Place[] = [never, always];
  readonly #places = new Map<number, Map<number, Place>>();
  readonly #choices = new Map<Place, Map<number, Place>>();

  /** Asks nothing where both answers lead to the same place. */
  ask(variable: number, yes: Place, no: Place): Place {
    return yes === no ? yes : this.place(variable, yes, no);
  }

  /** The one place with these answers. */
  place(variable: number, yes: Place, no: Place): Place {
    const known = inner(this.#places, variable);
    const key = pair(yes, no);
    const there = known.get(key);
    if (there !== undefined) return there;
    const place = this.variable.length;
    if (place > LARGEST) throw quorumError('these quorums have too many different cases to work out: use fewer nodes, or plain majorities');
    this.variable.push(variable);
    this.yes.push(yes);
    this.no.push(no);
    known.set(key, place);
    return place;
  }

  /** `yes` where `condition` holds, else `no`. */
  choose(condition: Place, yes: Place, no: Place): Place {
    if (condition === always || yes === no) return yes;
    if (condition === never) return no;
    if (yes === always && no === never) return condition;
    const known = inner(this.#choices, condition);
    const key = pair(yes, no);
    const there = known.get(key);
    if (there !== undefined) return there;
    const top = Math.min(this.#top(condition), this.#top(yes), this.#top(no));
    const after = (place: Place, answers: readonly Place[]): Place => (this.#top(place) === top ? (answers[place] ?? never) : place);
    const branch = (answers: readonly Place[]): Place => this.choose(after(condition, answers), after(yes, answers), after(no, answers));
    const place = this.ask(top, branch(this.yes), branch(this.no));
    known.set(key, place);
    return place;
  }

  /** Where a quorum holds; `holds` says where one node does. */
  quorum(quorums: Quorums, holds: (node: string) => Place): Place {
    if (typeof quorums === 'string') return holds(quorums);
    const parts = quorums.among
      .map((part, i) => ({ place: this.quorum(part, holds), weight: quorums.weights?.[i] ?? 1 }))
      .sort((a, b) => this.#top(a.place) - this.#top(b.place));
    const known = parts.map(() => new Map<number, Place>());
    /** Whether the parts from `i` on, which weigh `left`, bring what is still needed. */
    const from = (i: number, needed: number, left: number): Place => {
      const part = parts[i];
      if (needed <= 0) return always;
      if (part === undefined || needed > left) return never;
      const there = known[i]?.get(needed);
      if (there !== undefined) return there;
      const rest = left - part.weight;
      const place = this.choose(part.place, from(i + 1, needed - part.weight, rest), from(i + 1, needed, rest));
      known[i]?.set(needed, place);
      return place;
    };
    return from(0, quorums.of, totalWeight(quorums));
  }

  #top(place: Place): number {
    return this.variable[place] ?? Number.POSITIVE_INFINITY;
  }
}

/** One number for two places: both are below 2^26. */
export const pair = (a: Place, b: Place): number => a * 2 ** 26 + b;

function inner(outer: Map<number, Map<number, Place>>, key: number): Map<number, Place> {
  return getOrCreate(outer, key, () => new Map());
}
