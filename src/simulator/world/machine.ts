/**
 * One computer of the simulated world: the driver of a `NodeHost`. Alarms, syncs, signatures and messages become events in
 * the world's queue. Each step adds to the hash of the run and is shown to the invariants.
 */

import {
  type BeliefKind,
  type HostClock,
  type HostDriver,
  type HostJournal,
  type HostKeys,
  type Input,
  NodeHost,
  type NodeId,
  type Proof,
  Random,
  type Reply,
  type Request,
  type RunningNode,
  type Value,
} from '../../base/core/index.ts';
import type { ForgeryWatch } from '../adversaries/forgery-watch.ts';
import { type AnyNode, checkInvariantResult, type Invariants } from '../definition/subject.ts';
import type { ByteWire } from './byte-wire.ts';
import type { Director } from './director.ts';
import { type CrashMode, Disk } from './disk.ts';
import { MESSAGE, REPLY, REQUEST, SYNC, TIMER, WORK } from './event-kinds.ts';
import type { EventQueue } from './event-queue.ts';
import { LocalClock } from './local-clock.ts';
import type { Observer } from './observer.ts';
import type { World } from './world.ts';

const SIGN_US = 40;
const VERIFY_US = 110;
const NEVER = Number.POSITIVE_INFINITY;

/** What all machines of a world share. */
export interface Surroundings {
  readonly world: World;
  readonly queue: EventQueue;
  readonly wire: ByteWire;
  readonly director: Director;
  readonly observer: Observer | null;
  readonly invariants: Invariants;
  readonly forgeries: ForgeryWatch;
}

export class Machine implements HostDriver<unknown, unknown, unknown>, HostClock, HostJournal<unknown>, HostKeys {
  readonly clock: HostClock = this;
  readonly journal: HostJournal<unknown> = this;
  readonly keys: HostKeys = this;
  readonly localClock: LocalClock;
  readonly disk: Disk;
  /** Whether this is a server that never lied. */
  judged: boolean;
  readonly #host: NodeHost<unknown, unknown, unknown>;
  readonly #around: Surroundings;
  readonly #world: World;
  readonly #queue: EventQueue;
  readonly #invariants: Invariants;
  /** The observer, if it wants to see the steps of this machine. */
  readonly #stepObserver: Observer | null;
  readonly #place: number;
  /** Differs from the place for the twin of a server. */
  readonly #id: NodeId;
  /** The world time of each timer's earliest event in the queue. */
  readonly #queuedUs: number[] = [];
  #random: Random | null = null;
  #throughWorld = false;
  #clockSet = false;
  #wrote = false;
  /** What tells the next input from others in the hash, unless it has a token. */
  #mark = 0;
  /** The server whose reply is being handed to this client. */
  #answering: NodeId = 0;

  constructor(place: number, around: Surroundings) {
    const { plan } = around.world;
    this.#around = around;
    this.#world = around.world;
    this.#queue = around.queue;
    this.#invariants = around.invariants;
    this.#place = place;
    this.#id = around.world.identity(place);
    this.judged = place <= plan.nodes;
    this.#stepObserver = this.judged && around.observer?.stepped !== undefined ? around.observer : null;
    const random = new Random(plan.seed, 'clock', place);
    this.localClock = this.judged
      ? new LocalClock(random.below(plan.clockOffsetUs + 1), random.between(-plan.clockDriftPpm, plan.clockDriftPpm))
      : new LocalClock(0, 0);
    const durable = (record: unknown): void => {
      if (this.judged) checkInvariantResult(this.#invariants.written(place, record), '`written` of the invariants');
    };
    this.disk = new Disk(plan.disk, new Random(plan.seed, 'disk', place), durable, () => this.running);
    this.#host = new NodeHost(this.#id, this);
  }

  get #life(): number {
    return this.#world.lives[this.#place - 1] as number;
  }

  get running(): RunningNode<unknown, unknown, unknown> | null {
    return this.#host.running;
  }

  get isRunning(): boolean {
    return this.#host.node !== null;
  }

  // What the world does to the machine.

  /** With `throughWorld`, the node's effects go to the methods of the world, which passes them on. */
  start(throughWorld: boolean): void {
    this.#throughWorld = throughWorld;
    this.#random = null;
    this.#mark = this.#life;
    this.#host.start();
  }

  create(): AnyNode {
    const world = this.#world;
    const node = world.nodes[this.#place - 1] as AnyNode;
    if (!this.#throughWorld) return node;
    return { step: (input) => node.step(input, world), clone: () => node.clone(), encode: (writer) => node.encode(writer) };
  }

  /** Returns the number of unsynced records that were lost. */
  crash(mode: CrashMode): number {
    this.#host.crash();
    return this.disk.crash(mode);
  }

  invoke(request: Request): void {
    this.#mark = request.id;
    this.#host.request(0, request);
  }

  /** An event of this machine has left the queue. */
  happen(kind: number, a: number, b: number, payload: unknown): void {
    if (kind <= REPLY) this.#arrive(kind, a, b, payload);
    else if (kind === TIMER) this.#ring(a);
    else if (kind === WORK) (payload as () => void)();
    else if (b === this.#life) {
      this.disk.endSync();
      this.beginSync();
    }
  }

  // Steps.

  stepping(input: Input<unknown, unknown>): void {
    // All inputs of a host have a token, which is 0 where their kind has none.
    const mark = (input as { readonly token: number }).token || this.#mark;
    this.#mark = 0;
    this.#world.steps++;
    this.#world.steppingPlace = this.#place;
    this.#world.hash.word(input.now ^ Math.imul(mark, 0x9e3779b1) ^ ((this.#place - 1) << 24));
  }

  stepped(hosted: AnyNode): void {
    if (this.#stepObserver !== null) this.#showStep(this.#stepObserver);
    if (this.judged) {
      const node = this.#throughWorld ? (this.#world.nodes[this.#place - 1] as AnyNode) : hosted;
      checkInvariantResult(this.#invariants.stepped(this.#place, node), '`stepped` of the invariants');
      if (this.#world.post.forgeries > 0) this.#around.forgeries.stepped(this.#place, node);
    }
    if (this.#wrote) this.beginSync();
  }

  #showStep(observer: Observer): void {
    observer.stepped?.(this.#id, this.#world.nodes[this.#place - 1] as AnyNode, () => this.#host.timers);
  }

  choose(n: number): number {
    this.#random ??= new Random(this.#world.plan.seed, 'choose', this.#place, this.#life);
    const drawn = this.#random.below(n);
    this.#world.hash.word(drawn);
    return drawn;
  }

  // The clock. Events are never taken out of the queue: the host ignores an alarm that it no longer needs.

  now(): number {
    return this.localClock.local(this.#queue.now);
  }

  wasSet(): boolean {
    const wasSet = this.#clockSet;
    this.#clockSet = false;
    return wasSet;
  }

  /** `set`: its time has changed, and not its rate alone. */
  clockChanged(set: boolean): void {
    this.#clockSet ||= set;
    this.#host.rearm();
  }

  alarm(timer: number, atUs: number): void {
    if (atUs === NEVER) return;
    while (this.#queuedUs.length <= timer) this.#queuedUs.push(NEVER);
    const dueUs = this.localClock.world(atUs, this.#queue.now);
    if (dueUs < (this.#queuedUs[timer] as number)) this.queueAlarm(timer, dueUs);
  }

  /** Replaces the timer's event by one at this world time, or by none (Infinity). */
  queueAlarm(timer: number, worldUs: number): void {
    this.#queuedUs[timer] = worldUs;
    if (worldUs !== NEVER) this.#queue.add(worldUs, TIMER, this.#place - 1, timer, 0, undefined);
  }

  #ring(timer: number): void {
    if (this.#queuedUs[timer] !== this.#queue.now) return;
    this.#queuedUs[timer] = NEVER;
    this.#mark = TIMER + (timer << 4);
    this.#host.fire(timer);
  }

  // Links.

  #arrive(kind: number, from: NodeId, mark: number, payload: unknown): void {
    const isUp = this.#world.isUp(this.#place);
    this.#world.post.arrive(kind, from, this.#id, mark, payload, isUp);
    if (!isUp) {
      const answer = kind === MESSAGE ? (this.#world.subject.answerWhileDown?.(this.#id, payload) ?? null) : null;
      if (answer !== null) this.send(from, answer);
      return;
    }
    this.#mark = mark;
    if (kind === MESSAGE) {
      if (this.judged) checkInvariantResult(this.#invariants.received(this.#place, from, payload), '`received` of the invariants');
      this.#host.message(from, payload);
    } else if (kind === REQUEST) {
      if (this.judged) checkInvariantResult(this.#invariants.asked(this.#place, payload as Request), '`asked` of the invariants');
      this.#host.request(from, payload as Request);
    } else {
      this.#answering = from;
      this.#host.reply(from, payload as Reply);
      this.#answering = 0;
    }
  }

  send(to: NodeId, message: unknown): void {
    this.#world.post.depart(MESSAGE, this.#place, to, message);
  }

  request(to: NodeId, request: Request): void {
    this.#world.requests++;
    this.#world.post.depart(REQUEST, this.#place, to, request);
  }

  reply(to: NodeId, reply: Reply): void {
    if (to === 0) {
      this.#world.hash.word(reply.id ^ (reply.outcome === 'ok' ? 1 : 2));
      this.#around.director.completed(this.#place, reply, this.#answering);
    } else this.#world.post.depart(REPLY, this.#place, to, reply);
  }

  // The disk and slow work.

  records(): readonly unknown[] {
    return this.disk.journal.slice();
  }

  write(record: unknown, checkpoint: boolean, done: (more: boolean) => void): void {
    const { plan, subject } = this.#world;
    this.disk.write(plan.encoded ? this.#around.wire.through(subject.record, record) : record, checkpoint, done);
    this.#wrote = true;
  }

  beginSync(): void {
    this.#wrote = false;
    const latencyUs = this.disk.beginSync();
    if (latencyUs >= 0) this.#queue.add(this.#queue.now + latencyUs, SYNC, this.#place - 1, 0, this.#life, undefined);
  }

  load(query: Value, done: (value: unknown) => void): void {
    const { plan, subject } = this.#world;
    this.#answerAfter(plan.disk.syncMaxUs, done, subject.load?.(this.disk.journal, query) ?? null);
  }

  sign(content: Value, proof: Proof, done: (signature: Value) => void): void {
    this.#answerAfter(SIGN_US, done, this.#world.crypto.sign(this.#id, content, proof));
  }

  verify(signer: NodeId, content: Value, signature: Value, proof: Proof, done: (valid: boolean) => void): void {
    this.#answerAfter(VERIFY_US, done, this.#world.crypto.verify(signer, content, signature, proof, this.#id, this.#queue.now));
  }

  #answerAfter<T>(us: number, done: (answer: T) => void, answer: T): void {
    this.#queue.add(this.#queue.now + us, WORK, this.#place - 1, 0, 0, () => done(answer));
  }

  // What the node reports. The reports of a twin are not recorded.

  indicate(indication: unknown): void {
    const { subject, crypto } = this.#world;
    const key = subject.newKey?.(indication) ?? null;
    if (key !== null) crypto.keys.told(this.#id, key.node, key.number, crypto.keyOf(key.proof), this.#queue.now);
    if (this.#place !== this.#id) return;
    this.#around.observer?.indicated(this.#id, indication);
    this.#around.director.indicated(this.#id, indication);
  }

  belief(kind: BeliefKind, value: Value, epoch: number): void {
    if (this.#place !== this.#id) return;
    this.#around.observer?.believed(this.#id, kind, value, epoch);
    this.#around.director.believed(this.#id, kind, value, epoch);
  }
}
