/** The queues of a run of the load balancers over time: as they are, and as a balancer believes them to be. */
import type { NodeId } from '../../../src/base/core/index.ts';
import type { Recording } from '../../../src/verdicts/report/index.ts';

/** A queue has this length from `atUs` until the next level. */
export interface Level {
  readonly atUs: number;
  readonly jobs: number;
}

/** A server's state begins with the length of its queue. A balancer's state lists the reported queues of all servers. */
function levelsOf({ nodes }: Recording, node: NodeId, position: number): readonly Level[] {
  return (nodes[node - 1]?.states ?? []).flatMap(({ atUs, value }) =>
    value === undefined ? [] : [{ atUs, jobs: Number(value.split(' ')[position]) }],
  );
}

export const realQueue = (recording: Recording, server: NodeId): readonly Level[] => levelsOf(recording, server, 0);

export const believedQueue = (recording: Recording, balancer: NodeId, server: NodeId): readonly Level[] =>
  levelsOf(recording, balancer, server - 1);

export const longest = (levels: readonly Level[]): number => Math.max(0, ...levels.map(({ jobs }) => jobs));

export const levelsUntil = (levels: readonly Level[], atUs: number): readonly Level[] => levels.filter((level) => level.atUs <= atUs);
