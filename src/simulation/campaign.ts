/** Runs many seeds. It returns the first violation with the data that repeats it, and the goals that the runs reached. */
import { generalGoals, liarGoals } from './coverage.ts';
import type { Plan } from './plan.ts';
import { type ReplayFile, replayOf } from './replay-file.ts';
import { type RunResult, simulate } from './simulate.ts';
import type { Goal, Subject } from './subject.ts';
import { drawPlan, type SwarmOptions } from './swarm.ts';

export interface CampaignOptions extends SwarmOptions {
  readonly subject: Subject;
  /** The number of seeds, starting with `firstSeed` (default 1). */
  readonly seeds: number;
  readonly firstSeed?: number;
  readonly mutant?: string;
  /** Continue after a violation. */
  readonly keepGoing?: boolean;
  /** Draws the plan of a seed. The default is `drawPlan`. */
  readonly draw?: (subject: Subject, seed: number) => Plan;
  /** Called after each run. Return false to end the campaign. */
  readonly onRun?: (seed: number, result: RunResult) => boolean | undefined;
}

export interface Failure {
  readonly seed: number;
  readonly plan: Plan;
  readonly result: RunResult;
  readonly replay: ReplayFile;
}

export interface CampaignResult {
  readonly runs: number;
  readonly steps: number;
  readonly acknowledged: number;
  /** The simulated time of all runs together, in microseconds. */
  readonly simulatedUs: number;
  readonly failures: readonly Failure[];
  /** The number of runs that reached each goal, including 0. */
  readonly coverage: ReadonlyMap<string, number>;
  /** The number of runs that were not required to make progress, by reason. */
  readonly stalled: ReadonlyMap<string, number>;
}

/** Simulates a protocol with many seeds. Each seed draws its own faults and workload. It stops at the first violation unless `keepGoing`. */
export function campaign(options: CampaignOptions): CampaignResult {
  const { subject, seeds, firstSeed = 1 } = options;
  const coverage = new Map<string, number>(goalsOf(subject).map(({ name }) => [name, 0]));
  const stalled = new Map<string, number>();
  const failures: Failure[] = [];
  let runs = 0;
  let steps = 0;
  let acknowledged = 0;
  let simulatedUs = 0;
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    const plan = options.draw?.(subject, seed) ?? drawPlan(subject, seed, options);
    const result = simulate(subject, plan);
    runs++;
    steps += result.steps;
    acknowledged += result.acknowledged;
    simulatedUs += result.timeUs;
    for (const goal of result.coverage.keys()) coverage.set(goal, (coverage.get(goal) ?? 0) + 1);
    if (result.stalled !== null) stalled.set(result.stalled, (stalled.get(result.stalled) ?? 0) + 1);
    if (result.violation !== null) failures.push({ seed, plan, result, replay: replayOf(subject.name, plan, result, options.mutant) });
    if (options.onRun?.(seed, result) === false) break;
    if (result.violation !== null && options.keepGoing !== true) break;
  }
  return { runs, steps, acknowledged, simulatedUs, failures, coverage, stalled };
}

/** The goals for a campaign of `subject`. */
export function goalsOf(subject: Subject): readonly Goal[] {
  const general = subject.survivesLiars === undefined ? generalGoals : [...generalGoals, ...liarGoals];
  return [...general.filter(({ name }) => !(subject.beyond ?? []).includes(name)), ...subject.goals];
}
