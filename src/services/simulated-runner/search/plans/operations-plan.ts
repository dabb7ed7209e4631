/**
 * The plan of a seed for a program with its own operations. Races need requests that overlap, and faults that hit work in flight.
 * So operations come in rounds that begin almost at once, and each fault begins with a round or shortly after it.
 */

import { Random } from '../../../../base/core/index.ts';
import { type Plan, type PlannedOperation, reliableLinks } from '../../../../simulator/index.ts';
import type { Fault } from '../../../../verdicts/scenario/index.ts';
import type { ProgramFault } from '../../../definition/index.ts';
import type { FaultTargets } from '../../faults/fault-kind.ts';
import { isIncident, slowsStart } from '../../faults/kinds.ts';
import { drawSchedule } from '../../faults/schedule.ts';
import type { Place } from '../../faults/survey.ts';
import { changeSettings, PRODUCTION, withSettings } from '../../run/settings.ts';
import { surviving } from '../../run/violations.ts';
import { invocationOf } from './invocation.ts';

/** The first client runs `check`, and the others the operations. */
const CLIENTS = 7;
const ROUNDS = [3, 5, 8];
const MOST_ROUNDS = 8;
const GAPS_MS = [20, 100, 500, 1500, 4000];
/** Between the round without faults and the others. */
const CALM_MS = 500;
/** Outlasts the 30 seconds of a job's lock, and the 30 until a queue looks for stalled jobs. */
const LONG_SETTLE_MS = 65_000;
const SETTLE_MS = [1000, 1000, 5000, 15_000, LONG_SETTLE_MS];
/** TCP retransmits after a pause that has grown as long as the outage, up to two minutes. */
const LONGEST_RETRANSMISSION_MS = 125_000;
/** More than the ten connections that pools commonly have. */
const BURST = { least: 12, most: 30 };
/** In one of three seeds, some packets are late, so that whole exchanges on other connections overtake them. */
const JITTER = { tailPpm: 50_000, tailUs: 30_000 };
const SURVEY_GAP_MS = 3000;

export interface PlanRequest {
  /** Has the seed, the nodes and their settings. */
  readonly base: Plan;
  readonly operations: readonly string[];
  readonly faults: readonly ProgramFault[];
  readonly targets: FaultTargets;
  readonly places: readonly Place[];
  /** The instances of all services but the first. */
  readonly workers: readonly string[];
  /** When the services are expected to be up. */
  readonly startMs: number;
  /** When `prepare` is expected to have ended. Absent if the program has none. */
  readonly preparedMs?: number | undefined;
}

export const linksUpTo = (maxUs: number): Plan['links'] => reliableLinks(100, maxUs);
export const SLOWEST_LINK_US = 5000;

/** The operations of rounds that begin at these times. The round `burst`, counted from 1, has many more than the others. */
export function drawOperations(random: Random, operations: readonly string[], starts: readonly number[], burst = 0): PlannedOperation[] {
  const planned: PlannedOperation[] = [];
  const first = random.below(operations.length);
  const clients = burst > 0 ? CLIENTS + BURST.most : CLIENTS;
  for (const [index, atMs] of starts.entries()) {
    const round = index + 1;
    const spreadUs = random.pick([100, 3000, 30_000]);
    const count = round === burst ? random.between(BURST.least, BURST.most) : random.between(2, 4);
    for (let i = 0; i < count; i++) {
      // Each operation has its turn to open a round, so that every seed runs them all.
      const f = i === 0 ? (operations[(first + round) % operations.length] as string) : random.pick(operations);
      const [client, id] = [1 + (planned.length % (clients - 1)), planned.length + 1];
      const atUs = atMs * 1000 + random.below(spreadUs);
      planned.push({ atUs, client, f: 'call', key: round, value: id, expected: null, op: invocationOf(f, round) });
    }
  }
  return planned.sort((a, b) => a.atUs - b.atUs);
}

interface Rounds {
  readonly starts: readonly number[];
  readonly faults: readonly Fault[];
  /** When the faults are over. */
  readonly endMs: number;
  readonly hasBurst: boolean;
}

/**
 * When the rounds begin, and the faults. Faults can keep every operation from succeeding, so one round is left alone. It is the
 * first in some seeds and the last in others, because a bug may need a fault in the very first request, or in the very last.
 */
function drawRounds(random: Random, request: PlanRequest, startMs: number, firstMs: number): Rounds {
  const { operations, base, faults: kinds, targets, places } = request;
  const isCalmFirst = random.below(2) === 0;
  const drawn = [firstMs + (isCalmFirst ? CALM_MS : 0)];
  for (const rounds = Math.max(random.pick(ROUNDS), operations.length); drawn.length < rounds - 1; )
    drawn.push((drawn.at(-1) as number) + random.between(1, random.pick(GAPS_MS)));
  const schedule = drawSchedule({ seed: base.seed, random, kinds, targets, places, roundsMs: drawn });
  const { faults, hasBurst, roundsMs: disturbed } = schedule;
  const endMs = Math.max(...disturbed, schedule.endMs);
  const longestMs = Math.min(LONGEST_RETRANSMISSION_MS, Math.max(0, ...faults.map(({ forMs = 0 }) => forMs)));
  // A killed service has to start, and TCP has to retransmit.
  const recoveredMs = endMs + startMs + CALM_MS + longestMs;
  // Whether a service has recovered shows only in a round after the faults. Some rounds meet it while it reconnects.
  const hasRoom = disturbed.length + 1 < MOST_ROUNDS && faults.length > 0;
  const later = hasRoom ? [isCalmFirst && random.below(2) === 0 ? recoveredMs : endMs + random.between(1, 300)] : [];
  return { starts: isCalmFirst ? [firstMs, ...disturbed, ...later] : [...disturbed, ...later, recoveredMs], faults, endMs, hasBurst };
}

export function withOperations({ base, targets }: PlanRequest, planned: readonly PlannedOperation[], links: Plan['links']): Plan {
  return {
    ...withSettings(base, { ...PRODUCTION, rollingStart: true }),
    names: targets.services,
    clients: Math.max(CLIENTS, ...planned.map(({ client }) => client + 1)),
    links,
    clientLinks: links,
    clockOffsetUs: 0,
    workload: { ...base.workload, placement: 'roaming', operations: planned.length, planned },
    faults: [],
  };
}

export function drawOperationsPlan(request: PlanRequest): Plan {
  const { seed } = request.base;
  const random = new Random(seed, 'operations');
  const hasJitter = random.below(3) === 0;
  const links = { ...linksUpTo(random.pick([500, 2000, SLOWEST_LINK_US])), ...(hasJitter && JITTER) };
  const drawnSettleMs = random.pick(SETTLE_MS);
  const startMs = request.faults.some(slowsStart) || hasJitter ? 2 * request.startMs : request.startMs;
  const { preparedMs } = request;
  const readyMs = preparedMs === undefined ? undefined : preparedMs + startMs - request.startMs;
  const { starts, faults, endMs, hasBurst } = drawRounds(random, request, startMs, readyMs ?? startMs);
  const planned = drawOperations(random, request.operations, starts, hasBurst ? random.between(1, starts.length) : 0);
  // The job of a worker that was hit runs again only after its lock has expired.
  const hitsWorker = faults.some(
    (fault) =>
      'node' in fault && fault.atMs > 0 && (request.workers.includes(fault.node) || (isIncident(fault) && request.workers.length > 0)),
  );
  const plan = withOperations(request, planned, links);
  const settleMs = hitsWorker ? LONG_SETTLE_MS : drawnSettleMs;
  const settings = changeSettings(plan.settings, { settleMs, startMs, lastRound: starts.length, burst: hasBurst || undefined });
  const durationMs = Math.max(endMs, (starts.at(-1) as number) + 100) + 1;
  return { ...plan, settings, durationMs, faults, ...(readyMs !== undefined && { readyMs }) };
}

/** An undisturbed run in which each operation runs several times, to see which requests the services send. */
export function surveyPlan(request: PlanRequest): { readonly plan: Plan; readonly roundsMs: readonly number[] } {
  const { operations, preparedMs } = request;
  const startMs = preparedMs ?? request.startMs;
  const roundsMs = Array.from({ length: Math.max(MOST_ROUNDS, operations.length) }, (_, i) => startMs + i * SURVEY_GAP_MS);
  const planned = drawOperations(new Random(0, 'survey'), operations, roundsMs);
  // A crash must not hide the requests behind it.
  const plan = surviving(withOperations(request, planned, linksUpTo(SLOWEST_LINK_US)));
  return {
    plan: { ...plan, durationMs: (roundsMs.at(-1) as number) + SURVEY_GAP_MS, ...(preparedMs !== undefined && { readyMs: preparedMs }) },
    roundsMs,
  };
}
