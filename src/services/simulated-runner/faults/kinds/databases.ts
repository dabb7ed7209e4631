/** The faults that take a database server, or any other node, away for a while. */
import type { NodeId } from '../../../../base/core/index.ts';
import { serverNodeOf } from '../../databases/lockstep/server-node.ts';
import { type EffectContext, type Hit, hitOn, type Running } from '../effect-context.ts';
import { anyOf, type EffectDefinition, type FaultKindDefinition, type Theme } from '../fault-kind.ts';
import { durationOf, type Incident } from '../incident.ts';
import { allNodes, hasPeers, hasRealDatabase, isAtNode, isAtRealDatabase } from './conditions.ts';
import { cutOff } from './links.ts';

const restarts: Theme = { share: 2, aimed: 1 };
const outages: Theme = { share: 1, aimed: 1, standsAlone: true };

/** The longest outlasts the 15 minutes after which Linux gives a connection up. */
const OUTAGES_MS = [330_000, 90_000, 1_000_000];
const DATABASE_DOWNTIMES_MS = [500, 3000, 15_000, 45_000];
/** PostgreSQL refuses logins for the last part of its downtime, while it replays its log. */
const LONGEST_RECOVERY_MS = 5000;

export function stopDatabase(context: EffectContext, incident: Incident, id: NodeId, how: 'crashes' | 'shuts down'): Hit | null {
  const { run, controls, stoppedDatabases } = context;
  const { forMs } = incident;
  const crashes = how === 'crashes';
  if (!context.isRealDatabase(id) || stoppedDatabases.has(id) || !controls.isUp(id)) return null;
  const node = context.nameOf(id);
  if (run.replicas.of(node)?.isFailingOver === true) return null;
  const recoveryMs = Math.min(LONGEST_RECOVERY_MS, Math.floor((forMs ?? 0) / 3));
  const start = crashes
    ? controls.begin({ fault: 'kill', node })
    : () => void controls.begin({ fault: 'restart', node }, `${node} starts again`)();
  if (!crashes) context.within(id, (life) => serverNodeOf(life)?.shutDown());
  stoppedDatabases.add(id);
  context.last(incident, forMs === undefined ? undefined : forMs - recoveryMs, () => {
    start();
    const server = serverNodeOf((context.running.get(id) as Running).life);
    if (server !== undefined) server.isRecovering = true;
    context.last(incident, recoveryMs, () => {
      if (server !== undefined) server.isRecovering = false;
      stoppedDatabases.delete(id);
    });
  });
  for (const instance of run.instanceIds) context.supervisor.lostConnection(instance);
  return hitOn(node, `${how}, and refuses connections${durationOf(incident)}`);
}

const shutdown: Omit<EffectDefinition, 'words'> = {
  hitsPeer: true,
  nodes: ({ realDatabases }) => realDatabases,
  durationsMs: DATABASE_DOWNTIMES_MS,
  begin: (context, incident, { id, route }) => stopDatabase(context, incident, route?.peer ?? id, 'shuts down'),
};

export const databaseRestart: FaultKindDefinition = {
  isPossible: hasRealDatabase,
  theme: restarts,
  ...anyOf({
    'database-restart': {
      ...shutdown,
      words: '{node} is restarted',
      aim: { theme: restarts, moments: ['before', 'answered'], fits: isAtRealDatabase },
    },
  }),
};

export const databaseCrash: FaultKindDefinition = {
  isPossible: hasRealDatabase,
  theme: restarts,
  ...anyOf({
    'database-crash': {
      ...shutdown,
      words: '{node} crashes',
      aim: { theme: restarts, moments: ['after'], fits: isAtRealDatabase },
      begin(context, incident, { id, route }) {
        route?.dropHeld();
        return stopDatabase(context, incident, route?.peer ?? id, 'crashes');
      },
    },
  }),
};

export const outage: FaultKindDefinition = {
  isPossible: hasPeers,
  theme: outages,
  ...anyOf({
    'database-outage': {
      ...shutdown,
      words: '{node} is down',
      aim: { theme: outages, moments: ['before'], fits: isAtRealDatabase },
      durationsMs: OUTAGES_MS,
      durationsTakeTurns: true,
    },
    'network-outage': {
      words: '{node} cannot be reached',
      hitsPeer: true,
      nodes: allNodes,
      aim: { theme: outages, moments: ['after'], fits: isAtNode },
      durationsMs: OUTAGES_MS,
      durationsTakeTurns: true,
      begin(context, incident, { id, route }) {
        route?.dropHeld();
        return cutOff(context, incident, context.nameOf(route?.peer ?? id));
      },
    },
  }),
};
