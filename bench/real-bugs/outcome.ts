/** What one part of the benchmark says about one bug. */
import { type Finding, isCrash, textOf } from '../command/simulate.ts';
import type { Bug } from './catalog.ts';

/** The simulator on the affected version, the same without `check`, the simulator on the fixed one, and the stress test on the affected one. */
export const parts = ['affected', 'without-check', 'fixed', 'stress'] as const;
export type Part = (typeof parts)[number];

export interface Outcome {
  /** `unknown` includes errors. */
  readonly verdict: 'pass' | 'violation' | 'unknown';
  /** The violation, or why the verdict is unknown. */
  readonly message: string;
  /** The seeds that ran, or the operations of a stress test. */
  readonly count: number;
  readonly cpuSeconds: number;
  /** Only the part `without-check` has them. */
  readonly findings?: readonly Finding[];
}

export const isFound = (bug: Bug, outcome: Outcome | undefined): boolean =>
  outcome?.verdict === 'violation' && bug.reason.test(outcome.message);

function isRightFinding({ reason, withoutCheck }: Bug, finding: Finding): boolean {
  if (withoutCheck === undefined) return isCrash(finding) && reason.test(textOf(finding));
  return withoutCheck?.test(textOf(finding)) ?? false;
}

/** Whether the name of a finding matches the bug's pattern up to its first `.*`. The name of a crash has hyphens for spaces. */
export function mayBeRightFinding({ reason, withoutCheck }: Bug, name: string): boolean {
  const beginning = new RegExp((withoutCheck ?? reason).source.replace(/\.\*.*/, ''));
  return beginning.test(withoutCheck === undefined ? name.replaceAll('-', ' ') : name);
}

/** The finding of a search without `check` that shows the bug. */
export const rightFinding = (bug: Bug, outcome: Pick<Outcome, 'findings'> | undefined): Finding | undefined =>
  outcome?.findings?.find((finding) => isRightFinding(bug, finding));
