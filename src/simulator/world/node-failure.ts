/** Turns an error that a node threw into a violation. */
import { InvariantViolation, isRefusedPromise } from '../../base/core/index.ts';

/** A stack frame of V8 in a source file. Frames of built-in functions and of Node.js have no such file. */
const FRAME = /^ +at .*[/\\]([^/\\]+\.[cm]?[jt]s)(?:\?[^:]*)?:(\d+):\d+\)?$/m;

/** The message names the file without its folder, so that a saved run reads the same on every machine. */
export function nodeFailure(error: unknown, hint = ''): Pick<InvariantViolation, 'invariant' | 'message' | 'facts'> {
  if (isRefusedPromise(error)) throw error;
  if (error instanceof InvariantViolation)
    return { invariant: error.invariant, message: error.message, ...(error.facts && { facts: error.facts }) };
  const frame = error instanceof Error ? FRAME.exec(error.stack ?? '') : null;
  const place = frame === null ? '' : `, at ${frame[1]}:${frame[2]}`;
  return { invariant: 'node-failed', message: `node-failed: ${String(error)}${place}${hint}` };
}
