/** The entry point of a thread that carries out experiments of the serial comparison. It runs until it is terminated. */
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type MessagePort, receiveMessageOnPort, workerData } from 'node:worker_threads';
import { withoutPulse } from '../../base/core/index.ts';
import type { ExperimentRequest } from '../../services/experiments/index.ts';
import {
  adoptPreparation,
  type ReleaseOptions,
  type RunnerSettings,
  type SharedPreparation,
  searchedProgram,
  serveExperiments,
  type ThreadReply,
} from '../../services/simulated-runner/index.ts';
import { usePulseSlot } from '../shell/supervision/pulses.ts';
import { defaultExportOf } from '../shell/user-module.ts';
import { isSpent } from './spent-thread.ts';

export interface ThreadProgram {
  readonly file: string;
  readonly release: ReleaseOptions;
  readonly preparation: SharedPreparation;
  readonly settings: RunnerSettings;
}

export interface ExperimentThreadData extends ThreadProgram {
  readonly slot: number;
  readonly port: MessagePort;
  /** A shared word that is 1 while a request waits at the port. */
  readonly hasRequest: Int32Array;
  /** A shared word that is 1 once the thread has loaded the program. */
  readonly isReady: Int32Array;
}

export interface ThreadMessage {
  /** Null in the first message, which says that the thread is ready. */
  readonly answer: ThreadReply | null;
  readonly isSpent: boolean;
}

const { file, release, preparation, settings, slot, port, hasRequest, isReady } = workerData as ExperimentThreadData;
let runs = 0;

/** Blocks, because successive experiments share a synchronous run. */
function exchange(answer: ThreadReply | null): ExperimentRequest {
  port.postMessage({ answer, isSpent: answer?.reply.isFresh === true && isSpent(++runs) } satisfies ThreadMessage);
  Atomics.store(isReady, 0, 1);
  while (Atomics.exchange(hasRequest, 0, 0) === 0) withoutPulse(() => Atomics.wait(hasRequest, 0, 0));
  return receiveMessageOnPort(port)?.message as ExperimentRequest;
}

usePulseSlot(slot);
const simulated = searchedProgram(await defaultExportOf(file), file, pathToFileURL(resolve(file)), release);
await adoptPreparation(simulated, preparation);
// Outcomes of different threads are compared with each other, and replayed in the command's thread.
if (simulated.measurements?.shared?.first.hash !== preparation.measurements?.first.hash)
  throw new Error('the definition behaves differently each time it is loaded');
await serveExperiments(simulated, settings, exchange);
