/** What the effects of faults act on. A run implements `Deployment` and `Supervision`. */

import type { NodeId } from '../../../base/core/index.ts';
import type { FaultControls } from '../../../simulator/index.ts';
import type { ReplicaSets } from '../databases/replicas/replica-sets.ts';
import type { Life } from '../runtime/process/life.ts';
import type { WallClocks } from '../runtime/time/wall-clock.ts';
import type { Incident, Moment } from './incident.ts';
import type { EdgeOfRun } from './kinds/calendar-edges.ts';
import type { Middlebox, Route } from './middlebox.ts';

/** The nodes of a run. */
export interface Deployment {
  /** The names of all servers, in the order of their ids. Clients have the ids after them. */
  readonly servers: readonly string[];
  readonly serverCount: number;
  readonly instanceIds: readonly NodeId[];
  readonly replicas: ReplicaSets;
  readonly clocks: WallClocks;
  /** The edge of the calendar that the run meets. */
  edge: EdgeOfRun | null;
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

/** The latest process of a node. */
export interface Running {
  readonly life: Life;
  /** Only services have one. */
  readonly middlebox: Middlebox | undefined;
}

/** Where an incident happens. */
export interface Target {
  readonly id: NodeId;
  /** Of an aimed incident: the connection of the request. It is held, and the effect releases it. */
  readonly route?: Route;
  readonly moment?: Moment;
}

export interface EffectsParts {
  readonly run: Deployment;
  readonly controls: FaultControls;
  readonly supervisor: Supervision;
  readonly running: ReadonlyMap<NodeId, Running>;
  readonly seed: number;
}

/** Returns true if it takes the new connection of that instance over. It runs within a step. */
export type Interceptor = (id: NodeId, route: Route) => boolean;

export interface EffectContext extends EffectsParts {
  readonly isHealed: boolean;
  /** The servers that a fault has stopped, until they take logins again. */
  readonly stoppedDatabases: Set<NodeId>;
  readonly interceptors: Set<Interceptor>;
  /** Calls `end` after that time, or when the incident is ended, or at the heal. */
  last(incident: Incident, forMs: number | undefined, end: () => void): void;
  /** Runs `work` in the next step of the node's current process. */
  within(id: NodeId, work: (life: Life) => void): void;
  nameOf(id: NodeId): string;
  isRealDatabase(id: NodeId): boolean;
}

/** What an effect has done to a node that need not be its target. */
export interface Hit {
  readonly node: string;
  readonly text: string;
}

export const hitOn = (node: string, what: string): Hit => ({ node, text: `${node} ${what}` });
