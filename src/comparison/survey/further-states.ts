/** Finds the operations after which an operation behaves in another way. Its pairs start from those states too. */
import type { Work } from '../../experiments/index.ts';
import { intersects, MEMORY } from '../cases/data-use.ts';
import { type Predecessor, type Profile, type Survey, succeeded } from './survey.ts';

/** For each table or key that the operation reads. A table with more writers, such as that of the sessions, would link all operations. */
const MOST_WRITERS = 8;

/** The writers of what the operation reads that are nearest to it in the definition. */
function relatedWriters(profile: Profile, profiles: readonly Profile[]): readonly Profile[] {
  const writers = profiles.filter(({ isReader, isCached }) => !isReader || isCached);
  const places = new Map(profiles.map((each, place) => [each, place]));
  const distanceOf = (other: Profile): number => Math.abs((places.get(other) as number) - (places.get(profile) as number));
  const usedBy = profile.paths.flat().flatMap((step) => (step.isPlainInsert ? [] : [...step.reads, ...step.writes]));
  const related = [...new Set([...usedBy, ...profile.data.reads.filter((name) => name === MEMORY)])].flatMap((name) =>
    writers
      .filter(({ data }) => intersects(data.writes, [name]))
      .sort((a, b) => distanceOf(a) - distanceOf(b))
      .slice(0, MOST_WRITERS),
  );
  return writers.filter((each) => each === profile || related.includes(each));
}

/** `profiles` are those of all handwritten operations. `guard` turns a breakdown of the service into a finding. */
export function* findFurtherStates(
  survey: Survey,
  profile: Profile,
  profiles: readonly Profile[],
  guard: (work: Work<void>) => Work<unknown>,
): Work<void> {
  const { operation, needs } = profile;
  const shapes = new Set([survey.shapeOf(yield* survey.runUnlessKnown(survey.soloAfter(needs, operation)))]);
  const predecessors: Predecessor[] = [];
  function* runAfter(writer: Profile): Work<void> {
    const trial = yield* survey.runUnlessKnown(survey.soloAfter([...new Set([...needs, ...writer.needs]), writer.operation], operation));
    if (shapes.has(survey.shapeOf(trial))) return;
    shapes.add(survey.shapeOf(trial));
    survey.addPath(operation, trial.outcome);
    predecessors.push({ operation: writer.operation, disablesIt: !succeeded(trial) && trial.outcome.changes.length === 0 });
  }
  for (const writer of relatedWriters(profile, profiles)) yield* guard(runAfter(writer));
  survey.update(operation, { predecessors });
}
