/**
 * Divides the units of a comparison into portions, which depend only on the number of units. A worker begins each portion
 * on fresh processes, and with exactly the knowledge of the survey. So a report does not depend on what else that worker did.
 */
import type { ExperimentReply, Work } from '../../../experiments/index.ts';
import type { UnitReport } from '../../../race-search/index.ts';
import { type ComparisonRequest, type ComparisonStart, startComparison } from '../comparison/compare.ts';
import type { SearchedProgram } from '../searched-program.ts';
import type { PortionResult } from './results.ts';

/** Each portion costs a start of the services, and its own serial runs. */
export const MOST_PORTIONS = 64;

/** Empty beyond the last portion. */
export function portionOf<Unit>(units: readonly Unit[], index: number): readonly Unit[] {
  const size = Math.ceil(units.length / MOST_PORTIONS);
  return units.slice(index * size, (index + 1) * size);
}

function* recording(work: Work<void>, replies: ExperimentReply[]): Work<void> {
  for (let step = work.next(); step.done !== true; ) {
    const reply = yield step.value;
    replies.push(reply);
    step = work.next(reply);
  }
}

/** The portions of one search on one worker. */
export class Portions {
  readonly #start: ComparisonStart;
  /** The outcomes of the survey's experiments. Given to a new comparison, they bring it into the same state without any run. */
  readonly #replies: readonly ExperimentReply[];

  private constructor(start: ComparisonStart, replies: readonly ExperimentReply[]) {
    this.#start = start;
    this.#replies = replies;
  }

  static async survey(simulated: SearchedProgram, request: ComparisonRequest): Promise<Portions> {
    const start = await startComparison(simulated, request);
    const replies: ExperimentReply[] = [];
    await start.runner.run(recording(start.newComparison('survey').run(), replies), () => true);
    return new Portions(start, replies);
  }

  async compare(index: number): Promise<PortionResult> {
    const comparison = this.#start.newComparison('survey');
    const survey = comparison.run();
    survey.next();
    for (const reply of this.#replies) survey.next(reply);
    const reports: UnitReport[] = [];
    function* reportUnits(): Work<void> {
      for (const unit of portionOf(comparison.units, index)) reports.push(yield* comparison.report(unit));
    }
    await this.#start.runner.run(reportUnits(), () => true);
    return { survey: comparison.surveyDigest, reports };
  }
}
