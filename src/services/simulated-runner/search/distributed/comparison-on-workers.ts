/** Runs the portions of the serial comparison on workers, and merges their reports in the order of the units. */
import { type ComparisonRequest, type SimulatedComparisonResult, startComparison } from '../comparison/compare.ts';
import type { SearchedProgram } from '../searched-program.ts';
import { type Dispatch, OrderedResults } from './ordered-results.ts';
import { MOST_PORTIONS, portionOf } from './portions.ts';
import { isPortionResult, type PortionResult } from './results.ts';

export async function compareOnWorkers(
  simulated: SearchedProgram,
  request: ComparisonRequest,
  dispatch: Dispatch,
): Promise<SimulatedComparisonResult> {
  const { runner, newComparison, resultOf } = await startComparison(simulated, request);
  const comparison = newComparison('likely');
  let [isSurveyed, isStopped] = [false, false];
  const goesOn = (): boolean => {
    isStopped ||= request.onProgress?.(comparison.coverage, comparison.share) === false;
    return !isStopped;
  };
  const isNeeded = (index: number): boolean => !isSurveyed || portionOf(comparison.units, index).some((unit) => !comparison.skips(unit));
  const range = { kind: 'portion', shape: isPortionResult, first: 0, end: MOST_PORTIONS, isNeeded } as const;
  const results = new OrderedResults<PortionResult>({ ...dispatch, goesOn }, range);
  // The workers then make their surveys while this machine makes its own, and tries the likely races.
  await results.exchange(0);
  await runner.run(comparison.run(), goesOn);
  isSurveyed = true;
  const digest = comparison.surveyDigest;
  for (let index = 0; index < MOST_PORTIONS && !isStopped && !comparison.hasToStop; index++) {
    const units = portionOf(comparison.units, index);
    const answered = isNeeded(index) ? await results.take(index) : null;
    if (answered?.isAbandoned === true) {
      const labels = [...new Set(units.map(({ label }) => label))].join(', ');
      dispatch.addGap(`the comparison of ${labels} has no result (${answered.reason}): run it without --queue`);
      continue;
    }
    if (answered?.result && answered.result.survey !== digest)
      dispatch.onNotice(`portion ${index} runs here, because the operations did something else on ${answered.worker}`);
    const reports = answered?.result?.survey === digest ? answered.result.reports : [];
    for (const [i, unit] of units.entries())
      if (!isStopped && !comparison.hasToStop) await runner.run(comparison.merge(unit, reports[i] ?? null), goesOn);
  }
  return resultOf(comparison);
}
