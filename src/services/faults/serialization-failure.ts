/** A transaction gets a serialization failure, as late as its database and its isolation level allow. */
import { rulesOf } from '../stores/index.ts';
import { interruption, transactionsIn, withRetry } from './interruption.ts';

export const serializationFailure = interruption({
  name: 'serialization-failure',
  askedBy: ['terminate'],
  needs: { ability: 'fail', words: 'with a serialization failure' },
  placeKind: 'failure',
  losesNoAnswer: true,
  stepsIn: (path) =>
    transactionsIn(path).flatMap((writes) => {
      const write = writes.findLast((each) => rulesOf(each.peer).conflictOf?.(each));
      return write === undefined ? [] : { ...write, isBefore: rulesOf(write.peer).conflictOf?.(write) === 'before' };
    }),
  inject: (_, runCall) => runCall('conflict'),
  causeOfRepetition: () => 'retried transaction',
  event: (trial) =>
    withRetry(trial, `The transaction of ${trial.outcome.hit?.step.text} gets a serialization failure, and is rolled back.`),
});
