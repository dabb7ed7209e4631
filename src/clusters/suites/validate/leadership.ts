/**
 * Reads from the beliefs of a trace which nodes claimed to lead, when, and in which epoch. A claim is a node's belief
 * about itself (`role` = leader). Two claims in one epoch are a failed election. Two claims in different epochs only
 * mean that a node has not heard the news yet.
 */
import { getOrCreate } from '../../../base/core/index.ts';
import type { TraceView } from '../../../verdicts/trace/index.ts';

export interface Claim {
  readonly node: string;
  /** Null if the system reports no epochs. */
  readonly epoch: number | null;
  readonly fromMs: number;
  /** Infinity if the claim still stands at the end. */
  readonly untilMs: number;
}

/** All leadership claims of the trace, in the order of their start. */
export function leadershipClaims(trace: TraceView): Claim[] {
  const open = new Map<string, { epoch: number | null; fromMs: number }>();
  const claims: Claim[] = [];
  const close = (node: string, untilMs: number): void => {
    const claim = open.get(node);
    if (claim === undefined) return;
    claims.push({ node, ...claim, untilMs });
    open.delete(node);
  };
  for (const belief of trace.beliefs) {
    if (belief.kind !== 'role') continue;
    const atMs = (belief.timeNs ?? 0) / 1e6;
    const epoch = belief.epoch ?? null;
    if (belief.value !== 'leader') close(belief.node, atMs);
    else if (open.get(belief.node)?.epoch !== epoch) {
      close(belief.node, atMs);
      open.set(belief.node, { epoch, fromMs: atMs });
    }
  }
  for (const node of [...open.keys()]) close(node, Number.POSITIVE_INFINITY);
  return claims.sort((a, b) => a.fromMs - b.fromMs);
}

/** The claims that stood at some time within [fromMs, untilMs]. */
export function claimsWithin(claims: readonly Claim[], fromMs: number, untilMs: number): Claim[] {
  return claims.filter((claim) => claim.fromMs <= untilMs && claim.untilMs >= fromMs);
}

/** The nodes that claimed to lead, for each epoch. Claims without an epoch cannot be compared and are left out. */
export function leadersByEpoch(claims: readonly Claim[]): Map<number, Set<string>> {
  const epochs = new Map<number, Set<string>>();
  for (const { node, epoch } of claims) {
    if (epoch === null) continue;
    getOrCreate(epochs, epoch, () => new Set()).add(node);
  }
  return epochs;
}

/** The maximum number of leaders in one epoch. 0: no node led; 1: correct; more: split brain. */
export function leadersPerEpoch(claims: readonly Claim[]): number {
  return Math.max(Math.min(1, claims.length), ...[...leadersByEpoch(claims).values()].map((nodes) => nodes.size));
}
