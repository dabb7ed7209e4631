/**
 * Nodes whose world is in the hands of a test. Every message, record, signature, timer and crash happens when the test says
 * so: one by one (`deliver`, `sync`, `fire`), all that needs no time (`settle`), or as time passes (`run`).
 */
import type { BeliefKind } from './beliefs.ts';
import { InvariantViolation } from './errors.ts';
import { type HostDriver, type HostJournal, type HostKeys, NodeHost } from './node-host.ts';
import type { Effects, Node, NodeId, Proof, Reply, Request } from './step.ts';
import type { Value } from './value.ts';

export { type DutyMessage, DutyNode, HostWitness } from './testing-duties.ts';

export interface Parcel {
  readonly kind: 'message' | 'request' | 'reply';
  readonly from: NodeId;
  readonly to: NodeId;
  readonly payload: unknown;
  /** When it arrives if time passes. Absent: as soon as it can. */
  readonly atUs?: number;
}

/** Something slow that a node waits for. */
export interface Work {
  readonly kind: 'load' | 'sign' | 'verify';
  readonly node: NodeId;
  readonly atUs: number;
  readonly answer: () => void;
}

interface Written<R> {
  readonly record: R;
  readonly checkpoint: boolean;
  readonly atUs: number;
  readonly done: () => void;
}

/** A journal in memory, whose records become durable when it is told. */
export class TestJournal<R> implements HostJournal<R> {
  /** The records that survive, oldest first. */
  kept: R[] = [];
  /** The records that are not durable. */
  readonly written: Written<R>[] = [];
  readonly #doneUs: () => number;

  constructor(doneUs: () => number = () => 0) {
    this.#doneUs = doneUs;
  }

  records(): readonly R[] {
    return [...this.kept];
  }

  write(record: R, checkpoint: boolean, done: () => void): void {
    this.written.push({ record, checkpoint, atUs: this.#doneUs(), done });
  }

  #keep({ record, checkpoint }: Written<R>): void {
    if (checkpoint) this.kept = [];
    this.kept.push(record);
  }

  /** The oldest record that is not durable becomes so. */
  sync(): void {
    const written = this.written.shift();
    if (written === undefined) return;
    this.#keep(written);
    written.done();
  }

  /** Of the records that are not durable, the first `kept` survive. */
  crash(kept: number): void {
    for (const written of this.written.splice(0).slice(0, kept)) this.#keep(written);
  }
}

interface DueTimer {
  readonly id: NodeId;
  readonly timer: number;
  readonly atUs: number;
}

interface Event {
  readonly atUs: number;
  readonly happen: () => void;
}

/** What a test decides, and what it is told as it happens. */
export interface TestWorld<M, I> {
  /** Whether a disk, a key or a service answers within the step. The default is false. */
  atOnce?(node: NodeId, kind: 'record' | Work['kind']): boolean;
  /** How long each copy of a parcel takes, in microseconds. None: it is lost. The default is one copy without delay. */
  linkUs?(from: NodeId, to: NodeId, payload: M | Request | Reply, kind: Parcel['kind']): readonly number[];
  /** How long a record takes to be durable. The default is 0. */
  diskUs?(node: NodeId): number;
  /** How long slow work takes. The default is 0. */
  workUs?(node: NodeId, kind: Work['kind']): number;
  load?(node: NodeId, query: Value): unknown;
  sign?(node: NodeId, content: Value, proof: Proof): Value;
  verify?(node: NodeId, signer: NodeId, content: Value, signature: Value, proof: Proof): boolean;
  /** Replaces `sign` and `verify`. */
  readonly keys?: (node: NodeId) => HostKeys;
  /** The default is always 0. */
  choose?(node: NodeId, n: number): number;
  belief?(node: NodeId, kind: BeliefKind, value: Value, epoch: number): void;
  indication?(node: NodeId, indication: I): void;
  /** An answer to a client: any id that is no node's. */
  reply?(from: NodeId, to: NodeId, reply: Reply): void;
  /** A message to any other id that is no node's. */
  message?(from: NodeId, to: NodeId, message: M): void;
}

/** A signature that says all it stands for. A liar can make any. */
export const testSignature = (signer: NodeId, content: Value, proof: Proof = 'signature'): Value =>
  JSON.stringify(['signed', proof, signer, content]);

const MOST_EVENTS = 100_000;

const effectNames = 'send persist checkpoint load sign verify timer request reply indicate belief choose'.split(' ');

/** Effects that are told as they take place, with what `choose` drew. */
export function overheard<M, R, I>(
  out: Effects<M, R, I>,
  hear: (name: string, args: readonly unknown[], drawn: unknown) => void,
): Effects<M, R, I> {
  const all = out as unknown as { readonly [name: string]: (...args: unknown[]) => unknown };
  const told = effectNames.map((name) => {
    const effect = (...args: unknown[]): unknown => {
      const drawn = name === 'choose' ? all[name]?.(...args) : undefined;
      hear(name, args, drawn);
      return drawn ?? all[name]?.(...args);
    };
    return [name, effect];
  });
  return Object.fromEntries(told) as Effects<M, R, I>;
}

export class TestCluster<M, R, I, N extends Node<M, R, I> = Node<M, R, I>> {
  nowUs = 0;
  /** Messages, requests and replies under way, in the order in which they were sent. */
  net: Parcel[] = [];
  /** Slow work that has no answer yet. */
  work: Work[] = [];
  readonly journals = new Map<NodeId, TestJournal<R>>();
  /** How far the clock of each node is ahead. */
  readonly #skewsUs = new Map<NodeId, number>();
  readonly #clocksSet = new Set<NodeId>();
  readonly world: TestWorld<M, I>;
  readonly #create: (id: NodeId) => N;
  readonly #hosts = new Map<NodeId, NodeHost<M, R, I, N>>();

  /** The nodes are down until they are started. */
  constructor(ids: readonly NodeId[], create: (id: NodeId) => N, world: TestWorld<M, I> = {}) {
    this.world = world;
    this.#create = create;
    for (const id of ids) this.add(id);
  }

  add(id: NodeId): void {
    this.journals.set(id, new TestJournal(() => this.nowUs + (this.world.diskUs?.(id) ?? 0)));
    this.#hosts.set(id, new NodeHost(id, this.#driver(id)));
  }

  get ids(): readonly NodeId[] {
    return [...this.#hosts.keys()];
  }

  host(id: NodeId): NodeHost<M, R, I, N> {
    const host = this.#hosts.get(id);
    if (host === undefined) throw new InvariantViolation('test-cluster', `there is no node ${id}`);
    return host;
  }

  journal(id: NodeId): TestJournal<R> {
    return this.journals.get(this.host(id).id) as TestJournal<R>;
  }

  /** The node while it is up. */
  node(id: NodeId): N | null {
    return this.host(id).node;
  }

  #driver(id: NodeId): HostDriver<M, R, I, N> {
    const { world } = this;
    const journal = this.journals.get(id) as TestJournal<R>;
    const work = (kind: Work['kind'], answer: () => void): void => {
      if (world.atOnce?.(id, kind)) answer();
      else this.work.push({ kind, node: id, atUs: this.nowUs + (world.workUs?.(id, kind) ?? 0), answer });
    };
    return {
      create: () => this.#create(id),
      clock: { now: () => this.nowUs + this.#skewUs(id), alarm: () => undefined, wasSet: () => this.#clocksSet.delete(id) },
      journal: {
        records: () => journal.records(),
        write: (record, checkpoint, done) => {
          journal.write(record, checkpoint, done);
          if (world.atOnce?.(id, 'record')) while (journal.written.length > 0) journal.sync();
        },
      },
      keys: world.keys?.(id) ?? {
        sign: (content, proof, done) => work('sign', () => done((world.sign ?? testSignature)(id, content, proof))),
        verify: (signer, content, signature, proof, done) =>
          work('verify', () =>
            done(world.verify?.(id, signer, content, signature, proof) ?? signature === testSignature(signer, content, proof)),
          ),
      },
      load: (query, done) => work('load', () => done(world.load?.(id, query) ?? null)),
      send: (to, message) => (this.#hosts.has(to) ? this.#post('message', id, to, message) : world.message?.(id, to, message)),
      request: (to, request) => this.#post('request', id, to, request),
      reply: (to, reply) => (this.#hosts.has(to) ? this.#post('reply', id, to, reply) : world.reply?.(id, to, reply)),
      indicate: (indication) => world.indication?.(id, indication),
      belief: (kind, value, epoch) => world.belief?.(id, kind, value, epoch),
      choose: (n) => world.choose?.(id, n) ?? 0,
    };
  }

  #post(kind: Parcel['kind'], from: NodeId, to: NodeId, payload: M | Request | Reply): void {
    if (!this.#hosts.has(to)) return;
    for (const us of this.world.linkUs?.(from, to, payload, kind) ?? [0]) this.net.push({ kind, from, to, payload, atUs: this.nowUs + us });
  }

  #skewUs(id: NodeId): number {
    return this.#skewsUs.get(id) ?? 0;
  }

  // What is done to nodes.

  /** A new life with what the journal kept. */
  start(id: NodeId): void {
    this.crash(id);
    this.host(id).start();
  }

  /** Of the records that are not durable, the first `kept` survive. */
  crash(id: NodeId, kept = 0): void {
    this.host(id).crash();
    this.journal(id).crash(kept);
    this.work = this.work.filter(({ node }) => node !== id);
  }

  /** From now on the clock of the node is so far ahead. It learns that at once, or (`late`) before its next input. */
  setClock(id: NodeId, aheadUs: number, late = false): void {
    this.#skewsUs.set(id, aheadUs);
    this.#clocksSet.add(id);
    if (!late) this.host(id).checkClock();
  }

  ask(to: NodeId, request: Request, from: NodeId): void {
    this.host(to).request(from, request);
  }

  // One by one.

  /** The parcel arrives (and stays in the network when `again`). */
  deliver(parcel: Parcel, again = false): void {
    if (!again) this.net.splice(this.net.indexOf(parcel), 1);
    const { kind, from, payload } = parcel;
    const host = this.host(parcel.to);
    if (kind === 'message') host.message(from, payload as M);
    else if (kind === 'request') host.request(from, payload as Request);
    else host.reply(from, payload as Reply);
  }

  /** The number of records that are not durable. */
  pending(id: NodeId): number {
    return this.journal(id).written.length;
  }

  /** The oldest record that is not durable becomes so. */
  sync(id: NodeId): void {
    this.journal(id).sync();
  }

  /** The node gets the answer that it waits for. */
  answer(work: Work): void {
    this.work.splice(this.work.indexOf(work), 1);
    work.answer();
  }

  armed(id: NodeId): readonly number[] {
    return [...this.host(id).timers.keys()].sort((a, b) => a - b);
  }

  /** The timer fires at its time, or now if that has passed. */
  fire(id: NodeId, timer: number): void {
    const atUs = this.host(id).timers.get(timer);
    if (atUs === undefined) return;
    this.nowUs = Math.max(this.nowUs, atUs - this.#skewUs(id));
    this.host(id).fire(timer);
  }

  /** The armed timer that is due first, over all nodes that are up. */
  nextTimer(): DueTimer | null {
    let next: DueTimer | null = null;
    for (const id of this.#hosts.keys()) {
      for (const timer of this.armed(id)) {
        const atUs = (this.host(id).timers.get(timer) as number) - this.#skewUs(id);
        if (next === null || atUs < next.atUs) next = { id, timer, atUs };
      }
    }
    return next;
  }

  // In order.

  /** What happens next of all that is under way until `untilUs`. Disks and keys go first. */
  #next(untilUs: number): Event | null {
    let next: Event | null = null;
    const consider = (atUs: number, happen: () => void): void => {
      if (atUs <= untilUs && (next === null || atUs < next.atUs)) next = { atUs, happen };
    };
    for (const journal of this.journals.values()) {
      const oldest = journal.written[0];
      if (oldest !== undefined) consider(oldest.atUs, () => journal.sync());
    }
    for (const work of this.work) consider(work.atUs, () => this.answer(work));
    for (const parcel of this.net) consider(parcel.atUs ?? 0, () => this.deliver(parcel));
    return next;
  }

  /** Delivers what `which` lets pass until nothing of it is left. Disks and keys that are slow wait. */
  deliverAll(which: (parcel: Parcel) => boolean = () => true): void {
    for (let left = MOST_EVENTS; left > 0; left--) {
      const next = this.net.find(which);
      if (next === undefined) return;
      this.deliver(next);
    }
    throw new InvariantViolation('test-cluster', 'the nodes do not come to rest');
  }

  /** Everything under way happens, and no time passes. */
  settle(): void {
    for (let left = MOST_EVENTS; left > 0; left--) {
      const next = this.#next(Number.POSITIVE_INFINITY);
      if (next === null) return;
      next.happen();
    }
    throw new InvariantViolation('test-cluster', 'the nodes do not come to rest');
  }

  /** Lets time pass until `until` holds or `us` microseconds are over. Returns whether `until` holds. */
  run(us: number, until: () => boolean = () => false): boolean {
    const endUs = this.nowUs + us;
    while (!until()) {
      const timer = this.nextTimer();
      const next = this.#next(Math.min(endUs, timer?.atUs ?? endUs));
      if (next !== null) {
        this.nowUs = Math.max(this.nowUs, next.atUs);
        next.happen();
      } else if (timer !== null && timer.atUs <= endUs) this.fire(timer.id, timer.timer);
      else {
        this.nowUs = endUs;
        return until();
      }
    }
    return true;
  }
}
