/** Looks at the files that an experiment has changed, and decides whether its outcome holds and whether the services need a restart. */

import { closeSync, openSync, readSync } from 'node:fs';
import { attempt } from '../../../base/node/attempt.ts';
import { type Experiment, keyOfStart, type Outcome } from '../../experiments/index.ts';
import { isLog, isNeverPutBack } from '../files/caches.ts';
import { shownPath } from '../files/change-tracker.ts';
import type { FileChange } from '../files/snapshots.ts';
import { CacheTrials } from './cache-trials.ts';
import type { Deployment } from './deployment.ts';

const SQLITE_HEADER = 'SQLite format 3\0';
const MANY_FILES = 20_000;

export interface FileVerdict {
  readonly mustRepeat: boolean;
  readonly mustRestart: boolean;
  /** As in `Outcome`. */
  readonly hasChangedFiles: boolean;
}

function isSqlite(path: string): boolean {
  const [file, header] = [openSync(path, 'r'), Buffer.alloc(SQLITE_HEADER.length)];
  try {
    readSync(file, header);
    return String(header) === SQLITE_HEADER;
  } finally {
    closeSync(file);
  }
}

/** Names the first call that has got a server error or no answer while it ran alone. Null if there is none. */
function findServerError({ prefix, calls, schedule, start }: Experiment, { prefixAnswers, answers }: Outcome): string | null {
  const ordered = [...prefixAnswers, ...(schedule.kind === 'serial' ? answers : [])];
  const index = ordered.findIndex(({ ok, status }) => !ok && (status ?? 500) >= 500);
  if (index < 0) return null;
  const operations = ordered.slice(0, index + 1).map(({ id }, i) => (prefix[i] ?? calls.find((call) => call.id === id))?.operation);
  // A call that also fails after its own success, as on a duplicate key, is a case of its own.
  return JSON.stringify([keyOfStart(start), operations[index], index === 0, operations.indexOf(operations[index]) < index]);
}

export class FileReview {
  /** The SQLite databases that experiments have changed, and that no store puts back. */
  readonly #sqliteFiles = new Set<string>();
  readonly #deployment: Deployment;
  readonly #cacheTrials: CacheTrials;
  readonly #examinedErrors = new Set<string>();
  /** The calls that have succeeded as the first of an experiment. */
  readonly #workingCalls = new Set<string>();
  #hasCountedFiles = false;
  #onNotice: ((text: string) => void) | undefined;
  /** The error for which the current experiment is being repeated on new processes. */
  #suspectedError: string | null = null;

  constructor(deployment: Deployment, onNotice?: (text: string) => void) {
    this.#deployment = deployment;
    this.#cacheTrials = new CacheTrials(deployment.fileStates.caches, deployment.files.projectFolders);
    this.#onNotice = onNotice;
  }

  noteSqliteFiles(changes: readonly FileChange[]): void {
    const { files, sqlite } = this.#deployment;
    for (const path of changes.flatMap((change) => (change.kind === 'file' ? shownPath(change.path).replace(/-wal$/, '') : [])))
      if (sqlite.paths.includes(path) || attempt(() => isSqlite(files.root + path)) === true) this.#sqliteFiles.add(path);
  }

  /** Why data in SQLite is not compared. An encrypted file is known only by its name. */
  get sqliteGaps(): ReadonlySet<string> {
    const { instances, sqlite } = this.#deployment;
    const open = instances
      .flatMap(({ machine }) => machine.view?.filesOpenForUpdate() ?? [])
      .filter((path) => /\.(sqlite3?|db)$/.test(path) && !isNeverPutBack(path, 0));
    return new Set([...open, ...this.#sqliteFiles, ...sqlite.doubts.unexplained].flatMap((path) => sqlite.describeGap(path) ?? []));
  }

  /** `hasStarted`: an instance was started again during the experiment, and may need the files that it made then. */
  async review(experiment: Experiment, outcome: Outcome, hasStarted: boolean): Promise<FileVerdict> {
    const { fileStates, isClientFront } = this.#deployment;
    const changes = await fileStates.changesSince('checkpoint');
    this.noteSqliteFiles(changes);
    const written = this.#hasCountedFiles ? changes : await fileStates.changesSince('original');
    this.#hasCountedFiles = true;
    const example = written.length > MANY_FILES ? written[written.length >> 1] : undefined;
    if (example !== undefined)
      this.#explainSlowness(`\`setup\` or the services have changed ${written.length} files, such as ${shownPath(example.path)}`);
    const mustRepeat = this.#cacheTrials.observe(experiment, outcome, changes);
    const hasChangedFiles = changes.some(({ path, kind }) => kind !== 'folder' && !isLog(path) && !fileStates.caches.has(path));
    // The process of a test cannot be restarted.
    if (isClientFront) return { hasChangedFiles, mustRepeat, mustRestart: false };
    if (this.#mayMissFile(experiment, outcome)) return { hasChangedFiles, mustRepeat: true, mustRestart: true };
    const cause = fileStates.findRestartCause(changes);
    if (cause !== undefined) this.#explainSlowness(`${shownPath(cause)} can be put back only with a restart of the services`);
    return {
      hasChangedFiles,
      mustRepeat,
      mustRestart: cause !== undefined || (hasStarted && fileStates.findNewEntry(changes) !== undefined),
    };
  }

  /** Only the first reason is told. */
  #explainSlowness(reason: string): void {
    this.#onNotice?.(`The search is slower, because ${reason}.`);
    this.#onNotice = undefined;
  }

  /** Names the first call if it has failed, with any status, in a state in which it has succeeded before. */
  #findNewRefusal({ prefix, calls, schedule, start }: Experiment, { prefixAnswers, answers }: Outcome): string | null {
    const answer = prefixAnswers[0] ?? (schedule.kind === 'serial' ? answers[0] : undefined);
    const call = prefix[0] ?? calls.find(({ id }) => id === answer?.id);
    if (call === undefined || answer === undefined) return null;
    const key = JSON.stringify([keyOfStart(start), call.operation, call.variant, call.variation]);
    if (answer.ok) this.#workingCalls.add(key);
    return !answer.ok && this.#workingCalls.has(key) ? key : null;
  }

  /** A process may remember that it has made a file or a folder. Then its error does not come again after a restart. */
  #mayMissFile(experiment: Experiment, outcome: Outcome): boolean {
    const { fileStates } = this.#deployment;
    const error = this.#findNewRefusal(experiment, outcome) ?? findServerError(experiment, outcome);
    fileStates.servicesRememberFiles ||= this.#suspectedError !== null && error !== this.#suspectedError;
    this.#suspectedError = error !== null && fileStates.hasRemovedFiles && !this.#examinedErrors.has(error) ? error : null;
    if (error !== null) this.#examinedErrors.add(error);
    return this.#suspectedError !== null;
  }
}
