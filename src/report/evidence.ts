/**
 * Decides whether a run, simulated or real, was a test at all. If no operation succeeded, or the faults had no effect,
 * the run tested nothing and its verdict is `unknown`.
 */
import { type CheckResult, untested } from '../checkers/index.ts';
import { momentaryFaults } from '../scenario/index.ts';
import type { TraceView } from '../trace/index.ts';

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
  const groups = new Map<string, [FaultBite, ...FaultBite[]]>();
  for (const bite of bites.toSorted((a, b) => a.startMs - b.startMs)) {
    const group = groups.get(key(bite));
    if (group === undefined) groups.set(key(bite), [bite]);
    else group.push(bite);
  }
  return [...groups.values()];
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

/** The reasons why a run was not a test, or not the test that its scenario asks for. `more` adds reasons of the caller. */
export function evidenceOf(view: TraceView, bites: readonly FaultBite[], more: readonly string[] = []): CheckResult {
  const reasons: string[] = [];
  const nothing = untested(view);
  if (nothing !== null) reasons.push(nothing);
  // Of faults that may come to nothing, one must have taken effect.
  const tame = bites.filter(({ bit, optional }) => !bit && (optional !== true || bites.every((other) => !other.bit)));
  for (const alike of groupsOf(tame, ({ fault, why }) => `${fault}\n${why}`))
    reasons.push(`the fault ${alike[0].fault} at ${momentsOf(alike)} had no effect: ${alike[0].why}`);
  reasons.push(...more);
  return {
    verdict: reasons.length === 0 ? 'pass' : 'unknown',
    anomalies: [],
    counterexample: null,
    ...(reasons.length === 0 ? {} : { reason: reasons.join('; ') }),
    stats: { faults: bites.length, bit: bites.filter(({ bit }) => bit).length },
  };
}
