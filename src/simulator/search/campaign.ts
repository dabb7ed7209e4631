/** Runs many seeds. It returns the first violation with the data that repeats it, and the goals that the runs reached. */

import { checkFields, type OptionFields, pickFields } from '../../base/core/index.ts';
import type { Conclusion } from '../../verdicts/checkers/index.ts';
import type { Goal, Subject } from '../definition/subject.ts';
import type { Plan } from '../plans/plan.ts';
import { type ReplayFile, replayOf } from '../plans/replay-file.ts';
import { drawPlan, SWARM_FIELDS, type SwarmOptions } from '../plans/swarm.ts';
import { type RunResult, simulate } from '../run/simulate.ts';
import {
  type CampaignEvidence,
  concludeCampaign,
  evidenceIn,
  evidenceOfRun,
  joinEvidence,
  namesFaults,
  noEvidence,
  sumCounts,
} from './campaign-evidence.ts';
import { generalGoals, liarGoals } from './coverage.ts';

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

export const SEED_RANGE_FIELDS: OptionFields<Omit<CampaignOptions, 'keepGoing'>> = {
  ...SWARM_FIELDS,
  subject: 'refuse',
  seeds: 'refuse',
  firstSeed: { otherNames: ['seed'] },
  mutant: 'refuse',
  draw: 'refuse',
  onRun: 'refuse',
};
const CAMPAIGN_FIELDS: OptionFields<CampaignOptions> = { ...SEED_RANGE_FIELDS, keepGoing: 'refuse' };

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
  /** What the runs tested. */
  readonly evidence?: CampaignEvidence;
}

/** The results of some seeds, before a verdict. Those of consecutive seeds can be joined. */
export interface SeedResults extends CampaignResult {
  readonly evidence: CampaignEvidence;
}

/** A campaign with its verdict. One without failures is `unknown` if its runs did not test what was asked for. */
export interface JudgedCampaign extends SeedResults, Conclusion {
  /** Of a program with databases: the name and version of each one's engine. */
  readonly engines?: { readonly [database: string]: string };
}

/** Simulates a protocol with many seeds. Each seed draws its own faults and workload. It stops at the first violation unless `keepGoing`. */
export function campaign(options: CampaignOptions): JudgedCampaign {
  checkFields('campaign', options, CAMPAIGN_FIELDS);
  const { subject, seeds, firstSeed = 1, onRun } = options;
  let total = noResults(subject);
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    const { run, results } = runSeed(options, seed);
    total = joinResults(total, results);
    if (onRun?.(seed, run) === false) break;
    if (run.violation !== null && options.keepGoing !== true) break;
  }
  return { ...total, ...concludeCampaign(total, { needsFaults: namesFaults(options) }) };
}

/** Runs one seed of a campaign. */
export function runSeed(options: Omit<CampaignOptions, 'seeds'>, seed: number): { readonly run: RunResult; readonly results: SeedResults } {
  const { subject } = options;
  const plan = options.draw?.(subject, seed) ?? drawPlan(subject, seed, pickFields(options, SWARM_FIELDS));
  const run = simulate(subject, plan);
  const results = {
    runs: 1,
    steps: run.steps,
    acknowledged: run.acknowledged,
    simulatedUs: run.timeUs,
    failures: run.violation === null ? [] : [{ seed, plan, result: run, replay: replayOf(subject.name, plan, run, options.mutant) }],
    coverage: new Map([...run.coverage.keys()].map((goal) => [goal, 1])),
    stalled: new Map(run.stalled === null ? [] : [[run.stalled, 1]]),
    evidence: evidenceOfRun(subject, plan, run, options),
  };
  return { run, results };
}

export const noResults = (subject: Subject): SeedResults => ({
  runs: 0,
  steps: 0,
  acknowledged: 0,
  simulatedUs: 0,
  failures: [],
  coverage: new Map(goalsOf(subject).map(({ name }) => [name, 0])),
  stalled: new Map(),
  evidence: noEvidence,
});

/** The results of all seeds up to those of `next`. */
export const joinResults = (sofar: CampaignResult, next: CampaignResult): SeedResults => ({
  runs: sofar.runs + next.runs,
  steps: sofar.steps + next.steps,
  acknowledged: sofar.acknowledged + next.acknowledged,
  simulatedUs: sofar.simulatedUs + next.simulatedUs,
  failures: next.failures.length === 0 ? sofar.failures : [...sofar.failures, ...next.failures],
  coverage: sumCounts(sofar.coverage, next.coverage),
  stalled: sumCounts(sofar.stalled, next.stalled),
  evidence: joinEvidence(evidenceIn(sofar), evidenceIn(next)),
});

/** The goals for a campaign of `subject`. */
export function goalsOf(subject: Subject): readonly Goal[] {
  const general = subject.survivesLiars === undefined ? generalGoals : [...generalGoals, ...liarGoals];
  return [...general.filter(({ name }) => !(subject.beyond ?? []).includes(name)), ...subject.goals];
}
