/**
 * A lower bound on the size of a register's counterexample, without a search. Updates form a graph of values: a write is an edge
 * from a source, and a compare-and-set is an edge from its expected value. A path of weakened updates can make a value at any moment.
 * If k edge-disjoint paths lead to every value that is needed, then no k operations contradict each other: each of them takes one edge
 * from a cut or needs one path across it, so a path is left for every need (Menger 1927).
 */
import { NEVER } from '../trace/index.ts';
import { CAS, DIFFERS, READ, WRITE } from './model.ts';
import type { Part } from './part.ts';

const SOURCE = -1;
/** With more values than this, the paths are not counted. Such values rarely repeat. */
const VALUES_MAX = 64;

/** For each value, the number of updates that make it from each other value, or from SOURCE. */
type Makers = Map<number, Map<number, number>>;

/** A number up to `enough`, such that fewer operations of `part` never contradict each other when all others are weakened. */
export function leastMembers(part: Part, enough: number): number {
  const makers = makersOf(part);
  if (makers.size > VALUES_MAX) return 1;
  const paths = new Map([...makers.keys()].map((value) => [value, countPaths(makers, value, enough - 1)]));
  const { count, kind, a, call, ret } = part;
  const changedAt = firstChange(part);
  let fewest = enough - 1;
  for (let i = 0; i < count; i++) {
    if (kind[i] === WRITE || ret[i] === NEVER) continue;
    // Such reads can come before everything else, and need no update.
    if (readsInitial(part, i) && (call[i] as number) < changedAt) continue;
    const value = a[i] as number;
    fewest = Math.min(fewest, kind[i] === DIFFERS ? mostToAnother(paths, value) : (paths.get(value) ?? 0));
  }
  return fewest + 1;
}

const readsInitial = ({ kind, a, machine }: Part, index: number): boolean => kind[index] === READ && a[index] === machine.initial;

/** The first completion of an operation that is not a read of the initial value. */
function firstChange(part: Part): number {
  let first = NEVER;
  for (let i = 0; i < part.count; i++) if (!readsInitial(part, i)) first = Math.min(first, part.ret[i] as number);
  return first;
}

function mostToAnother(paths: ReadonlyMap<number, number>, value: number): number {
  let most = 0;
  for (const [other, count] of paths) if (other !== value) most = Math.max(most, count);
  return most;
}

function makersOf({ count, kind, a, b }: Part): Makers {
  const makers: Makers = new Map();
  for (let i = 0; i < count && makers.size <= VALUES_MAX; i++) {
    if (kind[i] === WRITE) addEdges(makers, SOURCE, a[i] as number, 1);
    else if (kind[i] === CAS) addEdges(makers, a[i] as number, b[i] as number, 1);
  }
  return makers;
}

function addEdges(makers: Makers, from: number, to: number, count: number): void {
  const edges = makers.get(to) ?? new Map<number, number>();
  makers.set(to, edges.set(from, (edges.get(from) ?? 0) + count));
}

/** Counts edge-disjoint paths from SOURCE to `value`, up to `enough`, by augmenting paths (Ford & Fulkerson 1956). */
function countPaths(makers: Makers, value: number, enough: number): number {
  if ((makers.get(value)?.get(SOURCE) ?? 0) >= enough) return enough;
  const residual: Makers = new Map([...makers].map(([to, edges]) => [to, new Map(edges)]));
  let paths = 0;
  while (paths < enough && takePath(residual, value, new Set())) paths++;
  return paths;
}

/** Finds a path from SOURCE to `to` that avoids `visited`, and reverses its edges. */
function takePath(residual: Makers, to: number, visited: Set<number>): boolean {
  if (to === SOURCE) return true;
  visited.add(to);
  for (const [from, count] of residual.get(to) ?? []) {
    if (count === 0 || visited.has(from) || !takePath(residual, from, visited)) continue;
    addEdges(residual, from, to, -1);
    addEdges(residual, to, from, 1);
    return true;
  }
  return false;
}
