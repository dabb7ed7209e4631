/** A simulated protocol or program as a target of the suite, with the promises that its definition states. */
import { type Plan, planOf, type Subject } from '../../../simulator/index.ts';
import type { Fault, FaultKind, Scenario } from '../../../verdicts/scenario/index.ts';
import { simulatorTarget } from '../simulator-target.ts';
import { failingNodes } from './mute-servers.ts';
import { comparedRun } from './simulated-convergence.ts';
import { runSimulated } from './simulated-driver.ts';
import { runPlan } from './simulated-run.ts';
import { graceMs, type RunRequest, type TargetProfile, type TargetRun, type ValidationTarget } from './target.ts';

export interface SimulatedTargetOptions {
  readonly nodes: number;
  /** The default is `node-1`, `node-2` ... */
  readonly names?: readonly string[];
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

type Described = Pick<ValidationTarget, 'timing' | 'tolerates'> & { readonly profile: TargetProfile };

/** Only a store whose every node has every key can be written and read back. Other protocols run their own workload. */
function simulateScenario(subject: Subject, options: SimulatedTargetOptions, target: Described, scenario: Scenario, request: RunRequest) {
  const { kind, faults: promised } = options;
  const nodes = scenario.nodes.map(({ name }) => name);
  const hasKeys = subject.model !== null || (subject.operation === undefined && subject.differs === undefined);
  const lies = scenario.faults.some(({ fault }) => fault === 'adversary');
  if (!hasKeys || subject.sharded === true || (lies && subject.model === null)) {
    const plan = planFor(scenario, subject, options);
    const run = request.readBackMs === undefined ? runPlan(subject, plan, nodes) : comparedRun(subject, plan, nodes, request.readBackMs);
    return { ...run, undecided: null };
  }
  return runSimulated(subject, {
    scenario: { ...scenario, faults: scenario.faults.filter(({ fault }) => fault === 'adversary' || promised.includes(fault)) },
    request,
    profile: target.profile,
    graceMs: graceMs(target),
    placement: kind === 'program' ? 'pinned' : target.tolerates === 'lies' ? 'roaming' : 'either',
    // In a chain, only the tail serves reads. A server that is down is found by its silence.
    mayRefuseReads: kind === 'protocol' && request.readBackMs === undefined,
    hasLocalReads: kind === 'consensus',
    planWith: (faults) => planFor({ ...scenario, faults }, subject, options),
  });
}

function performNow(
  subject: Subject,
  options: SimulatedTargetOptions,
  target: Described,
  scenario: Scenario,
  request: RunRequest,
): TargetRun {
  const nodes = scenario.nodes.map(({ name }) => name);
  const { result, mute, ...run } = simulateScenario(subject, options, target, scenario, request);
  const failing = options.kind === 'program' && request.readBackMs === undefined ? failingNodes(run.trace, nodes) : [];
  // Liars may be silent.
  const honest = [...new Set([...mute, ...failing])].filter(
    (node) => !scenario.faults.some((fault) => fault.fault === 'adversary' && fault.node === node),
  );
  const silent = honest.length === 0 ? null : `${honest.join(', ')} answered no request, or no read, so not every node was tested`;
  // Invariants call the servers n1, n2 and so on.
  const violation = result.violation?.message.replace(/\bn(\d+)\b/g, (own, number) => nodes[number - 1] ?? own) ?? null;
  return { ...run, violation, undecided: result.evidence.gaps?.[0] ?? silent ?? run.undecided };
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
  const numbered = simulatorTarget(subject, nodes, subject.survivesLiars === undefined ? 'crashes' : 'lies');
  const target = { ...numbered, nodes: options.names ?? numbered.nodes, profile };
  const perform = (scenario: Scenario, request: RunRequest = {}) => around(() => performNow(subject, options, target, scenario, request));
  return {
    ...target,
    perform,
    run: async (scenario) => (await perform(scenario)).trace,
    judge: perform,
  };
}
