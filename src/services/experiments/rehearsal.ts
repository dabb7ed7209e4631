/** The experiments with which `init program` tries the operations that it has written. */
import type { Experiment } from './experiment.ts';
import type { ExperimentReply, Work } from './runner.ts';

export interface Rehearsal {
  readonly operations: readonly string[];
  /** `prepare` uses the first instance. With the last, the rehearsal shows whether the instances share their data. */
  readonly instance: number;
  readonly settleMs: number;
  /** Words the reply to an experiment that did not end. The default is the summary of the breakdown. */
  describeBreakdown?(reply: ExperimentReply): string;
}

/**
 * Runs each operation on the data that `prepare` has left, and if it fails there, after the operations before it. `errors` gets why an
 * operation was not acknowledged, by its name.
 */
export function* rehearseOperations(
  { operations, instance, settleMs, describeBreakdown }: Rehearsal,
  errors: Map<string, string>,
): Work<void> {
  function* runAfter(earlier: readonly string[], operation: string): Work<string | null> {
    const createCall = (name: string, id: number) => ({ operation: name, id, variant: 0, instance, settleMs });
    const prefix = earlier.map((name, index) => createCall(name, index + 2));
    const schedule = { kind: 'serial', turns: [{ id: 1 }] } as const;
    const experiment: Experiment = { prefix, calls: [createCall(operation, 1)], schedule, settleMs, probes: [], hasShortIds: true };
    const reply = yield { experiment, processes: 'any' };
    return reply.outcome === null ? (describeBreakdown?.(reply) ?? reply.breakdown.summary) : (reply.outcome.answers[0]?.error ?? null);
  }
  const acknowledged: string[] = [];
  for (const operation of operations) {
    const error = yield* runAfter([], operation);
    // An operation may need another one first, as an order needs a full cart. The comparison finds that out as well.
    const worksLater = error !== null && acknowledged.length > 0 && (yield* runAfter(acknowledged, operation)) === null;
    if (error === null || worksLater) acknowledged.push(operation);
    else errors.set(operation, error);
  }
}
