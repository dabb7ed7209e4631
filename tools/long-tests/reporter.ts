/**
 * A Vitest reporter that records each long test in the table. A file is entered as interrupted when it starts, and gets its result
 * when it ends, so a run that is killed leaves a true table. A run of selected tests records nothing.
 * The run is cancelled after LIGHTCONE_CANCEL_AFTER_MS, if that is set. Unlike a signal, this lets the tests clean up.
 */
import { spawnSync } from 'node:child_process';
import type { Reporter, SerializedError, TestModule, TestSpecification, Vitest } from 'vitest/node';
import { type LatestRun, type Result, readTable, TABLE, writeTable } from './table.ts';

/** With a `+` if a tracked file other than the table has changed. */
function currentCommit(root: string): string {
  const git = (...args: string[]): string => spawnSync('git', args, { cwd: root, encoding: 'utf8' }).stdout?.trim() ?? '';
  const commit = git('rev-parse', '--short=8', 'HEAD');
  if (commit === '') return 'unknown';
  return git('status', '--porcelain', '--untracked-files=no', '--', `:!${TABLE}`) === '' ? commit : `${commit}+`;
}

function resultOf(module: TestModule, isCancelled: boolean): Result {
  if (module.state() === 'failed') return 'failed';
  if (isCancelled || ['queued', 'pending'].includes(module.state())) return 'interrupted';
  return [...module.children.allTests('passed')].length > 0 ? 'passed' : 'skipped';
}

interface Started {
  readonly atMs: number;
  readonly before: LatestRun | null;
  run: LatestRun;
}

export default class LongTestReporter implements Reporter {
  #root = '';
  #commit = '';
  #isFiltered = false;
  #isCancelled = false;
  readonly #started = new Map<string, Started>();

  onInit(vitest: Vitest): void {
    const { root, testNamePattern, tagsFilter = [] } = vitest.config;
    this.#root = root;
    this.#commit = currentCommit(root);
    this.#isFiltered = testNamePattern !== undefined || tagsFilter.length > 0;
    const afterMs = process.env.LIGHTCONE_CANCEL_AFTER_MS;
    if (afterMs === undefined) return;
    const cancel = (): void => {
      console.log('The time is over: the running file is cancelled, and does not count as a pass.');
      void vitest.cancelCurrentRun('keyboard-input');
    };
    setTimeout(cancel, Number(afterMs)).unref();
  }

  onTestRunStart(files: readonly TestSpecification[]): void {
    this.#isFiltered ||= files.some(({ testLines = [] }) => testLines.length > 0);
  }

  onTestModuleQueued({ relativeModuleId: path, project }: TestModule): void {
    if (this.#isFiltered || !path.endsWith('.campaign.ts')) return;
    // Vitest drops the listeners that were added before the first file.
    project.vitest.onCancel(() => {
      this.#isCancelled = true;
    });
    const before = readTable(this.#root).get(path) ?? null;
    const date = new Date().toISOString().slice(0, 16).replace('T', ' ');
    const run: LatestRun = { result: 'interrupted', commit: this.#commit, date, seconds: null, lastPass: before?.lastPass ?? null };
    this.#started.set(path, { atMs: performance.now(), before, run });
    this.#save(path, run);
  }

  onTestModuleEnd(module: TestModule): void {
    this.#finish(module.relativeModuleId, resultOf(module, this.#isCancelled));
  }

  /** An error outside all tests fails its file, but Vitest reports it only here. */
  onTestRunEnd(modules: readonly TestModule[], errors: readonly SerializedError[]): void {
    for (const { moduleId, relativeModuleId } of modules)
      if (errors.some((error) => error.VITEST_TEST_PATH === moduleId)) this.#finish(relativeModuleId, 'failed');
  }

  #finish(path: string, result: Result): void {
    const started = this.#started.get(path);
    if (started === undefined) return;
    const { atMs, before, run } = started;
    const measured = run.seconds ?? Math.ceil((performance.now() - atMs) / 1000);
    const seconds = result === 'interrupted' ? Math.max(measured, before?.seconds ?? 0) : measured;
    started.run = { ...run, result, seconds, lastPass: result === 'passed' ? run.date : (before?.lastPass ?? null) };
    this.#save(path, started.run);
  }

  #save(path: string, run: LatestRun): void {
    writeTable(this.#root, readTable(this.#root).set(path, run));
  }
}
