/**
 * An acknowledged write of a canary that vanished: the server that leads shows an older value although nothing was written
 * since. A follower that shows one may only be late.
 */

import type { CanaryOperation, Observation } from '../polling/observation.ts';
import { isUnknown } from '../polling/view.ts';
import type { Detector } from './detector.ts';
import { leaderIn } from './evidence.ts';

interface Loss {
  readonly write: CanaryOperation;
  readonly read: CanaryOperation;
}

/** Reads of the server that leads, if only one does. */
function leaderReads(observation: Observation): readonly CanaryOperation[] {
  const { operations = [] } = observation;
  if (operations.length === 0) return operations;
  const leader = leaderIn(observation);
  return operations.filter(({ f, outcome, node }) => f === 'read' && outcome === 'ok' && node === leader?.node);
}

/**
 * Whether somebody deleted the canary's table or key: it is absent at the server that acknowledged it, which has led and only
 * advanced since. `since` begins before the write. Redis is left out, where FLUSHALL looks the same.
 */
function wasDeleted({ write, read }: Loss, since: readonly Observation[]): boolean {
  const leaders = since.map(leaderIn);
  const [first] = leaders;
  if (read.value !== null || read.node !== write.node || first === undefined || first.stored !== undefined) return false;
  const goesOn = leaders.every(
    (leader, i) =>
      leader?.instance === first.instance && leader.epoch === first.epoch && leader.position >= (leaders[i - 1]?.position ?? 0),
  );
  return goesOn && (isUnknown(first, 'position') || (leaders.at(-1)?.position ?? 0) > first.position);
}

/** The lead may pass on during a look: only what two looks show counts. It is told for as long as the history goes back. */
function lossesIn(history: readonly Observation[]): readonly Loss[] {
  const losses = new Map<CanaryOperation, Loss>();
  const suspected = new Set<CanaryOperation>();
  let last: CanaryOperation | undefined;
  let writtenAt = 0;
  for (const [i, observation] of history.entries()) {
    const write = last;
    const read = leaderReads(observation).find(
      ({ value, calledMs }) => write !== undefined && calledMs > write.answeredMs && (value ?? -1) < (write.value ?? 0),
    );
    if (write !== undefined && read !== undefined && !wasDeleted({ write, read }, history.slice(Math.max(0, writtenAt - 1), i + 1))) {
      if (suspected.has(write) && !losses.has(write)) losses.set(write, { write, read });
      suspected.add(write);
    }
    last = observation.operations?.findLast(({ f, outcome }) => f === 'write' && outcome === 'ok') ?? last;
    if (last !== write) writtenAt = i;
  }
  return [...losses.values()];
}

export const lostWrite: Detector = (history) => {
  const lost = lossesIn(history);
  const [first] = lost;
  if (first === undefined) return [];
  const nodes = [...new Set(lost.map(({ write }) => write.node))];
  return [
    {
      kind: 'lost-write',
      nodes,
      severity: 'page',
      certainty: 1,
      sinceMs: first.read.answeredMs,
      sentence: `Acknowledged writes were lost: the leader does not have what ${nodes.join(' and ')} acknowledged.`,
      evidence: lost.map(
        ({ write, read }) =>
          `${write.node} acknowledged ${write.value} at ${new Date(write.answeredMs).toISOString()}; ${read.node}, which leads, has ${read.value ?? 'nothing'}`,
      ),
    },
  ];
};
