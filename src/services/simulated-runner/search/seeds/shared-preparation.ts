/** Hands all that comes before the first seed to another thread: the setup, the measurements, and what is known of each release. */
import { runSeed } from '../../../../simulator/index.ts';
import { adoptSetup, type SharedSetup, shareSetup } from '../../run/setup/shared-setup.ts';
import { inTurn } from '../../run/simulation.ts';
import type { SharedMeasurements } from '../plans/measurements.ts';
import type { Baseline } from '../rollouts/baseline.ts';
import { ownOperationsOf, type SearchedProgram } from '../searched-program.ts';

/** Plain data, for a structured clone. */
export interface SharedPreparation {
  readonly setup: SharedSetup | undefined;
  readonly previousSetup: SharedSetup | undefined;
  /** The planner's own map, so a thread that starts later gets what has been learned until then. */
  readonly baselines: ReadonlyMap<number, Baseline> | undefined;
  readonly measurements: SharedMeasurements | undefined;
}

export function sharePreparation(simulated: SearchedProgram): SharedPreparation {
  const previous = ownOperationsOf(simulated)?.previous;
  return {
    setup: shareSetup(simulated.program),
    previousSetup: previous && simulated.rollouts && shareSetup(previous.program),
    baselines: previous && simulated.rollouts?.baselines,
    measurements: simulated.measurements?.shared,
  };
}

/** In another thread, before the first turn of the same program. */
export async function adoptPreparation(simulated: SearchedProgram, shared: SharedPreparation): Promise<void> {
  const { program, subject, plan, measurements } = simulated;
  if (shared.setup !== undefined) adoptSetup(program, shared.setup);
  const previous = ownOperationsOf(simulated)?.previous;
  if (previous !== undefined && shared.previousSetup !== undefined) adoptSetup(previous.program, shared.previousSetup);
  for (const [nodes, baseline] of shared.baselines ?? []) simulated.rollouts?.baselines.set(nodes, baseline);
  if (shared.measurements === undefined || plan === undefined) return;
  const { seed, nodes } = shared.measurements.first;
  const runFirst = () => runSeed({ subject, draw: () => plan(seed, nodes, []) }, seed);
  await inTurn(() => measurements?.runFirst(seed, nodes, runFirst, shared.measurements));
}
