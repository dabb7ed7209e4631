/**
 * Decides whether the mix of releases is to blame. A control run has the same plan, in which a release replaces itself. Since a race
 * may come and go with the timing, each plan also runs with other delays.
 */
import type { Plan } from '../../../../simulator/index.ts';
import { symptomsIn } from '../../run/rollout/oracle/judge.ts';
import { changeRollout, type Release } from '../../run/rollout/settings.ts';
import { type ProgramSettings, settingsOf } from '../../run/settings.ts';
import { surviving, violationsOf } from '../../run/violations.ts';
import { nameOfViolation } from '../findings/seed-findings.ts';
import type { ControlRuns, SeedRun } from './control-runs.ts';

/** `alone`: one release does it too. `rare`: it came too seldom to be tied to the mix. */
export type Blame = 'mix' | 'alone' | 'rare';

/** Together they leave a race of one release a chance of about 0.3 % to be taken for the mix. */
const RECURRENCES = 3;
const MOST_TIMINGS = 8;
const CONTROLS_IF_STEADY = 4;
const CONTROLS_IF_UNSTEADY = 12;

/** Timing 0 is the plan itself. The operations keep their random numbers, which follow from the seed in the settings. */
const withTiming = (plan: Plan, timing: number): Plan => surviving({ ...plan, seed: (plan.seed + timing * 0x9e37_79b9) % 2 ** 32 });

/** The controls with the first `timings` timings. */
export const releasesAlone = (plan: Plan, timings: number, releases: readonly Release[] = ['old', 'new']): readonly Plan[] =>
  Array.from({ length: timings }, (_, timing) =>
    releases.map((release) => withTiming(changeRollout(plan, { from: release, to: release }), timing)),
  ).flat();

const hasOneRelease = ({ rollout }: ProgramSettings): boolean => rollout?.from === rollout?.to;

/** The keys of all symptoms that the controls so far have shown. */
export const symptomsAlone = (controls: ControlRuns): readonly string[] =>
  controls.all.flatMap(({ plan, run }) => (hasOneRelease(settingsOf(plan)) ? symptomsIn(run.coverage) : []));

export async function blameSymptom(controls: ControlRuns, plan: Plan, symptom: string): Promise<Blame> {
  const shows = ({ run }: SeedRun): boolean => symptomsIn(run.coverage).includes(symptom);
  if (await controls.find(releasesAlone(plan, 1), shows)) return 'alone';
  let [recurrences, timings] = [0, 0];
  while (recurrences < RECURRENCES && RECURRENCES - recurrences <= MOST_TIMINGS - timings)
    recurrences += Number(shows(await controls.run(withTiming(plan, ++timings))));
  if (await controls.find(releasesAlone(plan, timings === RECURRENCES ? CONTROLS_IF_STEADY : CONTROLS_IF_UNSTEADY), shows)) return 'alone';
  return recurrences < RECURRENCES ? 'rare' : 'mix';
}

/** Whether only the previous release has the finding with this name, such as a crash or a failed `check`. */
export async function isOnlyOfPrevious(controls: ControlRuns, plan: Plan, name: string): Promise<boolean> {
  const shows = ({ run }: SeedRun): boolean => violationsOf(run).map(nameOfViolation).includes(name);
  const findIn = (release: Release) => controls.find(releasesAlone(plan, CONTROLS_IF_STEADY, [release]), shows);
  return (await findIn('old')) !== undefined && (await findIn('new')) === undefined;
}
