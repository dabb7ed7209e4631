/**
 * What a node may believe about itself or its group. A belief is the claim of one node at one moment, and it may be
 * wrong. Checkers compare the claims.
 */
export const beliefNames = ['leader', 'epoch', 'role', 'members', 'position', 'digest', 'decision'] as const;

/** The meaning of each registered kind. Code needs only the names, so a browser bundle leaves these texts out. */
export const beliefKinds = {
  leader: 'the node it takes for leader in `epoch`, or null',
  epoch: 'the newest epoch (term, view, ballot, round) that it has seen',
  role: 'leader, follower, candidate, pre-candidate, learner, witness, coordinator, participant ...',
  members: 'who belongs to the group, and how',
  position: 'how far it has applied the agreed order',
  digest: 'a hash of its state at its position',
  decision: 'what it takes to be decided (commit, abort, a value)',
} as const satisfies Record<(typeof beliefNames)[number], string>;

/** A registered kind, or a protocol's own with an `x-` prefix. */
export type BeliefKind = keyof typeof beliefKinds | `x-${string}`;

/**
 * The kind that a composition reports for a belief of one of its modules. Beliefs of the root keep their kind, because
 * they are those of the node. `x-raft/leader` is the node that module `raft` believes to lead.
 */
export function moduleBelief(module: string, kind: BeliefKind): BeliefKind {
  return /^x-[^/]+\//.test(kind) ? `x-${module}/${kind.slice(2)}` : `x-${module}/${kind}`;
}

/** Splits the kind of a composition's belief into the path of the module (`''`: the root) and its own kind. */
export function beliefSource(kind: BeliefKind): { readonly module: string; readonly kind: BeliefKind } {
  const at = kind.lastIndexOf('/');
  if (!kind.startsWith('x-') || at < 0) return { module: '', kind };
  return { module: kind.slice(2, at), kind: kind.slice(at + 1) as BeliefKind };
}
