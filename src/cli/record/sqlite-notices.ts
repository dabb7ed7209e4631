/** What a user has to know about a recording on SQLite. */
import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { PRIVATE_FOLDER } from '../../services/definition/index.ts';
import { describeProductionEngine, findOwnSqliteFiles } from '../../services/project-reader/index.ts';
import { hasRows } from '../../services/stores/index.ts';
import { print, type RecordJob } from './job.ts';

const OWN_DATA = `So the recording may contain your login and personal data, does not replay in CI, and belongs in ${PRIVATE_FOLDER}. For CI, record in a fresh checkout, with made-up accounts.`;

export const isUntracked = (path: string): boolean => spawnSync('git', ['ls-files', '--error-unmatch', '--', path]).status !== 0;

/** `opened` is empty if Lightcone cannot trace the service's SQLite. Any database of the project may then be in use. */
export function printSqliteNotices(job: RecordJob, opened: readonly string[] = []): void {
  if (job.program.databases.some(({ kind }) => hasRows(kind))) return;
  const mayBeUsed = (path: string): boolean => opened.length === 0 || opened.includes(resolve(path));
  const own = findOwnSqliteFiles(['.'], job.program.givenVariables()).filter(mayBeUsed).find(isUntracked);
  if (own) print(job, `The service ran on a private copy of ${own}, which git does not track. ${OWN_DATA}`);
  for (const line of describeProductionEngine(job.program)) print(job, `Not tested: ${line}.`);
}
