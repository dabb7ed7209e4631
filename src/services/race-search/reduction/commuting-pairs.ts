/** Which pairs of operations need no experiment, by all the runs that each has had alone. */

import { conflicts, type DataUse, intersects, isDeletion, joinUses } from '../../dependencies/index.ts';
import { type ServiceStep, SQLITE } from '../../experiments/index.ts';
import type { Profile } from '../survey/survey.ts';
import { type Footprint, racingSteps, readsOf } from './dependence.ts';

/** Whether the operation does nothing to the table but add one row, which has never collided with another. */
function onlyAppendsTo({ paths }: Profile, table: string): boolean {
  const uses = paths.map((steps) => steps.filter((step) => intersects(readsOf(step), [table])));
  const appends = uses.flat().every((step) => step.isPlainInsert && step.collision === null && (step.rowCount ?? 1) === 1);
  return appends && Math.max(...uses.map(({ length }) => length)) === 1;
}

const commonLogOf = (a: Profile, b: Profile): string | undefined =>
  a.data.writes.findLast((table) => onlyAppendsTo(a, table) && onlyAppendsTo(b, table));

/** Whether one writes what the other uses. A single table to which two different operations only append, such as an audit log, does not count. */
export function shareData(a: Profile, b: Profile): boolean {
  if (!conflicts(a.data, b.data)) return false;
  const log = a === b ? undefined : commonLogOf(a, b);
  const withoutLog = ({ reads, writes }: DataUse): DataUse => ({
    reads: reads.filter((name) => name !== log),
    writes: writes.filter((name) => name !== log),
  });
  return conflicts(withoutLog(a.data), withoutLog(b.data));
}

/** False if the operation may take steps that its `paths` lack, or uses data that they do not name. */
function showsAllSteps({ paths, data, nearLimit, predecessors, isCached }: Profile): boolean {
  const named = joinUses(paths.flat());
  const isNamed = [...data.reads, ...data.writes].every((name) => intersects([name], [...named.reads, ...named.writes]));
  const writesOnlyNamed = data.writes.every((name) => intersects([name], named.writes));
  const canBeHeld = paths.flat().every(({ peer }) => peer !== SQLITE);
  return nearLimit === null && predecessors !== undefined && !isCached && isNamed && writesOnlyNamed && canBeHeld;
}

/** The steps of either operation, with their inserts into a common log as reads. A transaction or a foreign key could give them an order. */
export function withoutAppends(a: Profile, b: Profile, steps: readonly ServiceStep[]): readonly ServiceStep[] {
  const all = [...a.paths, ...b.paths].flat();
  const log = [a, b].every(showsAllSteps) && !all.some(isDeletion) ? commonLogOf(a, b) : undefined;
  const isAppend = ({ isPlainInsert, writes, collision }: ServiceStep): boolean =>
    isPlainInsert === true && writes[0] === log && !collision;
  if (log === undefined || all.some((step) => isAppend(step) && step.isInTransaction)) return steps;
  return steps.map((step) => (isAppend(step) ? { ...step, kind: 'read', writes: [] } : step));
}

/** Of all the runs that the operation has had alone. */
export function footprintOfProfile({ paths, data, changedColumns }: Profile, steps: readonly ServiceStep[] = paths.flat()): Footprint {
  const { writes } = joinUses(paths.flat());
  return { steps, hidden: data.writes.filter((name) => !intersects([name], writes)), rows: null, changedColumns };
}

/** Whether each of two operations meets the other in at most one step, as a login check meets a change of the user. Every order is then serial. */
export function meetOnlyOnce(a: Profile, b: Profile): boolean {
  const footprintOf = (profile: Profile, steps: readonly ServiceStep[]): Footprint =>
    footprintOfProfile(profile, withoutAppends(a, b, steps));
  const canRace = (held: Profile, other: Profile): boolean =>
    held.paths.some((steps) => racingSteps(footprintOf(held, steps), footprintOf(other, other.paths.flat())).length > 0);
  return [a, b].every(showsAllSteps) && !canRace(a, b) && !canRace(b, a);
}
