/** Estimates whether more workers would shorten a comparison. */

/** The remaining work for each worker, as a multiple of the cost of its start. */
const LEAST_RETURN = 2;

/**
 * The number of workers, at least 1, whose start the remaining work repays. One worker has done `share` of the work in `elapsedMs`.
 * It first works alone for as long as a start takes: early estimates are poor, and starts would delay the likeliest findings.
 */
export function countWorthwhileWorkers(share: number, elapsedMs: number, startCostMs: number): number {
  if (elapsedMs < startCostMs || share <= 0) return 1;
  const leftMs = (elapsedMs * (1 - share)) / share;
  return Math.max(1, Math.floor(leftMs / (LEAST_RETURN * startCostMs)));
}
