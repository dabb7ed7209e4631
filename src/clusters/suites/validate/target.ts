/**
 * A target of the validation suite: anything that runs a scenario and returns its trace, together with what it promises.
 * Simulated protocols, real systems and running clusters are targets.
 */
import { type FaultKind, SCENARIO_VERSION, type Scenario } from '../../../verdicts/scenario/index.ts';
import type { TraceView } from '../../../verdicts/trace/index.ts';
import { type Convergence, convergence } from './convergence.ts';
import type { Cut } from './leader-cut.ts';

/** The times from which the convergence bound is derived, all in milliseconds. */
export interface Timing {
  /** The longest one-way delay of a message inside the cluster. */
  readonly delayMaxMs: number;
  readonly heartbeatMs: number;
  readonly electionTimeoutMaxMs: number;
  /** The longest time until a write is durable. */
  readonly syncMaxMs: number;
}

/** What a target is judged by. */
export interface TargetProfile {
  /** `linearizable`, `sessions`, `eventual` ... Null if the target promises nothing about reads and writes of keys. */
  readonly consistency: string | null;
  /** True if a majority is expected to continue when the other nodes are cut off. */
  readonly failover: boolean;
  /** True if exactly the quorums elect leaders and acknowledge writes, within the target's `timing`. A miss is then a failure. */
  readonly strict: boolean;
  /** The faults that can be injected and that the target promises to survive. */
  readonly faults: readonly FaultKind[];
  /** True if the user's own function makes the partitions. It takes only groups, and its effect has to be observed. */
  readonly userPartitions?: boolean;
  /** Present if partitions cannot be extended. Those that the procedure adds are then planned for this long, to include a failover. */
  readonly fixedCutMs?: number;
  /** True if followers refuse reads. */
  readonly leaderReads?: boolean;
  /** The nodes that hold no data. They are partitioned like the others, and never asked to read or write. */
  readonly witnesses?: readonly string[];
  /** The number of Byzantine nodes that the target tolerates. The default is less than a third. */
  readonly liars?: number;
  /** What no test of this target can show, such as the isolation of a simulated database. */
  readonly notTested?: readonly string[];
  /** The name and version of the engine of each simulated database. */
  readonly engines?: { readonly [database: string]: string };
  /** True if each side of a partition can be asked for its leader. The tests of split brain then need no operations. */
  readonly elections?: boolean;
  /** Why the tests that need operations, partitions or Byzantine nodes cannot run. `leaders`: neither operations nor elections. */
  readonly lacks?: { readonly [need in 'operations' | 'partitions' | 'liars' | 'leaders']?: string };
}

/** What the sides of one partition answered when they were asked for their leaders. */
export interface Elections {
  /** The name of the user's function. */
  readonly source: string;
  readonly formerLeader: string | null;
  /** The leader of each group at the end, or when the split brain was seen. */
  readonly leaders: readonly (string | null)[];
  /** True if two groups had leaders at once, and neither can be a former leader that has missed the news. */
  readonly isSplit: boolean;
  readonly majorityElected: boolean;
  /** A node that a minority elected, or null. */
  readonly minorityLeader: string | null;
  /** True if the answers differ from those before the partition. */
  readonly effective: boolean;
  /** Why the last answers are incomplete, or null. */
  readonly problem: string | null;
}

/** One instance of consensus on a running cluster. */
export interface ConsensusAttempt {
  readonly liars: readonly string[];
  /** The liars from which honest nodes received conflicting statements. */
  readonly provenLiars: readonly string[];
  /** A disagreement or an invalid decision of honest nodes, or null. */
  readonly violation: string | null;
  /** Why not every honest node is known to have decided, or null. */
  readonly problem: string | null;
  /** True if the answer holds decisions that cannot be judged. They may hide a violation. */
  readonly isMalformed: boolean;
  readonly decidedProposal: boolean;
  /** True if other values than the proposal were valid. */
  readonly hadAlternatives: boolean;
  /** Present if the attempt was to begin during a partition. */
  readonly partition?: 'effective' | 'no-effect' | 'failed';
}

/** A running cluster whose nodes can be made to lie. */
export interface LyingCluster {
  /** The nodes that still lie after an earlier test. */
  readonly unrestored: ReadonlySet<string>;
  /** Makes one attempt for each entry of `partitions`; null stands for no partition. Returns the reason if the liars cannot be set up. */
  attempt(liars: readonly string[], partitions: readonly (readonly (readonly string[])[] | null)[]): Promise<ConsensusAttempt[] | string>;
}

export interface RunRequest {
  /** Time the convergence: the writes stop before the heal, and are read back through every node for at most this long. */
  readonly readBackMs?: number;
  /** A partition is extended until its majority has acknowledged a write. */
  readonly awaitFailover?: boolean;
  /** More partitions follow until the leader and every other node have been cut off. */
  readonly cutLeader?: boolean;
  /** The clients that are pinned to the nodes replace the scenario's workload. */
  readonly withoutLoad?: boolean;
}

export interface TargetRun {
  readonly trace: TraceView;
  /** A broken invariant of the protocol, or null. */
  readonly violation: string | null;
  /** Why this run cannot pass, for example because a fault had no effect; or null. */
  readonly undecided: string | null;
  /** Present if the values were read back, or the request had `readBackMs`. */
  readonly convergence?: Convergence;
  /** The number of acknowledged overwrites. Present if a read-back was timed. */
  readonly overwrites?: number;
  /** The read-back of the overwrites and conflicting writes that follow a timed read-back. */
  readonly overwriteConvergence?: Convergence;
  /** The partitions into separate groups. */
  readonly cuts?: readonly Cut[];
  /** Present if the sides of the partition were asked for their leaders. */
  readonly elections?: Elections;
  /** False if nothing shows that a partition of this run had an effect. Absent if each fault was verified when it began. */
  readonly effective?: boolean;
  /** The acknowledged operations of the scenario's own workload. Absent if the trace holds no others. */
  readonly load?: { readonly reads: number; readonly writes: number };
  /** `trace` lacks the reads of a node's own copy. This returns all operations, or those on keys that only one client writes. */
  traceOf?(operations: 'all' | 'single-writer'): TraceView;
}

export interface ValidationTarget {
  /** The name for reports: `raft (simulated)`. */
  readonly name: string;
  /** The `target` field of the scenarios. */
  readonly scenarioTarget: string;
  readonly nodes: readonly string[];
  /** The failures that the protocol promises to survive. */
  readonly tolerates: 'crashes' | 'lies';
  readonly timing: Timing;
  /** True if times are virtual, as in a simulation. The report states this. */
  readonly virtualTime: boolean;
  /** Runs `scenario`. The trace must hold operations, faults and beliefs (role with its epoch, position). */
  run(scenario: Scenario): Promise<TraceView>;
  /**
   * Runs a scenario with Byzantine nodes. Also returns the violation among the honest nodes (they disagree, two lead one
   * epoch ...), or null. Absent if the target does not support Byzantine nodes.
   */
  judge?(scenario: Scenario): Promise<{ readonly trace: TraceView; readonly violation: string | null }>;
  /** Takes the place of `judge` on a running cluster. */
  readonly lying?: LyingCluster;
  /** The default is a linearizable store with a leader that survives every fault of the suite. */
  readonly profile?: TargetProfile;
  /** Replaces `run` and `judge`, and can read the written values back. */
  perform?(scenario: Scenario, request: RunRequest): Promise<TargetRun>;
  /** The current leader of a cluster that keeps running between scenarios, or null if it is unknown. */
  leader?(): Promise<string | null>;
}

export const profileOf = ({ profile }: ValidationTarget): TargetProfile =>
  profile ?? { consistency: 'linearizable', failover: true, strict: true, faults: ['partition', 'loss', 'kill'] };

export const dataNodesOf = ({ witnesses = [] }: TargetProfile, nodes: readonly string[]): string[] =>
  nodes.filter((node) => !witnesses.includes(node));

/** False if this side is a majority only with witnesses. Some stores then elect a leader that cannot copy a write to a majority. */
export const mustAcknowledge = (profile: TargetProfile, nodes: readonly string[], side: readonly string[]): boolean =>
  dataNodesOf(profile, side).length * 2 > nodes.length;

/** Runs a scenario. A target without `perform` cannot read values back, so only simulated positions can show convergence. */
export async function perform(target: ValidationTarget, scenario: Scenario, request: RunRequest = {}): Promise<TargetRun> {
  if (target.perform !== undefined) return target.perform(scenario, request);
  const run = { trace: await target.run(scenario), violation: null, undecided: null };
  if (request.readBackMs === undefined) return run;
  const found = convergence(run.trace, target.nodes);
  const undecided = 'the target cannot read values back through every node: give the system itself to DistributedKnowledgeValidator';
  return { ...run, convergence: target.virtualTime ? found : { ...found, convergedMs: null, staleMs: 0, undecided } };
}

/** The time before the first fault. A simulated cluster starts with each scenario and has to elect a leader first. */
export const settleMs = (target: ValidationTarget): number => (target.virtualTime || target.perform === undefined ? 2000 : 1000);

/** The time after the start of a partition in which earlier messages may still arrive. */
export const graceMs = ({ timing }: Pick<ValidationTarget, 'timing'>): number => 2 * timing.delayMaxMs + timing.syncMaxMs;

/**
 * The placement of clients during a split. If one server's answer is enough, each side has its own clients. If a client
 * needs answers from several servers, it asks them all, and the server whose answer decided identifies the side.
 */
export const placementFor = ({ tolerates }: Pick<ValidationTarget, 'tolerates'>): 'pinned' | 'roaming' =>
  tolerates === 'crashes' ? 'pinned' : 'roaming';

/**
 * The number of connected nodes that can make progress: more than half, or all except the Byzantine nodes that the group
 * can outvote.
 */
export function quorumOf({ nodes, tolerates }: Pick<ValidationTarget, 'nodes' | 'tolerates'>): number {
  return tolerates === 'crashes' ? Math.floor(nodes.length / 2) + 1 : nodes.length - Math.floor((nodes.length - 1) / 3);
}

/**
 * The time after the heal until every node has applied all acknowledged updates: two heartbeats to detect a node and
 * send it the commit index, three round trips to find the common prefix and copy the missing entries, two syncs, and
 * before that at worst one election with one split vote.
 */
export function convergenceBoundMs(timing: Timing): number {
  return 2 * timing.heartbeatMs + 6 * timing.delayMaxMs + 2 * timing.syncMaxMs + 2 * timing.electionTimeoutMaxMs;
}

/** The fields with which every scenario of the suite begins. */
export function scenarioHead(target: ValidationTarget, name: string): Pick<Scenario, 'scenario' | 'name' | 'target' | 'nodes'> {
  return { scenario: SCENARIO_VERSION, name, target: target.scenarioTarget, nodes: target.nodes.map((node) => ({ name: node })) };
}
