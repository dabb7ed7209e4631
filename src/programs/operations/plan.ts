/**
 * The plan of a seed for a program with its own operations. Races need requests that overlap, and faults that hit work in flight.
 * So operations come in rounds that begin almost at once, and each fault begins shortly after a round does.
 */
import { Random } from '../../core/index.ts';
import type { Fault, FaultKind } from '../../scenario/index.ts';
import type { Plan, PlannedOperation } from '../../simulation/index.ts';
import { drawFault, type FaultTargets } from '../faults/drawn-faults.ts';

/** The first client runs `check`, and the others the operations. */
const CLIENTS = 7;
const GAPS_MS = [20, 100, 500, 1500, 4000];
/** Between the round without faults and the others. */
const CALM_MS = 500;
/** Outlasts the 30 seconds of a job's lock, and the 30 until a queue looks for stalled jobs. */
const LONG_SETTLE_MS = 65_000;
const SETTLE_MS = [1000, 1000, 5000, 15_000, LONG_SETTLE_MS];

export interface PlanRequest {
  /** Has the seed, the nodes and their settings. */
  readonly base: Plan;
  readonly operations: readonly string[];
  readonly faults: readonly FaultKind[];
  readonly targets: FaultTargets;
  /** The instances of all services but the first. */
  readonly workers: readonly string[];
  /** When the services are expected to be up. */
  readonly startMs: number;
}

export const linksUpTo = (maxUs: number): Plan['links'] => ({
  minUs: 100,
  maxUs,
  tailPpm: 0,
  tailUs: 0,
  lossPpm: 0,
  duplicatePpm: 0,
  reorderPpm: 0,
});
export const SLOWEST_LINK_US = 5000;

/** The operations of rounds that begin at these times. */
function drawOperations(random: Random, operations: readonly string[], starts: readonly number[]): PlannedOperation[] {
  const planned: PlannedOperation[] = [];
  const first = random.below(operations.length);
  for (const [index, atMs] of starts.entries()) {
    const round = index + 1;
    const spreadUs = random.pick([100, 3000, 30_000]);
    for (let i = 0, count = random.between(2, 4); i < count; i++) {
      // Each operation has its turn to open a round, so that every seed runs them all.
      const f = i === 0 ? (operations[(first + round) % operations.length] as string) : random.pick(operations);
      const [client, id] = [1 + (planned.length % (CLIENTS - 1)), planned.length + 1];
      const atUs = atMs * 1000 + random.below(spreadUs);
      planned.push({ atUs, client, f: 'call', key: round, value: id, expected: null, op: { f, value: { round } } });
    }
  }
  return planned.sort((a, b) => a.atUs - b.atUs);
}

const endOf = ({ atMs, forMs = 0 }: Fault): number => atMs + forMs;

/**
 * When the rounds begin, and the faults. Faults can keep every operation from succeeding, so one round is left alone. It is the
 * first in some seeds and the last in others, because a bug may need a fault in the very first request, or in the very last.
 */
function drawSchedule(random: Random, request: PlanRequest): { starts: number[]; faults: Fault[] } {
  const { operations, startMs } = request;
  const isCalmFirst = random.below(2) === 0;
  const disturbed = [startMs + (isCalmFirst ? CALM_MS : 0)];
  for (const rounds = Math.max(random.pick([3, 5, 8]), operations.length); disturbed.length < rounds - 1; )
    disturbed.push((disturbed.at(-1) as number) + random.between(1, random.pick(GAPS_MS)));
  const faults = drawFaults(random, request, disturbed);
  if (isCalmFirst) return { starts: [startMs, ...disturbed], faults };
  const endMs = Math.max(...disturbed, ...faults.map(endOf));
  // A killed service has to start, and TCP retransmits after a pause that has grown as long as the outage.
  const recoveryMs = startMs + CALM_MS + endMs - (faults[0]?.atMs ?? endMs);
  return { starts: [...disturbed, endMs + recoveryMs], faults };
}

function drawFaults(random: Random, { faults, targets }: PlanRequest, starts: readonly number[]): Fault[] {
  const count = faults.length === 0 ? 0 : random.pick([1, 2, 3, 5, 8]);
  return Array.from({ length: count }, (): Fault => {
    const { action, forMs } = drawFault(random, faults, targets);
    const atMs = random.pick(starts) + random.between(0, random.pick([10, 40, 300]));
    return { ...action, atMs, ...(forMs === null ? {} : { forMs }) };
  }).sort((a, b) => a.atMs - b.atMs);
}

export function drawOperationsPlan(request: PlanRequest): Plan {
  const { base } = request;
  const random = new Random(base.seed, 'operations');
  const links = linksUpTo(random.pick([500, 2000, SLOWEST_LINK_US]));
  const drawnSettleMs = random.pick(SETTLE_MS);
  const { starts, faults } = drawSchedule(random, request);
  const planned = drawOperations(random, request.operations, starts);
  // The job of a worker that was hit runs again only after its lock has expired.
  const hitsWorker = faults.some((fault) => 'node' in fault && request.workers.includes(fault.node));
  const settleMs = hitsWorker ? LONG_SETTLE_MS : drawnSettleMs;
  const ends = [...starts.map((atMs) => atMs + 100), ...faults.map(endOf)];
  return {
    ...base,
    names: request.targets.services,
    clients: CLIENTS,
    durationMs: Math.max(...ends) + 1,
    settings: { ...base.settings, settleMs, rollingStart: true },
    links,
    clientLinks: links,
    clockOffsetUs: 0,
    workload: { ...base.workload, placement: 'roaming', operations: planned.length, planned },
    faults,
  };
}
