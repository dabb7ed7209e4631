/** Hands the setup of the previous release, and what is known of each release alone, to other threads. They would learn the same. */
import { adoptSetup, type SharedSetup, shareSetup } from '../../run/setup/shared-setup.ts';
import { ownOperationsOf, type SearchedProgram } from '../searched-program.ts';
import type { Baseline } from './baseline.ts';

/** Plain data, for a structured clone. */
export interface SharedRollouts {
  readonly setup: SharedSetup | undefined;
  /** The planner's own map, so a thread that starts later gets what has been learned until then. */
  readonly baselines: ReadonlyMap<number, Baseline>;
}

/** Undefined for a program without a previous release. */
export function shareRollouts(simulated: SearchedProgram): SharedRollouts | undefined {
  const previous = ownOperationsOf(simulated)?.previous;
  return previous && simulated.rollouts && { setup: shareSetup(previous.program), baselines: simulated.rollouts.baselines };
}

/** In another thread, before the first turn of the same program. */
export function adoptRollouts(simulated: SearchedProgram, { setup, baselines }: SharedRollouts): void {
  const previous = ownOperationsOf(simulated)?.previous;
  if (previous !== undefined && setup !== undefined) adoptSetup(previous.program, setup);
  for (const [nodes, baseline] of baselines) simulated.rollouts?.baselines.set(nodes, baseline);
}
