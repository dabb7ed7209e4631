/** The files of an empty database that a server has made in simulated time, so that they are the same on every machine. */
import { realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { cached } from './cache.ts';
import type { Outcome } from './conductor.ts';
import { type FileTree, listFolder, NO_FILES, restoreFolder } from './folders.ts';
import type { NativeCode } from './native.ts';
import type { RealServer } from './real-server.ts';

/** An hour before every run. */
export const CREATED_AT_US = -3_600_000_000;
const CREATED_BY_US = CREATED_AT_US / 2;

/** `create` gets an empty data folder, and returns its files. */
export function templateOf(server: RealServer, native: NativeCode, create: () => FileTree): FileTree {
  const binary = realpathSync(server.installed.binary);
  const { size, mtimeMs } = statSync(binary);
  const inputs = [binary, `${size} ${mtimeMs}`, basename(dirname(native.library)), ...server.kind.args];
  const folder = cached(basename(binary), inputs, (draft) => {
    server.reset(NO_FILES);
    restoreFolder(join(draft, 'data'), create(), NO_FILES);
  });
  return listFolder(join(folder, 'data'));
}

/** Runs the server until it `isDone`. Throws an Error if it never is. */
export function awaitStep(server: RealServer, latest: Outcome, isDone: (outcome: Outcome) => boolean): Outcome {
  const outcome = server.runUntil(latest, isDone, CREATED_BY_US);
  if (!isDone(outcome)) throw new Error(`it does not create its files: ${server.lastLogLine()}`);
  return outcome;
}
