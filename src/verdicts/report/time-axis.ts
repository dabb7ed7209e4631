/** Positions on the time axis of a page: microseconds, or places in the trace's order if it has no times. */
import { partitionPoint } from '../../base/core/index.ts';
import { NEVER, type TraceView } from '../trace/index.ts';

/** A view counts as timed only if its operations are. For a page, the other records decide if there are no operations. */
export function withTimesOfRecords(view: TraceView): TraceView {
  if (view.timed || view.history.count > 0) return view;
  const records = [...view.beliefs, ...view.faults, ...view.others];
  return { ...view, timed: records.length === 0 || records.some((record) => 'timeNs' in record) };
}

/** The position of a record. Times of other clocks are corrected by their known offset. */
export function placement({ history, timed }: TraceView): (record: { seq: number; timeNs?: number; offsetNs?: number }) => number {
  return ({ seq, timeNs, offsetNs = 0 }) => {
    if (!timed) return seq;
    if (timeNs !== undefined) return Math.round((timeNs + offsetNs) / 1000);
    const low = partitionPoint(history.count, (row) => (history.invoke[row] as number) <= seq);
    return low === 0 ? 0 : Math.round((history.invokeNs[low - 1] as number) / 1000);
  };
}

/** The positions of an operation's invocation and of its end, which is null if it has none. */
export function spanOf({ history, timed }: TraceView, row: number): readonly [start: number, end: number | null] {
  const complete = history.complete[row] === NEVER ? Number.NaN : (history.complete[row] as number);
  const end = timed ? Math.round((history.completeNs[row] as number) / 1000) : complete;
  const start = timed ? Math.round((history.invokeNs[row] as number) / 1000) : (history.invoke[row] as number);
  const isKnown = history.completionsAlone !== true && !Number.isNaN(start);
  return [isKnown ? start : end || 0, Number.isNaN(end) ? null : end];
}
