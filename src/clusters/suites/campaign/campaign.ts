/**
 * Makes many runs, some at the same time. Each is started, judged and written down by number, so that a campaign can
 * continue where it stopped.
 */

import { rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { checkFields, type OptionFields } from '../../../base/core/index.ts';
import type { Scenario } from '../../../verdicts/scenario/index.ts';
import type { CampaignState } from './campaign-state.ts';
import { layOut, runName } from './kept-files.ts';
import { scenarioOfRun } from './plan.ts';
import type { RunOutcome } from './run-outcome.ts';

/** Carries out the runs: in processes on this machine, or by workers behind a queue. */
export interface Launcher {
  /** The number of runs that may be requested at the same time. */
  readonly slots: number;
  /** Workers elsewhere carry out the runs. Their number is not known here. */
  readonly remote: boolean;
  /** Never rejects because of what a run did: a crashed process gives the outcome `unknown`. */
  launch(run: RunRequest): Promise<RunOutcome>;
}

export interface RunRequest {
  /** `run-0003`: unique within the campaign, and safe in a shell without quotes. */
  readonly name: string;
  /** Path of the scenario file. */
  readonly file: string;
  readonly scenario: Scenario;
  /** Puts the report, trace and logs of a run that did not pass beside the scenario file. */
  readonly keeps: boolean;
}

export interface CampaignOptions {
  readonly state: CampaignState;
  readonly launcher: Launcher;
  readonly stopped: () => boolean;
  readonly nowMs: () => number;
  /** Expected duration of a run in milliseconds, used until the first run has ended. */
  readonly expectedMs: number;
  readonly onRun?: () => void;
}

const CAMPAIGN_FIELDS: OptionFields<CampaignOptions> = {
  state: 'refuse',
  launcher: 'refuse',
  stopped: 'refuse',
  nowMs: 'refuse',
  expectedMs: 'refuse',
  onRun: 'warn',
};

export interface CampaignProgress {
  readonly done: number;
  readonly runs: number;
  readonly underWay: number;
  readonly violations: number;
  readonly undecided: number;
  /** Milliseconds until the last run ends. null if the duration of a run or the number of parallel runs is unknown. */
  readonly leftMs: number | null;
}

/** If this many first runs all fail to start, the campaign ends. */
const HOPELESS = 3;

export class Campaign {
  readonly #options: CampaignOptions;
  readonly #beganMs: number;
  #lastMs: number;
  #doneHere = 0;
  #underWay = 0;

  constructor(options: CampaignOptions) {
    checkFields('Campaign', options, CAMPAIGN_FIELDS);
    this.#options = options;
    this.#beganMs = options.nowMs();
    this.#lastMs = this.#beganMs;
  }

  get progress(): CampaignProgress {
    const { done, plan } = this.#options.state;
    const violations = done.filter(({ verdict }) => verdict === 'violation').length;
    const passed = done.filter(({ verdict }) => verdict === 'pass').length;
    return {
      done: done.length,
      runs: plan.runs,
      underWay: this.#underWay,
      violations,
      undecided: done.length - violations - passed,
      leftMs: this.#leftMs(plan.runs - done.length),
    };
  }

  /** Every run so far failed to start. The cause is the machine, not the system under test. */
  get hopeless(): boolean {
    const { done } = this.#options.state;
    return done.length >= HOPELESS && done.every(({ verdict }) => verdict === 'environment');
  }

  /** Resolves when all runs are done, or when no more are started because the campaign was stopped or is hopeless. */
  async run(): Promise<void> {
    const { state, launcher } = this.#options;
    const waiting = [...state.left];
    let failed = false;
    const work = async (): Promise<void> => {
      for (let run = waiting.shift(); run !== undefined && !failed && !this.#over; run = waiting.shift()) await this.#one(run);
    };
    const workers = Array.from({ length: Math.min(launcher.slots, waiting.length) }, () =>
      work().catch((error) => {
        failed = true;
        throw error;
      }),
    );
    await Promise.all(workers);
  }

  get #over(): boolean {
    return this.#options.stopped() || this.hopeless;
  }

  async #one(run: number): Promise<void> {
    const { state, launcher, stopped, nowMs, onRun } = this.#options;
    const scenario = scenarioOfRun(state.plan, run);
    const file = layOut(state.folder, runName(run), scenario);
    this.#underWay++;
    const outcome = await launcher.launch({ name: runName(run), file, scenario, keeps: true }).finally(() => this.#underWay--);
    // An interrupted run has decided nothing, unless it found something: it is done again when the campaign goes on.
    if (stopped() && outcome.verdict !== 'violation') return;
    const folder = outcome.verdict === 'pass' ? null : join(state.folder, runName(run));
    if (folder === null) rmSync(dirname(file), { recursive: true, force: true });
    state.add({ run, seed: scenario.seed, ...outcome, folder });
    this.#doneHere++;
    this.#lastMs = nowMs();
    onRun?.();
  }

  #leftMs(left: number): number | null {
    const { launcher, nowMs, expectedMs } = this.#options;
    if (left === 0) return 0;
    if (this.#doneHere > 0) {
      const eachMs = (this.#lastMs - this.#beganMs) / this.#doneHere;
      return Math.max(0, eachMs * left - (nowMs() - this.#lastMs));
    }
    if (launcher.remote) return null;
    return Math.max(0, expectedMs * Math.ceil(left / launcher.slots) - (nowMs() - this.#beganMs));
  }
}
