/** What the fail-overs of a managed service and those of Sentinels have in common. */
import type { FaultControls } from '../../../../simulator/index.ts';
import type { Failover } from '../../../definition/index.ts';
import type { Member } from './cluster.ts';
import type { Procedure } from './procedure.ts';

export interface FailoverRequest {
  readonly kind: Failover['kind'];
  /** Of a crash: the machine goes silent, and no connection is reset. */
  readonly isSilent: boolean;
  /** Until a managed service acts. Sentinels take their own time. */
  readonly detectMs: number;
  /** From the promotion until new connections reach the new primary. */
  readonly endpointMs: number;
  /** From the promotion until the old primary comes back. */
  readonly rejoinMs: number;
}

/** Who decides which server of a cluster is the primary. */
export interface Orchestrator {
  failOver(request: FailoverRequest): Procedure;
  /** Whether it has nothing left to do, and could fail over. */
  isAtRest(): Procedure<boolean>;
}

/** Begins the crash or the partition of a fail-over, and returns the function that ends it. `peers` are the other nodes of the cluster. */
export function strike(controls: FaultControls, { name }: Member, peers: readonly string[], request: FailoverRequest): () => void {
  if (request.kind === 'switchover') return () => undefined;
  if (request.kind === 'failover') return controls.begin({ fault: request.isSilent ? 'power-loss' : 'kill', node: name });
  const ends = [
    controls.begin({ fault: 'partition', shape: 'one-way', from: [name], to: peers }),
    controls.begin({ fault: 'partition', shape: 'one-way', from: peers, to: [name] }),
  ];
  return () => {
    for (const end of ends) end();
  };
}
