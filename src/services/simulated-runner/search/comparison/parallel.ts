/**
 * Shares the experiments of a comparison among threads. The comparison itself stays in this thread.
 *
 * 1. This thread works alone until enough is left to repay the start of threads, and goes on while they start.
 * 2. From then on it only judges. A run is synchronous, so an experiment in this thread would keep all others waiting.
 * 3. If a thread fails, all threads end. This thread carries out the open experiments, and then the rest.
 */
import type { RunResult } from '../../../../simulator/index.ts';
import type { ExperimentReply, ExperimentRequest, ExperimentWorker, Work } from '../../../experiments/index.ts';
import type { Comparison } from '../../../race-search/index.ts';
import { hasStayedInUtc } from '../../runtime/time/time-zone.ts';
import type { RunnerSettings, SimulatedRunner } from './simulated-runner.ts';

export interface ThreadReply {
  readonly reply: ExperimentReply;
  /** The run that `reply.runId` names in its thread. */
  readonly run: RunResult | undefined;
}

/** Resolves with null once any thread has failed, and all have ended. */
export type AskThread = (request: ExperimentRequest) => Promise<ThreadReply | null>;

/** The threads of one comparison. */
export interface ExperimentThreads {
  /** Asked between two tasks. */
  areWorthStarting(comparison: Pick<Comparison, 'share' | 'result'>): boolean;
  /** Null stands for a thread that could not start. */
  start(settings: RunnerSettings): readonly Promise<AskThread | null>[];
  /** Some thread can take experiments. It changes even in the middle of a synchronous run. */
  readonly isReady: boolean;
  readonly hasFailed: boolean;
  stop(): Promise<void>;
}

function workerOf(ask: AskThread, runner: SimulatedRunner): ExperimentWorker {
  return {
    async carryOut(request) {
      const answer = await ask(request);
      if (answer === null) return runner.carryOut(request);
      return answer.run === undefined ? answer.reply : { ...answer.reply, runId: runner.runs.push(answer.run) - 1 };
    },
  };
}

export async function compareInThreads(
  comparison: Comparison,
  runner: SimulatedRunner,
  threads: ExperimentThreads,
  onProgress: () => boolean,
): Promise<void> {
  let isStopped = false;
  const goesOn = (): boolean => {
    isStopped ||= !onProgress();
    return !isStopped;
  };
  const goesOnAfterPause = async (): Promise<boolean> => {
    goesOn();
    await runner.pauseIfDue();
    return !isStopped;
  };
  const isOver = (): boolean => isStopped || comparison.isFinished;
  const runHereUntil = (pauses: () => boolean): Promise<void> => runner.run(comparison.run(pauses), goesOn);

  await runHereUntil(() => hasStayedInUtc() && threads.areWorthStarting(comparison));
  if (isOver()) return;
  try {
    const workers = threads.start(runner.settings).map((started) => started.then((ask) => ask && workerOf(ask, runner)));
    await runHereUntil(() => threads.isReady);
    if (!isOver() && hasStayedInUtc()) await comparison.runInParallel(workers, goesOnAfterPause, () => threads.hasFailed);
  } finally {
    await threads.stop();
  }
  if (!isOver()) await runHereUntil(() => false);
}

/** Sends a reply, or null at first, and blocks until the next request. */
export type Exchange = (reply: ThreadReply | null) => ExperimentRequest;

/** The work of the runner in another thread. */
export function* relayExperiments(runner: SimulatedRunner, exchange: Exchange): Work<void> {
  for (let request = exchange(null); ; ) {
    const reply = yield request;
    if (!hasStayedInUtc()) throw new Error('a service has set a time zone');
    request = exchange({ reply, run: runner.runs.pop() });
  }
}
