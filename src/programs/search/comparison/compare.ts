/** The serial comparison: a service is its own specification. What overlapping requests do has to be what some serial order of them does. */
import { LightconeError } from '../../../core/index.ts';
import type { Plan } from '../../../simulation/index.ts';
import type { CheckedOperations } from '../../definition/operations.ts';
import type { Experiment } from '../../run/experiments/experiment.ts';
import { experimentIn } from '../../run/experiments/subject.ts';
import { inTurn } from '../../run/simulation.ts';
import type { Finding } from '../finding.ts';
import { ownOperationsOf, type SearchedProgram } from '../searched-program.ts';
import { Comparison } from './comparison.ts';
import type { ComparisonRequest, ComparisonResult } from './result.ts';
import { runExperiments, type Work } from './runner.ts';

/** The number of pairs grows with the square of this. */
const MOST_OPERATIONS = 60;

/** Throws LC_USAGE. */
function partsOf(
  simulated: SearchedProgram,
): Required<Pick<SearchedProgram, 'plan' | 'experiments'>> & { readonly program: CheckedOperations } {
  const { plan, experiments } = simulated;
  const program = ownOperationsOf(simulated);
  if (program === null || plan === undefined || experiments === undefined)
    throw new LightconeError('LC_USAGE', `${simulated.program.name} has no \`operations\` to compare with serial runs`);
  const count = Object.keys(program.operations).length;
  if (count <= MOST_OPERATIONS) return { program, plan, experiments };
  const advice = 'split them into several programs of operations that share data, or set `compare: false`';
  throw new LightconeError(
    'LC_USAGE',
    `${program.name} has ${count} \`operations\`, and at most ${MOST_OPERATIONS} can be compared: ${advice}`,
    { count },
  );
}

/** Throws LC_USAGE unless the comparison can give a finding of that name. */
function checkOnly(only: string | undefined, { operations }: CheckedOperations): void {
  const [, kind, rest = ''] = /^([\w-]+):?(.*)/s.exec(only ?? '') ?? [];
  const namesOperation = Object.keys(operations).some(
    (name) => rest === name || rest.startsWith(`${name}+`) || rest.startsWith(`${name}:`),
  );
  if (
    only === undefined ||
    kind === 'crash' ||
    kind === 'stays-down' ||
    (['race', 'retry', 'redelivery', 'answer', 'error'].includes(kind ?? '') && namesOperation)
  )
    return;
  const [first] = Object.keys(operations);
  throw new LightconeError(
    'LC_USAGE',
    `${JSON.stringify(only)} is no finding of the comparison: give its name as it was printed, such as race:${first}+${first}:orders`,
    { only },
  );
}

export interface ComparisonStart {
  newComparison(): Comparison;
  /** Carries out the experiments of the work, until `goesOn` returns false. */
  run(work: Work<void>, goesOn: () => boolean): Promise<void>;
}

/** Call it outside a turn. Rejects with LC_USAGE if the program is beyond a limit. */
export async function startComparison(simulated: SearchedProgram, request: ComparisonRequest): Promise<ComparisonStart> {
  const { program, plan, experiments } = partsOf(simulated);
  checkOnly(request.only, program);
  const base = await inTurn(() => plan(1, request.nodes, []));
  return {
    newComparison: () => new Comparison(program, base, request),
    run: (work, goesOn) => runExperiments(work, { base, subjectOf: experiments, goesOn }),
  };
}

/** The whole comparison in this thread. Call it outside a turn. Rejects with LC_USAGE if the program is beyond a limit. */
export async function compareWithSerialRuns(simulated: SearchedProgram, request: ComparisonRequest): Promise<ComparisonResult> {
  const { newComparison, run } = await startComparison(simulated, request);
  const comparison = newComparison();
  await run(comparison.run(), () => request.onProgress?.(comparison.coverage) !== false);
  return comparison.result;
}

/** Whether a saved run comes from the serial comparison. */
export const isComparisonPlan = ({ settings }: Plan): boolean => experimentIn(settings) !== undefined;

/** Runs a saved run of the comparison and its serial runs again. Returns the findings that it still gives. Call it outside a turn. */
export async function compareAgain(simulated: SearchedProgram, saved: Plan): Promise<readonly Finding[]> {
  const { program, experiments } = partsOf(simulated);
  const { wrongOutcome: _, ...settings } = saved.settings;
  const base = { ...saved, settings };
  const experiment = experimentIn(settings) as Experiment;
  const unknown = [...experiment.prefix, ...experiment.calls, ...experiment.probes].find(
    ({ operation }) => !Object.hasOwn(program.operations, operation),
  );
  if (unknown !== undefined)
    throw new LightconeError('LC_USAGE', `the run has the operation ${unknown.operation}, which \`operations\` lacks`);
  const comparison = new Comparison(program, base, {
    nodes: saved.names?.length ?? program.nodes,
    faults: program.faults,
    keepGoing: true,
  });
  await runExperiments(comparison.repeat(experiment), { base, subjectOf: experiments, goesOn: () => true });
  return comparison.result.findings;
}
