/** Turns the objections of the judge into findings: gives the service more time, and then confirms each on fresh processes. */

import { type Breakdown, type Experiment, hasMissedAim, type Outcome, type Work } from '../experiments/index.ts';
import { crashName } from './crash-name.ts';
import { isEmpty } from './effects/difference.ts';
import type { Trial } from './effects/effects.ts';
import { type ComparisonFinding, type Evidence, kindOf, nameOf } from './finding.ts';
import { isObjection, Judge, type Knowledge, type Objection, type Verdict } from './judge.ts';
import { joinName } from './name-words.ts';
import { describe } from './words.ts';

const NOT_WAITED = 'It is not known whether the service mends this minutes later: the login of `prepare` had expired by then.';

export function findingOfBreakdown({ kind, service, error, summary }: Breakdown, evidence: Evidence): ComparisonFinding {
  return { name: kind === 'crash' ? crashName(service, error) : joinName(kind, service), kind, summary, details: [], evidence };
}

export class Examiner {
  readonly #knowledge: Knowledge;

  constructor(knowledge: Knowledge) {
    this.#knowledge = knowledge;
  }

  *judge(experiment: Experiment): Work<{ readonly outcome: Outcome; readonly verdict: Verdict }> {
    const outcome = yield* this.#knowledge.outcomes.of(experiment);
    const showsNothing = hasMissedAim(experiment, outcome) || this.#knowledge.outcomes.hasLostLogin(outcome);
    const verdict: Verdict = showsNothing ? { kind: 'explained' } : yield* new Judge(this.#knowledge, { experiment, outcome }).judge();
    return { outcome, verdict };
  }

  /** Whether leases, sweepers or retries of jobs mend the damage in time. `unknown`: the login did not last for the longest wait. */
  *#mendsItself(experiment: Experiment, hasPeriodicWork: boolean): Work<'yes' | 'no' | 'unknown'> {
    const { schedule, settleMs, calls } = experiment;
    const { quietMs, longWaitMs, recoveryMs } = this.#knowledge.timing;
    const hasBackgroundWork = hasPeriodicWork || calls.some((call) => call.settleMs > quietMs);
    const later: Experiment[] =
      schedule.kind === 'retry'
        ? [longWaitMs, recoveryMs].map((ms) => ({ ...experiment, schedule: { ...schedule, waitMs: schedule.waitMs + ms } }))
        : hasBackgroundWork
          ? [{ ...experiment, settleMs: settleMs + longWaitMs }]
          : [];
    for (const each of later) {
      const { outcome, verdict } = yield* this.judge(each);
      if (this.#knowledge.outcomes.hasLostLogin(outcome)) return 'unknown';
      if (!isObjection(verdict) && !hasMissedAim(each, outcome)) return 'yes';
    }
    return 'no';
  }

  /** Null if the objection does not hold. */
  *confirm(suspicion: Objection, hasPeriodicWork: boolean): Work<ComparisonFinding | null> {
    const { outcomes, effects, timing } = this.#knowledge;
    const { experiment } = suspicion.trial;
    const isOfEffects = suspicion.kind === 'effects' || suspicion.kind === 'results';
    const mends = isOfEffects ? yield* this.#mendsItself(experiment, hasPeriodicWork) : 'no';
    if (mends === 'yes') return null;
    const { outcome, runId } = yield* outcomes.run(experiment, 'own');
    if (hasMissedAim(experiment, outcome)) return null;
    // If the nearest serial run is the same on fresh processes, the others need not be made again.
    const order: Trial = { ...suspicion.order, outcome: yield* outcomes.of(suspicion.order.experiment, true) };
    const resultsOf = (trial: Trial): string => trial.outcome.answers.map(({ status }) => status).join();
    const isReliable = isEmpty(effects.differenceOf(order, suspicion.order)) && resultsOf(order) === resultsOf(suspicion.order);
    const verdict = yield* new Judge(this.#knowledge, { experiment, outcome }, !isReliable).judge();
    if (!isObjection(verdict)) return null;
    const { summary, details: described } = describe(verdict, timing);
    const details = mends === 'unknown' ? [...described, NOT_WAITED] : described;
    return {
      name: nameOf(verdict),
      kind: kindOf(verdict),
      summary,
      details,
      evidence: { experiment, outcome, serial: verdict.order, runId },
    };
  }

  /** Null if fresh processes do not crash. */
  *confirmCrash(experiment: Experiment): Work<ComparisonFinding | null> {
    const { outcome, runId } = yield* this.#knowledge.outcomes.run(experiment, 'own');
    const [crash] = outcome.crashes;
    if (crash === undefined) return null;
    return findingOfBreakdown(
      { ...crash, kind: 'crash', summary: `a process ended by itself: ${crash.error}` },
      { experiment, outcome, runId },
    );
  }
}
