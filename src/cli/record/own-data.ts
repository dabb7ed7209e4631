/** A recording that begins with the developer's own SQLite file is as private as one on a copy. */
import { spawnSync } from 'node:child_process';
import { PRIVATE_FOLDER } from './from.ts';

export const isUntracked = (path: string): boolean =>
  spawnSync('git', ['-c', 'core.fsmonitor=false', 'ls-files', '--error-unmatch', '--', path]).status !== 0;

export const describeOwnData = (file: string): string =>
  `The service runs on a private copy of ${file}, which git does not track. So the recording may hold your login and personal data, does not replay in CI, and belongs in ${PRIVATE_FOLDER}. For CI, record in a fresh checkout, with made-up accounts.`;
