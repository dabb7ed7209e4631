/** A simulated protocol or program as a target of the suite, with the promises that its definition states. */
import type { Fault, FaultKind, Scenario } from '../../scenario/index.ts';
import { type Plan, planOf, type Subject } from '../../simulation/index.ts';
import { simulatorTarget } from '../simulator-target.ts';
import { failingNodes } from './mute-servers.ts';
import { comparedRun, readBackRun } from './simulated-convergence.ts';
import { runPlan } from './simulated-run.ts';
import type { RunRequest, TargetProfile, TargetRun, ValidationTarget } from './target.ts';

export interface SimulatedTargetOptions {
  readonly nodes: number;
  /** The faults that the subject promises to survive. */
  readonly faults: readonly FaultKind[];
  /** `consensus`: a built-in protocol with leaders, quorums and known timing. `program`: each client knows one node only. */
  readonly kind: 'consensus' | 'protocol' | 'program';
  /** Called around each simulation. */
  readonly around: <T>(simulation: () => T) => Promise<T>;
}

/** Databases of a program are not partitioned themselves. They stay with the largest group. */
function withBackends(fault: Fault, backends: readonly string[]): Fault {
  if (fault.fault !== 'partition' || fault.shape !== 'groups' || backends.length === 0) return fault;
  const largest = fault.groups.reduce((one, other) => (other.length > one.length ? other : one));
  return { ...fault, groups: fault.groups.map((group) => (group === largest ? [...group, ...backends] : group)) };
}

function planFor(scenario: Scenario, subject: Subject, { kind, faults }: SimulatedTargetOptions): Plan {
  const { backends = [] } = subject;
  const { timeoutMs: _timeoutMs, ...untimed } = scenario.workload;
  const workload = kind === 'consensus' ? scenario.workload : untimed;
  const placement = kind === 'program' ? 'pinned' : subject.sharded === true ? 'roaming' : (workload.placement ?? 'roaming');
  const promised = scenario.faults.filter(({ fault }) => fault === 'adversary' || faults.includes(fault));
  const plan = planOf(
    { ...scenario, workload: { ...workload, placement }, faults: promised.map((fault) => withBackends(fault, backends)) },
    new Map(scenario.nodes.map(({ name }, i) => [name, `n${i + 1}`])),
  );
  return backends.length === 0 ? plan : { ...plan, nodes: plan.nodes + backends.length, backends };
}

function performNow(subject: Subject, options: SimulatedTargetOptions, scenario: Scenario, { readBackMs }: RunRequest): TargetRun {
  const nodes = scenario.nodes.map(({ name }) => name);
  const plan = planFor(scenario, subject, options);
  const readable = subject.model !== null || (subject.operation === undefined && subject.differs === undefined);
  const measure = readable && subject.sharded !== true ? readBackRun : comparedRun;
  const { result, mute, ...run } =
    readBackMs === undefined ? runPlan(subject, plan, nodes) : measure(subject, plan, nodes, readBackMs, options.kind === 'consensus');
  const failing = options.kind === 'program' && readBackMs === undefined ? failingNodes(run.trace, nodes) : [];
  // Liars may be silent.
  const honest = [...new Set([...mute, ...failing])].filter(
    (node) => !scenario.faults.some((fault) => fault.fault === 'adversary' && fault.node === node),
  );
  const silent = honest.length === 0 ? null : `${honest.join(', ')} answered no request, or no read, so not every node was tested`;
  return { ...run, violation: result.violation?.message ?? null, undecided: result.evidence.gaps?.[0] ?? silent };
}

export function simulatedTarget(subject: Subject, options: SimulatedTargetOptions): ValidationTarget {
  const { nodes, faults, kind, around } = options;
  const unchecked = subject.model === null && subject.promises === undefined && subject.invariants === undefined;
  const liars = `${subject.name} has no \`model\`, \`promises\` or \`invariants\` by which to judge the honest nodes`;
  const profile: TargetProfile = {
    consistency: subject.model === null ? null : 'linearizable',
    failover: kind === 'consensus' || (kind === 'protocol' && subject.mayStall === undefined),
    strict: kind === 'consensus',
    faults,
    notTested: subject.notTested ?? [],
    ...(subject.engines === undefined ? {} : { engines: subject.engines }),
    ...(subject.survivesLiars === undefined ? {} : { liars: subject.survivesLiars(nodes, {}), lacks: unchecked ? { liars } : {} }),
  };
  const perform = (scenario: Scenario, request: RunRequest = {}) => around(() => performNow(subject, options, scenario, request));
  return {
    ...simulatorTarget(subject, nodes, subject.survivesLiars === undefined ? 'crashes' : 'lies'),
    profile,
    perform,
    run: async (scenario) => (await perform(scenario)).trace,
    judge: perform,
  };
}
