/**
 * All messages under way between nodes. This class puts messages on links, encodes them if the plan says so, and counts
 * some of them.
 */

import { InvariantViolation, type NodeId, type Reply } from '../../base/core/index.ts';
import type { Liar } from '../adversaries/liar.ts';
import type { Copy, TwinRouter } from '../adversaries/twins.ts';
import { checkInvariantResult, excusesLiars, type Invariants, type Subject } from '../definition/subject.ts';
import { faultUs } from '../faults/link-faults.ts';
import type { MessageFaults } from '../faults/message-faults.ts';
import type { Plan } from '../plans/plan.ts';
import type { ByteWire } from './byte-wire.ts';
import { MESSAGE, REPLY, REQUEST } from './event-kinds.ts';
import type { EventQueue } from './event-queue.ts';
import type { Network, Queue } from './network.ts';
import type { Observer, Payload } from './observer.ts';

const payloadNames: readonly Payload[] = ['message', 'request', 'reply'];

export class Post {
  /** The adversaries that rewrite the messages of Byzantine servers, by server id - 1. */
  readonly liars: (Liar | null)[];
  /** The number of messages that were sent in another node's name. */
  forgeries = 0;
  /** The node whose links an adversary slows down, or 0. */
  targeted: NodeId = 0;
  targetedUs = 0;
  /** The number of messages under way that the protocol definition watches. */
  watchedInFlight = 0;
  /** Decides which copy of a server receives a message, if servers run twice. */
  twins: TwinRouter | null = null;
  /** The faults of single messages, if the plan has any. @internal */
  faults: MessageFaults | null = null;
  /** Which copy of its identity is sending. */
  #copy: Copy = 0;
  readonly #subject: Subject;
  readonly #encoded: boolean;
  readonly #bulkUs: number;
  readonly #queue: EventQueue;
  readonly #network: Network;
  readonly #wire: ByteWire;
  readonly #observer: Observer | null;
  readonly #invariants: Invariants;
  readonly #watches: ((message: unknown) => boolean) | null;
  readonly #queueOf: ((link: number, message: unknown) => Queue) | undefined;
  #count = 0;

  constructor(
    subject: Subject,
    plan: Plan,
    queue: EventQueue,
    network: Network,
    wire: ByteWire,
    observer: Observer | null,
    invariants: Invariants,
  ) {
    this.#invariants = invariants;
    this.#subject = subject;
    this.#encoded = plan.encoded;
    this.#bulkUs = plan.bulkUs ?? 0;
    this.#queue = queue;
    this.#network = network;
    this.#wire = wire;
    this.#observer = observer;
    this.#watches = subject.watches ?? null;
    this.#queueOf = subject.createQueues?.(plan.settings);
    this.liars = new Array<Liar | null>(network.size).fill(null);
  }

  /** A node sends a message. A Byzantine server's message first passes its adversary. `place` is a node or a server's twin. */
  depart(kind: number, place: number, to: NodeId, payload: unknown): void {
    if (this.#invariants.honest) {
      if ((to | 0) !== to || to < 1 || to > this.#network.size) throw unknownReceiver(place, to);
      this.#report(kind, place, to, payload);
      this.transmit(kind, place, to, payload, 0);
    } else this.#departAmongLiars(kind, place, to, payload);
  }

  #departAmongLiars(kind: number, place: number, to: NodeId, payload: unknown): void {
    const { size } = this.#network;
    this.#copy = place > size ? 1 : 0;
    const from = place > size ? place - size : place;
    if (this.#copy === 0 && !(this.#invariants.lies(from) && excusesLiars(this.#subject))) this.#report(kind, from, to, payload);
    const liar = this.liars[from - 1] as Liar | null;
    if (liar !== null && kind !== REQUEST) liar.rewrite(this, kind, to, payload);
    else this.transmit(kind, from, to, payload, 0);
  }

  #report(kind: number, from: NodeId, to: NodeId, payload: unknown): void {
    if (kind === MESSAGE) checkInvariantResult(this.#invariants.sent(from, to, payload), '`sent` of the invariants');
    else if (kind === REPLY) checkInvariantResult(this.#invariants.answered(from, to, payload as Reply), '`answered` of the invariants');
  }

  /** A Byzantine server sends a message in the name of `as`. */
  forge(as: NodeId, to: NodeId, payload: unknown): void {
    this.forgeries++;
    this.transmit(MESSAGE, as, to, payload, 0);
  }

  /** Puts a message on a link. `extraUs` is the delay that an adversary adds. */
  transmit(kind: number, from: NodeId, to: NodeId, original: unknown, extraUs: number): void {
    if (this.twins !== null && !this.twins.heard(from, this.#copy, to)) return;
    const id = ++this.#count;
    const payload = this.#encoded && kind === MESSAGE ? this.#wire.through(this.#subject.message, original) : original;
    const { now } = this.#queue;
    if (from === to) {
      if (this.#observer !== null) this.#observer.sent(from, to, payloadNames[kind] as Payload, payload, id);
      this.#enqueue(now, kind, from, to, id, payload);
      return;
    }
    const link = this.#network.link(from, to);
    const lateUs = this.targeted !== 0 && (from === this.targeted || to === this.targeted) ? extraUs + this.targetedUs : extraUs;
    const at = this.#network.send(link, now, kind === MESSAGE ? this.#queueOf?.(link, payload) : undefined);
    if (this.faults !== null && kind === MESSAGE && this.#applyFault(this.faults, from, to, id, payload, at < 0 ? at : at + lateUs)) return;
    if (this.#observer !== null)
      this.#observer.sent(from, to, payloadNames[kind] as Payload, payload, id, {
        dueUs: at < 0 ? null : at + lateUs,
        fault: undefined,
        payload,
      });
    if (at >= 0) this.#enqueue(at + lateUs, kind, from, to, id, payload);
    else if (this.#observer !== null) this.#observer.dropped(from, to, payloadNames[kind] as Payload, payload, id);
    const copyAt = this.#network.copyAt(link, now);
    if (copyAt >= 0) this.#enqueue(copyAt + lateUs, kind, from, to, id, payload);
  }

  /** Returns false if the message has no fault of its own, or if its link loses it anyway (`at` < 0). */
  #applyFault(faults: MessageFaults, from: NodeId, to: NodeId, id: number, original: unknown, at: number): boolean {
    const fault = faults.next(from, to);
    if (fault === undefined || at < 0) return false;
    const dueUs = fault.action === 'delay' ? at + faultUs(fault.byMs) : at;
    const payload = fault.action === 'rewrite' ? faults.rewrite(from, original, fault.variant) : original;
    this.#observer?.sent(from, to, 'message', original, id, { dueUs, fault, payload });
    if (fault.action === 'drop') this.#observer?.dropped(from, to, 'message', original, id);
    else this.#enqueue(dueUs, MESSAGE, from, to, id, payload);
    return true;
  }

  #enqueue(at: number, kind: number, from: NodeId, to: NodeId, id: number, payload: unknown): void {
    if (this.twins === null || !this.twins.has(to)) this.#enqueueAt(at, kind, from, to, id, payload);
    else
      for (const copy of this.twins.hearers(from, this.#copy, to))
        this.#enqueueAt(at, kind, from, copy === 0 ? to : to + this.#network.size, id, payload);
  }

  #enqueueAt(at: number, kind: number, from: NodeId, place: number, id: number, payload: unknown): void {
    if (this.#watches !== null && kind === MESSAGE && this.#watches(payload)) {
      this.watchedInFlight++;
      // A negative id marks it for when it arrives.
      this.#queue.add(at + this.#bulkUs, kind, place - 1, from, -id, payload);
    } else this.#queue.add(at, kind, place - 1, from, id, payload);
  }

  /** A message left the queue. `alive`: its receiver is running. */
  arrive(kind: number, from: NodeId, to: NodeId, mark: number, payload: unknown, alive: boolean): void {
    if (mark < 0) this.watchedInFlight--;
    if (!this.#invariants.honest && kind === MESSAGE) this.liars[to - 1]?.hears(from, payload);
    if (this.#observer === null) return;
    const id = Math.abs(mark);
    const name = payloadNames[kind] as Payload;
    if (alive) this.#observer.delivered(from, to, name, payload, id);
    else this.#observer.dropped(from, to, name, payload, id);
  }
}

const unknownReceiver = (from: NodeId, to: unknown): InvariantViolation =>
  new InvariantViolation(
    'host-contract',
    `node ${from} sends to ${JSON.stringify(to)}, which is not a node: use a number from \`peers\` or \`input.from\``,
  );
