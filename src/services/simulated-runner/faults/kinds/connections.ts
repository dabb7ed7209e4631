/** The faults that break single connections of an instance. */
import { serverNodeOf } from '../../databases/lockstep/server-node.ts';
import { addressOf } from '../../runtime/network/host.ts';
import { hostOf } from '../../runtime/network/tcp-handle.ts';
import type { EffectContext, Interceptor, Target } from '../effect-context.ts';
import { anyOf, type EffectDefinition, type FaultKindDefinition, type Theme } from '../fault-kind.ts';
import { durationOf, type Incident } from '../incident.ts';
import type { Route } from '../middlebox.ts';
import { always, hasPeers, hasRealDatabase, instances, isAfterOpening, isAtRealDatabase, isOpening } from './conditions.ts';

const broken: Theme = { share: 3, aimed: 3 };
const silences: Theme = { share: 1, aimed: 3, standsAlone: true };
const idleSilences: Theme = { share: 1, aimed: 0 };

/** Until a proxy finds that it has no server. */
const PROXY_US = 300;

export interface Connections {
  readonly routes: readonly Route[];
  /** The start of a sentence: "a connection from api-1 to postgres is". */
  readonly which: string;
  /** Runs `work` for each, in the next step of their process. */
  onEach(work: (route: Route) => void): void;
}

const peerOf = (context: EffectContext, { serverName, peer }: Route): string => serverName ?? context.nameOf(peer);

/** The connection of an aimed incident, or else all that the instance has to the incident's peer. Null: none can be hit. */
export function selectConnections(
  context: EffectContext,
  { options }: Incident,
  { id, route }: Target,
  canHit: (route: Route) => boolean = always,
): Connections | null {
  const { controls, running } = context;
  const all = route === undefined ? (controls.isUp(id) ? (running.get(id)?.middlebox?.routes ?? []) : []) : [route];
  const routes = all.filter((each) => each.isIntact && [undefined, peerOf(context, each)].includes(options?.peer) && canHit(each));
  if (routes.length === 0) return null;
  const ends = `from ${context.nameOf(id)} to ${[...new Set(routes.map((each) => peerOf(context, each)))].join(' and ')}`;
  const life = running.get(id)?.life;
  return {
    routes,
    which: routes.length === 1 ? `a connection ${ends} is` : `${routes.length} connections ${ends} are`,
    onEach(work) {
      // A later process has other connections.
      if (running.get(id)?.life === life) for (const each of routes) context.within(id, () => work(each));
    },
  };
}

/** The same for an effect that ends them, of which the supervisor has to know. */
function selectForBreaking(...args: Parameters<typeof selectConnections>): Connections | null {
  const [{ supervisor }, , { id }] = args;
  const connections = selectConnections(...args);
  if (connections === null) return null;
  supervisor.beginTrouble()();
  supervisor.lostConnection(id);
  return connections;
}

const breaking =
  (work: (route: Route) => void, words: string): EffectDefinition['begin'] =>
  (context, incident, target) => {
    const connections = selectForBreaking(context, incident, target);
    if (connections === null) return null;
    connections.onEach(work);
    return `${connections.which} ${words}`;
  };

function flap(context: EffectContext, incident: Incident, target: Target): string | null {
  const connections = selectForBreaking(context, incident, target);
  if (connections === null) return null;
  const peer = target.route === undefined ? incident.options?.peer : peerOf(context, target.route);
  const closeNew: Interceptor = (id, route) => {
    if (id !== target.id || (peer !== undefined && peer !== peerOf(context, route))) return false;
    route.isDeadEnd = true;
    context.controls.after(PROXY_US, () => context.within(id, () => route.close()));
    context.supervisor.lostConnection(id);
    return true;
  };
  context.interceptors.add(closeNew);
  context.last(incident, incident.forMs, () => context.interceptors.delete(closeNew));
  connections.onEach((route) => route.close());
  return `${connections.which} closed by a proxy, and so is each new one${durationOf(incident)}`;
}

function abortClients(context: EffectContext, _: Incident, { id }: Target): string | null {
  const life = context.running.get(id)?.life;
  const connections = life === undefined ? [] : hostOf(life).accepted.filter(({ peer }) => peer > context.run.serverCount);
  if (connections.length === 0 || !context.controls.isUp(id)) return null;
  for (const connection of connections) context.within(id, () => connection.abort());
  return `the clients of ${context.nameOf(id)} hang up`;
}

export const reset: FaultKindDefinition = {
  isPossible: always,
  theme: broken,
  ...anyOf({
    reset: {
      words: '{connections} reset',
      nodes: instances,
      aim: { theme: broken, moments: ['after', 'before'], fits: always },
      begin: breaking((route) => route.reset(), 'reset'),
    },
    close: {
      words: '{connections} closed by a proxy',
      nodes: instances,
      aim: { theme: broken, moments: ['after', 'before'], fits: always },
      begin: breaking((route) => route.close(), 'closed by a proxy'),
    },
    'abort-clients': {
      words: 'the clients of {node} hang up',
      nodes: instances,
      aim: { theme: broken, moments: ['before'], fits: (place) => isAfterOpening(place) && !place.isOfStart },
      begin: abortClients,
    },
    truncate: {
      words: '{connections} closed within the answer',
      nodes: instances,
      aim: { theme: broken, moments: ['after'], fits: isAfterOpening },
      isOnlyAimed: true,
      begin: breaking((route) => route.truncate(), 'closed within an answer'),
    },
    flap: {
      words: '{connections} closed by a proxy, and so is each new one',
      nodes: instances,
      aim: { theme: broken, moments: ['after', 'before'], fits: isAfterOpening },
      durationsMs: [200, 3000, 15_000, 45_000],
      begin: flap,
    },
  }),
};

export const terminate: FaultKindDefinition = {
  isPossible: hasRealDatabase,
  theme: broken,
  ...anyOf({
    terminate: {
      words: '{connections} ended by the server',
      nodes: instances,
      aim: { theme: broken, moments: ['before', 'answered'], fits: isAtRealDatabase },
      begin(context, incident, target) {
        const connections = selectForBreaking(context, incident, target, ({ peer }) => context.isRealDatabase(peer));
        if (connections === null) return null;
        for (const { peer, port } of connections.routes)
          context.within(peer, (life) => serverNodeOf(life)?.terminate(addressOf(target.id), port));
        return `${connections.which} ended by the server`;
      },
    },
  }),
};

export const halfOpen: FaultKindDefinition = {
  isPossible: hasPeers,
  theme: idleSilences,
  ...anyOf({
    'half-open': {
      words: '{connections} dropped silently',
      nodes: instances,
      aim: { theme: silences, moments: ['after', 'before'], fits: isAfterOpening, spares: isOpening },
      // All instances are behind the same NAT.
      hitsAllInstances: true,
      durationsMs: [8000, 40_000, 130_000],
      begin(context, incident, target) {
        // A start that hangs is ended by a probe, which is not simulated.
        const canHit = (route: Route): boolean => !route.isLoggingIn && !context.supervisor.isStarting(target.id);
        const connections = selectForBreaking(context, incident, target, canHit);
        if (connections === null) return null;
        connections.onEach((route) => route.fallSilent(target.moment === 'after'));
        context.last(incident, incident.forMs, () => connections.onEach((route) => route.endSilence()));
        return `${connections.which} dropped silently`;
      },
    },
  }),
};
