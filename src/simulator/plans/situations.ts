/**
 * Situations that random plans hardly ever reach. Each is added to some of the seeds: minorities that rotate while
 * clients write, reads that may be old, full tables of sessions, disks that write several records at once or
 * hang, and slow snapshots. A protocol gets the situations that are possible for it. Each situation has its own random
 * numbers, so the plans of other seeds do not change.
 */
import { Random } from '../../base/core/index.ts';
import { type Fault, type FaultContext, type FaultKind, rotatingMinorities, writersFall } from '../../verdicts/scenario/index.ts';
import type { Subject } from '../definition/subject.ts';
import { namesOf } from '../world/names.ts';
import type { Plan, WorkloadPlan } from './plan.ts';

/** The limits for changes to a plan. */
export interface Latitude {
  readonly subject: Subject;
  /** The caller has fixed the number of servers. */
  readonly fixedNodes: boolean;
  /** The kinds of fault that may be used. */
  readonly kinds: readonly FaultKind[];
  /** The protocol's time scale. */
  readonly timeoutMs: number;
}

/** Null: this protocol, or this search, cannot be in it. */
type Situation = (random: Random, plan: Plan, latitude: Latitude) => Plan | null;

/** Of so many seeds one is in each situation. */
const ONE_IN = 10;
const MANY_CLIENTS = 8;

/** Many clients that hardly pause and mostly write. */
const busy = (plan: Plan, pauseUs: number): Pick<Plan, 'clients' | 'workload'> => {
  const workload: WorkloadPlan = { ...plan.workload, thinkMinUs: 0, thinkMaxUs: pauseUs, readPpm: 100_000, readers: 0, adminPpm: 0 };
  return { clients: MANY_CLIENTS, workload };
};

/** What happens all the time needs no long run. */
const atMost = ({ durationMs, faults }: Plan, mostMs: number): Pick<Plan, 'durationMs' | 'faults'> =>
  durationMs <= mostMs ? { durationMs, faults } : { durationMs: mostMs, faults: faults.filter(({ atMs }) => atMs < mostMs) };

/** Other faults than the drawn ones; liars lie on. */
const under = (plan: Plan, faults: readonly Fault[]): readonly Fault[] =>
  [...plan.faults.filter(({ fault }) => fault === 'adversary'), ...faults].sort((a, b) => a.atMs - b.atMs);

function contextOf({ nodes, durationMs }: Plan, { kinds, timeoutMs }: Latitude): FaultContext {
  return { nodes: namesOf({ nodes, clients: 0 }), durationMs, timeoutMs, kinds, count: 0, versions: [] };
}

/** Values that one minority after another has accepted, and no majority: a new leader must tell which of them may have been chosen. */
const minoritiesRotate: Situation = (random, plan, latitude) => {
  const { subject, fixedNodes, kinds } = latitude;
  // Of three servers a minority is one: it takes five for two of them to agree on what was not chosen.
  const grown = fixedNodes || subject.survivesLiars !== undefined ? plan : { ...plan, nodes: Math.max(5, plan.nodes) };
  if (!kinds.includes('partition') || grown.nodes < 3) return null;
  const most = subject.survivesLiars === undefined ? Math.floor((grown.nodes - 1) / 2) : Math.floor((grown.nodes - 1) / 3);
  const faults = rotatingMinorities(random, contextOf(grown, latitude), Math.max(1, most));
  const { clients, workload } = busy(plan, 20_000);
  // Members, or their keys, may change meanwhile: what a minority has accepted may stand behind the end of its configuration.
  const adminPpm = subject.drawAdmin === undefined ? 0 : random.pick([0, 400_000]);
  return { ...grown, clients, workload: { ...workload, adminPpm }, faults: under(plan, faults) };
};

const readsMayBeOld: Situation = (random, plan, { subject, timeoutMs }) => {
  if (subject.model !== 'kv') return null;
  const readPpm = random.pick([300_000, 600_000]);
  const workload = { ...plan.workload, readPpm, staleReads: true, monotonicPpm: random.pick([300_000, 1_000_000]) };
  return { ...plan, ...atMost(plan, 20 * timeoutMs), workload };
};

/** Fewer places than clients, and requests that come late and twice: some belong to sessions that had to go. */
const sessionsAreFull: Situation = (random, plan, { subject, timeoutMs }) => {
  if (subject.fullSessions === undefined) return null;
  const settings = { ...plan.settings, maxSessions: random.between(2, MANY_CLIENTS - 2) };
  const clientLinks = { ...plan.clientLinks, tailPpm: 50_000, duplicatePpm: 20_000, lossPpm: random.pick([0, 30_000]) };
  return { ...plan, ...busy(plan, 20_000), ...atMost(plan, 10 * timeoutMs), settings, clientLinks };
};

/** More is written than the disk takes one by one: a sync is for several records, and crashes come in between. */
const diskWritesForMany: Situation = (random, plan, latitude) => {
  const faults = writersFall(random, contextOf(plan, latitude));
  if (faults.length === 0) return null;
  const { maxInflightPersists } = plan.settings;
  const settings = maxInflightPersists === undefined ? plan.settings : { ...plan.settings, maxInflightPersists: random.pick([4, 16]) };
  const disk = { syncMinUs: 2000, syncMaxUs: 40_000 };
  return { ...plan, ...busy(plan, 2000), settings, disk, faults: under(plan, faults) };
};

/** A leader whose disk hangs still sends heartbeats, so the others see no reason to replace it. */
const disksHang: Situation = (random, plan, { subject, kinds, timeoutMs }) => {
  if (plan.liveness === null || !kinds.includes('disk-full') || subject.outlastsHungDisks?.(plan.settings) !== true) return null;
  const hang: Fault = {
    fault: 'disk-full',
    node: 'leader',
    atMs: random.between(0, Math.floor(plan.durationMs / 2)),
    forMs: 8 * timeoutMs,
  };
  const faults = [...plan.faults, hang].sort((a, b) => a.atMs - b.atMs);
  return { ...plan, faults, liveness: { ...plan.liveness, freeze: 'pause', disksOnly: true, restart: false } };
};

/** Heartbeats overtake a snapshot that is under way for a long time. */
const bulkIsSlow: Situation = (random, plan, { subject, timeoutMs }) =>
  subject.outlastsSlowBulk === true ? { ...plan, bulkUs: timeoutMs * 1000 * random.pick([4, 8]) } : null;

const situations: readonly Situation[] = [minoritiesRotate, readsMayBeOld, sessionsAreFull, diskWritesForMany, disksHang, bulkIsSlow];

export function withSituation(plan: Plan, latitude: Latitude): Plan {
  const random = new Random(plan.seed, 'situation');
  const situation = situations[random.below(ONE_IN)];
  return situation?.(random, plan, latitude) ?? plan;
}
