/** The entry point of a thread that carries out experiments of the serial comparison. It runs until it is terminated. */
import { workerData } from 'node:worker_threads';
import { withoutPulse } from '../../base/core/index.ts';
import { member, sendToPool, waitForRequest } from '../../base/node/pool-member.ts';
import type { ExperimentRequest } from '../../services/experiments/index.ts';
import { type RunnerSettings, serveExperiments, type ThreadReply } from '../../services/simulated-runner/index.ts';
import { usePulseSlot } from '../shell/supervision/pulses.ts';
import { isSpent } from './spent-thread.ts';
import { loadThreadProgram, type ThreadProgram } from './thread-program.ts';

export interface ExperimentThreadData extends ThreadProgram {
  readonly settings: RunnerSettings;
  /** A shared word that is 1 once the thread has loaded the program. */
  readonly isReady: Int32Array;
}

export interface ThreadMessage {
  /** Null in the first message, which says that the thread is ready. */
  readonly answer: ThreadReply | null;
  readonly isSpent: boolean;
}

const { settings, isReady, ...program } = workerData as ExperimentThreadData;
let runs = 0;

/** Blocks, because successive experiments share a synchronous run. */
function exchange(answer: ThreadReply | null): ExperimentRequest {
  sendToPool<ThreadMessage>({ answer, isSpent: answer?.reply.isFresh === true && isSpent(++runs) });
  Atomics.store(isReady, 0, 1);
  return withoutPulse(waitForRequest<ExperimentRequest>);
}

usePulseSlot(member.slot);
const simulated = await loadThreadProgram(program);
// Outcomes of different threads are compared with each other, and replayed in the command's thread.
if (simulated.measurements?.shared?.first.hash !== program.preparation.measurements?.first.hash)
  throw new Error('the definition behaves differently each time it is loaded');
await serveExperiments(simulated, settings, exchange);
