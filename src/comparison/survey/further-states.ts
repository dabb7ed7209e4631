/** Finds the operations after which an operation behaves in another way. Its pairs start from those states too. */
import type { Work } from '../../experiments/index.ts';
import { intersects, isPlainInsert, MEMORY } from '../cases/data-use.ts';
import { type Profile, type Survey, succeeded } from './survey.ts';

/** For each table or key that the operation reads. A table with more writers, such as that of the sessions, would link all operations. */
const MOST_WRITERS = 8;

/** The writers of what the operation reads, the nearest in the definition first. */
function relatedWriters(profile: Profile, profiles: readonly Profile[], writers: readonly Profile[]): readonly Profile[] {
  const distanceOf = (other: Profile): number => Math.abs(profiles.indexOf(other) - profiles.indexOf(profile));
  const usedBy = profile.paths.flat().flatMap((step) => (isPlainInsert(step) ? [] : [...step.reads, ...step.writes]));
  const related = [...new Set([...usedBy, ...profile.data.reads.filter((name) => name === MEMORY)])].flatMap((name) =>
    writers
      .filter(({ data }) => intersects(data.writes, [name]))
      .sort((a, b) => distanceOf(a) - distanceOf(b))
      .slice(0, MOST_WRITERS),
  );
  return writers.filter((each) => each === profile || related.includes(each));
}

/** `profiles` are those of all written operations. */
export function* findFurtherStates(survey: Survey, profile: Profile, profiles: readonly Profile[]): Work<void> {
  const { operation, needs } = profile;
  const writers = profiles.filter(({ isReader, isCached }) => !isReader || isCached);
  const shapes = new Set([survey.shapeOf(yield* survey.trialOf(survey.soloAfter(needs, operation)))]);
  const predecessors = [];
  for (const writer of survey.searchesBlindly ? writers : relatedWriters(profile, profiles, writers)) {
    const trial = yield* survey.trialOf(survey.soloAfter([...new Set([...needs, ...writer.needs]), writer.operation], operation));
    if (shapes.has(survey.shapeOf(trial))) continue;
    shapes.add(survey.shapeOf(trial));
    survey.addPath(operation, trial.outcome);
    predecessors.push({ operation: writer.operation, disablesIt: !succeeded(trial) && trial.outcome.changes.length === 0 });
  }
  survey.update(operation, { predecessors });
}
