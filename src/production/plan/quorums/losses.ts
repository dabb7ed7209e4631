/**
 * The smallest sets of failures that leave no quorum: the minimal cut sets of a fault tree, by the algorithm of Rauzy
 * (1993). The sets form a diagram, too: a set takes the answer yes for what it contains, and no for all else. So the
 * likeliest are found without listing all.
 */
import { getOrCreate } from '../../../base/core/index.ts';
import { noQuorum } from './availability.ts';
import { always, Diagram, never, type Place, pair } from './diagram.ts';
import { type FailureDomain, surroundings } from './failure-domains.ts';
import type { Quorums } from './quorums.ts';

/** A minimal set of failures that leaves no quorum. */
export interface Loss {
  readonly domains: readonly string[];
  /** The chance that all of them are down at once, regardless of other failures. */
  readonly chance: number;
}

/** Returns the most likely minimal sets of nodes, zones and regions whose loss leaves no quorum. Domains that never fail are left out. */
export function losses(quorums: Quorums, domains: readonly FailureDomain[], most = 10): Loss[] {
  const places = surroundings(domains);
  const diagram = new Diagram();
  const known = new Map<Place, readonly Loss[]>([
    [never, []],
    [always, [{ domains: [], chance: 1 }]],
  ]);
  const likeliest = (sets: Place): readonly Loss[] => {
    const there = known.get(sets);
    if (there !== undefined) return there;
    const number = diagram.variable[sets] ?? 0;
    const name = places.names[number] ?? '';
    const down = places.down[number] ?? 0;
    const having = likeliest(diagram.yes[sets] ?? never).map((loss) => ({ domains: [name, ...loss.domains], chance: down * loss.chance }));
    const found = [...having, ...likeliest(diagram.no[sets] ?? never)]
      .sort((a, b) => b.chance - a.chance || a.domains.length - b.domains.length)
      .slice(0, most);
    known.set(sets, found);
    return found;
  };
  return [...likeliest(smallestSets(diagram, noQuorum(diagram, quorums, places)))];
}

/** The sets of answers yes that lead to `always`, and of which none can be left out. */
function smallestSets(diagram: Diagram, condition: Place): Place {
  const variable = (place: Place): number => diagram.variable[place] ?? 0;
  const yes = (place: Place): Place => diagram.yes[place] ?? never;
  const no = (place: Place): Place => diagram.no[place] ?? never;
  const containing = (number: number, having: Place, others: Place): Place =>
    having === never ? others : diagram.place(number, having, others);

  /** The sets that do not fulfil `enough` already. */
  const without = remembered((sets: Place, enough: Place): Place => {
    if (enough === always || sets === never) return never;
    if (enough === never || sets === always) return sets;
    if (variable(sets) > variable(enough)) return without(sets, no(enough));
    const same = variable(sets) === variable(enough);
    return containing(variable(sets), without(yes(sets), same ? yes(enough) : enough), without(no(sets), same ? no(enough) : enough));
  });
  const smallest = remembered((place: Place): Place => {
    if (place === always || place === never) return place;
    return containing(variable(place), without(smallest(yes(place), never), no(place)), smallest(no(place), never));
  });
  return smallest(condition, never);
}

function remembered(work: (a: Place, b: Place) => Place): (a: Place, b: Place) => Place {
  const known = new Map<number, Place>();
  return (a, b) => getOrCreate(known, pair(a, b), () => work(a, b));
}
