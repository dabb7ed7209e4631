/**
 * A request's outside call or Redis command takes effect, but its answer comes only after the service's timeout. Many clients then resend
 * the call or command. `stall` covers the calls of jobs.
 */
import type { ServiceStep } from '../steps/index.ts';
import { hasKeys } from '../stores/index.ts';
import { interruption, isWriting } from './interruption.ts';
import { stall } from './stall.ts';
import { describeTakeover, holdUntilTakeover, wasSentAgain } from './takeover.ts';

/** Outlasts the 300 s for which `fetch` waits by default. */
const LONGEST_CALL_TIMEOUT_MS = 310_000;
/** Outlasts the 60 s for which Lettuce and PHP wait by default. */
const LONGEST_COMMAND_TIMEOUT_MS = 65_000;

/** Excludes locks and commands in a transaction. */
const isPlainRedisCommand = ({ peer, kind, isInTransaction }: ServiceStep): boolean => hasKeys(peer) && kind !== 'lock' && !isInTransaction;

export const timeout = interruption({
  name: 'timeout',
  askedBy: stall.askedBy,
  needs: { ability: 'timeout', words: 'with an outside call or a Redis command that times out' },
  placeKind: 'failure',
  stepsIn: (path) => path.filter((step) => (step.kind === 'call' || isPlainRedisCommand(step)) && isWriting(step) && !step.isBackground),
  inject: (stage, runCall) =>
    runCall('hold', (step) => holdUntilTakeover(stage, step, step.kind === 'call' ? LONGEST_CALL_TIMEOUT_MS : LONGEST_COMMAND_TIMEOUT_MS)),
  // Skip the trial if the Redis client never timed out and just waited. Keys that expire during that wait do not indicate a bug.
  isWorthJudging: ({ outcome }) => outcome.hit?.step.kind === 'call' || outcome.stall === 'gave-up' || wasSentAgain(outcome),
  event: (trial) => describeTakeover(trial) ?? '',
  causeOfRepetition: () => 'retry after timeout',
  participle: 'delayed',
});
