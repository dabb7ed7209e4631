/** A failed `record` leaves a definition behind. It must not stand in the way of `record --from`. */
import { existsSync, mkdirSync, renameSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { readText } from '../../base/node/optional-files.ts';
import { PRIVATE_FOLDER } from '../../services/definition/index.ts';
import { DEFINITION, findProjectPorts } from '../../services/project-reader/index.ts';
import { PROGRAM } from '../shell/help.ts';
import type { Io } from '../shell/verb.ts';

const RECORDING_FILE = /^ {2}recording: \{ file: new URL\(['"]([^'"]+)['"]/m;
const NO_OPERATIONS = /^ {2}operations: \{\}/m;
const COPY_OR_OWN_CODE = /^ {2}(async )?(copy|check|prepare)\b/m;

/**
 * Whether `record` has written the default definition, and it has no recording, no copy and no code of the user.
 * It reads the text, because Node.js would cache an import, and later return it in place of the new definition.
 */
export function isDefinitionUnused(): boolean {
  const text = readText(DEFINITION) ?? '';
  const recording = RECORDING_FILE.exec(text)?.[1];
  if (recording === undefined || existsSync(resolve(dirname(DEFINITION), recording))) return false;
  return NO_OPERATIONS.test(text) && !COPY_OR_OWN_CODE.test(text);
}

/** The user may have edited the definition, so it is kept. Its `env` may hold secrets. */
export function moveDefinitionAway(io: Io): void {
  const backupOf = (number: number): string => join(PRIVATE_FOLDER, `replaced-program-${number}.mjs`);
  let number = 1;
  while (existsSync(backupOf(number))) number++;
  mkdirSync(PRIVATE_FOLDER, { recursive: true, mode: 0o700 });
  renameSync(DEFINITION, backupOf(number));
  io.out(`${DEFINITION} has never recorded, so it is replaced. The old file is kept in ${backupOf(number)}.`);
}

/** Undefined if no server of this project is running. */
export function offerRunningServer(): string | undefined {
  const [port, ...others] = findProjectPorts();
  if (port === undefined) return undefined;
  const more = others.length === 0 ? '' : ` (other servers of this folder: ${others.join(', ')})`;
  return `A server of this project is running on port ${port}${more}. The shortest way to record is a private copy of it: add \`--from ${port}\` to \`${PROGRAM} record\`.`;
}
