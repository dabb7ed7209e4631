/**
 * Decides whether a run on a real system was a test: each fault took effect, operations were acknowledged, and
 * everything was read at the end. Otherwise the run cannot pass.
 */
import { equalValues, type Value } from '../../../base/core/index.ts';
import type { CheckResult } from '../../../verdicts/checkers/index.ts';
import { evidenceOf, type FaultBite, NO_TARGET, plural, RUN_OVER } from '../../../verdicts/report/index.ts';
import type { Scenario } from '../../../verdicts/scenario/index.ts';
import { type FaultRecord, INFO, NONE, OK, type TraceView } from '../../../verdicts/trace/index.ts';
import type { CarriedOut } from '../../nemesis/index.ts';
import type { RunFacts } from './run-on-system.ts';

/** Clients may notice an error a moment after it occurs, and for a moment after the fault has ended. */
const SLACK_MS = 250;
/** Some faults only slow operations down. They took effect if operations were slower by this factor. */
const SLOW_FACTOR = 1.5;

/** Link faults that no probe can detect. They are judged by the amount of traffic that they affected. */
const countedFaults = new Set(['loss', 'bandwidth', 'slow-close', 'half-open']);

/** The fields used here of the nemesis' record of a fault (CarriedOut in nemesis). */
interface Detail {
  readonly atMs?: number;
  readonly carriedOut?: Partial<CarriedOut>;
}

/** One entry for each resolved fault, and one for each planned fault that was not carried out. */
export function bitesOf(
  { faults }: Scenario,
  { startMs, workedMs }: Pick<RunFacts, 'startMs' | 'workedMs'>,
  view: TraceView,
): readonly FaultBite[] {
  const bites: FaultBite[] = [];
  /** Two planned faults of the same kind and time match the same records. Each record is reported once. */
  const told = new Set<FaultRecord>();
  for (const planned of faults) {
    const begun = view.faults.filter(
      ({ phase, fault, detail }) => phase === 'start' && fault === planned.fault && (detail as Detail).atMs === planned.atMs,
    );
    const optional = planned.optional === true ? { optional: true as const } : {};
    for (const start of begun) {
      if (!told.has(start)) bites.push({ ...biteOf(start, startMs, workedMs, view), ...optional });
      told.add(start);
    }
    if (begun.length > 0 || planned.optional === true) continue;
    const why = planned.atMs >= workedMs ? RUN_OVER : NO_TARGET;
    bites.push({ fault: planned.fault, startMs: planned.atMs, endMs: planned.atMs, bit: false, why });
  }
  return bites;
}

function biteOf(start: FaultRecord, startMs: number, workedMs: number, view: TraceView): FaultBite {
  const { carriedOut = {} } = start.detail as Detail;
  const beganMs = carriedOut.beganMs ?? (start.timeNs ?? 0) / 1e6 - startMs;
  const end = view.faults.find(
    ({ phase, seq, fault, detail }) => phase === 'end' && seq > start.seq && fault === start.fault && sameFault(detail, start.detail),
  );
  const endMs = end === undefined ? workedMs : ((end.detail as Detail).carriedOut?.beganMs ?? (end.timeNs ?? 0) / 1e6 - startMs);
  const said = (bit: boolean, why: string): FaultBite => ({ fault: start.fault, startMs: beganMs, endMs, bit, why });
  if (start.fault === 'reset' && carriedOut.met !== undefined) {
    const why = carriedOut.met === 0 ? 'no connection was open' : `${plural(carriedOut.met, 'connection')} ended`;
    return { fault: start.fault, startMs: beganMs, endMs: beganMs, bit: carriedOut.met > 0, why };
  }
  if (carriedOut.verified === false)
    return said(false, carriedOut.why ?? `a probe found it not in force (${carriedOut.wrong?.join(', ') ?? ''})`);
  const from = startMs + beganMs;
  const to = startMs + endMs + SLACK_MS;
  const { met = 0, connections } = (end?.detail as Detail | undefined)?.carriedOut ?? {};
  // A probe shows that the link is cut. Nobody is hurt by that who goes another way.
  const unused = connections === 0;
  const seen: string[] = carriedOut.verified === true && !unused ? ['a probe confirmed it'] : [];
  if (met > 0 && countedFaults.has(start.fault)) seen.push(`it affected ${met} packets or connections`);
  const { errors, slow } = errorsWithin(view, from, to);
  if (errors > 0) seen.push(`${errors} operations failed or stayed open`);
  const silent = beliefsWithin(view, from, to, (kind, value) => kind === 'x-answers' && value === false);
  if (silent.size > 0) seen.push(`${[...silent].join(', ')} did not answer`);
  const led = beliefsWithin(view, from, to, (kind, value) => kind === 'role' && value === 'leader');
  if (led.size > 0) seen.push(`${[...led].join(', ')} took the lead`);
  if (slow >= SLOW_FACTOR) seen.push(`operations took ${slow.toFixed(1)} times as long`);
  if (seen.length > 0) return said(true, seen.join('; '));
  if (unused) return said(false, 'the system opened no connection over its links');
  return said(false, 'no probe, client or node noticed it');
}

/** Compares two faults, ignoring the results of their verification. */
function sameFault(one: Value, other: Value): boolean {
  const bare = (detail: Value): Value => ({ ...(detail as { readonly [name: string]: Value }), carriedOut: null });
  return equalValues(bare(one), bare(other));
}

/** The failed operations in the window, and the ratio of the others' median duration inside the window to that outside. */
function errorsWithin({ history }: TraceView, fromMs: number, toMs: number): { errors: number; slow: number } {
  const [from, to] = [fromMs * 1e6, toMs * 1e6];
  let errors = 0;
  const inside: number[] = [];
  const outside: number[] = [];
  for (let row = 0; row < history.count; row++) {
    const began = history.invokeNs[row] as number;
    const ended = history.completeNs[row] as number;
    const within = began <= to && (Number.isNaN(ended) ? began >= from : ended >= from);
    const status = history.status[row];
    if (status === OK) (within ? inside : outside).push(ended - began);
    else if (within && (status === INFO || (history.code?.[row] ?? NONE) !== NONE)) errors++;
  }
  const middle = (list: number[]): number => list.sort((a, b) => a - b)[list.length >> 1] ?? Number.NaN;
  const slow = middle(inside) / middle(outside);
  return { errors, slow: Number.isNaN(slow) ? 0 : slow };
}

function beliefsWithin(view: TraceView, fromMs: number, toMs: number, which: (kind: string, value: unknown) => boolean): Set<string> {
  const nodes = new Set<string>();
  for (const { node, kind, value, timeNs = 0 } of view.beliefs)
    if (timeNs >= fromMs * 1e6 && timeNs <= toMs * 1e6 && which(kind, value)) nodes.add(node);
  return nodes;
}

/** A server may end because its disk is full. Any other end was not part of the test. */
function crashesInWords({ crashes = [] }: RunFacts, { faults }: TraceView): string[] {
  const filled = (node: string): boolean =>
    faults.some(({ fault, detail }) => fault === 'disk-full' && (detail as { readonly node?: unknown }).node === node);
  return [...new Set(crashes.filter(({ node }) => !filled(node)).map(({ node, why }) => `${node} ended by itself (${why})`))];
}

/** Workloads whose verdict depends on the reads at the end. */
const judgedAtTheEnd = new Set(['set', 'set-full', 'replication', 'queue', 'counter', 'watch']);

/**
 * Reports the evidence as a check, so that every report shows it. It passes if the run was a test, and is otherwise
 * unknown, with the reasons.
 */
export function evidence(
  scenario: Scenario,
  facts: RunFacts,
  view: TraceView,
  bites: readonly FaultBite[],
  gaps: readonly string[] = [],
): CheckResult {
  const reasons = [...gaps];
  if (facts.interrupted) reasons.push('the run was interrupted');
  if (facts.recovered === false) reasons.push(`after the heal not all nodes served again: ${facts.recoveryNote ?? ''}`);
  if (!facts.finalReads.complete && !facts.interrupted && judgedAtTheEnd.has(scenario.workload.kind))
    reasons.push('the final reads did not end in time');
  reasons.push(...crashesInWords(facts, view));
  const result = evidenceOf(view, bites, { gaps: reasons });
  let acknowledged = 0;
  for (let row = 0; row < view.history.count; row++) if (view.history.status[row] === OK) acknowledged++;
  return { ...result, stats: { acknowledged, ...result.stats, leaderChanges: facts.leaderChanges } };
}
