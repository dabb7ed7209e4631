/**
 * The progress of a campaign, line by line in `state.jsonl` in its folder: the plan, each run as it ends, then the
 * attempts to shrink a failing schedule. If the process is killed, only the runs in progress are lost. They are
 * repeated.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { LightconeError } from '../../../base/core/index.ts';
import { attempt } from '../../../base/node/attempt.ts';
import { checkFolderLock } from '../../../base/node/file-lock.ts';
import { asPlan, type CampaignPlan } from './plan.ts';
import type { RunOutcome } from './run-outcome.ts';

export interface CampaignRun extends RunOutcome {
  /** Number of the run, from 0. */
  readonly run: number;
  readonly seed: number;
  /** The folder with the run's scenario and, if the run produced them, its report and trace. null for a run that passed. */
  readonly folder: string | null;
}

/** One run of a candidate for a smaller schedule; `key` identifies the candidate. */
export interface ShrinkTry {
  readonly key: string;
  /** null if the run gave no answer. */
  readonly failed: boolean | null;
}

type Line =
  | { readonly kind: 'run'; readonly run: CampaignRun }
  | { readonly kind: 'runs'; readonly runs: number }
  | { readonly kind: 'try'; readonly tried: ShrinkTry };

/** `DIR/state.jsonl`. */
const stateIn = (folder: string): string => join(folder, 'state.jsonl');

export class CampaignState {
  readonly folder: string;
  #plan: CampaignPlan;
  readonly #done = new Map<number, CampaignRun>();
  readonly #tries: ShrinkTry[] = [];

  private constructor(folder: string, plan: CampaignPlan) {
    this.folder = folder;
    this.#plan = plan;
  }

  static isIn(folder: string): boolean {
    return existsSync(stateIn(folder));
  }

  /** Throws LC_FILE_EXISTS if the folder already holds a campaign, LC_FILE if it cannot be created. */
  static begin(folder: string, plan: CampaignPlan): CampaignState {
    if (CampaignState.isIn(folder))
      throw new LightconeError('LC_FILE_EXISTS', `there is a campaign in ${folder} already: go on with --campaign ${folder}`, { folder });
    mkdirSync(folder, { recursive: true });
    // What a campaign leaves behind is nothing to commit, until somebody copies it elsewhere.
    const ignore = join(dirname(dirname(folder)), '.gitignore');
    if (/(^|[\\/])\.lightcone[\\/]campaigns[\\/]/.test(folder) && !existsSync(ignore)) writeFileSync(ignore, '*\n');
    const state = new CampaignState(folder, plan);
    state.#write(plan);
    return state;
  }

  /** Throws LC_USAGE if the folder holds no campaign, LC_FILE if its state cannot be read. */
  static open(folder: string): CampaignState {
    const path = stateIn(folder);
    if (!existsSync(path)) throw new LightconeError('LC_USAGE', `there is no campaign in ${folder}: --runs N begins one`, { folder });
    const [first, ...rest] = readFileSync(path, 'utf8').split('\n').flatMap(whole);
    const plan = asPlan(first);
    if (plan === null) throw new LightconeError('LC_FILE', `${path} is not the state of a campaign of this version`, { path });
    const state = new CampaignState(folder, plan);
    for (const line of rest as Line[]) state.#take(line);
    return state;
  }

  get plan(): CampaignPlan {
    return this.#plan;
  }

  get done(): readonly CampaignRun[] {
    return [...this.#done.values()].sort((a, b) => a.run - b.run);
  }

  get tries(): readonly ShrinkTry[] {
    return this.#tries;
  }

  /** Numbers of the runs that remain. */
  get left(): readonly number[] {
    return Array.from({ length: this.plan.runs }, (_, run) => run).filter((run) => !this.#done.has(run));
  }

  /** Records a run once. Adding the same run again has no effect. */
  add(run: CampaignRun): void {
    if (this.#done.has(run.run)) return;
    this.#record({ kind: 'run', run });
  }

  /** Raises the number of planned runs. The new runs continue the sequence of seeds. */
  extendTo(runs: number): void {
    if (runs > this.#plan.runs) this.#record({ kind: 'runs', runs });
  }

  tried(tried: ShrinkTry): void {
    this.#record({ kind: 'try', tried });
  }

  #record(line: Line): void {
    this.#write(line);
    this.#take(line);
  }

  #take(line: Line): void {
    if (line.kind === 'run') this.#done.set(line.run.run, line.run);
    else if (line.kind === 'runs') this.#plan = { ...this.#plan, runs: line.runs };
    else if (line.kind === 'try') this.#tries.push(line.tried);
  }

  /** Starts a new line, even if a process that died left its last line incomplete. */
  #write(value: object): void {
    const path = stateIn(this.folder);
    checkFolderLock(path);
    const torn = existsSync(path) && !readFileSync(path, 'utf8').endsWith('\n');
    appendFileSync(path, `${torn ? '\n' : ''}${JSON.stringify(value)}\n`);
  }
}

/** Ignores a line that was incomplete when the process died. */
function whole(line: string): object[] {
  return attempt(() => (line === '' ? [] : [JSON.parse(line) as object])) ?? [];
}
