/** The serial comparison of a simulated program. */

import { LightconeError } from '../../../../base/core/index.ts';
import type { Plan } from '../../../../simulator/index.ts';
import type { CheckedOperations, ProgramFault } from '../../../definition/index.ts';
import type { Experiment } from '../../../experiments/index.ts';
import { faultsAskedBy } from '../../../faults/index.ts';
import { checkOnly, checkOperationCount } from '../../../findings/index.ts';
import {
  Comparison,
  type ComparisonCoverage,
  type ComparisonOptions,
  type ComparisonResult,
  type Extent,
} from '../../../race-search/index.ts';
import { experimentIn } from '../../run/experiments/subject.ts';
import { inTurn } from '../../run/simulation.ts';
import type { Finding } from '../finding.ts';
import { ownOperationsOf, type SearchedProgram } from '../searched-program.ts';
import { compareInThreads, type Exchange, type ExperimentThreads, relayExperiments } from './parallel.ts';
import { ABILITIES, type Pause, type RunnerSettings, SimulatedRunner } from './simulated-runner.ts';

export interface ComparisonRequest extends Pick<ComparisonOptions, 'keepGoing' | 'only' | 'quick' | 'strict' | 'reduction'> {
  readonly nodes: number;
  readonly faults: readonly ProgramFault[];
  /** Called after each experiment, outside the simulation but perhaps within a turn. False ends the comparison. */
  onProgress?(coverage: ComparisonCoverage, share?: number): boolean;
  /** Called for each finding, also for an accepted one, as soon as it is confirmed, and again when it gets another name. */
  onFinding?(finding: Finding): void;
  /** Gets the function that tries the remedies of the findings, and passes the results to `onFinding`. It is for the end of the search. */
  offerTrials?(tryRemedies: (goesOn: () => boolean) => Promise<void>): void;
  readonly pause?: Pause;
  /** Absent: all experiments run in this thread. */
  readonly createThreads?: (() => ExperimentThreads) | undefined;
}

export type SimulatedComparisonResult = ComparisonResult<Finding>;

/** Throws LC_USAGE. */
function partsOf(
  simulated: SearchedProgram,
): Required<Pick<SearchedProgram, 'basePlan' | 'experiments'>> & { readonly program: CheckedOperations } {
  const { basePlan, experiments } = simulated;
  const program = ownOperationsOf(simulated);
  if (program === null || basePlan === undefined || experiments === undefined)
    throw new LightconeError('LC_USAGE', `${simulated.program.name} has no \`operations\` to compare with serial runs`);
  checkOperationCount(program);
  return { program, basePlan, experiments };
}

export interface ComparisonStart {
  readonly runner: SimulatedRunner;
  newComparison(extent?: Extent): Comparison;
  resultOf(comparison: Comparison): SimulatedComparisonResult;
}

/** `base` is a plan without faults. Must not be called within `inTurn`. Rejects with LC_USAGE if the program is beyond a limit. */
export async function startComparison(simulated: SearchedProgram, request: ComparisonRequest, base?: Plan): Promise<ComparisonStart> {
  const { program, basePlan, experiments } = partsOf(simulated);
  const { nodes, faults, keepGoing, only, strict } = request;
  checkOnly(only, program);
  const runner = new SimulatedRunner(program, nodes, base ?? (await inTurn(() => basePlan(nodes))), experiments, request.pause);
  const options: ComparisonOptions = {
    interruptions: faultsAskedBy(faults, ABILITIES),
    keepGoing,
    only,
    strict,
    quick: request.quick,
    reduction: request.reduction,
    onFinding: (finding) => request.onFinding?.(runner.withReplay(finding)),
  };
  return {
    runner,
    newComparison: (extent) => new Comparison({ ...program, recorded: program.recording?.program }, runner, options, extent),
    resultOf(comparison) {
      const { result } = comparison;
      request.offerTrials?.((goesOn) => comparison.tryRemedies(goesOn));
      return { ...result, findings: result.findings.map((finding) => runner.withReplay(finding)) };
    },
  };
}

/** The whole comparison, as `startComparison` begins it. */
export async function compareWithSerialRuns(
  simulated: SearchedProgram,
  request: ComparisonRequest,
  base?: Plan,
): Promise<SimulatedComparisonResult> {
  const { runner, newComparison, resultOf } = await startComparison(simulated, request, base);
  const comparison = newComparison();
  const goesOn = (): boolean => request.onProgress?.(comparison.coverage, comparison.share) !== false;
  if (request.createThreads === undefined) await runner.run(comparison.run(), goesOn);
  else await compareInThreads(comparison, runner, request.createThreads(), goesOn);
  return resultOf(comparison);
}

/** Carries out the experiments of a comparison that another thread leads. It ends only with an error. */
export function serveExperiments(simulated: SearchedProgram, { nodes, base }: RunnerSettings, exchange: Exchange): Promise<void> {
  const { program, experiments } = partsOf(simulated);
  const runner = new SimulatedRunner(program, nodes, base, experiments);
  return runner.run(relayExperiments(runner, exchange), () => true);
}

/** Whether a saved run comes from the serial comparison. */
export const isComparisonPlan = ({ settings }: Plan): boolean => experimentIn(settings) !== undefined;

/** Runs a saved run of the comparison and its serial runs again. Call it outside a turn. */
export async function compareAgain(simulated: SearchedProgram, saved: Plan, strict = false): Promise<SimulatedComparisonResult> {
  const { program } = partsOf(simulated);
  const experiment = experimentIn(saved.settings) as Experiment;
  const unknown = [...experiment.prefix, ...experiment.calls, ...experiment.probes].find(
    ({ operation }) => !Object.hasOwn(program.operations, operation),
  );
  if (unknown !== undefined)
    throw new LightconeError('LC_USAGE', `the run has the operation ${unknown.operation}, which \`operations\` lacks`);
  const request = { nodes: saved.names?.length ?? program.nodes, faults: program.faults, keepGoing: true, strict };
  const { runner, newComparison, resultOf } = await startComparison(simulated, request, saved);
  const comparison = newComparison('survey');
  await runner.run(comparison.repeat(experiment), () => true);
  return resultOf(comparison);
}
