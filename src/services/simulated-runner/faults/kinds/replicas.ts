/** The faults of a database with replicas. Each kind has seeds of its own, whose rounds of operations meet it. */
import { Random } from '../../../../base/core/index.ts';
import type { FaultAction } from '../../../../verdicts/scenario/index.ts';
import type { ClusterLayout } from '../../../definition/index.ts';
import type { Member } from '../../databases/replicas/cluster.ts';
import type { FailoverRequest } from '../../databases/replicas/failover-steps.ts';
import { holdStream, pauseReplay } from '../../databases/replicas/lag.ts';
import type { ReplicaSet } from '../../databases/replicas/replica-set.ts';
import { type EffectContext, type Hit, hitOn, type Target } from '../effect-context.ts';
import type { Action, DrawnFault, EffectDefinition, EffectTable, FaultKindDefinition, ScheduleDraft } from '../fault-kind.ts';
import { durationOf, type Incident } from '../incident.ts';
import { stopDatabase } from './databases.ts';
import { drawFailover, drawFailoverAction, failoverRequestOf, stagesOf } from './failover-schedule.ts';

const LAGS_MS = [10, 100, 1000, 5000, 30_000, 150_000];
const DOWNTIMES_MS = [500, 3000, 15_000];

const FAILOVER_OPTIONS: { readonly [name: string]: (value: unknown) => boolean } = {
  detectMs: (value) => Number.isFinite(value) && (value as number) >= 0,
  endpointMs: (value) => Number.isFinite(value) && (value as number) >= 0,
  rejoinMs: (value) => Number.isFinite(value) && (value as number) >= 0,
  crash: (value) => value === 'silent',
};

interface ClusterScope {
  /** Absent: all. */
  readonly onlyOf?: ClusterLayout['database'];
  /** What the name of a database stands for in a scenario: all its servers, or only the first. */
  readonly hitsAllMembers?: boolean;
}

/** Where an effect can be done. A scenario names a database or one of its servers. */
function onClusters({ onlyOf, hitsAllMembers = false }: ClusterScope): Pick<EffectDefinition, 'nodes' | 'resolveInScenario'> {
  const isPossible = ({ database }: ClusterLayout): boolean => (onlyOf ?? database) === database;
  return {
    nodes: ({ clusters }) => clusters.filter(isPossible).flatMap(({ members }) => members),
    resolveInScenario(fault, { clusters }, refuse): readonly FaultAction[] {
      const { name, node, options = {} } = fault;
      const possible = clusters.filter(isPossible);
      const cluster = possible.find(({ database, members }) => database === node || members.includes(node));
      const names = possible.flatMap(({ database, members }) => [database, ...members]).join(', ');
      if (cluster === undefined)
        return refuse(`${name} cannot be done to ${JSON.stringify(node)}, only to: ${names || 'a database with `replicas`'}`);
      const wrong = Object.entries(options).find(
        ([option, value]) => !Object.hasOwn(FAILOVER_OPTIONS, option) || !FAILOVER_OPTIONS[option]?.(value),
      );
      if (wrong !== undefined)
        refuse(
          `${name} cannot have ${wrong[0]}: ${JSON.stringify(wrong[1])}; a failover takes detectMs, endpointMs, rejoinMs and crash: 'silent'`,
        );
      if (node !== cluster.database) return [fault];
      return (hitsAllMembers ? cluster.members : cluster.members.slice(0, 1)).map((member) => ({ ...fault, node: member }));
    },
  };
}

interface ReplicaKind {
  readonly share: number;
  readonly effects: EffectTable;
  drawOne(random: Random, cluster: ClusterLayout): DrawnFault;
  drawSeed(draft: ScheduleDraft, cluster: ClusterLayout): void;
}

function replicaKind({ share, effects, drawOne, drawSeed }: ReplicaKind): FaultKindDefinition {
  return {
    isOfReplicas: true,
    isPossible: ({ clusters }) => clusters.length > 0,
    theme: {
      share,
      aimed: 0,
      // The databases take turns.
      draw: (draft, turn) => drawSeed(draft, draft.targets.clusters[turn % draft.targets.clusters.length] as ClusterLayout),
    },
    draw: (random, { clusters }) => drawOne(random, random.pick(clusters)),
    effects,
  };
}

/** The cluster that an incident hits, and the server that it names. Null: the cluster is not ready. */
function findCluster(context: EffectContext, { id, route }: Target): { readonly set: ReplicaSet; readonly node: string } | null {
  const node = context.nameOf(route?.peer ?? id);
  const set = context.run.replicas.of(node);
  return set?.isReady === true ? { set, node } : null;
}

// Single replicas.

/** A fault of a replica that names the current primary hits the first replica instead. */
const onReplica =
  (hit: (context: EffectContext, incident: Incident, set: ReplicaSet, replica: Member) => Hit | null): EffectDefinition['begin'] =>
  (context, incident, target) => {
    const found = findCluster(context, target);
    if (found === null) return null;
    const { replicas } = found.set.cluster;
    const replica = replicas.find(({ name }) => name === found.node) ?? replicas[0];
    return replica === undefined ? null : hit(context, incident, found.set, replica);
  };

const lagging = (stall: typeof holdStream, verb: string): EffectDefinition['begin'] =>
  onReplica((context, incident, set, replica) => {
    if (set.isFailingOver) return null;
    context.last(incident, incident.forMs, stall(set.cluster, replica));
    return hitOn(replica.name, `${verb} nothing from its primary${durationOf(incident)}`);
  });

/** A replica is behind or away when a round begins, or up to `latestMs` later. */
function disturbingReplicas(drawOne: ReplicaKind['drawOne'], latestMs: number): Pick<ReplicaKind, 'drawOne' | 'drawSeed'> {
  return {
    drawOne,
    drawSeed(draft, cluster) {
      const { random, roundsMs } = draft;
      for (let left = random.between(1, 2); left > 0; left--) {
        const { action, forMs } = drawOne(random, cluster);
        draft.add({ ...action, atMs: random.pick(roundsMs) + random.between(0, latestMs), forMs: forMs as number });
      }
    },
  };
}

const drawOnReplica = (random: Random, name: string, { members }: ClusterLayout, durationsMs: readonly number[]): DrawnFault => ({
  action: { fault: 'action', name, node: random.pick(members.slice(1)) },
  forMs: random.pick(durationsMs),
});

export const replicaLag = replicaKind({
  share: 3,
  ...disturbingReplicas((random, cluster) => {
    const name = cluster.database === 'postgres' && random.below(2) === 0 ? 'replay-lag' : 'replica-lag';
    return drawOnReplica(random, name, cluster, LAGS_MS);
  }, 0),
  effects: {
    'replica-lag': {
      words: 'the replication to {node} stalls',
      ...onClusters({ hitsAllMembers: true }),
      begin: lagging(holdStream, 'gets'),
    },
    'replay-lag': {
      words: '{node} stops applying what it receives',
      ...onClusters({ onlyOf: 'postgres', hitsAllMembers: true }),
      begin: lagging(pauseReplay, 'applies'),
    },
  },
});

export const replicaRestart = replicaKind({
  share: 1,
  ...disturbingReplicas((random, cluster) => drawOnReplica(random, 'replica-restart', cluster, DOWNTIMES_MS), 20),
  effects: {
    'replica-restart': {
      words: 'the replica {node} is restarted',
      ...onClusters({}),
      begin: onReplica((context, incident, _, replica) => stopDatabase(context, incident, replica.id, 'shuts down')),
    },
  },
});

// Changes of the primary.

/** Returns false if the cluster is in no state to fail over. */
function failOver(context: EffectContext, set: ReplicaSet, request: FailoverRequest): boolean {
  const { primary, members, deposed } = set.cluster;
  const isAway = members.some(({ id }) => context.stoppedDatabases.has(id)) || !context.controls.isUp(primary.id);
  if (set.isFailingOver || isAway || deposed.length > 0) return false;
  set.failOver(request, context.supervisor.beginTrouble());
  for (const instance of context.run.instanceIds) context.supervisor.lostConnection(instance);
  return true;
}

interface FailoverKind {
  readonly share: number;
  readonly words: string;
  /** What has happened to the primary. */
  describe(request: FailoverRequest): string;
}

function failoverKind(kind: FailoverRequest['kind'], { share, words, describe }: FailoverKind): FaultKindDefinition {
  const effect: EffectDefinition = {
    words,
    hitsPeer: true,
    ...onClusters({}),
    expectedMs(incident, { targets }) {
      const cluster = targets.clusters.find(({ members }) => members.includes(incident.options?.peer ?? incident.node));
      return stagesOf(incident, cluster as ClusterLayout).endMs;
    },
    begin(context, incident, target) {
      const set = findCluster(context, target)?.set;
      if (set === undefined) return null;
      const request = failoverRequestOf(kind, incident, new Random(context.seed, kind));
      const { name } = set.cluster.primary;
      return failOver(context, set, request) ? hitOn(name, describe(request)) : null;
    },
  };
  return replicaKind({
    share,
    effects: { [kind]: effect },
    drawOne: (random, cluster) => ({ action: drawFailoverAction(random, kind, cluster) as Action, forMs: null }),
    drawSeed: (draft, cluster) => drawFailover(draft, kind, cluster),
  });
}

export const failover = failoverKind('failover', {
  share: 4,
  words: 'the primary of {database} crashes, and a replica is promoted',
  describe: ({ isSilent }) => `crashes${isSilent ? ' silently' : ''}, and a failover begins`,
});

export const switchover = failoverKind('switchover', {
  share: 3,
  words: '{database} switches over to a replica, as planned',
  describe: () => 'begins a planned switchover',
});

export const splitBrain = failoverKind('split-brain', {
  share: 3,
  words: 'the primary of {database} is cut off from its cluster, and a replica is promoted',
  describe: () => 'is cut off from its cluster but not from its clients, and a failover begins',
});
