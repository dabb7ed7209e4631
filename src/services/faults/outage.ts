/** An outside call is answered with status 503, or a mail with 451, and has no effect. */
import { interruption, withRetry } from './interruption.ts';

export const outage = interruption({
  name: 'outage',
  askedBy: ['outage'],
  needs: { ability: 'fail', words: 'with an outside call that fails' },
  placeKind: 'failure',
  losesNoAnswer: true,
  stepsIn: (path) => path.flatMap((step) => (step.kind === 'call' ? { ...step, isBefore: true } : [])),
  inject: (_, runCall) => runCall('outage'),
  causeOfRepetition: () => 'retry after failure',
  event: (trial) => withRetry(trial, `${trial.outcome.hit?.step.text} fails without any effect, because its host is unavailable.`),
});
