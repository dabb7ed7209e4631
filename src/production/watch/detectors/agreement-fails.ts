/** Servers that do not come to an agreement: writes are not decided, the lead changes all the time, or it takes long. */

import { isUnwritable } from '../graph/state.ts';
import type { CanaryOperation, Observation } from '../polling/observation.ts';
import { type Answer, isUnknown } from '../polling/view.ts';
import { failedWrites, isRefused } from './canary-refused.ts';
import type { Detector, Suspicion } from './detector.ts';
import { leaderIn, nodesOf, SURE_LOOKS } from './evidence.ts';

/** Within the history, which is five minutes. */
const MANY_CHANGES = 3;
const SLOW_SECONDS = 1;

type Found = Omit<Suspicion, 'kind' | 'nodes'>;

/** The canaries' writes of each look since the last that was acknowledged. */
function undecided(history: readonly Observation[]): Found | null {
  const failed = failedWrites(history);
  if (failed.length < SURE_LOOKS || failed.slice(-SURE_LOOKS).some(isRefused)) return null;
  // If the replication graph shows the cause, its alert says more.
  if (history.at(-1)?.finding.problems?.some(({ state }) => isUnwritable(state)) === true) return null;
  const shown = ({ node, calledMs, answeredMs, code = 'no reason given' }: CanaryOperation): string =>
    `${node} did not acknowledge a write: ${code} after ${Math.round(answeredMs - calledMs)} ms`;
  return {
    severity: 'page',
    certainty: 0.9,
    sinceMs: failed[0]?.calledMs as number,
    sentence: `No write is decided: the last ${SURE_LOOKS} or more were not acknowledged.`,
    evidence: failed.slice(-SURE_LOOKS).map(shown),
  };
}

/** A field that a server stops or starts to show is no change of leader. */
function hasChanged(before: Answer, now: Answer): boolean {
  const isAnother =
    isUnknown(before, 'instance') || isUnknown(now, 'instance') ? before.node !== now.node : before.instance !== now.instance;
  return isAnother || (before.epoch !== null && now.epoch !== null && before.epoch !== now.epoch);
}

function flapping(history: readonly Observation[]): Found | null {
  const changes: { readonly leader: Answer; readonly atMs: number }[] = [];
  let before: Answer | undefined;
  for (const observation of history) {
    const leader = leaderIn(observation);
    if (leader === undefined) continue;
    if (before !== undefined && hasChanged(before, leader)) changes.push({ leader, atMs: observation.atMs });
    before = leader;
  }
  if (changes.length < MANY_CHANGES) return null;
  return {
    severity: 'ticket',
    certainty: 0.9,
    sinceMs: changes[0]?.atMs as number,
    sentence: `The leader is unstable: it changed ${MANY_CHANGES} times or more within five minutes.`,
    evidence: changes.map(({ leader, atMs }) => `${new Date(atMs).toISOString()}: ${leader.node} leads in epoch ${leader.epoch}`),
  };
}

function slow({ measures }: Observation): Found | null {
  const p99 = measures.find(({ name, labels }) => name === 'consensus_latency_seconds' && labels.quantile === '0.99')?.value ?? 0;
  if (p99 <= SLOW_SECONDS) return null;
  return {
    severity: 'ticket',
    certainty: 0.9,
    sentence: `Agreement is slow: 1 of 100 decisions takes more than ${SLOW_SECONDS} s.`,
    evidence: [`the 99th percentile is ${p99.toFixed(2)} s`],
  };
}

/** One trouble at a time, the worst one. Failed writes get the alert of the state that they cause. */
export const agreementFails: Detector = (history) => {
  const newest = history.at(-1) as Observation;
  const failed = undecided(history);
  if (failed !== null) return [{ kind: 'cannot-write', nodes: nodesOf(newest), ...failed }];
  const found = flapping(history) ?? slow(newest);
  return found === null ? [] : [{ kind: 'agreement-fails', nodes: nodesOf(newest), ...found }];
};
