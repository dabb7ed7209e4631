/** Carries out incidents: on connections, on the processes of services, and on databases. */

import { type NodeId, Random } from '../../core/index.ts';
import type { FaultAction } from '../../scenario/index.ts';
import type { FaultControls } from '../../simulation/index.ts';
import { serverNodeOf } from '../databases/lockstep/server-node.ts';
import type { FailoverRequest } from '../databases/replicas/failover-steps.ts';
import { holdStream, pauseReplay } from '../databases/replicas/lag.ts';
import type { ReplicaSet } from '../databases/replicas/replica-set.ts';
import { addressOf } from '../runtime/network/host.ts';
import { hostOf } from '../runtime/network/tcp-handle.ts';
import type { Life } from '../runtime/process/life.ts';
import type { Deployment, Supervision } from './deployment.ts';
import type { Effect, Incident, Moment } from './incident.ts';
import type { Middlebox, Route } from './middlebox.ts';
import { failoverRequestOf } from './replica-faults.ts';

/** The latest process of a node. */
export interface Running {
  readonly life: Life;
  /** Only services have one. */
  readonly middlebox: Middlebox | undefined;
}

/** Where an incident happens. */
export interface Target {
  readonly id: NodeId;
  /** Of an aimed incident: the connection of the request. It is held, and the effect releases it. */
  readonly route?: Route;
  readonly moment?: Moment;
}

export interface EffectsParts {
  readonly run: Deployment;
  readonly controls: FaultControls;
  readonly supervisor: Supervision;
  readonly running: ReadonlyMap<NodeId, Running>;
  readonly seed: number;
}

/** PostgreSQL refuses logins for the last part of its downtime, while it replays its log. */
const LONGEST_RECOVERY_MS = 5000;
const DOWNTIME_MS = 1000;
/** Until a proxy finds that it has no server. */
const PROXY_US = 300;
const MOST_FAILED_CONNECTIONS = 2000;

const durationOf = ({ forMs }: Incident): string => (forMs === undefined ? '' : ` for ${forMs} ms`);

export class Effects {
  readonly #run: Deployment;
  readonly #controls: FaultControls;
  readonly #supervisor: Supervision;
  readonly #running: ReadonlyMap<NodeId, Running>;
  readonly #seed: number;
  /** Each ends an effect that lasts. */
  readonly #lasting = new Map<() => void, Incident>();
  readonly #stoppedDatabases = new Set<NodeId>();
  /** The instances whose new connections to a peer are closed. No peer: to any. */
  readonly #flapping = new Set<{ readonly id: NodeId; readonly peer: string | undefined }>();
  #failedConnections = 0;
  #isHealed = false;

  constructor({ run, controls, supervisor, running, seed }: EffectsParts) {
    this.#seed = seed;
    this.#run = run;
    this.#controls = controls;
    this.#supervisor = supervisor;
    this.#running = running;
  }

  /** Between two steps. Returns what has happened in words, or null if there was nothing to hit. */
  carryOut(incident: Incident, target: Target): string | null {
    const what = this.#isHealed ? null : this.#begin(incident, target);
    const { id, route } = target;
    if (route !== undefined) this.#within(id, () => route.release());
    return what;
  }

  end(incident: Incident): void {
    for (const [end, owner] of this.#lasting) if (owner === incident) end();
  }

  /** Within a step: an instance is about to learn that its new connection is open. */
  connected(id: NodeId, route: Route): void {
    if (![...this.#flapping].some((one) => one.id === id && [undefined, this.#nameOf(route.peer)].includes(one.peer))) return;
    route.isDeadEnd = true;
    this.#controls.after(PROXY_US, () => this.#within(id, () => route.close()));
    this.#supervisor.lostConnection(id);
    this.connectionFailed();
  }

  /** A client that retries without a pause, or with ever more requests, would take very long to simulate, so its retries end the effects early. */
  connectionFailed(): void {
    if (++this.#failedConnections % MOST_FAILED_CONNECTIONS === 0) this.#controls.after(0, () => this.#endAll());
  }

  #endAll(): void {
    while (this.#lasting.size > 0) for (const end of this.#lasting.keys()) end();
  }

  /** Ends all effects. Idle connections are probed, so that `check` does not meet one whose other end is gone. */
  heal(): void {
    this.#isHealed = true;
    this.#endAll();
    for (const [id, { life, middlebox }] of this.#running)
      this.#within(id, () => {
        for (const connection of hostOf(life).accepted) connection.probe();
        for (const route of middlebox?.routes ?? []) if (!route.isAwaited) route.probe();
      });
  }

  #begin(incident: Incident, target: Target): string | null {
    const { name: effect, forMs = DOWNTIME_MS } = incident;
    const { id, route } = target;
    const node = this.#nameOf(id);
    switch (effect) {
      case 'pause':
      case 'isolate':
      case 'network-outage':
        return this.#stall(incident, target);
      case 'kill':
      case 'crash-loop':
        this.#cause({ fault: 'kill', node }, forMs);
        return `${node} is killed`;
      case 'deploy':
        return this.#deploy([id, ...this.#run.instanceIds.filter((other) => other !== id)]);
      case 'start-together':
        return this.#startTogether(forMs);
      case 'abort-clients':
        return this.#abortClients(id);
      case 'database-restart':
      case 'database-crash':
      case 'database-outage':
        if (effect === 'database-crash') route?.dropHeld();
        return this.#stopDatabase(incident, route?.peer ?? id);
      case 'replica-lag':
      case 'replay-lag':
      case 'replica-restart':
      case 'failover':
      case 'switchover':
      case 'split-brain':
        return this.#hitReplicas(incident, this.#nameOf(route?.peer ?? id));
      default:
        return this.#hitConnections(incident, target);
    }
  }

  // Connections.

  #hitConnections(incident: Incident, { id, route, moment }: Target): string | null {
    const { name: effect, options } = incident;
    const all = route === undefined && this.#controls.isUp(id) ? (this.#running.get(id)?.middlebox?.routes ?? []) : [];
    const routes = [...all, ...(route === undefined ? [] : [route])].filter((one) => this.#canHit(effect, id, one, options?.peer));
    if (routes.length === 0) return null;
    const peers = [...new Set(routes.map(({ peer }) => this.#nameOf(peer)))].join(' and ');
    const which =
      routes.length === 1
        ? `a connection from ${this.#nameOf(id)} to ${peers} is`
        : `${routes.length} connections from ${this.#nameOf(id)} to ${peers} are`;
    const life = this.#running.get(id)?.life;
    const forEach = (work: (route: Route) => void): void => {
      // A later process has other connections.
      if (this.#running.get(id)?.life === life) for (const one of routes) this.#within(id, () => work(one));
    };
    if (effect === 'hold') {
      for (const one of routes) one.hold();
      this.#last(incident, incident.forMs, () => forEach((one) => one.release()));
      return `${which} delayed${durationOf(incident)}`;
    }
    this.#supervisor.beginTrouble()();
    this.#supervisor.lostConnection(id);
    if (effect === 'terminate') {
      for (const { peer, port } of routes) this.#within(peer, (life) => serverNodeOf(life)?.terminate(addressOf(id), port));
      return `${which} ended by the server`;
    }
    if (effect === 'half-open') {
      forEach((one) => one.fallSilent(moment === 'after'));
      this.#last(incident, incident.forMs, () => forEach((one) => one.endSilence()));
      return `${which} dropped silently`;
    }
    if (effect === 'flap') {
      const flapping = { id, peer: route === undefined ? options?.peer : this.#nameOf(route.peer) };
      this.#flapping.add(flapping);
      this.#last(incident, incident.forMs, () => this.#flapping.delete(flapping));
      forEach((one) => one.close());
      return `${which} closed by a proxy, and so is each new one${durationOf(incident)}`;
    }
    const how = effect === 'close' || effect === 'truncate' ? effect : 'reset';
    forEach((one) => one[how]());
    return `${which} ${{ reset: 'reset', close: 'closed by a proxy', truncate: 'closed within an answer' }[how]}`;
  }

  #canHit(effect: Effect, id: NodeId, route: Route, peer: string | undefined): boolean {
    if (!route.isIntact || (peer !== undefined && peer !== this.#nameOf(route.peer))) return false;
    // A start that hangs is ended by a probe, which is not simulated.
    if (effect === 'half-open') return !route.isLoggingIn && !this.#supervisor.isStarting(id);
    return effect !== 'terminate' || this.#isRealDatabase(route.peer);
  }

  #abortClients(id: NodeId): string | null {
    const life = this.#running.get(id)?.life;
    const connections = life === undefined ? [] : hostOf(life).accepted.filter(({ peer }) => peer > this.#run.serverCount);
    if (connections.length === 0 || !this.#controls.isUp(id)) return null;
    for (const connection of connections) this.#within(id, () => connection.abort());
    return `the clients of ${this.#nameOf(id)} hang up`;
  }

  // Processes.

  #stall(incident: Incident, { id, route }: Target): string {
    const effect = incident.name;
    const node = this.#nameOf(id);
    if (effect === 'pause') {
      // The process takes its next step, and releases the connection, only after the pause.
      this.#last(incident, incident.forMs, this.#controls.begin({ fault: 'pause', node }));
      return `${node} stands still${durationOf(incident)}`;
    }
    route?.dropHeld();
    const isolated = effect === 'isolate' || route === undefined ? node : this.#nameOf(route.peer);
    this.#last(incident, incident.forMs, this.#controls.begin({ fault: 'partition', shape: 'isolate', node: isolated }));
    return `${isolated} is cut off${durationOf(incident)}`;
  }

  /** Replaces one instance after the other, until the heal. */
  #deploy([id, ...rest]: readonly NodeId[]): string | null {
    if (id === undefined || this.#isHealed) return null;
    const next = (): void => {
      const what = this.#deploy(rest);
      if (what !== null) this.#controls.report(rest[0] as NodeId, what);
    };
    return this.#supervisor.replace(id, next) ? `${this.#nameOf(id)} gets SIGTERM in a deployment` : this.#deploy(rest);
  }

  /** At the start of the run, none waits for another. Later, all are killed first, as when their machine is replaced. */
  #startTogether(forMs: number): string {
    if (this.#controls.nowUs === 0) this.#run.startsTogether = true;
    else for (const id of this.#run.instanceIds) this.#cause({ fault: 'kill', node: this.#nameOf(id) }, forMs);
    return 'all instances start together';
  }

  #cause(action: FaultAction, forMs: number): void {
    this.#controls.after(forMs * 1000, this.#controls.begin(action));
  }

  // Databases.

  #stopDatabase(incident: Incident, id: NodeId): string | null {
    const { forMs } = incident;
    const crashes = incident.name === 'database-crash';
    if (!this.#isRealDatabase(id) || this.#stoppedDatabases.has(id) || !this.#controls.isUp(id)) return null;
    const node = this.#nameOf(id);
    if (this.#run.replicas.of(node)?.isFailingOver === true) return null;
    const recoveryMs = Math.min(LONGEST_RECOVERY_MS, Math.floor((forMs ?? 0) / 3));
    const start = crashes
      ? this.#controls.begin({ fault: 'kill', node })
      : () => void this.#controls.begin({ fault: 'restart', node }, `${node} starts again`)();
    if (!crashes) this.#within(id, (life) => serverNodeOf(life)?.shutDown());
    this.#stoppedDatabases.add(id);
    this.#last(incident, forMs === undefined ? undefined : forMs - recoveryMs, () => {
      start();
      const server = serverNodeOf((this.#running.get(id) as Running).life);
      if (server !== undefined) server.isRecovering = true;
      this.#last(incident, recoveryMs, () => {
        if (server !== undefined) server.isRecovering = false;
        this.#stoppedDatabases.delete(id);
      });
    });
    for (const instance of this.#run.instanceIds) this.#supervisor.lostConnection(instance);
    return `${node} ${crashes ? 'crashes' : 'shuts down'}, and refuses connections${durationOf(incident)}`;
  }

  // Replicas.

  /** A fault of a replica that names the current primary hits the first replica instead. */
  #hitReplicas(incident: Incident, node: string): string | null {
    const set = this.#run.replicas.of(node);
    if (set?.isReady !== true) return null;
    const { cluster } = set;
    const request = failoverRequestOf(incident, new Random(this.#seed, incident.name));
    if (request !== null) return this.#failOver(set, request);
    const replica = cluster.replicas.find(({ name }) => name === node) ?? cluster.replicas[0];
    if (replica === undefined) return null;
    if (incident.name === 'replica-restart') return this.#stopDatabase(incident, replica.id);
    if (set.isFailingOver) return null;
    const isReplay = incident.name === 'replay-lag';
    this.#last(incident, incident.forMs, (isReplay ? pauseReplay : holdStream)(cluster, replica));
    return `${replica.name} ${isReplay ? 'applies' : 'gets'} nothing from its primary${durationOf(incident)}`;
  }

  #failOver(set: ReplicaSet, request: FailoverRequest): string | null {
    const { primary, members, deposed } = set.cluster;
    const isAway = members.some(({ id }) => this.#stoppedDatabases.has(id)) || !this.#controls.isUp(primary.id);
    if (set.isFailingOver || isAway || deposed.length > 0) return null;
    set.failOver(request, this.#supervisor.beginTrouble());
    for (const instance of this.#run.instanceIds) this.#supervisor.lostConnection(instance);
    return {
      failover: `${primary.name} crashes${request.isSilent ? ' silently' : ''}, and a failover begins`,
      switchover: `${primary.name} begins a planned switchover`,
      'split-brain': `${primary.name} is cut off from its cluster but not from its clients, and a failover begins`,
    }[request.kind];
  }

  #isRealDatabase(id: NodeId): boolean {
    const life = this.#running.get(id)?.life;
    return life !== undefined && serverNodeOf(life) !== undefined;
  }

  /** Calls `end` after that time, or when the incident is ended, or at the heal. */
  #last(incident: Incident, forMs: number | undefined, end: () => void): void {
    const endTrouble = this.#supervisor.beginTrouble();
    const endOnce = (): void => {
      if (!this.#lasting.delete(endOnce)) return;
      end();
      endTrouble();
    };
    this.#lasting.set(endOnce, incident);
    if (forMs !== undefined) this.#controls.after(forMs * 1000, endOnce);
  }

  /** Runs `work` in the next step of the node's current process. */
  #within(id: NodeId, work: (life: Life) => void): void {
    const life = this.#running.get(id)?.life;
    life?.schedule(0, () => work(life));
    this.#controls.wake(id);
  }

  #nameOf(id: NodeId): string {
    return this.#run.servers[id - 1] as string;
  }
}
