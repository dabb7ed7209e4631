/** What the nodes of a program share during one run, and what outlives their processes: names, kernels, stubbed hosts, start-up. */

import { type NodeId, synchronous } from '../../../base/core/index.ts';
import { type CheckedService, databaseNodesOf, type Instance, nodesOf, PORT } from '../../definition/index.ts';
import type { HostRequest } from '../../wire/index.ts';
import { ReplicaSets } from '../databases/replicas/replica-sets.ts';
import type { Deployment } from '../faults/effect-context.ts';
import { countWorkers } from '../runtime/children/cluster.ts';
import { Kernel } from '../runtime/network/kernel.ts';
import type { Route } from '../runtime/network/routes.ts';
import { StubbedHost } from '../runtime/network/stubbed-host.ts';
import { hostOf } from '../runtime/network/tcp-handle.ts';
import { type Life, stopRun } from '../runtime/process/life.ts';
import { raiseAsUncaught } from '../runtime/process/process.ts';
import { processTableOf, UNSETTLED_AWAIT } from '../runtime/process/process-table.ts';
import { WallClocks } from '../runtime/time/wall-clock.ts';
import { Complaints } from './complaints.ts';
import { doubtfulExit, type Ending, failedExit } from './endings.ts';
import { errorOfEntry, type StartedProcess } from './failures/start-failure.ts';
import { createMailStore } from './mail/simulated-mail.ts';
import type { Program } from './node-of-program.ts';
import type { Production } from './production.ts';
import type { Rollout } from './rollout/rollout.ts';
import { MIGRATION_NODE } from './rollout/settings.ts';
import type { ProgramSettings } from './settings.ts';
import { instancesOf, runStartCommand, urlOfInstance } from './start-command.ts';
import type { Outage } from './supervisor.ts';
import type { Tap } from './tap.ts';
import { isSurvived, type SeenViolation } from './violations.ts';

const POLL_US = 5000;
/** Instances that start together are at most one of these apart. */
const SPREADS_US = [100, 2000, 20_000];
/** A worker may never listen, and its module may never finish loading. */
const WORKER_START_US = 500_000;
/** The first worker of a cluster listens. The others may never do so. */
const OTHER_WORKERS_US = 1_000_000;
/** A worker may never come to rest, and a service may wait for a later one before it listens. */
const LONGEST_START_US = 10_000_000;

const outageOf = ({ service }: Instance, why: string): Outage => ({ service: service ?? 'default', why });

export class RunOfProgram implements Deployment {
  readonly settings: ProgramSettings;
  /** What the definition's `state` made. */
  readonly state: unknown;
  /** Null in runs that earlier releases saved. */
  production: Production | null = null;
  /** Null unless the plan says which releases run. */
  rollout: Rollout | null = null;
  /** The last server runs the migrations of a rollout. */
  hasMigrationNode = false;
  readonly replicas = new ReplicaSets();
  readonly mail = createMailStore();
  readonly clocks = new WallClocks();
  edge: Deployment['edge'] = null;
  readonly complaints = new Complaints();
  /** Null unless the run explains a failure. */
  tap: Tap | null = null;
  /** No instance waits for another one's first start. */
  startsTogether = false;
  /** `prepare` is running. No fault is aimed at its requests. */
  isPreparing = false;
  /** The servers that are reached at the addresses of the project's own settings. Empty in runs that earlier releases saved. */
  readonly routes: Route[] = [];
  /** The violations that did not end the run, by their messages. */
  readonly survived = new Map<string, SeenViolation>();
  /** The clients could not check the run, for a reason that may be a bug. */
  mayHideViolation = false;
  readonly #program: CheckedService;
  readonly #databaseNodes: readonly string[];
  #instances: readonly Instance[] = [];
  readonly #hosts: ReadonlyMap<string, StubbedHost>;
  readonly #kernels = new Map<NodeId, Kernel>();
  readonly #started = new Set<NodeId>();
  readonly #up = new Set<NodeId>();
  /** The latest process of each instance. */
  readonly #processes = new Map<Instance, Life>();
  /** Why the latest process of an instance seems to have died, although its exit code is 0. */
  readonly #doubts = new Map<Instance, string>();

  constructor(program: CheckedService, settings: ProgramSettings) {
    this.settings = settings;
    this.#program = program;
    this.#databaseNodes = databaseNodesOf(program);
    this.state = synchronous(program.state?.(), '`state` of a program');
    this.#hosts = new Map(program.checkedHosts?.map((host) => [host.name, new StubbedHost(host, this.state)]));
  }

  /** Records the violation if the run survives it. Returns false if it ends the run. */
  survive({ invariant, message, facts }: SeenViolation): boolean {
    if (!isSurvived(this.settings, { invariant, message, facts })) return false;
    this.survived.set(message, { invariant, message, facts });
    return true;
  }

  /** Sets the number of servers, which only the plan knows, and returns the instances among them. */
  resize(servers: number): readonly Instance[] {
    const count = servers - this.#databaseNodes.length - this.#hosts.size - Number(this.hasMigrationNode);
    if (count !== this.#instances.length) this.#instances = instancesOf(this.#program, count);
    return this.#instances;
  }

  /** The names of all servers, in the order of their ids. */
  get servers(): readonly string[] {
    const last = this.hasMigrationNode ? [MIGRATION_NODE] : [];
    return [...this.#instances.map(({ name }) => name), ...this.#databaseNodes, ...this.#hosts.keys(), ...last];
  }

  get serverCount(): number {
    return this.#instances.length + this.#databaseNodes.length + this.#hosts.size + Number(this.hasMigrationNode);
  }

  get instanceIds(): readonly NodeId[] {
    return this.#instances.map((_, i) => i + 1);
  }

  /** The name of its service. */
  serviceOf(id: NodeId): string {
    return this.#instances[id - 1]?.service ?? 'default';
  }

  isInstance(id: NodeId): boolean {
    return id <= this.#instances.length;
  }

  /** How a process finds the others. The name of a service leads to its first instance, and in a rollout to any that is ready. */
  get network(): Pick<Program, 'names' | 'stubs' | 'endpoints' | 'routes'> {
    const names = new Map(this.servers.map((name, i) => [name, i + 1]));
    for (const [i, { service }] of this.#instances.entries()) if (service !== null && !names.has(service)) names.set(service, i + 1);
    const stubs = new Map(
      this.#program.checkedHosts?.map(({ name, hostname, port }) => [`${hostname}:${port}`, names.get(name) as NodeId]),
    );
    const endpoints = new Map([...this.replicas.endpoints, ...(this.rollout?.balancer.endpoints ?? [])]);
    return { names, stubs, endpoints, routes: this.routes };
  }

  /** Who hears what a process does, and who tells it the date. */
  get listeners(): Pick<Program, 'diagnostics' | 'wiretap' | 'clocks'> {
    return { diagnostics: this.complaints, wiretap: this.tap, clocks: this.clocks };
  }

  /** The TZ of each instance, also if its env file or its code has set it. */
  get timeZones(): readonly (string | undefined)[] {
    return this.#instances.map((instance) => this.#processes.get(instance)?.env.TZ);
  }

  /** The instances that clients ask: those of the first service with a port. */
  get #front(): readonly Instance[] {
    const first = this.#instances.find(({ port }) => port !== null);
    return this.#instances.filter(({ service }) => service === first?.service);
  }

  /** The first instance that clients ask serves them from several workers. */
  get hasClusterWorkers(): boolean {
    const life = this.#processes.get(this.#front[0] as Instance);
    return life !== undefined && countWorkers(life).listening > 1;
  }

  get frontUrls(): readonly string[] {
    return this.#front.length === 0 ? [''] : this.#front.map(urlOfInstance);
  }

  /** Those of `frontUrls` to which a load balancer would send a request: the ones that listen, or else all. */
  get readyUrls(): readonly string[] {
    const ready = this.#front.filter((one) => {
      const id = this.#instances.indexOf(one) + 1;
      return this.rollout?.balancer.isReady(id) ?? this.listens(id);
    });
    return ready.length === 0 ? this.frontUrls : ready.map(urlOfInstance);
  }

  /** Whether a supervised process of the instance runs, and listens on its port. */
  listens(id: NodeId): boolean {
    const instance = this.#instances[id - 1] as Instance;
    const life = this.#processes.get(instance);
    return this.production?.supervisor.isRunning(id) === true && life !== undefined && hostOf(life).listensOn(instance.port);
  }

  /** Whether the latest process of the instance was a job, which has exited with 0 or has nothing left to do. */
  hasFinished(id: NodeId): boolean {
    const life = this.#processes.get(this.#instances[id - 1] as Instance);
    return life !== undefined && (life.ended === null ? life.onIdle === null : life.exitCode === 0);
  }

  get urls(): { readonly [service: string]: readonly string[] } {
    const urls: { [service: string]: string[] } = {};
    for (const instance of this.#instances) {
      const service = instance.service ?? 'default';
      urls[service] = [...(urls[service] ?? []), urlOfInstance(instance)];
    }
    return urls;
  }

  get hostRequests(): { readonly [origin: string]: readonly HostRequest[] } {
    return Object.fromEntries((this.#program.checkedHosts ?? []).map(({ key, name }) => [key, this.#hosts.get(name)?.requests ?? []]));
  }

  get hasCalledStubs(): boolean {
    return [...this.#hosts.values()].some(({ wasCalled }) => wasCalled);
  }

  /** The database or the host to which `to` belongs, if it is such a node and `from` is an instance. */
  backendBetween(from: NodeId, to: NodeId): string | undefined {
    const { length } = this.#instances;
    const node = from <= length && to > length ? this.servers[to - 1] : undefined;
    return node && (this.#program.databases.find((name) => nodesOf(name, this.#program).includes(node)) ?? node);
  }

  /** The name of the server to which a process has connected. */
  peerOf({ peer, serverName }: { readonly peer: NodeId; readonly serverName: string | undefined }): string {
    return serverName ?? (this.servers[peer - 1] as string);
  }

  hostAt(id: NodeId): StubbedHost | undefined {
    return this.#hosts.get(this.servers[id - 1] ?? '');
  }

  /** `create`: the node gets one if it has none yet. */
  kernelOf(id: NodeId, create = false): Kernel | undefined {
    if (create && !this.#kernels.has(id)) this.#kernels.set(id, new Kernel());
    return this.#kernels.get(id);
  }

  /** Notes a start of the node, and returns whether it has started before. */
  startsAgain(id: NodeId): boolean {
    const before = this.#started.has(id);
    this.#started.add(id);
    return before;
  }

  /** In a rolling start: what is missing until all instances have been up, or null. */
  starting(): Outage | null {
    const ofReplicas = this.replicas.starting();
    if (ofReplicas !== null) return { service: 'default', why: ofReplicas };
    const late = this.#instances.find((_, i) => !this.#up.has(i + 1));
    return late === undefined ? null : outageOf(late, this.complaints.whyNotListening(late));
  }

  /** After a start that failed: the process that has ended, or else the first that is not up or seems to be dead. */
  get failedProcess(): StartedProcess | undefined {
    // A primary may run on, and listen on a port of its own, although its workers cannot start.
    const workerOf = (instance: Instance): Life | undefined =>
      this.production?.supervisor.failedWorkerOf(this.#instances.indexOf(instance) + 1);
    const all = [...this.#processes].map(([instance, life]) => ({ instance, life: workerOf(instance) ?? life }));
    const isLate = ({ instance }: StartedProcess): boolean => !this.#up.has(this.#instances.indexOf(instance) + 1);
    return (
      all.find((one) => one.life.ended !== null && (one.life.exitCode !== 0 || isLate(one))) ??
      all.find(isLate) ??
      all.find(({ instance, life }) => this.#doubts.has(instance) || life.ended !== null)
    );
  }

  /** After the faults: what is missing until clients can ask all instances again, or null. */
  restarting(): Outage | null {
    const [late] =
      [...this.#processes].find(([one, life]) => one.port !== null && this.#front.includes(one) && !hostOf(life).listensOn(one.port)) ?? [];
    if (late !== undefined) return outageOf(late, `${late.name} does not listen again after the faults have healed`);
    const [deaf] =
      [...this.#processes].find(([{ port, mustListen }, life]) => mustListen && !hostOf(life).hasListenedOn(port ?? PORT)) ?? [];
    return deaf === undefined ? null : outageOf(deaf, `${deaf.name} does not listen on port ${deaf.port} (a worker has \`port: null\`)`);
  }

  /** After a fault: an instance that is not back, and why; or null. */
  notRecovered(): Outage | null {
    const supervisor = this.production?.supervisor;
    if (supervisor?.hasHadFault !== true) return supervisor?.notRecovered() ?? null;
    const [deaf] = [...this.#processes].find(([one, life]) => this.#front.includes(one) && !hostOf(life).listensOn(one.port)) ?? [];
    return supervisor.notRecovered() ?? (deaf === undefined ? null : outageOf(deaf, `${deaf.name} runs, but no longer listens`));
  }

  /** Why one of the services seems to be dead, or null. */
  deadService(): string | null {
    return this.#doubts.values().next().value ?? null;
  }

  /** In a rolling start, an instance first starts when the one before it is up, as in a deployment. Their migrations then do not collide. */
  startInstance(life: Life, id: NodeId): void {
    const rolling = this.settings.rollingStart;
    const start = (): void => this.#start(life, id, rolling);
    const awaitTurn = (): void => {
      const hasToWait = rolling && !this.#awaitedBy(id).every((other) => this.#up.has(other));
      if (hasToWait || this.replicas.starting() !== null) life.schedule(POLL_US, awaitTurn);
      else if (this.startsTogether && !this.#started.has(id)) life.schedule(life.random.below(life.random.pick(SPREADS_US)), start);
      else start();
    };
    this.production?.supervisor.starts(id, life);
    // The faults of the first moment begin after the nodes.
    if (this.production !== null && rolling && !this.#started.has(id)) life.schedule(POLL_US, awaitTurn);
    else awaitTurn();
  }

  /** The instances that have to be up before this one first starts. */
  #awaitedBy(id: NodeId): readonly NodeId[] {
    const rank = (one: NodeId): number => this.settings.serviceOrder?.indexOf(this.serviceOf(one)) ?? 0;
    return this.instanceIds.filter((other) => rank(other) < rank(id) || (!this.startsTogether && rank(other) === rank(id) && other < id));
  }

  /** The first service in `order` of which an instance has not been up. */
  firstNotUp(order: readonly string[]): string | undefined {
    return order.find((service) => this.instanceIds.some((id) => this.serviceOf(id) === service && !this.#up.has(id)));
  }

  #start(life: Life, id: NodeId, rolling: boolean): void {
    const instance = this.#instances[id - 1] as Instance;
    const isFirst = !this.startsAgain(id);
    const supervisor = this.production?.supervisor;
    const ofRelease = this.rollout === null ? instance : this.rollout.instanceOf(id);
    this.#doubts.delete(instance);
    if (ofRelease === null) return this.#standEmpty(id);
    this.#processes.set(instance, life);
    if (this.rollout !== null) this.tap?.started?.(life, this.rollout.releaseOf(id));
    let isLoaded = false;
    life.onIdle = () => this.#noteIdle(life, id, { isLoaded, hasWorked: !isFirst || hostOf(life).wasUsed });
    runStartCommand(life, ofRelease).then(
      () => {
        isLoaded = true;
      },
      (error: unknown) => {
        if (life.hasExited && life.exitCode === 0) return;
        const hasToStart = isFirst && supervisor?.hasHadFault !== true && !hostOf(life).wasUsed;
        if (!hasToStart && raiseAsUncaught(life, error)) {
          isLoaded = true;
          return;
        }
        // After a fault it is no mistake of the definition if a program does not come up.
        if (!isFirst || supervisor?.hasHadFault === true) return life.fails(error);
        const name = (instance.service ?? this.#program.name) + (this.rollout?.releaseOf(id) === 'old' ? ' of the previous release' : '');
        stopRun(errorOfEntry(name, { instance: ofRelease, life }, error));
      },
    );
    if (supervisor !== undefined || (rolling && !this.#up.has(id))) this.#watchStart(life, id, rolling, () => isLoaded);
  }

  /** The release of the instance does not have its service. */
  #standEmpty(id: NodeId): void {
    this.#processes.delete(this.#instances[id - 1] as Instance);
    this.#up.add(id);
    this.production?.supervisor.isUp(id);
  }

  #watchStart(life: Life, id: NodeId, rolling: boolean, isLoaded: () => boolean): void {
    const instance = this.#instances[id - 1] as Instance;
    const [isFront, startUs] = [this.#front.includes(instance), life.nowUs];
    const supervisor = this.production?.supervisor;
    const isAwaited = this.settings.awaitsStartUp && rolling && !this.#up.has(id);
    let quietPolls = 0;
    const isWorkerUp = (waitedUs: number): boolean => {
      quietPolls = this.production?.isBusy(id) === true || processTableOf(life).hasUnbegunChild ? 0 : quietPolls + 1;
      // A single poll may fall between two statements of a migration.
      const isStarting = instance.mustListen === true || quietPolls < 2;
      if (isAwaited && isStarting && waitedUs < LONGEST_START_US) return false;
      return waitedUs >= (isLoaded() ? WORKER_START_US / 10 : WORKER_START_US);
    };
    let firstListeningUs: number | undefined;
    const listens = (): boolean => {
      if (!hostOf(life).listensOn(instance.port)) return false;
      firstListeningUs ??= life.nowUs;
      return countWorkers(life).silent === 0 || life.nowUs - firstListeningUs >= OTHER_WORKERS_US;
    };
    const poll = (): void => {
      const waitedUs = life.nowUs - startUs;
      if (listens() || (!isFront && isWorkerUp(waitedUs))) {
        if (rolling) this.#up.add(id);
        supervisor?.isUp(id);
      } else if (supervisor === undefined) life.schedule(POLL_US, poll);
      else life.schedule(Math.max(POLL_US, waitedUs / 50), poll).isBackground = supervisor.hasHadFault || !rolling;
    };
    poll();
  }

  /** A supervised process has ended by itself. Returns false if it was a job that is done. */
  processEnded(id: NodeId): boolean {
    const { supervisor } = this.production as Production;
    const instance = this.#instances[id - 1] as Instance;
    const isJob = instance.service !== null && !this.#front.includes(instance) && instance.mustListen !== true;
    if (!isJob || !supervisor.finishes(id)) {
      supervisor.ended(id);
      return true;
    }
    const life = this.#processes.get(instance) as Life;
    const doubt = doubtfulExit(life, { isLoaded: true, hasWorked: this.#up.has(id) || hostOf(life).wasUsed });
    if (doubt !== null) this.#doubts.set(instance, doubt);
    this.#up.add(id);
    return false;
  }

  /** The process has nothing left to wait for. */
  #noteIdle(life: Life, id: NodeId, { isLoaded, hasWorked }: Ending): void {
    const instance = this.#instances[id - 1] as Instance;
    // Clients ask each instance of a program with one `entry`, so only its exit code is needed to tell that it is dead.
    const isNamed = instance.service !== null;
    const ending = { isLoaded: isLoaded || !isNamed, hasWorked };
    const [failure, doubt] = [failedExit(life, ending), isNamed ? doubtfulExit(life, ending) : null];
    const supervisor = this.production?.supervisor;
    const hasUnrefServer = supervisor !== undefined && hostOf(life).listensOn(instance.port);
    if (failure !== null) life.exits(failure, Number(process.exitCode ?? 0) || UNSETTLED_AWAIT);
    else if (
      supervisor?.restartsIdle(id) === true ||
      (this.#front.includes(instance) && (supervisor?.hasHadFault === true || hasUnrefServer))
    )
      life.exits('it had nothing left to do', 0);
    else if (doubt !== null) this.#doubts.set(instance, doubt);
  }
}
