/** The entry point of a thread that runs some seeds of a user's program. What the program loads goes with the thread. */
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parentPort, workerData } from 'node:worker_threads';
import { LightconeError } from '../../core/index.ts';
import { type RunOptions, type SeedsResult, seedsInThisThread, simulatedProgram } from '../../programs/index.ts';
import { defaultExportOf } from '../shell/user-module.ts';

export interface ThreadStart {
  readonly file: string;
  readonly firstSeed: number;
  readonly seeds: number;
  readonly options: RunOptions;
}

/** One for each seed, in order. After `refused` nothing more comes. */
export type ThreadMessage =
  | { readonly kind: 'seed'; readonly result: SeedsResult }
  | { readonly kind: 'refused'; readonly code: LightconeError['code']; readonly message: string };

async function work({ file, firstSeed, seeds, options }: ThreadStart, tell: (message: ThreadMessage) => void): Promise<void> {
  try {
    const run = seedsInThisThread(simulatedProgram(await defaultExportOf(file), file, pathToFileURL(resolve(file))), options);
    for (let seed = firstSeed; seed < firstSeed + seeds; seed++) tell({ kind: 'seed', result: await run({ firstSeed: seed, seeds: 1 }) });
  } catch (error) {
    if (!(error instanceof LightconeError)) throw error;
    tell({ kind: 'refused', code: error.code, message: error.message });
  }
}

await work(workerData as ThreadStart, (message) => parentPort?.postMessage(message));
