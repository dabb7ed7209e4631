/**
 * The definition of a system that `lightcone check` can test: how to start, reach, break and observe it on the loopback
 * interface. The built-in systems use the same interface as your own.
 */
import { type BeliefKind, checkFields, type OptionFields, type Value } from '../../base/core/index.ts';
import type { FaultKind, Scenario } from '../../verdicts/scenario/index.ts';
import type { Completion, Operation, WorkloadKind } from '../../verdicts/workloads/index.ts';
import type { Links, Ports, Processes } from '../nemesis/index.ts';
import type { Destination } from './tls.ts';

/** A required binary, and the package that contains it. */
export interface Requirement {
  /** The name of the file, searched on PATH and in `paths`. */
  readonly binary: string;
  readonly paths?: readonly string[];
  /** The Debian package that contains it. */
  readonly package: string;
}

export interface Capabilities {
  /**
   * The kinds of workload that the clients support, each with the guarantee of the system: `linearizable`,
   * `serializable`, `read-committed`, `eventual`, `durable` ...
   */
  readonly workloads: { readonly [kind: string]: string };
  readonly faults: readonly FaultKind[];
  /** The smallest and the largest number of nodes. */
  readonly nodes: readonly [min: number, max: number];
  /** False if no other node takes over by itself when the leader is cut off. `validate` then expects no progress of the majority. */
  readonly failover?: boolean;
}

export interface StartContext {
  readonly nodes: readonly string[];
  /** The directory of this run. Every node has a folder in it, with the name of the node. */
  readonly directory: string;
  /** The settings of the scenario. */
  readonly settings: { readonly [name: string]: Value };
  readonly ports: Ports;
  readonly links: Links;
  readonly processes: Processes;
  /** Aborted when the run ends or is interrupted: stop waiting then. */
  readonly signal: AbortSignal;
  /** Returns the full path of a required binary. */
  readonly binary: (name: string) => string;
  readonly log: (text: string) => void;
}

export interface ClientOptions {
  /** The kind of the workload, which determines the meaning of functions such as `read` and `add`. */
  readonly workload: string;
  /** The node that this client uses. It never changes by itself. */
  readonly node: string;
  /** The client's name (`client-1` ...), which is the `from` of its links. */
  readonly name: string;
  readonly timeoutMs: number;
  /** True if reads should show the node's own copy, even if it is stale. `validate` measures convergence with such reads. */
  readonly localReads?: boolean;
}

/** One connection of one client. Errors are completions: `fail` only if the operation certainly had no effect, otherwise `info`. */
export interface SystemClient {
  /** Sends an operation. `timeoutMs` replaces the timeout of the client for this operation, for example for the large reads at the end. */
  invoke(operation: Operation, timeoutMs?: number): Promise<Completion>;
  close(): Promise<void>;
}

export interface ObservedBelief {
  readonly kind: BeliefKind;
  readonly value: Value;
  readonly epoch?: number;
}

export interface RunningSystem {
  /** The version that the server's binary reports. */
  readonly version: string;
  client(options: ClientOptions): Promise<SystemClient>;
  /** Starts the node's processes, for the first time or after a kill. Resolves when they run, even if they do not serve yet. */
  startNode(node: string): Promise<void>;
  /** Resolves when all nodes serve. Rejects with LC_ENVIRONMENT and the end of the log of a node that does not. */
  ready(timeoutMs: number): Promise<void>;
  /** The current beliefs of the node. The list is empty if the node does not answer. */
  beliefs(node: string): Promise<readonly ObservedBelief[]>;
  /** Deletes the data of the node, which is down. */
  wipe(node: string): Promise<void>;
  /**
   * Deletes the data that a power cut would lose, because the system had not forced it to disk. The node is down. For
   * `power-loss` faults.
   */
  losePower?(node: string): Promise<void>;
  /** Moves the node's clock by this much. Omit it if the clock cannot be changed. For `clock-jump` faults. */
  jumpClock?(node: string, byMs: number): Promise<void>;
  /** Actions of an operator by name (`promote`), for the `action` faults of a scenario. */
  readonly actions?: { readonly [name: string]: (node: string) => Promise<void> };
  /** Stops all processes in an orderly way. Lightcone ends the remaining ones. */
  stop(): Promise<void>;
}

/** The address of a node of a running cluster, as the user gave it. Print only `host` and `port`. */
export interface Endpoint extends Destination {
  readonly user?: string;
  readonly password?: string;
  /** PostgreSQL: the database that the address names. */
  readonly database?: string;
  /** Redis: the name under which the sentinels monitor the primary, if the address has one. */
  readonly service?: string;
}

export interface AttachContext {
  /** `n1` ..., in the order of the endpoints. */
  readonly nodes: readonly string[];
  readonly endpoints: readonly Endpoint[];
  readonly settings: { readonly [name: string]: Value };
  readonly links: Links;
  readonly signal: AbortSignal;
  /**
   * A prefix that is different for each run. Every name that the run creates in the system must begin with it. It
   * consists of letters, digits and underscores.
   */
  readonly prefix: string;
  readonly log: (text: string) => void;
}

/** A cluster that was already running. Lightcone uses and observes it, and leaves it as it was. */
export interface AttachedSystem extends Pick<RunningSystem, 'version' | 'client' | 'ready' | 'beliefs'> {
  /** Removes everything that the run created in the system, and closes all connections. Rejects if something could not be removed. */
  detach(): Promise<void>;
}

/** A real system that `lightcone check` can test: how to start, reach and observe it, and what it promises. */
export interface System {
  readonly name: string;
  readonly about: string;
  readonly requires: readonly Requirement[];
  readonly capabilities: Capabilities;
  /** The system's own workloads, in addition to the built-in ones (`defineWorkload` of lightcone/workloads). */
  readonly workloads?: readonly WorkloadKind[];
  /** Scenarios by name. `lightcone check NAME` runs `default`. */
  readonly scenarios: { readonly [name: string]: (options: ScenarioOptions) => Scenario };
  /** How `validate` starts the system. The default is five nodes and no settings. */
  readonly validation?: { readonly nodes?: number; readonly settings?: StartContext['settings'] };
  start(context: StartContext): Promise<RunningSystem>;
  /** Connects to a running cluster. Without this function, `--attach` is refused. */
  attach?(context: AttachContext): Promise<AttachedSystem>;
}

const SYSTEM_FIELDS: OptionFields<System> = {
  name: 'refuse',
  about: 'warn',
  requires: 'refuse',
  capabilities: { fields: { workloads: 'refuse', faults: 'refuse', nodes: 'refuse', failover: 'refuse' } },
  workloads: 'warn',
  scenarios: 'refuse',
  validation: { fields: { nodes: 'refuse', settings: 'refuse' } },
  start: 'refuse',
  attach: 'warn',
};

export interface ScenarioOptions {
  readonly nodes: number;
  readonly durationMs: number;
  readonly seed: number;
}

/**
 * Describes a real system for `checkSystem` and `lightcone check`: what it promises, and how to start its nodes and clients. It
 * returns its argument unchanged. `npx lightcone init` writes a complete example.
 *
 * @example
 * ```ts
 * import { defineScenario, defineSystem } from 'lightcone';
 * import type { System } from 'lightcone/systems';
 *
 * declare const start: System['start']; // starts your processes
 * const workload = { kind: 'register', clients: 3, operations: 1000, ratePerSecond: 100 };
 *
 * export default defineSystem({
 *   name: 'settings',
 *   about: 'settings behind HTTP',
 *   requires: [],
 *   capabilities: { workloads: { register: 'linearizable' }, faults: ['kill'], nodes: [3, 5] },
 *   scenarios: { default: (options) => defineScenario({ ...options, name: 'calm', target: 'settings', workload, faults: [] }) },
 *   start,
 * });
 * ```
 */
export const defineSystem = (system: System): System => {
  checkFields('defineSystem', system, SYSTEM_FIELDS, { unknown: 'ignore' });
  return system;
};
