/** Compares members by the hashes of their keys and history. */
import type { Fork } from '../../watch/index.ts';
import type { Member } from './member.ts';

/** Null: they cannot be compared at this revision. */
export async function areEqualAt(a: Member, b: Member, revision: number): Promise<boolean | null> {
  const [own, other] = await Promise.all([a.hash(revision), b.hash(revision)]);
  return own === null || other === null || own.compactRevision !== other.compactRevision ? null : own.hash === other.hash;
}

/** The last revision that two members share, by bisection. Null: a compaction hides it. */
export async function forkOf(a: Member, b: Member): Promise<Fork | null> {
  const newest = Math.min((await a.header()).revision, (await b.header()).revision);
  let shared = Math.max(0, (await a.hash(newest))?.compactRevision ?? newest) + 1;
  if (shared > newest || (await areEqualAt(a, b, shared)) !== true) return null;
  for (let high = newest; shared < high; ) {
    const middle = Math.ceil((shared + high) / 2);
    const isEqual = await areEqualAt(a, b, middle);
    if (isEqual === null) return null;
    [shared, high] = isEqual ? [middle, high] : [shared, middle - 1];
  }
  return { history: 'revisions', position: shared };
}
