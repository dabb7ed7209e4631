/** Hands all that comes before the first seed to another thread: the setup, the measurements, and what is known of each release. */
import { runSeed } from '../../../../simulator/index.ts';
import { adoptSetup, type SharedSetup, shareSetup } from '../../run/setup/shared-setup.ts';
import { inTurn } from '../../run/simulation.ts';
import type { SharedMeasurements } from '../plans/measurements.ts';
import { adoptRollouts, type SharedRollouts, shareRollouts } from '../rollouts/shared-rollouts.ts';
import type { SearchedProgram } from '../searched-program.ts';

/** Plain data, for a structured clone. */
export interface SharedPreparation {
  readonly setup: SharedSetup | undefined;
  readonly rollouts: SharedRollouts | undefined;
  readonly measurements: SharedMeasurements | undefined;
}

export const sharePreparation = (simulated: SearchedProgram): SharedPreparation => ({
  setup: shareSetup(simulated.program),
  rollouts: shareRollouts(simulated),
  measurements: simulated.measurements?.shared,
});

/** In another thread, before the first turn of the same program. */
export async function adoptPreparation(simulated: SearchedProgram, shared: SharedPreparation): Promise<void> {
  const { program, subject, plan, measurements } = simulated;
  if (shared.setup !== undefined) adoptSetup(program, shared.setup);
  if (shared.rollouts !== undefined) adoptRollouts(simulated, shared.rollouts);
  if (shared.measurements === undefined || plan === undefined) return;
  const { seed, nodes } = shared.measurements.first;
  const runFirst = () => runSeed({ subject, draw: () => plan(seed, nodes, []) }, seed);
  await inTurn(() => measurements?.runFirst(seed, nodes, runFirst, shared.measurements));
}
