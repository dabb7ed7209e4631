/**
 * The plan of a seed for a program with its own operations. Races need requests that overlap, and faults that hit work in flight.
 * So operations come in rounds that begin almost at once, and each fault begins shortly after a round does.
 */
import { Random } from '../../core/index.ts';
import type { Fault, FaultKind } from '../../scenario/index.ts';
import type { Plan, PlannedOperation } from '../../simulation/index.ts';
import { drawFault, type FaultTargets } from '../drawn-faults.ts';

/** The first client runs `check`, and the others the operations. */
const CLIENTS = 7;
const GAPS_MS = [20, 100, 500, 1500, 4000];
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

function drawRounds(random: Random, { operations, startMs }: PlanRequest): { starts: number[]; planned: PlannedOperation[] } {
  const starts: number[] = [];
  const planned: PlannedOperation[] = [];
  const rounds = Math.max(random.pick([3, 5, 8]), operations.length);
  const first = random.below(operations.length);
  for (let round = 1, atMs = startMs; round <= rounds; round++, atMs += random.between(1, random.pick(GAPS_MS))) {
    starts.push(atMs);
    const spreadUs = random.pick([100, 3000, 30_000]);
    for (let i = 0, count = random.between(2, 4); i < count; i++) {
      // Each operation has its turn to open a round, so that every seed runs them all.
      const f = i === 0 ? (operations[(first + round) % operations.length] as string) : random.pick(operations);
      const [client, id] = [1 + (planned.length % (CLIENTS - 1)), planned.length + 1];
      planned.push({
        atUs: atMs * 1000 + random.below(spreadUs),
        client,
        f: 'call',
        key: round,
        value: id,
        expected: null,
        op: { f, value: { round } },
      });
    }
  }
  return { starts, planned: planned.sort((a, b) => a.atUs - b.atUs) };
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
  const { starts, planned } = drawRounds(random, request);
  const faults = drawFaults(random, request, starts);
  // The job of a worker that was hit runs again only after its lock has expired.
  const hitsWorker = faults.some((fault) => 'node' in fault && request.workers.includes(fault.node));
  const settleMs = hitsWorker ? LONG_SETTLE_MS : drawnSettleMs;
  const ends = [...starts.map((atMs) => atMs + 100), ...faults.map(({ atMs, forMs = 0 }) => atMs + forMs)];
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
