/**
 * Collects the evidence that a run, simulated or real, was a test at all: acknowledged operations, faults that took effect,
 * and checks that applied. `conclude` decides on it, and reports show the result as the check `evidence`.
 */
import { groupBy } from '../../base/core/index.ts';
import { type CheckResult, conclude, countOperations, type Evidence, NO_CHECK_APPLIES } from '../checkers/index.ts';
import { momentaryFaults } from '../scenario/index.ts';
import type { TraceView } from '../trace/index.ts';
import type { CheckOutcome } from './report.ts';

export interface FaultBite {
  readonly fault: string;
  readonly startMs: number;
  readonly endMs: number;
  /** True if the fault took effect. */
  readonly bit: boolean;
  /** The evidence for the effect, or the evidence that was missing. */
  readonly why: string;
  /** The schedule allows this fault to have no effect, as long as another fault takes effect. */
  readonly optional?: true;
}

export const RUN_OVER = 'the run was over before it began';
export const NO_TARGET = 'no node was its target at that moment';

type Group = readonly [FaultBite, ...FaultBite[]];

function groupsOf(bites: readonly FaultBite[], key: (bite: FaultBite) => string): Group[] {
  const inOrder = bites.toSorted((a, b) => a.startMs - b.startMs);
  return [...groupBy(inOrder, key).values()];
}

const seconds = (ms: number): string => (ms / 1000).toFixed(1);
const momentsOf = (bites: Group): string => `${bites.map(({ startMs }) => seconds(startMs)).join(', ')} s`;

/** If a fault took effect more often than this, all its occurrences share one line. */
const TURNS_TOLD = 3;

/** One line for each fault and its effect. A fault without effect is listed with the time of every occurrence. */
export function effectsInWords(bites: readonly FaultBite[]): string[] {
  const lines: { readonly startMs: number; readonly text: string }[] = [];
  const tell = (bite: FaultBite, text: string): void => void lines.push({ startMs: bite.startMs, text });
  for (const turns of groupsOf(
    bites.filter(({ bit }) => bit),
    ({ fault }) => fault,
  )) {
    const [first, last] = [turns[0], turns.at(-1) as FaultBite];
    if (turns.length > TURNS_TOLD)
      tell(
        first,
        `${first.fault}, ${turns.length} times from ${seconds(first.startMs)} to ${seconds(last.endMs)} s, took effect each time`,
      );
    else for (const turn of turns) tell(turn, `${turn.fault} ${spanOf(turn)} took effect: ${turn.why}`);
  }
  for (const alike of groupsOf(
    bites.filter(({ bit }) => !bit),
    ({ fault, why }) => `${fault}\n${why}`,
  ))
    tell(alike[0], `${alike[0].fault} ${alike.length === 1 ? spanOf(alike[0]) : `at ${momentsOf(alike)}`} had no effect: ${alike[0].why}`);
  return lines.sort((a, b) => a.startMs - b.startMs).map(({ text }) => text);
}

const spanOf = ({ fault, startMs, endMs }: FaultBite): string =>
  momentaryFaults.some((kind) => kind === fault) || endMs <= startMs
    ? `at ${seconds(startMs)} s`
    : `from ${seconds(startMs)} to ${seconds(endMs)} s`;

/** Passes if the run was the test that its scenario asks for. `more` adds the caller's evidence. */
export function evidenceOf(view: TraceView, bites: readonly FaultBite[], more: Evidence = {}): CheckResult {
  // Of faults that may come to nothing, one must have taken effect.
  const tame = bites.filter(({ bit, optional }) => !bit && (optional !== true || bites.every((other) => !other.bit)));
  const idle = groupsOf(tame, ({ fault, why }) => `${fault}\n${why}`).map(
    (alike) => `the fault ${alike[0].fault} at ${momentsOf(alike)} had no effect: ${alike[0].why}`,
  );
  const operations = countOperations(view.history);
  const { verdict, reason } = conclude('pass', { ...more, operations, gaps: [...idle, ...(more.gaps ?? [])] });
  return {
    verdict,
    anomalies: [],
    counterexample: null,
    ...(reason === undefined ? {} : { reason }),
    stats: { faults: bites.length, bit: bites.filter(({ bit }) => bit).length },
  };
}

/** Checks that are added unasked if the trace has their records. They say nothing about what clients saw. */
const incidental: readonly string[] = ['split-brain'];

/**
 * What skipped checks mean for a run. `named`: the user asked for each of them, so each has to apply. Otherwise one has
 * to, and the others are listed as not tested.
 */
export function skippedChecks(checks: readonly CheckOutcome[], named: boolean): { readonly gaps: string[]; readonly limits: string[] } {
  const skipped = checks.filter(({ result }) => result.verdict === 'skip');
  const limits = skipped.map(({ check, result }) => `${check}: ${result.reason ?? 'it does not apply'}`);
  const promised = named ? checks : checks.filter(({ check }) => !incidental.includes(check));
  if (promised.length > 0 && promised.every((outcome) => skipped.includes(outcome))) return { gaps: [NO_CHECK_APPLIES], limits };
  return { gaps: named ? skipped.map(({ check }) => `the check ${check} was asked for and does not apply`) : [], limits };
}
