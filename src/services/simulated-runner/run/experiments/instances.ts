/** The instances during experiments: records their steps, and holds or breaks the step that is aimed at. */

import { getOrCreate, type NodeId, Random } from '../../../../base/core/index.ts';
import { type Crash, type Sender, StepControl, StubWrites } from '../../../experiments/index.ts';
import type { ServiceStep } from '../../../steps/index.ts';
import { StepReader, sqliteStep } from '../../../stores/index.ts';
import type { MiddleboxListener, Passage, Route } from '../../faults/middlebox.ts';
import { watchSqlite } from '../../runtime/disk/sqlite/watch-sqlite.ts';
import { currentFlow } from '../../runtime/network/flows.ts';
import { callingPackages } from '../../runtime/process/calling-packages.ts';
import type { Life } from '../../runtime/process/life.ts';
import type { InstanceWatcher, Production } from '../production.ts';
import type { RunOfProgram } from '../run-of-program.ts';

/** What the instances know of the client at a node. */
export interface ClientView {
  readonly hasOpenRequest: boolean;
  /** The id of its latest call, as in a step. */
  readonly call: string | undefined;
  /** The worker of a cluster for which its connection from this port is meant. */
  workerFor(port: number): number;
  /** Names the random numbers of its call for one kind of use. Null between calls. */
  readonly streamName: ((use: string) => string) | null;
}

/** The use of random numbers that most salts have. */
export const SALT = '16 bytes';
const DOWNTIME_MS = 200;
/** A request waits this long for a replica that may lack a write, so that reads are stale only where a schedule asks for lag. */
const CATCH_UP_US = 20_000;

export class Instances implements InstanceWatcher {
  readonly control = new StepControl(() => this.#production.effects.controls.nowUs);
  stubWrites: StubWrites;
  readonly crashes: Crash[] = [];
  readonly #run: RunOfProgram;
  readonly #production: Production;
  readonly #clientAt: (id: NodeId) => ClientView | undefined;
  readonly #streams = new Map<string, Random>();
  readonly #processes = new Map<NodeId, Life>();

  constructor(run: RunOfProgram, production: Production, clientAt: (id: NodeId) => ClientView | undefined) {
    this.#run = run;
    this.#production = production;
    this.#clientAt = clientAt;
    this.stubWrites = new StubWrites(run.state);
  }

  /** Steps and random numbers are counted anew from here. */
  beginPhase(): void {
    this.control.beginPhase();
    this.stubWrites = new StubWrites(this.#run.state);
    this.#streams.clear();
  }

  started(id: NodeId, life: Life): Omit<MiddleboxListener, 'failed'> {
    const readers = new WeakMap<Route, StepReader>();
    const readerOf = (route: Route): StepReader => {
      return getOrCreate(readers, route, () => new StepReader(this.#peerName(id, route), route.target));
    };
    /** Of each call of HTTP/2, and of the latest request on each other connection. */
    const senders = new WeakMap<object, Sender>();
    this.#processes.set(id, life);
    life.chooseWorker = (client, port) => this.#clientAt(client)?.workerFor(port);
    life.requestRandom = (use) => this.#streamOf(use);
    watchSqlite(life, ({ sql, isInTransaction }) => {
      const step = this.control.record(this.#senderAt(id), sqliteStep(sql, isInTransaction));
      this.#run.tap?.tookStep?.(step, null);
      if (this.control.effectOn(step) !== 'kill') return;
      this.#production.supervisor.hasHadFault = true;
      this.#production.effects.controls.report(id, `${life.name} is killed, after ${step.text} was carried out`);
      life.exits('it was killed', null);
    });
    return {
      carries: (route, direction, data) => readerOf(route).add(direction, data),
      passes: (passage) => {
        const { route, moment, request, call } = passage;
        if (request.kind === 'connect' || request.kind === 'login' || moment === 'answered') return;
        // A stream is one step, however many messages it has.
        if (moment === 'after' && call?.end === null) return;
        const isToStub = this.#run.hostAt(route.peer) !== undefined;
        if (isToStub) this.stubWrites[moment === 'before' ? 'beforeCall' : 'afterCall']();
        if (moment === 'after') {
          const content = {
            ...readerOf(route).take(request, call?.streamId),
            ...(this.#leadsToReplica(route) && { isOnReplica: true as const }),
          };
          const step = this.control.record(senders.get(call ?? route) ?? { ...this.#senderAt(id), isBackground: true }, content);
          this.#run.tap?.tookStep?.(step, route.port);
          return this.#answered(id, passage, step);
        }
        const sender = this.#senderAt(id);
        senders.set(call ?? route, sender);
        if (this.#isBehind(route)) this.#production.effects.controls.after(CATCH_UP_US, this.#hold(id, route));
        const isHeld = this.control.effectOnRequest(sender, this.#peerName(id, route), request) !== null;
        if (isHeld) this.control.addHold(this.#hold(id, route));
      },
    };
  }

  crashed(id: NodeId, error: string): void {
    this.crashes.push({ service: this.#run.serviceOf(id), error });
  }

  #peerName(id: NodeId, { peer, serverName }: Route): string {
    return serverName ?? this.#run.backendBetween(id, peer) ?? this.#run.serviceOf(peer);
  }

  #leadsToReplica({ peer }: Route): boolean {
    const node = this.#run.servers[peer - 1] ?? '';
    return this.#run.replicas.of(node)?.cluster.replicas.some(({ name }) => name === node) === true;
  }

  #isBehind(route: Route): boolean {
    const node = this.#run.servers[route.peer - 1] ?? '';
    return this.#run.replicas.of(node)?.cluster.ledger.lacksData(node) === true;
  }

  #streamOf(use: string): Random | undefined {
    const client = currentFlow()?.client;
    const name = client === undefined ? null : (this.#clientAt(client)?.streamName?.(use) ?? null);
    // The driver keeps its sessions beyond the experiment, and MongoDB refuses the writes of a second session with the same id.
    if (name === null || (use === SALT && callingPackages().includes('mongodb'))) return undefined;
    return getOrCreate(this.#streams, `${name} ${use}`, () => new Random(0, 'request', name, use));
  }

  /** A request of another service counts as one for which a client waits. */
  #senderAt(node: NodeId): Sender {
    const client = currentFlow()?.client;
    const view = client === undefined ? undefined : this.#clientAt(client);
    const isBackground = client === undefined || view?.hasOpenRequest === false;
    return { service: this.#run.serviceOf(node), node, isBackground, call: view?.call, sentAt: this.control.steps.length };
  }

  #answered(id: NodeId, passage: Passage, step: ServiceStep): void {
    const effect = this.control.effectOn(step);
    const { effects } = this.#production;
    if (effect === 'hold') this.control.addHold(this.#holdAnswer(id, passage));
    else if (effect !== null)
      this.#production.inject({ fault: 'action', name: effect, node: effects.nameOf(id), atMs: 0, forMs: DOWNTIME_MS }, id, passage);
    else if (this.control.answerDelayMs > 0) effects.controls.after(1000 * this.control.answerDelayMs, this.#holdAnswer(id, passage));
  }

  /** The other calls on a connection of HTTP/2 go on, since another request may need it. */
  #holdAnswer(id: NodeId, { route, call }: Passage): () => void {
    if (call === undefined) return this.#hold(id, route);
    const release = route.holdAnswer(call);
    const life = this.#processes.get(id);
    return () => this.#production.effects.within(id, (running) => void (running === life && release()));
  }

  /** Returns the function that ends the hold. */
  #hold(id: NodeId, route: Route): () => void {
    route.hold();
    return () => this.#production.effects.within(id, () => route.release());
  }
}
