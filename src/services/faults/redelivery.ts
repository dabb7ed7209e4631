/** A request of an operation in `atLeastOnce` is delivered again. The run is compared with the same run without the repetition. */
import { type RedeliverySchedule, resultInWords } from '../experiments/index.ts';
import type { CallFault, Trial } from './fault.ts';
import { RedeliveryCases } from './redelivery/cases.ts';
import { RedeliveryGroup } from './redelivery/group.ts';
import { describeRedelivery } from './redelivery/words.ts';

/** The original and the repetition have both failed, as in a deadlock, and the operation has given up. Its sender would go on. */
function wasAbandoned({ outcome }: Trial, once: Trial): boolean {
  const { requests = [], repeated = null } = outcome.redelivery ?? {};
  const status = requests[repeated?.request ?? 0]?.status ?? 500;
  return status >= 400 && requests.length < (once.outcome.redelivery?.requests.length ?? 0);
}

export const redelivery: CallFault<RedeliverySchedule> = {
  name: 'redelivery',
  askedBy: [],
  needs: { ability: 'redelivery', words: 'with a repeated request' },
  effect: 'repeats',
  findingKind: 'redelivery',
  isIn: ({ schedule }) => schedule.kind === 'redelivery',
  cases: (search) => new RedeliveryCases(search).run(),
  run: (stage, calls, schedule) => new RedeliveryGroup(stage, calls, schedule).run(),
  *judge(trial, oracle) {
    const { experiment, outcome } = trial;
    const { repetition: _, ...schedule } = experiment.schedule as RedeliverySchedule;
    const once = yield* oracle.run({ ...experiment, schedule });
    const { request = 0, statuses = [] } = outcome.redelivery?.repeated ?? {};
    const isRefusedAnyway = (once.outcome.redelivery?.requests[request]?.status ?? 500) >= 400;
    if (isRefusedAnyway || wasAbandoned(trial, once)) return null;
    const objection = yield* oracle.expectEffectsOf(once);
    const status = statuses.at(-1) ?? null;
    // A crash is a finding of its own.
    if (objection !== null || (status ?? 500) < 500 || outcome.crashes.length > 0) return objection;
    const result = resultInWords({ status, error: null });
    const place = status === null ? 'no-answer' : `status-${status}`;
    const summary = `it keeps getting ${result}, so its sender never stops retrying`;
    return oracle.fail(once, { name: 'repetition', place, summary, harm: `the sender keeps getting ${result}` });
  },
  diagnose: ({ path, repeated, isWrite }) => ({ kind: 'repeated delivery', first: undefined, harmful: repeated ?? path.find(isWrite) }),
  circumstance: ({ experiment }) => `a request of ${experiment.calls[0]?.operation} is delivered again`,
  describe: describeRedelivery,
};
