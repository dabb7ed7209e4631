/**
 * The simulated world: machines, the links between them, and one queue of future events. The same plan gives the same run
 * on every JavaScript engine. Faults, workload and invariants are outside: they control the world through its methods and
 * receive its events through a Director.
 */

import {
  type BeliefKind,
  beat,
  type Effects,
  LightconeError,
  type NodeId,
  type Proof,
  type Reply,
  type Request,
  RollingHash,
  type Token,
  type Value,
} from '../../base/core/index.ts';
import { ForgeryWatch } from '../adversaries/forgery-watch.ts';
import { type AnyNode, checkInvariantResult, excusesLiars, type Invariants, type Subject } from '../definition/subject.ts';
import { MessageFaults } from '../faults/message-faults.ts';
import type { Plan } from '../plans/plan.ts';
import { pinnedServer } from '../run/placement.ts';
import { ByteWire } from './byte-wire.ts';
import type { Director } from './director.ts';
import type { CrashMode, Disk } from './disk.ts';
import { CONTROL, REPLY, TIMER, WORK } from './event-kinds.ts';
import { EventQueue } from './event-queue.ts';
import type { LocalClock } from './local-clock.ts';
import { Machine } from './machine.ts';
import { Network } from './network.ts';
import type { Observer } from './observer.ts';
import { Post } from './post.ts';
import { SymbolicCrypto } from './symbolic-crypto.ts';

interface Held {
  readonly kind: number;
  readonly a: number;
  readonly b: number;
  readonly payload: unknown;
}

export class World implements Effects<unknown, unknown, unknown> {
  readonly subject: Subject;
  readonly plan: Plan;
  readonly servers: readonly NodeId[];
  /** The servers that clients ask. */
  readonly asked: readonly NodeId[];
  /**
   * The number of servers and clients. Each has the place of its own number. The places behind them are for the twins of
   * servers, where a Byzantine server runs twice.
   */
  readonly size: number;
  /** The nodes by place - 1. Null while a node is down. */
  readonly nodes: (AnyNode | null)[] = [];
  readonly clocks: LocalClock[] = [];
  readonly disks: Disk[] = [];
  readonly lives: Int32Array;
  readonly versions: Int32Array;
  readonly paused: Uint8Array;
  /** Servers that are or were Byzantine in this run. Their invariants are not checked. */
  readonly liars = new Set<NodeId>();
  readonly network: Network;
  readonly crypto: SymbolicCrypto;
  readonly hash = new RollingHash();
  /** The number of steps that live nodes have made. */
  steps = 0;
  stopped = false;
  /** The number of requests that clients have sent, repeated ones included. */
  requests = 0;
  /** The place of the node that makes a step, or made the last one. @internal */
  steppingPlace = 0;
  /** While the director is called: no other event had this time before. @internal */
  isFirstAtThisTime = false;
  readonly post: Post;
  readonly #queue = new EventQueue();
  readonly #director: Director;
  readonly #invariants: Invariants;
  readonly #machines: Machine[] = [];
  /** The events that wait for each paused machine. */
  readonly #held: Held[][] = [];

  constructor(subject: Subject, plan: Plan, director: Director, observer: Observer | null, invariants: Invariants) {
    this.#invariants = invariants;
    observer?.begin?.(this);
    this.subject = subject;
    this.plan = plan;
    this.#director = director;
    this.size = plan.nodes + plan.clients;
    this.servers = Array.from({ length: plan.nodes }, (_, i) => i + 1);
    this.asked = this.servers.slice(0, Math.max(0, plan.nodes - (plan.backends?.length ?? 0)));
    this.network = new Network(this.size, plan.seed);
    this.crypto = new SymbolicCrypto(plan.seed, subject.keyGraceUs?.(plan.settings) ?? 0);
    const places = mayHaveTwins(plan) ? this.size + plan.nodes : this.size;
    this.lives = new Int32Array(places);
    this.versions = new Int32Array(places).fill(subject.version);
    this.paused = new Uint8Array(places);
    const [queue, wire] = [this.#queue, new ByteWire(this.hash)];
    this.post = new Post(subject, plan, queue, this.network, wire, observer, invariants);
    if (plan.messageFaults !== undefined && plan.messageFaults.length > 0) this.post.faults = new MessageFaults(this, plan.messageFaults);
    const around = { world: this, queue, wire, director, observer, invariants, forgeries: new ForgeryWatch(subject.speech, this.crypto) };
    for (let place = 1; place <= places; place++) {
      const machine = new Machine(place, around);
      this.#machines.push(machine);
      this.clocks.push(machine.localClock);
      this.disks.push(machine.disk);
      this.nodes.push(null);
      this.#held.push([]);
    }
  }

  #machine(place: number): Machine {
    return this.#machines[place - 1] as Machine;
  }

  get now(): number {
    return this.#queue.now;
  }

  /** The node whose identity the node at this place uses. */
  identity(place: number): NodeId {
    return place > this.size ? place - this.size : place;
  }

  localNow(id: NodeId): number {
    return this.#machine(id).now();
  }

  isUp(id: NodeId): boolean {
    return this.nodes[id - 1] !== null;
  }

  /** Schedules a call of `director.control(what, index)` at `atUs`. */
  schedule(atUs: number, what: number, index: number): void {
    this.#queue.add(atUs, CONTROL + what, 0, index, 0, undefined);
  }

  /** Runs until the world is stopped, no event is left, or `maxSteps` steps were made. */
  run(maxSteps: number): void {
    const queue = this.#queue;
    while (!this.stopped && this.steps < maxSteps) {
      const beforeUs = queue.now;
      if (!queue.pop()) return;
      if (queue.now > beforeUs) beat();
      const { kind, node: index, a, b, payload } = queue;
      if (kind >= CONTROL) {
        this.isFirstAtThisTime = queue.now > beforeUs;
        this.#director.control(kind - CONTROL, a);
      } else if (this.paused[index] !== 0) (this.#held[index] as Held[]).push({ kind, a, b, payload });
      else this.#machine(index + 1).happen(kind, a, b, payload);
    }
  }

  /** The server whose last step threw an error and that was not crashed yet, or 0. @internal */
  failedNode(): NodeId {
    return this.servers.find((id) => this.isUp(id) && !this.#machine(id).isRunning) ?? 0;
  }

  // What is done to nodes.

  /** Sets a node's timers again after its clock changed. `set`: the time jumped, not only the rate. */
  rearm(id: NodeId, set = false): void {
    this.#machine(id).clockChanged(set);
  }

  /** Tries again to make records durable, because the disk has room now. */
  resumeDisk(id: NodeId): void {
    if (this.isUp(id)) this.#machine(id).beginSync();
  }

  /** Starts the node or twin at `place` with the records on its disk. */
  start(place: number): void {
    const index = place - 1;
    if (this.nodes[index] !== null) return;
    const { plan, subject } = this;
    const id = this.identity(place);
    const life = (this.lives[index] as number) + 1;
    this.lives[index] = life;
    let node: AnyNode | null;
    if (id <= plan.nodes) node = subject.create(id, this.servers, plan.settings, this.versions[index] as number);
    else if (this.asked.length === 0) node = null;
    else {
      const pinned = pinnedServer(subject, plan, this.asked, id - plan.nodes - 1);
      node = subject.client(id, pinned === null ? this.asked : [pinned], plan.settings, life);
    }
    if (node === null) return;
    this.nodes[index] = node;
    this.crypto.keys.restarted(id);
    this.#machine(place).start(effectMethods.some(([name, original]) => this[name] !== original));
  }

  /** A second copy of server `id`, with what the first has on its disk now. */
  startTwin(id: NodeId): void {
    const place = this.size + id;
    (this.disks[place - 1] as Disk).journal = (this.disks[id - 1] as Disk).journal.slice();
    this.versions[place - 1] = this.versions[id - 1] as number;
    this.start(place);
  }

  /** Kills `id`. Returns the number of unsynced records that its disk lost. */
  crash(id: NodeId, mode: CrashMode): number {
    const index = id - 1;
    if (this.nodes[index] === null) return 0;
    this.nodes[index] = null;
    this.lives[index] = (this.lives[index] as number) + 1;
    this.#unpause(index, false);
    return this.#machine(id).crash(mode);
  }

  pause(id: NodeId): void {
    this.paused[id - 1] = 1;
  }

  /** Delivers the inputs that waited for `id`, in order. */
  resume(id: NodeId): void {
    const index = id - 1;
    if (this.paused[index] !== 0) this.#unpause(index, true);
  }

  #unpause(index: number, deliver: boolean): void {
    this.paused[index] = 0;
    const held = this.#held[index] as Held[];
    for (const { kind, a, b, payload } of held) {
      if (kind === TIMER) this.#machine(index + 1).queueAlarm(a, deliver ? this.now : Number.POSITIVE_INFINITY);
      else if (deliver) this.#queue.add(this.#queue.now, kind, index, a, b, payload);
      else if (kind <= REPLY) this.post.arrive(kind, a, this.identity(index + 1), b, payload, false);
    }
    held.length = 0;
  }

  /** This server is Byzantine from now on. */
  lied(id: NodeId): void {
    this.liars.add(id);
    checkInvariantResult(this.#invariants.lied(id), '`lied` of the invariants');
    if (this.isExcused(id)) this.#machine(id).judged = false;
  }

  /** Whether this server is Byzantine, and no longer observed. */
  isExcused(id: NodeId): boolean {
    return this.liars.has(id) && excusesLiars(this.subject);
  }

  /** Hands an operation to a client node. */
  invoke(client: NodeId, request: Request): void {
    this.#machine(client).invoke(request);
  }

  /** Gives a node a request without an operation, as soon as it is not paused. @internal */
  wake(id: NodeId): void {
    this.#queue.add(this.now, WORK, id - 1, 0, 0, () => this.invoke(id, { id: 0, session: 0, op: null, mode: 'admin' }));
  }

  // The effects of the node that makes a step, or made the last one. Nodes call them only if one of them is overridden.

  get #effects(): Effects<unknown, unknown, unknown> {
    const effects = this.#machines[this.steppingPlace - 1]?.running ?? null;
    if (effects !== null) return effects;
    throw new LightconeError('LC_USAGE', 'no running node is making a step: use the effects that are passed to its `step`');
  }

  /** @deprecated Use the effects that are passed to the node's `step`. */
  send(to: NodeId, message: unknown, after: Token): void {
    this.#effects.send(to, message, after);
  }

  /** @deprecated Use the effects that are passed to the node's `step`. */
  request(to: NodeId | string, request: Request): void {
    this.#effects.request(to, request);
  }

  /** @deprecated Use the effects that are passed to the node's `step`. */
  reply(to: NodeId, reply: Reply): void {
    this.#effects.reply(to, reply);
  }

  /** @deprecated Use the effects that are passed to the node's `step`. */
  persist(token: Token, record: unknown): void {
    this.#effects.persist(token, record);
  }

  /** @deprecated Use the effects that are passed to the node's `step`. */
  checkpoint(token: Token, record: unknown): void {
    this.#effects.checkpoint(token, record);
  }

  /** @deprecated Use the effects that are passed to the node's `step`. */
  load(token: Token, query: Value): void {
    this.#effects.load(token, query);
  }

  /** @deprecated Use the effects that are passed to the node's `step`. */
  sign(token: Token, content: Value, proof: Proof): void {
    this.#effects.sign(token, content, proof);
  }

  /** @deprecated Use the effects that are passed to the node's `step`. */
  verify(token: Token, signer: NodeId, content: Value, signature: Value, proof: Proof): void {
    this.#effects.verify(token, signer, content, signature, proof);
  }

  /** @deprecated Use the effects that are passed to the node's `step`. */
  timer(timer: number, atUs: number): void {
    this.#effects.timer(timer, atUs);
  }

  /** @deprecated Use the effects that are passed to the node's `step`. */
  indicate(indication: unknown): void {
    this.#effects.indicate(indication);
  }

  /** @deprecated Use the effects that are passed to the node's `step`. */
  belief(kind: BeliefKind, value: Value, epoch: number): void {
    this.#effects.belief(kind, value, epoch);
  }

  /** @deprecated Use the effects that are passed to the node's `step`. */
  choose(n: number): number {
    return this.#effects.choose(n);
  }
}

const effectMethods = (
  ['send', 'request', 'reply', 'persist', 'checkpoint', 'load', 'sign', 'verify', 'timer', 'indicate', 'belief', 'choose'] as const
).map((name) => [name, World.prototype[name]] as const);

const mayHaveTwins = ({ faults }: Plan): boolean =>
  faults.some((fault) => fault.fault === 'adversary' && fault.behaviour.includes('twins'));
