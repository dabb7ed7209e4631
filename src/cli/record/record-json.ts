/** The document of `record --json`. */
import { plainJson } from '../../verdicts/report/index.ts';
import { errorField, failureOf } from '../shell/failure.ts';
import type { Io } from '../shell/verb.ts';
import type { SavedRecording } from './job.ts';

const NOTHING_SAVED = { recording: null, operations: [], replays: null, problem: null, next: null };

/**
 * Runs `record`, and prints its result or its error as one document. The lines that it prints meanwhile go to standard error, because
 * a user needs the address to open, and into `messages`.
 */
export async function recordAsJson(io: Io, record: (io: Io, onSaved: (saved: SavedRecording) => void) => Promise<number>): Promise<number> {
  const messages: string[] = [];
  let saved: SavedRecording | undefined;
  let error = {};
  const print = (text: string): void => {
    messages.push(...text.split('\n').filter((line) => line.trim() !== ''));
    io.err(text);
  };
  try {
    return await record({ ...io, out: print, err: print, reportWidth: Number.POSITIVE_INFINITY }, (result) => {
      saved = result;
    });
  } catch (thrown) {
    error = errorField(failureOf(thrown));
    throw thrown;
  } finally {
    io.out(plainJson({ ...error, ...(saved ?? NOTHING_SAVED), messages }));
  }
}
