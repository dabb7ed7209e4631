/**
 * Runs a stage of an exercise, and reduces its first failure. The general shrinker would also shorten the run, and so take away
 * the time that a stage allows for an election.
 */
import { Random } from '../../base/core/index.ts';
import { type Plan, type ReplayFile, replayOf, type Script, scriptedPlan, simulate, type Violation } from '../../simulator/index.ts';
import type { Exercise, Stage } from './exercise.ts';

export interface StageFailure {
  readonly violation: Violation;
  /** It no longer fails in this way without any one of its operations or faults. */
  readonly script: Script;
  readonly replay: ReplayFile;
  /** False: the same script ran differently a second time. */
  readonly repeats: boolean;
}

const LINK_US = [15_000, 25_000] as const;

function failureOf(exercise: Exercise, script: Script): Omit<StageFailure, 'repeats'> | null {
  const subject = exercise.subject();
  const plan: Plan = { ...scriptedPlan(subject, script, LINK_US), afterViolation: 'stop' };
  const result = simulate(subject, plan);
  return result.violation && { violation: result.violation, script, replay: replayOf(exercise.name, plan, result) };
}

function reduce(exercise: Exercise, failure: Omit<StageFailure, 'repeats'>): StageFailure {
  let smallest = failure;
  // Leaving out large parts first saves most of the long runs.
  for (const list of ['operations', 'faults'] as const)
    for (let size = smallest.script[list].length; size > 0; size = Math.floor(size / 2))
      for (let end = smallest.script[list].length; end >= size; end -= size) {
        const smaller = failureOf(exercise, { ...smallest.script, [list]: smallest.script[list].toSpliced(end - size, size) });
        if (smaller?.violation.invariant === failure.violation.invariant) smallest = smaller;
      }
  if (smallest !== failure) return reduce(exercise, smallest);
  return { ...smallest, repeats: failureOf(exercise, smallest.script)?.replay.hash === smallest.replay.hash };
}

/** Null: all runs of the stage passed. */
export function gradeStage(exercise: Exercise, stage: Stage, firstSeed = 1): StageFailure | null {
  for (let run = 0; run < stage.runs; run++) {
    const seed = (firstSeed + run) % 2 ** 32;
    const drawn = stage.draw(new Random(seed, stage.title), run);
    const failure = failureOf(exercise, { seed, settings: {}, faults: [], operations: [], messageFaults: [], ...drawn });
    if (failure !== null) return reduce(exercise, failure);
  }
  return null;
}
