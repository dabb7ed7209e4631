/** Remedies are tried after the search, also if that has used up its time. They get as much time again at most. */
import type { Io } from '../shell/verb.ts';

export function hasTimeForRemedies(io: Io, elapsedMs: number, limitMs: number): boolean {
  io.progress('trying remedies; Ctrl-C skips them');
  return !io.signal.aborted && elapsedMs < 2 * limitMs;
}
