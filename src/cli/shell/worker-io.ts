/**
 * The `Io` of a running command. The command has its own thread, so that the main thread can handle Ctrl-C and redraw
 * the progress line during a long search. Ctrl-C sets a flag in memory that both threads share, and sends a message to
 * whoever waits.
 */

import * as nodeModule from 'node:module';
import { isMainThread, type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { LightconeError } from '../../base/core/index.ts';
import { useNativeHash } from '../../libraries/crypto/index.ts';
import { run } from './main.ts';
import { resolveSourcesDirectly } from './source-imports.ts';
import { usePulseSlot } from './supervision/pulses.ts';
import type { Io, PendingReport, Verb } from './verb.ts';

/** Messages from the command's thread to the main thread. */
export type WorkerMessage =
  | { readonly kind: 'out' | 'err' | 'progress' | 'phase'; readonly text: string }
  | { readonly kind: 'report'; readonly report: PendingReport | null }
  | { readonly kind: 'limit'; readonly limitMs: number }
  | { readonly kind: 'exit'; readonly code: number };

/** The data with which the thread starts. */
export interface WorkerStart {
  readonly args: readonly string[];
  readonly width: number;
  readonly reportWidth: number;
  /** One 32-bit word. It is not 0 once the user has pressed Ctrl-C. */
  readonly flag: SharedArrayBuffer;
}

function workerIo(port: MessagePort, { flag: shared, width, reportWidth }: WorkerStart): Io {
  const flag = new Int32Array(shared);
  const tell = (message: WorkerMessage): void => port.postMessage(message);
  const controller = new AbortController();
  port.once('message', () => controller.abort());
  // A command that only listens for Ctrl-C has nothing left to do.
  port.unref();
  const signal = {
    get aborted(): boolean {
      return Atomics.load(flag, 0) !== 0;
    },
  };
  return {
    out: (text) => tell({ kind: 'out', text }),
    err: (text) => tell({ kind: 'err', text }),
    progress: (text) => tell({ kind: 'progress', text }),
    phase: (text) => tell({ kind: 'phase', text }),
    handOver: (report) => tell({ kind: 'report', report }),
    endAfter(limitMs) {
      tell({ kind: 'limit', limitMs });
      // In every thread, `performance.now()` counts from the start of the process.
      return limitMs;
    },
    signal,
    interruption: controller.signal,
    breathe(sofar) {
      if (signal.aborted) throw new LightconeError('LC_INTERRUPTED', `interrupted: ${sofar()}`);
    },
    nowMs: () => performance.now(),
    environment: process.env,
    width,
    reportWidth,
  };
}

/** Runs the command in this thread, and reports its exit code. */
export async function work(verbs?: readonly Verb[]): Promise<void> {
  if (isMainThread || parentPort === null) throw new LightconeError('LC_BUG', 'the working thread was started as a process');
  const start = workerData as WorkerStart;
  nodeModule.enableCompileCache?.();
  resolveSourcesDirectly();
  useNativeHash();
  usePulseSlot(0);
  const code = await run(start.args, workerIo(parentPort, start), verbs);
  parentPort.postMessage({ kind: 'exit', code } satisfies WorkerMessage);
}
