/**
 * The nemesis as the runner sees it: the processes and links with which a system is started for one run, and the
 * function that carries out a schedule.
 */
import type { FaultKind, Scenario } from '../../../verdicts/scenario/index.ts';
import type { FaultRecord } from '../../../verdicts/trace/index.ts';
import type { RunningSystem } from '../../adapters/index.ts';
import type { AdoptedNode, Links, Ports, Processes } from '../../nemesis/index.ts';

export interface Machinery {
  readonly ports: Ports;
  readonly links: Links;
  readonly processes: Processes;
  /** Ends all processes that the run started, and closes all links. */
  close(): Promise<void>;
}

export type FaultHappening = Pick<FaultRecord, 'phase' | 'fault' | 'detail'>;

export interface ScheduleContext {
  readonly scenario: Scenario;
  readonly nodes: readonly string[];
  /** Names of the clients (`client-1` ...), used as `from` in their links. */
  readonly clients: readonly string[];
  /** The log file for helper programs. */
  readonly logFile: string;
  readonly durationMs: number;
  /** The final heal waits for this. */
  readonly beforeHeal: () => Promise<void>;
  /** False if the traffic between nodes bypasses our links. */
  readonly peerLinks: boolean;
  /** The faults that the system supports. */
  readonly capabilities: readonly FaultKind[];
  readonly running: RunningSystem;
  readonly machinery: Machinery;
  /** The current leader, according to the nodes. */
  leader(): string | null;
  /** Milliseconds since the start of the workload. */
  nowMs(): number;
  record(happening: FaultHappening): void;
  note(text: string): void;
  readonly signal: AbortSignal;
}

/**
 * Carries out the schedule. Removes all faults before it resolves, also after the signal was aborted. Each start and end
 * is recorded with the resolved fault as its detail, and the verification under `carriedOut` (CarriedOut).
 */
export type CarryOut = (context: ScheduleContext) => Promise<void>;

export interface Nemesis {
  /** Faults that the links of this nemesis do not support on any system. */
  readonly lacks?: readonly FaultKind[];
  /** `adopted` is given for a cluster that already runs. Of its processes, only these may be affected. */
  open(directory: string, nodes: readonly string[], adopted?: readonly AdoptedNode[]): Promise<Machinery>;
  readonly carryOut: CarryOut;
}
