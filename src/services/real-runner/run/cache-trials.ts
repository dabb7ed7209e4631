/**
 * Finds out which files are caches that may stay between experiments. A name only makes a file a candidate:
 *
 * 1. A serial experiment that has written candidates is repeated with those files in place.
 * 2. They stay if the service takes the same steps, writes the same values and gives the same answers.
 * 3. A file that the service ever writes again is data. It is put back from then on, and that experiment is repeated.
 */
import { dirname } from 'node:path';
import type { Experiment, Outcome } from '../../experiments/index.ts';
import { isCode, mayBeCache } from '../files/caches.ts';
import { toBytePath } from '../files/change-tracker.ts';
import { isBelow } from '../files/mount-table.ts';
import type { FileChange } from '../files/snapshots.ts';

/** The first request of a process often takes further steps, which fails its trial. The last trial is only for compiled code. */
const TRIALS_PER_OPERATION = 3;

/** Dates, times since 1970 and random tokens. Any other noise fails a trial, which only costs time. */
const NOISE = /\d{4}-\d\d-\d\d[T ][\d:.]+|\b[12]\d{9}(\d{3})?(\.\d+)?\b|(?<![\w-])(?=[\w-]*\d)(?=[\w-]*[a-z])[\w-]{16,}/gi;

function behaviourIn({ prefixAnswers, answers, probeAnswers, steps, prefixChanges, changes, outsideCalls }: Outcome): string {
  return JSON.stringify([
    [...prefixAnswers, ...answers, ...probeAnswers].map(({ ok, status, body }) => [ok, status, body]),
    prefixAnswers.map(({ signatures }) => signatures),
    steps.flatMap(({ isBackground, signature, isEmpty }) => (isBackground ? [] : `${signature} ${isEmpty}`)).sort(),
    [prefixChanges, changes, outsideCalls],
  ]).replace(NOISE, '');
}

export class CacheTrials {
  readonly #caches: Map<string, string | null>;
  readonly #projectFolders: readonly string[];
  readonly #dataFiles = new Set<string>();
  readonly #trialCounts = new Map<string, number>();
  #trial: { readonly paths: readonly string[]; readonly behaviour: string } | null = null;
  #triedExperiment: Experiment | null = null;

  /** `caches` is that of `FileStates`. */
  constructor(caches: Map<string, string | null>, projectFolders: readonly string[]) {
    this.#caches = caches;
    this.#projectFolders = projectFolders.map(toBytePath);
  }

  /** Returns true if the experiment has to be repeated. `changes` are those since its start. */
  observe(experiment: Experiment, outcome: Outcome, changes: readonly FileChange[]): boolean {
    const hadStaleFile = this.#dropRewrittenFiles(changes);
    const candidates = changes.filter((change) => this.#isCandidate(change));
    if (this.#trial === null) return hadStaleFile || this.#beginTrial(experiment, outcome, candidates);
    const { paths, behaviour } = this.#trial;
    this.#trial = null;
    // Files with new names in each run are uploads or sessions.
    const growingFolders = new Set(candidates.map(({ path }) => dirname(path)));
    const refuted = behaviour === behaviourIn(outcome) ? paths.filter((path) => growingFolders.has(dirname(path))) : paths;
    for (const path of refuted) this.#caches.delete(path);
    return hadStaleFile || refuted.length > 0;
  }

  #isCandidate({ path, kind }: FileChange): boolean {
    // The name of the project's own folder says nothing.
    const project = this.#projectFolders.find((folder) => isBelow(path, folder)) ?? '';
    return kind === 'file' && !this.#caches.has(path) && !this.#dataFiles.has(path) && mayBeCache(path.slice(project.length));
  }

  #dropRewrittenFiles(changes: readonly FileChange[]): boolean {
    const { size } = this.#caches;
    for (const { path, version } of changes) {
      const kept = this.#caches.get(path);
      if (kept === null) this.#caches.set(path, version);
      else if (kept !== undefined && kept !== version) {
        this.#caches.delete(path);
        this.#dataFiles.add(path);
      }
    }
    return this.#caches.size < size;
  }

  #beginTrial(experiment: Experiment, outcome: Outcome, candidates: readonly FileChange[]): boolean {
    if (experiment.schedule.kind !== 'serial' || outcome.crashes.length > 0 || experiment === this.#triedExperiment) return false;
    const operations = [...new Set(experiment.calls.map(({ operation }) => operation))];
    const countOf = (operation: string): number => this.#trialCounts.get(operation) ?? 0;
    const number = 1 + Math.min(...operations.map(countOf));
    const tried = candidates.filter(({ path }) => number < TRIALS_PER_OPERATION || (number === TRIALS_PER_OPERATION && isCode(path)));
    if (tried.length === 0) return false;
    for (const operation of operations) this.#trialCounts.set(operation, countOf(operation) + 1);
    for (const { path, version } of tried) this.#caches.set(path, version);
    this.#trial = { paths: tried.map(({ path }) => path), behaviour: behaviourIn(outcome) };
    this.#triedExperiment = experiment;
    return true;
  }
}
