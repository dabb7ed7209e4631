/**
 * Faults as data. The simulator and the real systems carry out the same schedule. Times are milliseconds since the start
 * of the workload. Targets may be symbolic. The trace records the resolved targets, and replay and shrinking use these.
 */

/**
 * A node's name (`n1`), or a symbolic target that is resolved when the fault starts: `leader`, `follower` (the lowest id
 * that does not lead), `minority`, `majority`, `all`.
 */
export type Target = string;
/** `a->b`: messages from a to b. `*` stands for every node. */
export type LinkTarget = string;

export type PartitionShape =
  /** Nodes in different groups do not hear each other; nodes in no group form one more group. */
  | { readonly shape: 'groups'; readonly groups: readonly (readonly Target[])[] }
  /** Messages from `from` do not reach `to`. The other direction works. */
  | { readonly shape: 'one-way'; readonly from: readonly Target[]; readonly to: readonly Target[] }
  /** Two halves that are connected only by `bridge`. */
  | { readonly shape: 'bridge'; readonly bridge: Target }
  /** Each node is connected only to its two neighbours. Every node reaches a majority, but no two reach the same one. */
  | { readonly shape: 'ring' }
  | { readonly shape: 'isolate'; readonly node: Target };

export type FaultAction =
  | ({ readonly fault: 'partition' } & PartitionShape)
  /** Share of messages lost, 0 to 1. */
  | { readonly fault: 'loss'; readonly rate: number; readonly links?: readonly LinkTarget[] }
  | { readonly fault: 'delay'; readonly minMs: number; readonly maxMs: number; readonly links?: readonly LinkTarget[] }
  | { readonly fault: 'duplicate'; readonly rate: number; readonly links?: readonly LinkTarget[] }
  /** Share of messages that overtake others of their link. */
  | { readonly fault: 'reorder'; readonly rate: number; readonly links?: readonly LinkTarget[] }
  /** The maximum for each link. */
  | { readonly fault: 'bandwidth'; readonly bytesPerSecond: number; readonly links?: readonly LinkTarget[] }
  /**
   * Connections that are open at the start of the fault become silent without an error. New ones work. The silent ones
   * are reset at the end.
   */
  | { readonly fault: 'half-open'; readonly links?: readonly LinkTarget[] }
  /** The end or reset of a connection arrives this much later than the bytes before it. */
  | { readonly fault: 'slow-close'; readonly closeMs: number; readonly links?: readonly LinkTarget[] }
  /** Resets all open connections at both ends, like a middlebox or a failing host. New connections work. The fault has no end. */
  | { readonly fault: 'reset'; readonly links?: readonly LinkTarget[] }
  /** The process is killed. It restarts at the end of the fault, or never without `forMs`. */
  | { readonly fault: 'kill'; readonly node: Target }
  /** The process is stopped (SIGSTOP). Its messages wait. */
  | { readonly fault: 'pause'; readonly node: Target }
  /** The process is killed and restarted at once. */
  | { readonly fault: 'restart'; readonly node: Target }
  /** The process is killed and restarts with an empty disk. */
  | { readonly fault: 'disk-loss'; readonly node: Target }
  /** The process is killed while it writes. A prefix of the records that were not durable survives, and the next record is torn. */
  | { readonly fault: 'torn-write'; readonly node: Target }
  /** The process is killed. Data that had not been forced to disk (fsync) is lost. */
  | { readonly fault: 'power-loss'; readonly node: Target }
  /** No write becomes durable until the fault ends. */
  | { readonly fault: 'disk-full'; readonly node: Target }
  /** Every write takes this long to become durable. */
  | { readonly fault: 'slow-disk'; readonly node: Target; readonly syncMs: number }
  | { readonly fault: 'clock-jump'; readonly node: Target; readonly byMs: number }
  /** The error of the clock's speed in parts per million. A positive value makes it too fast. */
  | { readonly fault: 'clock-drift'; readonly node: Target; readonly ppm: number }
  /** The process is killed and restarts with this version of the protocol. */
  | { readonly fault: 'version'; readonly node: Target; readonly version: number }
  | { readonly fault: 'adversary'; readonly node: Target; readonly behaviour: string }
  /** An operator's action, by the name that the target gives it (`promote`). It has no end. Only simulated services have `options`. */
  | {
      readonly fault: 'action';
      readonly node: Target;
      readonly name: string;
      readonly options?: { readonly [name: string]: string | number };
    };

export type FaultKind = FaultAction['fault'];

/** A fault with its time. Without `forMs` it lasts until the heal at the end of the schedule. */
export type Fault = FaultAction & {
  readonly atMs: number;
  readonly forMs?: number;
  /**
   * If the target cannot carry out this fault, it is skipped and reported. If it has no effect, the run still counts if
   * another fault had one.
   */
  readonly optional?: boolean;
};

/** Faults that take only a moment. Their duration is ignored. */
export const momentaryFaults: readonly FaultKind[] = ['reset', 'restart', 'clock-jump', 'version', 'action'];

/** The faults of bytes over connections. Simulated links carry messages, so they have none of these. */
export const connectionFaults: readonly FaultKind[] = ['bandwidth', 'half-open', 'slow-close', 'reset'];
