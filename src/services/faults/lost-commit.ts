/** The connection is cut before a COMMIT reaches the database, which then rolls the transaction back. */
import { afterStep, interruption, transactionsIn } from './interruption.ts';

export const lostCommit = interruption({
  name: 'lost-commit',
  askedBy: ['terminate'],
  needs: { ability: 'fail', words: 'with a connection that is cut before COMMIT' },
  placeKind: 'failure',
  stepsIn: (path) => transactionsIn(path).flatMap((writes) => writes.slice(-1)),
  inject: (_, runCall) => runCall('cut'),
  causeOfRepetition: () => 'retried transaction',
  event: (trial) => afterStep(trial, 'the connection breaks before its COMMIT reaches the database'),
});
