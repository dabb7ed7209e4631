/**
 * How likely it is that no quorum is up. Exact, as for fault trees (Rauzy 1993): the diagram of "these failures leave no
 * quorum" is built once, and each of its places has the chance p(yes) = down * p(yes) + (1 - down) * p(no). Only positive
 * numbers are added, so that many nines are as exact as few.
 */
import { always, Diagram, never, type Place } from './diagram.ts';
import { type FailureDomain, type Surroundings, surroundings, takingDown } from './failure-domains.ts';
import { dual } from './kinds.ts';
import { nodesOf, type Quorums } from './quorums.ts';

export interface Availability {
  /** The chance that no quorum is up. */
  readonly unavailable: number;
  /** The same chance if nodes failed independently. This common estimate is often far too low. */
  readonly unavailableIfIndependent: number;
}

/** Returns the probability that no quorum is up, with these failure domains and also as if all nodes failed independently. */
export function availability(quorums: Quorums, domains: readonly FailureDomain[]): Availability {
  const places = surroundings(domains);
  const apart = nodesOf(quorums).map((name) => ({
    name,
    down: 1 - takingDown(name, places).reduce((up, number) => up * (1 - (places.down[number] ?? 0)), 1),
  }));
  return { unavailable: chanceOfNone(quorums, places), unavailableIfIndependent: chanceOfNone(quorums, surroundings(apart)) };
}

/** Converts an unavailability to nines: 0.001 is three nines. */
export const nines = (unavailable: number): number => -Math.log10(unavailable);

export function chanceOfNone(quorums: Quorums, places: Surroundings): number {
  const diagram = new Diagram();
  const known = new Map<Place, number>([
    [never, 0],
    [always, 1],
  ]);
  const chance = (place: Place): number => {
    const there = known.get(place);
    if (there !== undefined) return there;
    const down = places.down[diagram.variable[place] ?? 0] ?? 0;
    const result = down * chance(diagram.yes[place] ?? never) + (1 - down) * chance(diagram.no[place] ?? never);
    known.set(place, result);
    return result;
  };
  return chance(noQuorum(diagram, quorums, places));
}

/** Where the failed domains leave no quorum: the nodes that are down meet every quorum. */
export function noQuorum(diagram: Diagram, quorums: Quorums, places: Surroundings): Place {
  nodesOf(quorums);
  return diagram.quorum(dual(quorums), (node) =>
    takingDown(node, places)
      .filter((number) => (places.down[number] ?? 0) > 0)
      .reduceRight((inner, number) => diagram.ask(number, always, inner), never),
  );
}
