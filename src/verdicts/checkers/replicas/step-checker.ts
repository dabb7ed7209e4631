/** Makes a checker of traces from one that takes the steps of replicas one by one. */
import { getOrCreate } from '../../../base/core/index.ts';
import type { TraceView } from '../../trace/index.ts';
import { Meter } from '../budget.ts';
import type { Budget, Checker, CheckResult } from '../checker.ts';
import { type Breach, conclude } from '../invariants/rows.ts';
import { skipped } from '../versions.ts';
import { CHANGES, type ReplicaStep, stepsOf } from './replica-steps.ts';

interface StepByStep {
  readonly tested: number;
  take(replica: string, step: ReplicaStep): string | null;
}

interface StepCheckerOptions {
  readonly name: string;
  /** The kind of its anomalies. */
  readonly anomaly: string;
  /** One for each subject. */
  readonly create: () => StepByStep;
  /** Why the trace tests nothing if `tested` is 0. */
  readonly untested: string;
}

export function stepChecker({ name, anomaly, create, untested }: StepCheckerOptions): Checker {
  const check = (view: TraceView, budget: Budget): CheckResult => {
    const steps = stepsOf(view);
    if (steps.length === 0) return skipped(`${name} needs beliefs of the kind ${CHANGES}, and the trace has none`);
    const meter = new Meter(budget);
    const subjects = new Map<string, StepByStep>();
    const breaches: Breach[] = [];
    for (const { subject, replica, step } of steps) {
      if (!meter.spend(1 + (step.received ?? step.kept ?? []).length)) break;
      const checked = getOrCreate(subjects, subject, () => create());
      const message = checked.take(replica, step);
      if (message !== null) breaches.push({ kind: anomaly, message, operations: [] });
    }
    const tested = [...subjects.values()].reduce((sum, one) => sum + one.tested, 0);
    const open = meter.exhausted ?? (tested === 0 ? untested : null);
    return conclude(view, breaches, { steps: steps.length, tested, breaches: breaches.length }, { open });
  };
  return { name, needs: ['belief'], needsTime: false, check };
}
