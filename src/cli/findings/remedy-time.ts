/** Remedies are tried after the search, also if that has used up its time. They get at most the search's time limit again. */
import type { Arguments } from '../shell/arguments.ts';
import type { Io } from '../shell/verb.ts';

/** The trials of a short search are limited by their number of experiments, so that a busy machine changes no result. */
const LEAST_MS = 300_000;

/** Returns the function that says whether the trials go on. Its first call is at the end of the search. */
export function limitRemedies(args: Arguments, io: Io, limitMs: number): () => boolean {
  const startMs = io.nowMs();
  let endMs: number | undefined;
  return () => {
    if (args.has('no-remedies') || io.signal.aborted) return false;
    endMs ??= io.nowMs() + Math.min(limitMs, Math.max(LEAST_MS, io.nowMs() - startMs));
    io.progress('trying remedies; Ctrl-C skips them');
    return io.nowMs() < endMs;
  };
}
