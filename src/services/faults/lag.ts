/** The replicas lag from the start of a call. The client must read its own writes, unless the service tells it to retry. */

import { type Answer, asksToTryAgain, type RetrySchedule, resultInWords } from '../experiments/index.ts';
import type { ServiceStep } from '../steps/index.ts';
import { oneLine } from '../wire/index.ts';
import type { CallFault } from './fault.ts';
import { interruption, isWriting, retryOrders } from './interruption.ts';

const LONGEST_BODY = 200;

const isReadBack = (write: ServiceStep, i: number, path: readonly ServiceStep[]): boolean =>
  isWriting(write) && path.slice(i + 1).some((step) => step.isOnReplica && step.peer === write.peer);

export const lag: CallFault<RetrySchedule> = {
  ...interruption({
    name: 'lag',
    askedBy: ['replica-lag'],
    needs: { ability: 'lag', words: 'with replication lag' },
    // Lag delays all writes, so one experiment is enough.
    stepsIn: (path) => path.filter(isReadBack).slice(0, 1),
    async inject(stage, runCall, call) {
      await stage.delayReplication(stage.timing.lagMs);
      await runCall('hold');
      // A worker could have polled at once, so the lag lasts until its job reads.
      const hasJobRead = (): boolean => stage.control.steps.some(({ isBackground, isOnReplica }) => isBackground && isOnReplica);
      if (stage.isRealTime) await stage.until(hasJobRead, call?.settleMs ?? 0);
      await stage.sleep(stage.timing.lagMs);
    },
    event: ({ outcome }, { lagMs }) => `The replicas lag by ${lagMs} ms, and are read before they have ${outcome.hit?.step.text}.`,
    side: 'with replication lag',
  }),
  findingKind: undefined,
  *judge(trial, oracle) {
    const { answers, steps } = trial.outcome;
    const orders = retryOrders(trial).map(oracle.serialRun);
    const objection = yield* oracle.expectOneOf(answers.length === 1 ? orders.slice(0, 1) : orders);
    if (objection !== null) return objection;
    const answer = answers[0] as Answer;
    const alone = yield* oracle.run(oracle.serialRun([{ id: answer.id }]));
    if (alone.outcome.answers.at(-1)?.ok !== true || asksToTryAgain(answer.status)) return null;
    if (!answer.ok) {
      const summary = `it gets ${answer.status ?? answer.error} ${oneLine(JSON.stringify(answer.body ?? null), LONGEST_BODY)}`;
      const harm = `${trial.experiment.calls[0]?.operation} gets ${resultInWords(answer)}`;
      return oracle.fail(alone, { name: 'lag', place: '', summary, harm });
    }
    // The answer to a write may hold stale extras, and one that falls back to the primary may say so.
    const hasReadBack = answer.requests.length > 1 && steps.findLast((step) => !step.isBackground)?.isOnReplica === true;
    return hasReadBack ? yield* oracle.expectAnswerOf(alone) : null;
  },
  diagnose: ({ before, after, isWrite }) => ({
    kind: 'stale replica',
    first: before.findLast(isWrite) ?? before.at(-1),
    harmful: after.find(({ isOnReplica }) => isOnReplica),
  }),
  circumstance: () => 'a replica lags',
};
