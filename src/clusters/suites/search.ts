/**
 * Searches seed by seed for a violation, then shrinks the failure. Between seeds the caller may show progress or stop.
 * The portfolio of runs and its budget come from the simulator.
 */
import { checkFields, type OptionFields } from '../../base/core/index.ts';
import {
  type CampaignOptions,
  type CampaignResult,
  concludeCampaign,
  type Failure,
  type JudgedCampaign,
  joinResults,
  namesFaults,
  noResults,
  type Plan,
  type ReplayFile,
  type RunResult,
  runSeed,
  SEED_RANGE_FIELDS,
  SHRINK_FIELDS,
  type ShrinkOptions,
  type Subject,
  shrink,
  simulate,
} from '../../simulator/index.ts';

export interface SearchOptions extends Omit<CampaignOptions, 'keepGoing'> {
  /** Starts each run, if a run cannot start at any time: programs need a turn of the event loop. */
  readonly turn?: <T>(work: () => T) => Promise<T>;
  /** Called after each seed. false ends the search; the callback may also throw (or reject) to stop it. */
  readonly onSeed?: (sofar: CampaignResult) => boolean | undefined | Promise<boolean | undefined>;
}

const SEARCH_FIELDS: OptionFields<SearchOptions> = { ...SEED_RANGE_FIELDS, turn: 'refuse', onSeed: 'refuse' };

/** The asynchronous form of `campaign`. It ends at the first violation. */
export async function search(options: SearchOptions): Promise<JudgedCampaign> {
  checkFields('search', options, SEARCH_FIELDS);
  const { seeds, firstSeed = 1, onSeed, onRun, turn = async (work) => work() } = options;
  let total = noResults(options.subject);
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    const one = await turn(() => {
      const { run, results } = runSeed(options, seed);
      onRun?.(seed, run);
      return results;
    });
    total = joinResults(total, one);
    if ((await onSeed?.(total)) === false || one.failures.length > 0) break;
  }
  return { ...total, ...concludeCampaign(total, { needsFaults: namesFaults(options) }) };
}

export interface SmallFailure {
  readonly replay: ReplayFile;
  /** The number of runs needed to shrink the failure. */
  readonly attempts: number;
  readonly before: FailureSize;
  readonly after: FailureSize;
}

export interface FailureSize {
  readonly nodes: number;
  readonly faults: number;
  readonly operations: number;
  readonly steps: number;
}

const faultsAfterHeal = (subject: Subject, plan: Plan): number =>
  plan.liveness === null ? 0 : simulate(subject, plan, { skipHistory: true }).afterHeal.length;

/** Shrinks a failure to a small run with the same violation, or with another one that `fails` accepts. */
export function makeSmall(
  subject: Subject,
  failure: Failure,
  options: ShrinkOptions = {},
  fails?: (result: RunResult) => boolean,
): SmallFailure {
  checkFields('makeSmall', options, SHRINK_FIELDS);
  const { replay, attempts, operations } = shrink(subject, failure.replay, fails, options);
  return {
    replay,
    attempts,
    before: {
      nodes: failure.plan.nodes,
      faults: failure.result.resolved.length + faultsAfterHeal(subject, failure.plan),
      operations: failure.result.invoked,
      steps: failure.result.steps,
    },
    after: {
      nodes: replay.plan.nodes,
      faults: replay.plan.faults.length + faultsAfterHeal(subject, replay.plan),
      operations: operations ?? failure.result.invoked,
      steps: replay.violation?.step ?? failure.result.steps,
    },
  };
}
