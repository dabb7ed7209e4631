/**
 * The plan of one run: all inputs of the simulator except the protocol definition. It is a JSON value, and its seed
 * determines the rest.
 */
import type { NodeId, Value } from '../../base/core/index.ts';
import type { Fault } from '../../verdicts/scenario/index.ts';
import type { Settings } from '../definition/subject.ts';
import type { DiskPlan } from '../world/disk.ts';
import type { LinkPlan } from '../world/network.ts';

/** An operation and its time, as recorded in a run. Shrinking removes such operations. */
export interface PlannedOperation {
  readonly atUs: number;
  /** The number of the client, from 0. */
  readonly client: number;
  readonly f: 'read' | 'write' | 'cas' | 'add' | 'admin' | 'call';
  readonly key: number;
  /** The value that is written (unique in the run) or added. For cas, the new value. */
  readonly value: number;
  /** For cas: the expected value. */
  readonly expected: number | null;
  /** For admin and call: the operation. A call is one of the workload's `kind`, or else one of the protocol's `actions`. */
  readonly op?: Value;
  /** For stale reads: the oldest allowed revision. The default is 0. */
  readonly minRevision?: number;
  /** The server that `client` is pinned to. If that client is busy, the next one of the same server takes the operation. */
  readonly via?: NodeId;
}

/** Drops, delays or rewrites message `number`, counted from 1, of those that server `from` sends to server `to`. */
export type MessageFault = {
  readonly from: string;
  readonly to: string;
  readonly number: number;
  /** The moment during its flight from which pictures show the fault. It does not affect the run. */
  readonly atMs?: number;
} & (
  | { readonly action: 'drop' }
  | { readonly action: 'delay'; readonly byMs: number }
  /** Each variant is another lie. The sender counts as Byzantine. */
  | { readonly action: 'rewrite'; readonly variant: number }
);

export interface WorkloadPlan {
  /**
   * The kind of `lightcone/workloads` that generates the operations, with `readPpm` as the share of reads. Absent: register
   * operations, drawn by the shares below. Only these include membership changes, stale reads of a certain age, and clients that
   * only read.
   */
  readonly kind?: string;
  readonly keys: number;
  /** The pause between two operations of one client. */
  readonly thinkMinUs: number;
  readonly thinkMaxUs: number;
  readonly readPpm: number;
  readonly casPpm: number;
  /** The number of clients that only read. The default is 0. */
  readonly readers?: number;
  /** Reads may return old values. */
  readonly staleReads: boolean;
  /** The share of stale reads that ask for nothing older than their client has seen. The default is 0. */
  readonly monotonicPpm?: number;
  /** The share of administrative operations. Client 0 sends them. */
  readonly adminPpm: number;
  /** The maximum number of operations. */
  readonly operations: number;
  /** `pinned`: client i asks only server i modulo the number of servers. */
  readonly placement: 'roaming' | 'pinned';
  /** `sequential`: operation i uses key i modulo the number of keys. */
  readonly keyOrder: 'uniform' | 'sequential';
  /** If present, the run has exactly these operations. */
  readonly planned?: readonly PlannedOperation[];
}

/** One-way delays in microseconds: between servers, and from each client to each server. */
export interface Distances {
  readonly servers: readonly (readonly number[])[];
  readonly clients: readonly (readonly number[])[];
}

export interface LivenessPlan {
  /** All servers of the core restart at the heal, so that a lasting leadership cannot hide a bug. */
  readonly restart?: boolean;
  /** The number of operations that the core must acknowledge within `boundMs`. */
  readonly commits: number;
  /**
   * The time after the heal for these operations. The core must then converge within the same time again. If the time is
   * too short, one client continues alone for as long again, plus the time that all earlier requests may take.
   */
  readonly boundMs: number;
  /** What happens to the servers outside the core. */
  readonly freeze: 'nobody' | 'kill' | 'pause' | 'one-way-in' | 'one-way-out' | 'cut';
  /** With `pause`: only their disks pause. The servers run and answer. */
  readonly disksOnly?: boolean;
}

export interface Plan {
  readonly seed: number;
  readonly nodes: number;
  readonly clients: number;
  /** The last servers, by their names. They serve only the other servers, and clients do not ask them. The default is none. */
  readonly backends?: readonly string[];
  /** The names of the servers before the backends. The default is `n1`, `n2` and so on. Shrinking removes no server that has one. */
  readonly names?: readonly string[];
  /** The duration of the safety phase, in which faults occur. */
  readonly durationMs: number;
  /**
   * When the subject is expected to be ready. If its `isReady` is true only later, the operations, the heal and all faults but those
   * at time 0 are postponed by the difference.
   */
  readonly readyMs?: number;
  readonly settings: Settings;
  /** The protocol version with which servers start. The default is the newest. */
  readonly version?: number;
  readonly links: LinkPlan;
  readonly clientLinks: LinkPlan;
  /** If present, how long messages take, instead of `minUs` and `maxUs` of the links. */
  readonly distances?: Distances;
  /** The additional delay of a bulky message (a snapshot). The default is 0. */
  readonly bulkUs?: number;
  readonly disk: DiskPlan;
  /** The bounds within which each node's clock is drawn. */
  readonly clockOffsetUs: number;
  readonly clockDriftPpm: number;
  readonly workload: WorkloadPlan;
  readonly faults: readonly Fault[];
  /** All messages and records go through the protocol's encoded bytes. */
  readonly encoded: boolean;
  readonly liveness: LivenessPlan | null;
  /** Client i stands beside server i modulo the number of servers. It reaches the others by that server's links, and shares its cuts. */
  readonly clientsAtServers?: boolean;
  readonly messageFaults?: readonly MessageFault[];
  /** With `continue` the run goes on to its end and reports its first violation. A node whose code throws is killed. */
  readonly afterViolation?: 'stop' | 'continue';
}
