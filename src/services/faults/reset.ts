/** A write takes effect, but its connection is reset before the answer arrives. */
import { isEmbedded } from '../stores/index.ts';
import { afterStep, interruption, isWriting } from './interruption.ts';

export const reset = interruption({
  name: 'reset',
  askedBy: ['reset', 'loss', 'terminate', 'half-open'],
  needs: { ability: 'reset', words: 'with an answer that is lost' },
  stepsIn: (path) => path.filter((step) => !isEmbedded(step.peer) && isWriting(step)),
  inject: (_, runCall) => runCall('reset'),
  event: (trial) => afterStep(trial, 'the connection breaks before its answer arrives'),
});
