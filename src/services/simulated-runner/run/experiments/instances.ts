/** The instances during experiments: records their steps, and holds or breaks the step that is aimed at. */

import { type NodeId, Random } from '../../../../base/core/index.ts';
import {
  type Aim,
  type Crash,
  type ServiceStep,
  type StepContent,
  type StepControl,
  StepReader,
  StubWrites,
  signaturesOf,
  sqliteStep,
  unansweredStep,
} from '../../../experiments/index.ts';
import { holdStream } from '../../databases/replicas/lag.ts';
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
  /** The worker of a cluster for which its connection from this port is meant. */
  workerFor(port: number): number;
  /** Names the random numbers of its call for one kind of use. Null between calls. */
  readonly streamName: ((use: string) => string) | null;
}

interface Armed extends Aim {
  readonly effect: 'hold' | 'kill' | 'reset';
  readonly onHit: (step: ServiceStep) => void;
}

/** The use of random numbers that most salts have. */
export const SALT = '16 bytes';
const DOWNTIME_MS = 200;
/** A request waits this long for a replica that may lack a write, so that reads are stale only where a schedule asks for lag. */
const CATCH_UP_US = 20_000;
/** In a twin each answer takes this much longer, so that measured durations show as noise. */
const TWIN_DELAY_US = 3000;

export class Instances implements InstanceWatcher, StepControl {
  /** Since `beginPhase`. */
  steps: ServiceStep[] = [];
  stubWrites: StubWrites;
  readonly crashes: Crash[] = [];
  isSlow = false;
  postponesBackground = false;
  readonly #run: RunOfProgram;
  readonly #production: Production;
  readonly #clientAt: (id: NodeId) => ClientView | undefined;
  readonly #occurrences = new Map<string, number>();
  readonly #streams = new Map<string, Random>();
  readonly #held: (() => void)[] = [];
  readonly #processes = new Map<NodeId, Life>();
  #armed: Armed | null = null;
  #startUs = 0;

  constructor(run: RunOfProgram, production: Production, clientAt: (id: NodeId) => ClientView | undefined) {
    this.#run = run;
    this.#production = production;
    this.#clientAt = clientAt;
    this.stubWrites = new StubWrites(run.state);
  }

  /** Steps and random numbers are counted anew from here. */
  beginPhase(): void {
    this.steps = [];
    this.stubWrites = new StubWrites(this.#run.state);
    this.#occurrences.clear();
    this.#streams.clear();
    this.#armed = null;
    this.#startUs = this.#production.effects.controls.nowUs;
  }

  arm(aim: Aim, effect: Armed['effect'], onHit: Armed['onHit']): void {
    this.#armed = { ...aim, occurrence: aim.occurrence + (this.#occurrences.get(aim.signature) ?? 0), effect, onHit };
  }

  get heldCount(): number {
    return this.#held.length;
  }

  releaseFirst(): void {
    this.#held.shift()?.();
  }

  release(): void {
    this.#armed = null;
    this.postponesBackground = false;
    for (const release of this.#held.splice(0)) release();
  }

  delayReplication(ms: number): void {
    const clusters = new Set(this.#run.servers.flatMap((node) => this.#run.replicas.of(node)?.cluster ?? []));
    for (const cluster of clusters) for (const replica of cluster.replicas) cluster.controls.after(ms * 1000, holdStream(cluster, replica));
  }

  started(id: NodeId, life: Life): Omit<MiddleboxListener, 'failed'> {
    const readers = new WeakMap<Route, StepReader>();
    const readerOf = (route: Route): StepReader => {
      const known = readers.get(route) ?? new StepReader(this.#peerName(id, route), route.target);
      readers.set(route, known);
      return known;
    };
    /** Of each call of HTTP/2, and of the latest request on each other connection. */
    const areBackground = new WeakMap<object, boolean>();
    this.#processes.set(id, life);
    life.chooseWorker = (client, port) => this.#clientAt(client)?.workerFor(port);
    life.requestRandom = (use) => this.#streamOf(use);
    watchSqlite(life, ({ sql, isInTransaction }) => {
      const step = this.#add(id, sqliteStep(sql, isInTransaction), this.#isBackground());
      this.#run.tap?.tookStep?.(step, null);
      if (this.#hits(step)?.effect !== 'kill') return;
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
          const step = this.#add(id, content, areBackground.get(call ?? route) ?? true);
          this.#run.tap?.tookStep?.(step, route.port);
          return this.#answered(id, passage, step);
        }
        const isBackground = this.#isBackground();
        areBackground.set(call ?? route, isBackground);
        if (this.#isBehind(route)) this.#production.effects.controls.after(CATCH_UP_US, this.#hold(id, route));
        const isHeld = (isBackground && this.postponesBackground) || this.#hitsBefore(id, passage, isBackground);
        if (isHeld) this.#held.push(this.#hold(id, route));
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

  /** A request of another service counts as one for which a client waits. */
  #isBackground(): boolean {
    const client = currentFlow()?.client;
    return client === undefined || this.#clientAt(client)?.hasOpenRequest === false;
  }

  #streamOf(use: string): Random | undefined {
    const client = currentFlow()?.client;
    const name = client === undefined ? null : (this.#clientAt(client)?.streamName?.(use) ?? null);
    // The driver keeps its sessions beyond the experiment, and MongoDB refuses the writes of a second session with the same id.
    if (name === null || (use === SALT && callingPackages().includes('mongodb'))) return undefined;
    const stream = this.#streams.get(`${name} ${use}`) ?? new Random(0, 'request', name, use);
    this.#streams.set(`${name} ${use}`, stream);
    return stream;
  }

  #add(id: NodeId, { statement, ...content }: StepContent, isBackground: boolean): ServiceStep {
    const { signature, idleSignature } = signaturesOf(this.#run.serviceOf(id), { statement, ...content }, isBackground);
    const occurrence = this.#occurrences.get(signature) ?? 0;
    this.#occurrences.set(signature, occurrence + 1);
    const step = {
      ...content,
      node: id,
      signature,
      idleSignature,
      occurrence,
      isBackground,
      atUs: this.#production.effects.controls.nowUs - this.#startUs,
    };
    this.steps.push(step);
    return step;
  }

  #hitsBefore(id: NodeId, { route, request }: Passage, isBackground: boolean): boolean {
    if (this.#armed?.isBefore !== true) return false;
    const { signature, idleSignature } = signaturesOf(this.#run.serviceOf(id), { ...request, isEmpty: false }, isBackground);
    const place = { node: id, signature, idleSignature, occurrence: this.#occurrences.get(signature) ?? 0, isBackground, atUs: 0 };
    return this.#hits({ ...unansweredStep(this.#peerName(id, route), request), ...place }) !== null;
  }

  #hits(step: ServiceStep): Armed | null {
    const armed = this.#armed;
    if (armed?.signature !== step.signature || armed.occurrence !== step.occurrence) return null;
    this.#armed = null;
    armed.onHit(step);
    return armed;
  }

  #answered(id: NodeId, passage: Passage, step: ServiceStep): void {
    const effect = this.#hits(step)?.effect;
    const { effects } = this.#production;
    if (effect === 'hold') this.#held.push(this.#holdAnswer(id, passage));
    else if (effect !== undefined)
      this.#production.inject({ fault: 'action', name: effect, node: effects.nameOf(id), atMs: 0, forMs: DOWNTIME_MS }, id, passage);
    else if (this.isSlow) effects.controls.after(TWIN_DELAY_US, this.#holdAnswer(id, passage));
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
