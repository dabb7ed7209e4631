/**
 * Explains why no order of the versions is possible, from the proof of version-search.ts. For each relevant pair of
 * versions it gives the cycle that the reverse order would close, and finally the cycle that remains with all these
 * pairs.
 */
import type { Meter } from '../budget.ts';
import { type Cycle, findCycles } from './cycles.ts';
import { type DependencyGraph, RW, WW } from './graph.ts';
import type { VersionPair, VersionQuestion } from './version-search.ts';

export interface Refutation {
  readonly because: readonly { readonly pair: VersionPair; readonly cycle: Cycle }[];
  readonly cycle: Cycle;
}

const nameOf = (from: number, to: number, kind: number, key: number): string => `${from},${to},${kind},${key}`;

/** null if the budget ran out. */
export function refutationOf(
  { graph, readersOf }: VersionQuestion,
  proof: readonly VersionPair[],
  forbidden: ReadonlySet<string>,
  meter: Meter,
): Refutation | null {
  const worst = (of: DependencyGraph): Cycle | undefined =>
    findCycles(of, meter)
      .filter(({ kind }) => forbidden.has(kind))
      .sort((x, y) => x.steps.length - y.steps.length)[0];
  /** The pair to which an edge belongs. Certain edges need no explanation. */
  const origin = new Map<string, number>();
  for (let e = 0; e < graph.edges; e++)
    origin.set(nameOf(graph.from[e] as number, graph.to[e] as number, graph.kind[e] as number, graph.key[e] as number), -1);
  const add = (to: DependencyGraph, { key, first, second }: VersionPair, place: number | null): void => {
    const edge = (from: number, kind: number): void => {
      to.add(from, second, kind, key);
      const name = nameOf(from, second, kind, key);
      if (place !== null && !origin.has(name)) origin.set(name, place);
    };
    edge(first, WW);
    for (const reader of readersOf(key, first)) edge(reader, RW);
  };
  const all = graph.copy();
  for (const [place, pair] of proof.entries()) add(all, pair, place);
  const cycle = worst(all);
  if (cycle === undefined) return null;
  const needed = new Set<number>();
  const need = ({ steps }: Cycle, before: number): void => {
    for (const { from, to, kind, key } of steps) {
      const place = origin.get(nameOf(from, to, kind, key)) ?? -1;
      if (place >= 0 && place < before) needed.add(place);
    }
  };
  need(cycle, proof.length);
  const because: { pair: VersionPair; cycle: Cycle }[] = [];
  for (let place = proof.length - 1; place >= 0; place--) {
    if (!needed.has(place)) continue;
    const pair = proof[place] as VersionPair;
    const other = graph.copy();
    for (const known of proof.slice(0, place)) add(other, known, null);
    add(other, { key: pair.key, first: pair.second, second: pair.first }, null);
    const reason = worst(other);
    if (reason === undefined) return null;
    need(reason, place);
    because.unshift({ pair, cycle: reason });
  }
  return { because, cycle };
}
