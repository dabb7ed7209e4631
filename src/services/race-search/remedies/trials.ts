/** Shares a budget of experiments among the remedies of all findings. Each finding gets its first trial before any gets its second. */
import type { Work } from '../../experiments/index.ts';
import { STAND_IN_HAS_NO_LOCKS } from '../../stores/index.ts';
import type { Survey } from '../survey/survey.ts';
import type { Advice, TrialResult } from './advice.ts';
import { RemedyTrial } from './trial.ts';

/** A search with `--only` has few experiments, and its time goes into the start. */
const LEAST_BUDGET = 60;
/** The cost of a trial's reset and possible restart, measured in experiments. */
const START_COST = 10;

const NEEDS_REAL_SERVER: TrialResult = { status: 'not-tried', result: STAND_IN_HAS_NO_LOCKS };

/** The budget is the number of experiments that the search has had. `open` are the findings of `all` that are not accepted. */
export function* tryRemedies(survey: Survey, open: readonly Advice[], all: readonly Advice[], onResult: () => void): Work<void> {
  const { outcomes } = survey.knowledge;
  const budget = Math.max(LEAST_BUDGET, outcomes.count);
  const queue = open.filter(({ next }) => next !== undefined).slice(0, Math.ceil(budget / START_COST));
  const controls = new Map<Advice, TrialResult | null>();
  const brokenRequests = new Set<string>();
  for (const advice of all) advice.peers = all;
  // All control runs come first, because no patch is in use yet.
  outcomes.usePatch(undefined);
  for (const advice of queue) controls.set(advice, yield* new RemedyTrial(survey, advice, all).runControl());
  let end = outcomes.count + budget;
  for (let advice = queue.shift(); advice?.next !== undefined && outcomes.count < end; advice = queue.shift()) {
    const { patch } = advice.next;
    // Without this ability, the database carries out one transaction at a time.
    const isPossible = patch.kind === 'migration' || survey.runner.abilities.includes('slow-rows');
    end -= START_COST;
    const share = (end - outcomes.count) / (queue.length + 2);
    const obstacle = isPossible ? controls.get(advice) : NEEDS_REAL_SERVER;
    advice.note(obstacle ?? (yield* new RemedyTrial(survey, advice, all).run(patch, share, brokenRequests)));
    if (advice.next !== undefined) queue.push(advice);
    onResult();
  }
}
