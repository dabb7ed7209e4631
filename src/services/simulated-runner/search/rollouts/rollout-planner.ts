/**
 * Draws the seeds of a program with a previous release. They take turns: a script, whose results on each release alone are known;
 * operations that overlap; and, if the program names faults, an ordinary seed with a rollout among its faults.
 */
import { getOrCreate, Random } from '../../../../base/core/index.ts';
import type { Plan, Subject } from '../../../../simulator/index.ts';
import type { ProgramFault } from '../../../definition/index.ts';
import type { Subjects } from '../../run/operations/subject.ts';
import type { PreviousRelease, UpgradedProgram } from '../../run/releases/release.ts';
import type { Release, RolloutSettings } from '../../run/rollout/settings.ts';
import { changeSettings, withSettings } from '../../run/settings.ts';
import { createPlanner, type Planner } from '../plans/planner.ts';
import { type Baseline, BaselineRuns } from './baseline.ts';
import { drawSlots, planAmongFaults, planTimeline } from './rollout-plan.ts';
import { countScripts, drawWaves, scriptWaves } from './workloads.ts';

export interface RolloutSeed {
  readonly seed: number;
  readonly nodes: number;
  readonly faults: readonly ProgramFault[];
  /** The whole plan of a seed of the new release alone. */
  drawOrdinary(seed: number): Plan;
  /** Adds what all seeds have, except for the probe: the last wave of a rollout does its work. */
  complete(plan: Plan): Plan;
}

export interface RolloutPlanner {
  /** Call these within a turn. */
  plan(seed: RolloutSeed): Plan;
  baseline(nodes: number): Baseline;
  /** By the number of instances. Another thread may fill it with what it has learned. */
  readonly baselines: Map<number, Baseline>;
  /** An ordinary plan without faults, in which these instances run the old release on the databases of `from`. */
  standingPlan(nodes: number, from: Release, oldInstances: readonly string[]): Plan;
}

/** The job of a worker that was replaced runs again only after its lock has expired. */
const SETTLE_MS_WITH_WORKERS = 65_000;

/** The ordinary seed whose faults a rollout has. Null: it has none. */
export const seedOfFaults = (seed: number, faults: readonly ProgramFault[]): number | null =>
  faults.length > 0 && seed % 2 === 0 ? seed / 2 : null;

/** The same subjects, whose ordinary plans run the old release alone. */
function ofOldRelease(subjects: Subjects, { label }: PreviousRelease): Subjects {
  const change = (subject: Subject): Subject => ({
    ...subject,
    name: `${subject.name} at ${label}`,
    drawSettings: (...args) => changeSettings(subject.drawSettings(...args), { rollout: { from: 'old', to: 'old' } }),
  });
  return { ...subjects, subject: change(subjects.subject), services: change(subjects.services) };
}

export function createRolloutPlanner(
  program: UpgradedProgram,
  previous: PreviousRelease,
  subjects: Subjects,
  planner: Planner,
): RolloutPlanner {
  const planners = { old: createPlanner(program, ofOldRelease(subjects, previous)), new: planner };
  const baselines = new Map<number, Baseline>();
  const named = (plan: Plan): Plan => withSettings(plan, { upgradeFrom: previous.commit ?? previous.label });
  const runsOf = (nodes: number): BaselineRuns => new BaselineRuns(program, subjects, (release) => planners[release].plan(0, nodes, []));
  function baseline(nodes: number): Baseline {
    return getOrCreate(baselines, nodes, () => runsOf(nodes).learn());
  }
  function plan({ seed, nodes, faults, drawOrdinary, complete }: RolloutSeed): Plan {
    const learned = baseline(nodes);
    const { common, groups, timing, spreadsRequests } = learned;
    const random = new Random(seed, 'rollout');
    const upgrade: RolloutSettings = { from: 'old', to: 'new' };
    const faulty = seedOfFaults(seed, faults);
    if (faulty !== null) return planAmongFaults({ ...withSettings(drawOrdinary(faulty), { seed }), seed }, random, groups, upgrade);
    const number = Math.floor(Math.max(0, seed - 1) / (faults.length > 0 ? 2 : 1));
    const turn = Math.floor(number / 2);
    const rollsBack = turn < 2 ? turn === 1 : random.below(3) === 0;
    const drawn = planners.old.plan(seed, nodes, []);
    const hasWorkers = groups.services.length > 1;
    const base = hasWorkers ? withSettings(drawn, { settleMs: SETTLE_MS_WITH_WORKERS }) : drawn;
    const request = { base, random, timing, slots: drawSlots(random, groups, rollsBack) };
    if (number % 2 === 1 || common.length === 0) {
      const rollout = { ...upgrade, spreadsRequests, expected: learned.expectations };
      return complete(planTimeline({ ...request, waves: drawWaves(random, Object.keys(program.operations), turn % 3 !== 0), rollout }));
    }
    const script = turn % countScripts(common);
    const rollout = { ...upgrade, spreadsRequests, script, expected: runsOf(nodes).expectationsOfScript(learned, script) };
    return complete(planTimeline({ ...request, waves: scriptWaves(common, script), rollout, pauseMs: 0 }));
  }
  return {
    plan: (seed) => named(plan(seed)),
    baseline,
    baselines,
    standingPlan: (nodes, from, oldInstances) =>
      named(withSettings(planners[from].plan(1, nodes, []), { rollout: { from, to: from, oldInstances } })),
  };
}
