/**
 * Models whose histories Lightcone can read but not judge. The verdict is unknown, with the reason. A skip could be
 * mistaken for a pass.
 */
import type { Checker } from '../checker.ts';

const reason =
  "rows with timestamps, or counters of several keys (Jepsen's monotonic), are read, but nothing here judges them: it was not checked that the values grow with the timestamps";

export const monotonicRows: Checker = {
  name: 'monotonic-rows',
  needs: ['op'],
  needsTime: false,
  check: ({ history }) => ({ verdict: 'unknown', anomalies: [], counterexample: null, reason, stats: { operations: history.count } }),
};
