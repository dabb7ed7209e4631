/**
 * Turns the failing runs of a campaign into regression scenarios. For each kind of violation, the schedule of its first
 * run is shrunk by running it repeatedly, and saved as `regression-CHECK.yaml`. Every attempt is written down, so that
 * shrinking can continue where it stopped.
 */

import { createHash } from 'node:crypto';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { checkFields, groupBy, type OptionFields } from '../../../base/core/index.ts';
import type { Scenario } from '../../../verdicts/scenario/index.ts';
import { scenarioYaml } from '../scenario-file.ts';
import type { Launcher } from './campaign.ts';
import type { CampaignRun, CampaignState } from './campaign-state.ts';
import { layOut } from './kept-files.ts';
import { scenarioOfRun } from './plan.ts';
import { type ShrunkSchedule, shrinkSchedule } from './shrink-schedule.ts';

export interface RegressionOptions {
  readonly state: CampaignState;
  readonly launcher: Launcher;
  /** m: a smaller schedule counts if this many runs fail ... */
  readonly wanted: number;
  /** n: ... out of this many. */
  readonly tries: number;
  /** Time limit for all regressions together, in milliseconds. */
  readonly withinMs: number;
  readonly nowMs: () => number;
  readonly stopped: () => boolean;
  readonly progress?: (progress: ShrinkProgress) => void;
}

const REGRESSION_FIELDS: OptionFields<RegressionOptions> = {
  state: 'refuse',
  launcher: 'refuse',
  wanted: 'refuse',
  tries: 'refuse',
  withinMs: 'refuse',
  nowMs: 'refuse',
  stopped: 'refuse',
  progress: 'warn',
};

export interface ShrinkProgress {
  /** The check whose violation must occur again. */
  readonly check: string;
  readonly runs: number;
  readonly faults: { readonly before: number; readonly best: number; readonly tried: number };
  /** No run starts after this time, as `nowMs` gives it. */
  readonly deadlineMs: number;
}

export interface Regression {
  /** Number of the run in the campaign, from 0. */
  readonly run: number;
  readonly checks: readonly string[];
  readonly file: string;
  readonly faults: { readonly before: number; readonly after: number };
  readonly shrunk: Pick<ShrunkSchedule, 'again' | 'minimal'>;
  /** The number of runs made to shrink it. */
  readonly runs: number;
}

/** The first run of each kind of violation. */
export function distinctFailures(runs: readonly CampaignRun[]): readonly CampaignRun[] {
  const violations = runs.filter(({ verdict }) => verdict === 'violation');
  return [...groupBy(violations, ({ broken }) => broken.join('+')).values()].map(([first]) => first);
}

/** Identifies a candidate together with the violation that must occur again. */
const keyOf = (scenario: Scenario, checks: readonly string[]): string =>
  createHash('sha256')
    .update(JSON.stringify([scenario, checks]))
    .digest('hex')
    .slice(0, 12);

/** One regression for each kind of violation, except those that were interrupted. */
export async function makeRegressions(options: RegressionOptions): Promise<readonly Regression[]> {
  checkFields('makeRegressions', options, REGRESSION_FIELDS);
  const deadlineMs = options.nowMs() + options.withinMs;
  const found: Regression[] = [];
  for (const failure of distinctFailures(options.state.done)) {
    const regression = await one(failure, deadlineMs, options);
    if (options.stopped()) break;
    found.push(regression);
  }
  return found;
}

async function one(failure: CampaignRun, deadlineMs: number, options: RegressionOptions): Promise<Regression> {
  const { state, launcher, wanted, tries, nowMs, stopped, progress } = options;
  const failing = scenarioOfRun(state.plan, failure.run);
  const file = join(state.folder, `regression-${failure.broken.join('-') || 'violation'}.yaml`);
  const before = failing.faults.length;
  let runs = 0;
  let shown = { tried: before, best: before };
  const tell = (): void => progress?.({ check: failure.broken[0] ?? 'violation', runs, faults: { before, ...shown }, deadlineMs });
  const known = recorded(state);
  const fails = async (scenario: Scenario): Promise<boolean | null> => {
    const key = keyOf(scenario, failure.broken);
    const before = known(key);
    if (before !== undefined) return before;
    const name = `try-${key}-${state.tries.length + runs}`;
    runs++;
    tell();
    const path = layOut(state.folder, name, scenario);
    const { verdict, broken } = await launcher.launch({ name, file: path, scenario, keeps: false });
    rmSync(dirname(path), { recursive: true, force: true });
    // The same check must fail: another bug is another regression. One that did not come up says nothing.
    const failed =
      verdict === 'violation' ? broken.some((check) => failure.broken.includes(check)) : verdict === 'environment' ? null : false;
    if (!stopped() || failed === true) state.tried({ key, failed });
    return failed;
  };
  const shrunk = await shrinkSchedule(failing, {
    fails,
    wanted,
    tries,
    slots: launcher.slots,
    mayRun: () => !stopped() && nowMs() < deadlineMs,
    onCandidate: (candidate, best) => {
      shown = { tried: candidate.faults.length, best: best.faults.length };
      tell();
    },
  });
  const { scenario, again, minimal } = shrunk;
  const how =
    again === false
      ? 'it did not fail again, and was kept as it was'
      : minimal
        ? 'nothing smaller failed'
        : 'not everything smaller was tried';
  const about = `Found by run ${failure.run + 1} of a campaign (${failure.broken.join(', ')}); smaller ones had to fail in ${wanted} of ${tries} runs: ${how}.`;
  if (!stopped() || !existsSync(file)) writeFileSync(file, scenarioYaml({ ...scenario, about }));
  return {
    run: failure.run,
    checks: failure.broken,
    file,
    faults: { before, after: scenario.faults.length },
    shrunk: { again, minimal },
    runs,
  };
}

/** Outcomes that an earlier, interrupted process recorded. Each is used once. */
function recorded(state: CampaignState): (key: string) => boolean | null | undefined {
  const left = groupBy(state.tries, ({ key }) => key);
  return (key) => left.get(key)?.shift()?.failed;
}
