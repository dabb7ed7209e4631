/** An outside call of a request takes effect, but its answer comes only after the service's timeout. `stall` covers the calls of jobs. */
import { interruption, isWriting } from './interruption.ts';
import { stall } from './stall.ts';
import { describeTakeover, holdUntilTakeover } from './takeover.ts';

/** Outlasts the 300 s for which `fetch` waits by default. */
const LONGEST_TIMEOUT_MS = 310_000;

export const timeout = interruption({
  name: 'timeout',
  askedBy: stall.askedBy,
  needs: { ability: 'timeout', words: 'with an outside call that times out' },
  placeKind: 'failure',
  stepsIn: (path) => path.filter((step) => step.kind === 'call' && isWriting(step) && !step.isBackground),
  inject: (stage, runCall) => runCall('hold', (step) => holdUntilTakeover(stage, step, LONGEST_TIMEOUT_MS)),
  event: (trial) => describeTakeover(trial) ?? '',
  causeOfRepetition: () => 'retry after timeout',
  participle: 'delayed',
});
