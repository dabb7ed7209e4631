/** Converts a value (from YAML, JSON or code) to a Scenario, or throws one sentence with the error, its place and the value. */
import { LightconeError } from '../../base/core/index.ts';
import type { Fault } from './fault.ts';
import { checkRepetition, everyTurn, type FaultInput } from './repeat.ts';
import { faultTargets } from './resolve.ts';
import { type NodeSpec, SCENARIO_VERSION, type Scenario } from './scenario.ts';
import { scenarioSchema } from './schema.ts';
import { isSymbolic, symbolicTargets } from './targets.ts';
import { show, Validator } from './validate.ts';

/** A scenario as it is written: defaults may be omitted, and nodes may be a number or names. */
export type ScenarioInput = Omit<Scenario, 'scenario' | 'nodes' | 'faults' | 'checks' | 'seed'> & {
  readonly scenario?: typeof SCENARIO_VERSION;
  readonly nodes: number | readonly (string | NodeSpec)[];
  readonly faults?: readonly FaultInput[];
  readonly checks?: Scenario['checks'];
  readonly seed?: number;
};

/**
 * Throws LC_SCENARIO (schema), LC_SCENARIO_NODE (unknown node) or LC_SCENARIO_OVERLAP (a node in two groups). The
 * message starts with `source`.
 */
export function parseScenario(value: unknown, source = 'scenario'): Scenario {
  const validator = new Validator(source);
  validator.check(scenarioSchema, value, '');
  const input = withWorkload(value as Partial<ScenarioInput>, validator);
  const nodes = expandNodes(input.nodes);
  checkNodes(nodes, validator);
  checkRegions(input, nodes, validator);
  const faults = input.faults ?? [];
  const names = nodes.map((node) => node.name);
  input.script?.forEach(({ node, atMs }, i) => {
    validator.check({ enum: names }, node, `script[${i}].node`);
    if (atMs >= (input.durationMs ?? Number.POSITIVE_INFINITY))
      validator.refuse(`script[${i}].atMs`, `must be less than durationMs, ${input.durationMs}`, atMs);
  });
  faults.forEach((fault, i) => {
    checkFault(fault, `faults[${i}]`, names, source, validator);
    checkRepetition(fault, `faults[${i}]`, validator);
  });
  return { ...input, scenario: SCENARIO_VERSION, nodes, faults: everyTurn(faults), checks: input.checks ?? [], seed: input.seed ?? 1 };
}

/**
 * Creates a scenario: nodes, a workload and a schedule of faults. It runs on the simulator and on real systems, and is validated
 * like one from a file.
 *
 * @example
 * ```ts
 * import { defineScenario } from 'lightcone';
 *
 * export const leaderCutOff = defineScenario({
 *   name: 'leader-cut-off',
 *   target: 'etcd',
 *   nodes: 3,
 *   durationMs: 10_000,
 *   workload: { kind: 'register', clients: 3, operations: 1000, ratePerSecond: 100 },
 *   faults: [{ fault: 'partition', shape: 'isolate', node: 'leader', atMs: 2000, forMs: 4000 }],
 * });
 * ```
 */
export function defineScenario(input: ScenarioInput | (Omit<ScenarioInput, 'workload'> & Required<Pick<Scenario, 'script'>>)): Scenario {
  return parseScenario({ scenario: SCENARIO_VERSION, ...input }, `scenario ${show(input.name)}`);
}

/** A script stands for a workload of kind `script`, which no real system accepts. */
function withWorkload(input: Partial<ScenarioInput>, validator: Validator): ScenarioInput {
  const { workload, script } = input;
  if (script === undefined)
    return workload === undefined ? validator.refuse('workload', 'is required', undefined) : (input as ScenarioInput);
  if (workload !== undefined && workload.kind !== 'script') validator.refuse('workload', 'must be left out beside a `script`', undefined);
  return { ...input, workload: { kind: 'script', clients: 1, operations: script.length } } as ScenarioInput;
}

function expandNodes(nodes: ScenarioInput['nodes']): NodeSpec[] {
  if (typeof nodes === 'number') return Array.from({ length: nodes }, (_, i) => ({ name: `n${i + 1}` }));
  return nodes.map((node) => (typeof node === 'string' ? { name: node } : node));
}

function checkNodes(nodes: readonly NodeSpec[], validator: Validator): void {
  const seen = new Set<string>();
  nodes.forEach(({ name }, i) => {
    if (isSymbolic(name))
      validator.refuse(`nodes[${i}]`, `must not be a symbolic target (${Object.keys(symbolicTargets).join(', ')})`, name);
    if (seen.has(name)) validator.refuse(`nodes[${i}]`, 'must have a name of its own', name);
    seen.add(name);
  });
}

/** Every node and client stands in a region, or none does; and there is a way between any two of them. */
function checkRegions({ roundTrips, workload }: ScenarioInput, nodes: readonly NodeSpec[], validator: Validator): void {
  const homeless = nodes.findIndex((node) => node.region === undefined);
  const placed = nodes.some((node) => node.region !== undefined) || workload.regions !== undefined || roundTrips !== undefined;
  if (!placed) return;
  if (homeless >= 0) validator.refuse(`nodes[${homeless}].region`, 'is required, since others stand in a region', undefined);
  const regions = [...new Set([...nodes.map((node) => node.region as string), ...(workload.regions ?? [])])];
  const known = new Set((roundTrips ?? []).flatMap(({ between: [a, b] }) => [`${a}\n${b}`, `${b}\n${a}`]));
  for (const a of regions)
    for (const b of regions)
      if (a !== b && !known.has(`${a}\n${b}`))
        validator.refuse('roundTrips', `must say how long it takes between ${a} and ${b}`, undefined);
}

function checkFault(fault: Fault, path: string, nodes: readonly string[], source: string, validator: Validator): void {
  for (const { path: below, target } of faultTargets(fault)) {
    if (nodes.includes(target) || isSymbolic(target) || (target === '*' && below.startsWith('links'))) continue;
    throw new LightconeError(
      'LC_SCENARIO_NODE',
      `${source}: \`${path}.${below}\` names ${show(target)}, which is not a node of the scenario (${listed(nodes)})`,
      { source, path: `${path}.${below}`, value: target },
    );
  }
  if (fault.fault === 'delay' && fault.minMs > fault.maxMs)
    validator.refuse(`${path}.maxMs`, `must be at least minMs, ${fault.minMs}`, fault.maxMs);
  if (fault.fault === 'partition') checkOverlap(fault, path, source);
}

function checkOverlap(fault: Fault & { fault: 'partition' }, path: string, source: string): void {
  if (fault.shape !== 'groups') return;
  const seen = new Map<string, string>();
  for (const { path: below, target } of faultTargets(fault)) {
    const first = seen.get(target) ?? seen.get('all') ?? (target === 'all' ? [...seen.values()][0] : undefined);
    if (first !== undefined)
      throw new LightconeError(
        'LC_SCENARIO_OVERLAP',
        `${source}: \`${path}.${below}\` puts ${show(target)} where \`${path}.${first}\` already has it`,
        {
          source,
          path: `${path}.${below}`,
          value: target,
        },
      );
    seen.set(target, below);
  }
}

function listed(nodes: readonly string[]): string {
  return nodes.length <= 9 ? nodes.join(', ') : `${nodes.slice(0, 8).join(', ')} ... ${nodes.at(-1)}`;
}
