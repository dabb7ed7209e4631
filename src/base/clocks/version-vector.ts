/** Version vectors (Parker et al. 1983): how many events of each replica are known. A replica that is absent has none. */
export type VersionVector = ReadonlyMap<string, number>;

export type Order = 'equal' | 'before' | 'after' | 'concurrent';

const covers = (a: VersionVector, b: VersionVector): boolean => {
  for (const [replica, count] of b) if ((a.get(replica) ?? 0) < count) return false;
  return true;
};

/** Whether `a` happened before `b`. `concurrent`: neither knew of the other. */
export function compareVectors(a: VersionVector, b: VersionVector): Order {
  const [left, right] = [covers(a, b), covers(b, a)];
  if (left && right) return 'equal';
  if (left) return 'after';
  return right ? 'before' : 'concurrent';
}

/** The entrywise maximum of both vectors. */
export function mergeVectors(a: VersionVector, b: VersionVector): VersionVector {
  const merged = new Map(a);
  for (const [replica, count] of b) if (count > (merged.get(replica) ?? 0)) merged.set(replica, count);
  return merged;
}

/** One more event of this replica. */
export const nextVector = (vector: VersionVector, replica: string): VersionVector =>
  new Map(vector).set(replica, (vector.get(replica) ?? 0) + 1);

/**
 * Returns the events that all replicas know. No earlier event can still arrive. `all` must hold the vector of every replica, or
 * the result is wrong.
 */
export function stableVector(all: readonly VersionVector[]): VersionVector {
  const [first, ...others] = all;
  const stable = new Map<string, number>();
  for (const [replica, count] of first ?? []) {
    const least = others.reduce((low, vector) => Math.min(low, vector.get(replica) ?? 0), count);
    if (least > 0) stable.set(replica, least);
  }
  return stable;
}

/** Leaves out replicas that are gone, once `stable` has all of their events. */
export const compactVector = (vector: VersionVector, gone: ReadonlySet<string>, stable: VersionVector): VersionVector =>
  new Map([...vector].filter(([replica, count]) => !gone.has(replica) || (stable.get(replica) ?? 0) < count));
