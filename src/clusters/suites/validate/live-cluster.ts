/** A cluster in real time, as the suite uses it. Lightcone may have started it (`system-cluster.ts`), or the user (`user-cluster.ts`). */
import type { Fault } from '../../../verdicts/scenario/index.ts';
import type { Completion } from '../../../verdicts/workloads/index.ts';
import type { ObservedBelief } from '../../adapters/index.ts';
import type { TargetRun } from './target.ts';

export interface LiveOperation {
  readonly f: 'read' | 'write';
  readonly key: string;
  readonly value?: number;
  /** The read should show the node's own copy. */
  readonly local?: boolean;
}

export interface LiveCluster {
  /** True if `local` reads differ from ordinary ones. */
  readonly hasLocalReads: boolean;
  /** The longest time for which a partition is extended to let the majority take over. */
  readonly failoverMs: number;
  /** Waits until the cluster serves. Returns the reason if it does not. */
  ready(): Promise<string | null>;
  /** The number of operations of this kind that a node may be sent at once. */
  concurrency(local: boolean): number;
  /** Opens the connections of this many clients and of the read-back, so that logins are not part of a measurement. */
  connect?(key: string, clients: number): Promise<void>;
  /** Resolves within the time-out of an operation, and never rejects. */
  invoke(connection: number, node: string, operation: LiveOperation): Promise<Completion>;
  /** Empty if the node does not answer in time. */
  beliefs(node: string): Promise<readonly ObservedBelief[]>;
  /** Begins faults whose targets are resolved. Returns the reason if they are not in force. `heal` follows in any case. */
  inject(faults: readonly Fault[]): Promise<string | null>;
  /** Ends all faults. Rejects if that fails. */
  heal(): Promise<void>;
  /** Ends a run. Returns a violation that its history cannot show, and anything that makes it worthless as a test. */
  finish(): Promise<Pick<TargetRun, 'violation' | 'undecided'>>;
}

/** The node that claims to lead in the highest epoch, or null if none or several do. */
export function leaderAmong(beliefs: Iterable<readonly [node: string, beliefs: readonly ObservedBelief[]]>): string | null {
  let best: { readonly node: string | null; readonly epoch: number } | null = null;
  for (const [node, own] of beliefs) {
    const claim = own.find(({ kind, value }) => kind === 'role' && value === 'leader');
    if (claim === undefined) continue;
    const epoch = claim.epoch ?? 0;
    if (best === null || epoch > best.epoch) best = { node, epoch };
    else if (epoch === best.epoch) best = { node: null, epoch };
  }
  return best?.node ?? null;
}
