/**
 * `lightcone/vitest`: runs a real system within a test. It works with any test runner: if the verdict is not the
 * expected one, it throws an error whose message is the report.
 */
import { checkFields, LightconeError, type OptionFields } from '../../base/core/index.ts';
import type { Scenario } from '../../verdicts/scenario/index.ts';
import { workloadNamed } from '../../verdicts/workloads/index.ts';
import type { System } from '../adapters/index.ts';
import { callersOf, commandOfTest } from './command-of-test.ts';
import { checksFor, judgeRun } from './system/judge-run.ts';
import { runOnSystem, type WithCrashes } from './system/run-on-system.ts';
import { type SystemReport, systemReportText } from './system/system-report.ts';

export interface CheckSystemOptions {
  /** The number of nodes. The default is 3, or the nearest number that the system supports. */
  readonly nodes?: number;
  /** The duration of the workload. The default is 10 s. Set the time-out of the test to about 30 s more. */
  readonly durationMs?: number;
  readonly seed?: number;
  /** The folder for `.lightcone/runs`. The default is the working directory. */
  readonly root?: string;
  /** The expected verdict. The default is pass. A test that demonstrates a known weakness expects a violation. */
  readonly expect?: 'pass' | 'violation';
}

const CHECK_FIELDS: OptionFields<CheckSystemOptions> = {
  nodes: 'refuse',
  durationMs: 'refuse',
  seed: 'refuse',
  root: 'warn',
  expect: { otherNames: ['expected'] },
};

/**
 * Runs a real system under a scenario and checks it, in any test runner. Throws LC_ENVIRONMENT if the system does not start, and an
 * Error with the report if the verdict is not the expected one.
 *
 * @example
 * ```ts
 * import { checkSystem } from 'lightcone';
 * import type { System } from 'lightcone/systems';
 *
 * declare const mySystem: System; // from defineSystem
 * await checkSystem(mySystem, 'default', { durationMs: 5000 });
 * ```
 */
export async function checkSystem(
  system: System,
  scenario: Scenario | string = 'default',
  options: CheckSystemOptions = {},
): Promise<SystemReport & WithCrashes> {
  checkFields('checkSystem', options, CHECK_FIELDS);
  const rerun = commandOfTest(callersOf(checkSystem));
  const [least, most] = system.capabilities.nodes;
  const { nodes = Math.min(most, Math.max(least, 3)), durationMs = 10_000, seed = 1, root = process.cwd(), expect = 'pass' } = options;
  const chosen = typeof scenario === 'string' ? named(system, scenario)({ nodes, durationMs, seed }) : scenario;
  checksFor(chosen, workloadNamed(chosen.workload.kind, system.workloads), system);
  const run = await runOnSystem(system, chosen, { root, signal: new AbortController().signal });
  const report = judgeRun(run, chosen, system, { rerun });
  if (report.verdict !== expect) throw new Error(`expected ${expect}, but the verdict is ${report.verdict}\n${systemReportText(report)}`);
  return report;
}

function named(system: System, name: string): System['scenarios'][string] {
  const make = Object.hasOwn(system.scenarios, name) ? system.scenarios[name] : undefined;
  if (make !== undefined) return make;
  const names = Object.keys(system.scenarios).join(', ');
  throw new LightconeError('LC_USAGE', `${system.name} has no scenario ${JSON.stringify(name)}; it has: ${names}`, { scenario: name });
}
