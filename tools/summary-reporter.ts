/**
 * A vitest reporter: the slowest files, why tests were skipped, and the counts that `.ci/run` adds up. It is active where
 * LIGHTCONE_SUITE names a level, and writes to `.lightcone/results`. It also keeps a file there that says how far the run
 * is, which is printed if the run has to be ended. Each failure is appended to a log there, so that the next run does not lose it.
 */
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Reporter, SerializedError, TestCase, TestModule, TestRunEndReason, Vitest } from 'vitest/node';
import { describeFailure, type Failure, failuresOf, summarizeFailures } from './failures.ts';
import { root } from './modules.ts';

/** One line for each file, the slowest first. Files run side by side, so the sum exceeds the time of the run. */
function fileTimes(modules: readonly TestModule[]): string[] {
  return modules
    .map((module) => ({ path: module.relativeModuleId, ms: module.diagnostic().duration + module.diagnostic().collectDuration }))
    .sort((a, b) => b.ms - a.ms)
    .map(({ path, ms }) => `${(ms / 1000).toFixed(1).padStart(7)} s  ${path}`);
}

/** The note of `skip(note)`, or else the title of the outermost suite or test that `skipIf` switched off. */
function skipReason(test: TestCase): string {
  const result = test.result();
  if (result.state === 'skipped' && result.note !== undefined) return result.note;
  let title = test.name;
  for (let suite = test.parent; suite.type === 'suite'; suite = suite.parent) if (suite.options.mode === 'skip') title = suite.name;
  return title;
}

/** One line for each file and reason, with the number of tests. A file whose set-up failed is a failure, and is left out. */
function skipped(modules: readonly TestModule[]): string[] {
  const counted = new Map<string, number>();
  for (const module of modules.filter((each) => each.state() !== 'failed'))
    for (const test of module.children.allTests('skipped')) {
      const line = `${module.relativeModuleId}: ${skipReason(test)}`;
      counted.set(line, (counted.get(line) ?? 0) + 1);
    }
  return [...counted].map(([line, count]) => `${String(count).padStart(7)}    ${line}`);
}

/** Failed files that never got to their tests count as one failure each, and so does each error outside any test. */
function counts(modules: readonly TestModule[], unhandled: number): { passed: number; failed: number; skipped: number } {
  let [passed, failed, skipped] = [0, unhandled, 0];
  for (const module of modules) {
    let failedHere = 0;
    for (const test of module.children.allTests()) {
      const { state } = test.result();
      if (state === 'passed') passed++;
      else if (state === 'skipped') skipped++;
      else failedHere++;
    }
    failed += failedHere === 0 && module.state() === 'failed' ? 1 : failedHere;
  }
  return { passed, failed, skipped };
}

function write(name: string, lines: readonly string[], save: typeof appendFileSync = writeFileSync): void {
  const level = process.env.LIGHTCONE_SUITE;
  if (level === undefined) return;
  const folder = join(root, '.lightcone', 'results');
  mkdirSync(folder, { recursive: true });
  save(join(folder, `${level}-${name}`), lines.map((line) => `${line}\n`).join(''));
}

export default class SummaryReporter implements Reporter {
  #isFilteredByTitle = false;
  #files = 0;
  #ended = 0;
  readonly #running = new Set<string>();
  readonly #failures: Failure[] = [];
  /** The files that each shared worker has run. A test that passes alone may depend on what they have left behind. */
  readonly #filesOfWorkers = new Map<string, string[]>();

  onInit(vitest: Vitest): void {
    this.#isFilteredByTitle = vitest.config.testNamePattern !== undefined;
  }

  onTestRunStart(files: readonly unknown[]): void {
    this.#files = files.length;
    write('failed', []);
  }

  onTestModuleQueued(module: TestModule): void {
    this.#running.add(module.relativeModuleId);
    this.#writeProgress();
  }

  onTestModuleEnd(module: TestModule): void {
    this.#running.delete(module.relativeModuleId);
    this.#ended++;
    const worker = `${module.project.name} ${module.diagnostic().concurrencyId}`;
    const earlierFiles = this.#filesOfWorkers.get(worker) ?? [];
    this.#keep(failuresOf(module), earlierFiles);
    if (!module.project.config.isolate) this.#filesOfWorkers.set(worker, [...earlierFiles, module.relativeModuleId]);
    this.#writeProgress();
  }

  #keep(failures: readonly Failure[], earlierFiles: readonly string[]): void {
    if (failures.length === 0) return;
    this.#failures.push(...failures);
    const history = earlierFiles.length === 0 ? [] : [`earlier in its process: ${earlierFiles.join(' ')}`];
    write('failure-log', [`== ${new Date().toISOString()}`, ...failures.flatMap(describeFailure), ...history], appendFileSync);
    write('failed', summarizeFailures(this.#failures));
  }

  #writeProgress(): void {
    write('progress', [
      `${this.#ended} of ${this.#files} files had ended`,
      ...[...this.#running].map((path) => `still running: ${path}`),
      ...this.#failures.map(({ name }) => `failed: ${name}`),
    ]);
  }

  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly SerializedError[], reason: TestRunEndReason): void {
    const level = process.env.LIGHTCONE_SUITE;
    if (level === undefined) return;
    const result = counts(modules, unhandled.length);
    if (reason === 'interrupted') result.failed++;
    const times = fileTimes(modules);
    console.log([`== slowest files (all are in .lightcone/results/${level}-times)`, ...times.slice(0, 5)].join('\n'));
    const skips = this.#isFilteredByTitle ? [] : skipped(modules);
    if (skips.length > 0) console.log(['\n== skipped', ...skips].join('\n'));
    write('times', times);
    if (unhandled.length > 0) this.#keep([{ name: 'outside the tests', errors: unhandled }], []);
    if (this.#failures.length > 0) console.log(`\n== the whole messages of failures are in .lightcone/results/${level}-failure-log`);
    write('vitest', [`${result.passed} ${result.failed} ${result.skipped}`]);
  }
}
