/**
 * The links and processes with which a system is started and broken. The links exist before the system starts, and the
 * processes are ended in every case. Every directed link is independent: messages from `a` to `b` can be cut, delayed or
 * lost while those from `b` to `a` arrive.
 */
import type { OptionFields } from '../../base/core/index.ts';
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** The faults of a link. An absent field has no effect. */
export interface LinkCondition {
  /** Nothing arrives. Connections stay open and silent, as after a pulled cable. */
  readonly cut?: boolean;
  readonly delayMs?: { readonly min: number; readonly max: number };
  /** Share of lost data. For TCP, a loss is a delay of several round trips, or sometimes a reset. For UDP, the datagram is lost. */
  readonly lossRate?: number;
  readonly bytesPerSecond?: number;
  /** Connections that are open at the start are silent until the end and are then reset. New ones are not affected. */
  readonly halfOpen?: boolean;
  /** Delay of the end or reset of a connection, compared with its data. */
  readonly closeDelayMs?: number;
}

export const CONDITION_FIELDS: OptionFields<LinkCondition> = {
  cut: 'refuse',
  delayMs: 'refuse',
  lossRate: { otherNames: ['loss'] },
  bytesPerSecond: 'refuse',
  halfOpen: 'refuse',
  closeDelayMs: 'refuse',
};

/** The faults of a scenario that affect links. */
export const linkFaults = ['partition', 'loss', 'delay', 'bandwidth', 'half-open', 'slow-close', 'reset'] as const;
export type LinkFaultKind = (typeof linkFaults)[number];

export interface OpenLink {
  /** The node that connects. `*` accepts all, and the owner of the socket identifies the source of each connection. */
  readonly from: string;
  readonly to: string;
  /** The real address of the service of `to`. */
  readonly target: Address;
  /** Distinguishes several services of one node: `peer`, `client`. */
  readonly service?: string;
  readonly protocol?: 'tcp' | 'udp';
  /**
   * How long a connection is held if `target` does not listen (default 0). A proxy cannot refuse a connection; it can
   * only accept and then drop it. Some systems retry after a refusal but give up after a dropped connection. Links that
   * can refuse ignore this field.
   */
  readonly patienceMs?: number;
}

export const LINK_FIELDS: OptionFields<OpenLink> = {
  from: 'refuse',
  to: 'refuse',
  target: 'refuse',
  service: 'refuse',
  protocol: 'refuse',
  patienceMs: 'refuse',
};

export interface Links {
  /** The link faults that this implementation does not support. Absent: it supports all. */
  readonly lacks?: readonly LinkFaultKind[];
  /**
   * Each service has one address for all nodes, including its own, and no traffic can bypass the links. The address may
   * therefore be announced to all nodes.
   */
  readonly oneAddress?: true;
  /** Opens an address at which `from` reaches the service of `to`. It exists until `close`, also while `to` is down. */
  open(link: OpenLink): Promise<Address>;
  /** Sets the faults for all data from `from` to `to`, over all services of this pair. Resolves when they are in effect. */
  set(from: string, to: string, condition: LinkCondition): Promise<void>;
  /**
   * Resets all open connections between the two nodes, at both ends. Resolves with their number. Absent: this
   * implementation has no connections.
   */
  reset?(one: string, other: string): Promise<number>;
  /** Removes all faults from all links. */
  heal(): Promise<void>;
  /** Tests whether a byte from `from` reaches `to` within `timeoutMs`, on the same path as the system's own data. */
  probe(from: string, to: string, timeoutMs: number): Promise<boolean>;
  /** The traffic so far, and how much of it the faults affected, if this is counted. */
  traffic?(): Promise<readonly LinkTraffic[]>;
  close(): Promise<void>;
}

/** The traffic of one directed link. */
export interface LinkTraffic {
  readonly from: string;
  readonly to: string;
  /** Connections that `from` has opened, over all services. */
  readonly connections: number;
  /** Bytes that `from` has sent and that arrived. */
  readonly bytes: number;
  /** How often the current fault had an effect: lost or limited data, delayed ends, silent connections. */
  readonly met: number;
}

export interface SpawnOptions {
  /** The node to which the process belongs, or a helper of a node (`n1/sentinel`). */
  readonly owner: string;
  readonly command: string;
  readonly args: readonly string[];
  readonly cwd: string;
  readonly env?: { readonly [name: string]: string };
  /** The user for the process if Lightcone runs as root (PostgreSQL refuses root). */
  readonly user?: string;
  /** The file to which the output is appended. */
  readonly logFile: string;
}

export const SPAWN_FIELDS: OptionFields<SpawnOptions> = {
  owner: 'refuse',
  command: 'refuse',
  args: 'refuse',
  cwd: 'refuse',
  env: { otherNames: ['environment'] },
  user: { otherNames: ['uid', 'username'] },
  logFile: 'refuse',
};

export interface ManagedProcess {
  readonly owner: string;
  readonly pid: number;
  /** Resolves when the process has ended, for whatever reason. */
  readonly exited: Promise<{ readonly code: number | null; readonly signal: string | null }>;
  readonly running: boolean;
  signal(name: 'SIGTERM' | 'SIGKILL' | 'SIGSTOP' | 'SIGCONT' | 'SIGINT' | 'SIGHUP' | 'SIGUSR1'): void;
}

/**
 * The processes of a run. Each has a pid file with its start time, so that a later run can end the processes of a killed
 * run, and no others.
 */
export interface Processes {
  spawn(options: SpawnOptions): Promise<ManagedProcess>;
  of(owner: string): readonly ManagedProcess[];
  /** Sends SIGKILL to all processes of an owner, including the children of its helpers. Resolves when they have ended. */
  kill(owner: string): Promise<void>;
  pause(owner: string): void;
  resume(owner: string): void;
  /** Sends SIGTERM, or the signal that ends this program without delay, and after `graceMs` SIGKILL. */
  stop(owner: string, graceMs: number, signal?: 'SIGTERM' | 'SIGINT'): Promise<void>;
  /** Stops all processes of this run. */
  stopAll(graceMs: number): Promise<void>;
}

/** Loopback ports that are unique within this run and among concurrent runs. */
export interface Ports {
  take(): Promise<number>;
}
