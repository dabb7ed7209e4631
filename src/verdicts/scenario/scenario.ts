/** A scenario: nodes, workload, fault schedule, checks and seed. It runs unchanged on every target. */
import type { Value } from '../../base/core/index.ts';
import type { Fault } from './fault.ts';

export const SCENARIO_VERSION = 1;

/** An operation that a client asks of one node at a given time. */
export interface ScriptedOperation {
  readonly atMs: number;
  readonly node: string;
  /** `read`, `write`, or one of the protocol's own operations, such as `add` and `remove` of a cart. */
  readonly f: string;
  readonly key?: string | number;
  readonly value?: string | number;
}

export interface WorkloadSpec {
  /** register, cas-register, kv, counter, set, queue, mutex ... */
  readonly kind: string;
  readonly clients: number;
  readonly operations: number;
  readonly keys?: number;
  /** Operations per second of all clients together. Without it, each client sends its next operation as soon as it has an answer. */
  readonly ratePerSecond?: number;
  /** Share of reads, 0 to 1. */
  readonly readShare?: number;
  readonly readMode?: 'linearizable' | 'stale';
  /** Time after which a client records an unknown outcome (info). The default is the limit of the target. */
  readonly timeoutMs?: number;
  /** `roaming` (default): a client tries one server after another. `pinned`: client i asks only server i modulo nodes. */
  readonly placement?: 'roaming' | 'pinned';
  /** `uniform` (default): each operation draws its key. `sequential`: operation i takes key i modulo keys. */
  readonly keyOrder?: 'uniform' | 'sequential';
  /** Client i stands in region i modulo their number. */
  readonly regions?: readonly string[];
}

export interface CheckSpec {
  /** linearizability, split-brain, convergence, staleness, sessions, invariants. */
  readonly check: string;
  readonly [threshold: string]: Value;
}

/** How long a message and its answer take between two regions, or within one. */
export interface RoundTripSpec {
  readonly between: readonly [string, string];
  readonly ms: number;
}

export interface NodeSpec {
  readonly name: string;
  readonly region?: string;
  readonly zone?: string;
  readonly role?: 'voter' | 'learner' | 'witness';
  /** The protocol version with which the node starts. */
  readonly version?: number;
}

export interface Scenario {
  readonly scenario: typeof SCENARIO_VERSION;
  readonly name: string;
  /** The purpose of the scenario, in one sentence. */
  readonly about?: string;
  /** A protocol of the simulator (`raft`, `2pc`) or a system. */
  readonly target: string;
  readonly nodes: readonly NodeSpec[];
  readonly workload: WorkloadSpec;
  /** Exactly these operations, on the simulator only. The `kind` of the workload is then `script`. */
  readonly script?: readonly ScriptedOperation[];
  readonly faults: readonly Fault[];
  readonly checks: readonly CheckSpec[];
  readonly seed: number;
  /** Between every two regions in which nodes or clients stand. Without it all links are alike. */
  readonly roundTrips?: readonly RoundTripSpec[];
  /** The maximum duration of the workload and the faults. */
  readonly durationMs?: number;
  /** Protocol and network settings (`electionTimeoutMs`, `mutant` ...). */
  readonly settings?: { readonly [name: string]: Value };
}
