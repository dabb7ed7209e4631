/** What the rollouts of a search have tested, and what they could not. */
import type { ProgramFault } from '../../../definition/index.ts';
import type { RolloutCoverage } from '../../../findings/index.ts';
import { goalsWith } from '../../faults/fault-coverage.ts';
import type { UpgradedProgram } from '../../run/releases/release.ts';
import { releasesOf } from '../../run/rollout/releases.ts';
import { ROLLOUT_GOALS, workedGoal } from '../../run/rollout/rollout.ts';
import type { Baseline } from './baseline.ts';

const RARE = 'rollout: rare ';
const OF_PREVIOUS = 'rollout: of the previous release ';

export const rareGoal = (symptom: string): string => RARE + symptom;
export const ofPreviousGoal = (name: string): string => OF_PREVIOUS + name;
export const isRolloutGoal = (goal: string): boolean => goal.startsWith('rollout: ');

export const describeOfPrevious = (name: string): string => `${name} is no finding, because only the previous release has it`;

export interface RolloutResults {
  readonly runs: number;
  readonly coverage: ReadonlyMap<string, number>;
  readonly faults: readonly ProgramFault[];
}

export function rolloutCoverageOf(
  program: UpgradedProgram,
  baseline: Baseline,
  { runs, coverage, faults }: RolloutResults,
): RolloutCoverage {
  const { steps = [], notes = [] } = releasesOf(program)?.upgrade ?? {};
  const { common, operations, groups } = baseline;
  const count = (goal: string): number => coverage.get(goal) ?? 0;
  const seeds = {
    all: runs,
    migrated: count(ROLLOUT_GOALS.migrated),
    mixed: count(ROLLOUT_GOALS.mixed),
    rolledBack: count(ROLLOUT_GOALS.rolledBack),
  };
  const single = groups.services.filter(({ length }) => length === 1).flat();
  const lost = runs === 0 ? [] : common.filter((name) => count(workedGoal(name)) === 0);
  const ofLost = `${lost.join(', ')} on a replaced instance, where each call failed (has an earlier operation used up its data, or does a login live only in memory?)`;
  const isAllLost = lost.length > 0 && lost.length === common.length;
  const onlyOf = (names: readonly string[]): readonly string[] => names.filter((name) => !common.includes(name));
  return {
    from: program.previous?.label ?? '',
    migrations: steps.map(({ label }) => label),
    seeds,
    operations: { both: common, old: onlyOf(operations.old), new: onlyOf(operations.new) },
    notes: [...notes, ...baseline.notes, ...goalsWith(OF_PREVIOUS, coverage).sort().map(describeOfPrevious)],
    gaps: [
      ...baseline.gaps,
      ...(isAllLost ? [`no rollout has tested ${ofLost}`] : []),
      ...(common.length > 0
        ? []
        : [`no operation succeeds on both releases (${operations.old.length} on the old one, ${operations.new.length} on the new one)`]),
      ...(runs > 0 && steps.length > 0 && seeds.migrated === 0 ? ['the migrations never ran to their end'] : []),
    ],
    notTested: [
      ...baseline.notTested,
      ...(lost.length > 0 && !isAllLost ? [ofLost] : []),
      ...(single.length === 0
        ? []
        : [`both releases of one service at the same time, where it has a single instance (${single.join(', ')})`]),
      ...(runs > 0 && seeds.rolledBack === 0 ? ['a rollback, which these seeds do not have'] : []),
      ...(faults.length > 0 ? [] : ['faults during a rollout, unless `faults` or --faults names them']),
      ...goalsWith(RARE, coverage)
        .sort()
        .map((key) => `whether the mix of releases causes "${key}", which came too seldom to tell`),
    ],
  };
}
