/**
 * When every node had all acknowledged updates. `ReadBack` measures this with reads. This file derives it from the
 * `position` beliefs of a simulation, which count the same thing as the revisions in its replies.
 */
import { OK, type TraceView } from '../../../verdicts/trace/index.ts';
import { isRead } from './partition-evidence.ts';

export interface Convergence {
  /** The number of acknowledged updates. */
  readonly acknowledged: number;
  /** The time of the last acknowledgement, in milliseconds since the trace's start. */
  readonly lastAckMs: number;
  /** The time at which the last node had applied all updates; null if a node never did. */
  readonly convergedMs: number | null;
  /** The last time at which a node certainly lacked an update. Convergence happened between this time and `convergedMs`. */
  readonly staleMs: number;
  /** What was missing if the nodes did not converge. */
  readonly missing?: string;
  /** `lost`: no node has an acknowledged write. `behind`: some node lacks one. `diverged`: nodes keep different values of a key. */
  readonly cause?: 'lost' | 'behind' | 'diverged';
  /** The nodes that did not answer the read-back. Unless they may refuse reads, it is then undecided. */
  readonly unread?: readonly string[];
  /** Why convergence cannot be measured on this target at all. */
  readonly unsupported?: string;
  /** The node that was last, or that never applied all updates. */
  readonly lastNode: string | null;
  /** The reason why the trace does not show this; null if it does. */
  readonly undecided: string | null;
}

/** Checks that the trace has the necessary data. A missing figure must not count as a good one. */
function undecided(trace: TraceView, acknowledged: number, unplaced: number): string | null {
  if (!trace.timed) return 'the trace has no times';
  if (unplaced > 0) return `${unplaced} of ${acknowledged} acknowledged updates carry no revision`;
  if (!trace.beliefs.some((belief) => belief.kind === 'position')) return 'the trace has no position beliefs';
  return null;
}

export function convergence(trace: TraceView, nodes: readonly string[]): Convergence {
  const { history } = trace;
  let acknowledged = 0;
  let unplaced = 0;
  let lastAckMs = 0;
  let goal = 0;
  for (let row = 0; row < history.count; row++) {
    if (history.status[row] !== OK || isRead(history, row)) continue;
    acknowledged++;
    lastAckMs = Math.max(lastAckMs, (history.completeNs[row] as number) / 1e6);
    const revision = history.revision[row] as number;
    if (!(revision > 0)) unplaced++;
    else if (revision > goal) goal = revision;
  }
  // A restart forgets: what counts is the last time that a node came up to the goal.
  const reachedMs = new Map<string, number>();
  for (const belief of trace.beliefs) {
    if (belief.kind !== 'position' || typeof belief.value !== 'number') continue;
    if (belief.value < goal) reachedMs.delete(belief.node);
    else if (!reachedMs.has(belief.node)) reachedMs.set(belief.node, (belief.timeNs ?? Number.NaN) / 1e6);
  }
  const known = { acknowledged, lastAckMs, undecided: undecided(trace, acknowledged, unplaced) };
  let convergedMs = 0;
  let lastNode: string | null = null;
  for (const node of nodes) {
    const at = reachedMs.get(node);
    if (at === undefined) return { ...known, convergedMs: null, staleMs: Number.POSITIVE_INFINITY, lastNode: node };
    if (at >= convergedMs) {
      convergedMs = at;
      lastNode = node;
    }
  }
  return { ...known, convergedMs, staleMs: convergedMs, lastNode };
}
