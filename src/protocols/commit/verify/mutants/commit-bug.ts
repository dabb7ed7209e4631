/** A mutant of an atomic commitment protocol: a class of nodes with one wrong decision. */
import type { KnownBug } from '../../../../simulator/index.ts';

export interface CommitBug<NodeClass> extends KnownBug {
  readonly node: NodeClass;
}

export function commitBug<NodeClass>(id: string, about: string, expected: string, node: NodeClass): CommitBug<NodeClass> {
  return { id, about, expected, node };
}

export function harmlessCommitBug<NodeClass>(id: string, about: string, harmless: string, node: NodeClass): CommitBug<NodeClass> {
  return { id, about, expected: 'nothing', harmless, node };
}
