/** The connection is cut before a COMMIT or an autocommit write reaches the database, so nothing is stored. */
import { hasEffect, type ServiceStep } from '../steps/index.ts';
import { hasKeys, isEmbedded } from '../stores/index.ts';
import { afterStep, type InterruptedTrial, interruption, transactionsIn, withRetry } from './interruption.ts';

/** Returns the autocommit writes that directly follow an outside call. Retrying the call with the write would duplicate the call. */
function autocommitsAfterCalls(path: readonly ServiceStep[]): readonly ServiceStep[] {
  const effects = path.filter(hasEffect);
  const afterCalls = effects.filter(({ kind }, i) => kind === 'write' && effects[i - 1]?.kind === 'call');
  return afterCalls.filter(({ peer, isInTransaction }) => !isInTransaction && !isEmbedded(peer) && !hasKeys(peer));
}

const hitsTransaction = ({ experiment }: InterruptedTrial): boolean => experiment.schedule.aim?.isBefore !== true;

export const lostCommit = interruption({
  name: 'lost-commit',
  askedBy: ['terminate'],
  needs: { ability: 'fail', words: 'with a connection that is cut before COMMIT' },
  placeKind: 'failure',
  stepsIn: (path) => [
    ...transactionsIn(path).flatMap((writes) => writes.slice(-1)),
    ...autocommitsAfterCalls(path).map((write) => ({ ...write, isBefore: true })),
  ],
  inject: (_, runCall) => runCall('cut'),
  causeOfRepetition: (trial) => (hitsTransaction(trial) ? 'retried transaction' : 'retry after failure'),
  event: (trial) =>
    hitsTransaction(trial)
      ? afterStep(trial, 'the connection breaks before its COMMIT reaches the database')
      : withRetry(trial, `The connection breaks before ${trial.outcome.hit?.step.text} reaches the database.`),
});
