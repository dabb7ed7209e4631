/** What faults need of a run, which implements these interfaces. */
import type { NodeId } from '../../core/index.ts';
import type { ReplicaSets } from '../databases/replicas/replica-sets.ts';

/** The nodes of a run. */
export interface Deployment {
  /** The names of all servers, in the order of their ids. Clients have the ids after them. */
  readonly servers: readonly string[];
  readonly serverCount: number;
  readonly instanceIds: readonly NodeId[];
  readonly replicas: ReplicaSets;
  /** No instance waits for another one's first start. */
  startsTogether: boolean;
}

/** The supervisor of the instances. It has to know of each fault, in order to judge the end of a process. */
export interface Supervision {
  /** Something that processes may need is away, until the returned function is called. */
  beginTrouble(): () => void;
  lostConnection(id: NodeId): void;
  isStarting(id: NodeId): boolean;
  /** Sends SIGTERM, and SIGKILL after the grace period. Calls `next` when the new process is up. False: no process ran. */
  replace(id: NodeId, next: () => void): boolean;
}
