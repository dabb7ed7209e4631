/**
 * Messages that are only added, in an order that is the same everywhere and in which an answer comes after what it answers.
 * For chats and comments: written offline, merged later, none lost or doubled. A message that arrives before something that
 * its author had seen waits for it.
 */
import { compareTimestamps, type HybridClock, type Timestamp } from '../clocks/index.ts';
import { LightconeError, type Value } from '../core/index.ts';
import { admitAll, type Delta, DotStore, type Entry, type Key, refuseOther } from './dot-store.ts';
import { isStamped, observeWith, type Stamped } from './registers.ts';
import type { MergeOptions, Replicated } from './replicated.ts';

export interface Message<V> {
  /** The unique id of the message. */
  readonly id: string;
  readonly replica: string;
  readonly at: Timestamp;
  readonly value: V;
  /** The latest messages that its author saw; all earlier ones are before these. */
  readonly after: readonly string[];
}

/** `after` is absent in logs that were saved before it existed. */
type Payload = Stamped | readonly [...Stamped, after: readonly string[]];

function isPayload(payload: unknown): boolean {
  if (!Array.isArray(payload) || payload.length > 4) return false;
  const after: unknown = payload[3] ?? [];
  return isStamped(payload.slice(0, 3)) && Array.isArray(after) && after.every((id) => typeof id === 'string');
}

const TYPE = 'message-log';

const inOrder = (a: Message<unknown>, b: Message<unknown>): number => compareTimestamps(a.at, b.at) || (a.id < b.id ? -1 : 1);

export class MessageLog<V extends Value> implements Replicated<readonly Message<V>[], Delta<Payload>> {
  readonly #store: DotStore<Payload>;
  readonly #clock: HybridClock;
  /** By id. */
  readonly #shown = new Map<string, Message<V>>();
  /** Shown messages that no other one comes after. */
  readonly #latest = new Set<string>();
  readonly #waiting = new Map<string, Message<V>>();

  /** The clock orders messages that were written offline, so it must be nearly right on every replica. */
  constructor(replica: string, clock: HybridClock) {
    this.#store = new DotStore<Payload>(TYPE, replica, isPayload, { admit: admitAll(observeWith(clock)) });
    this.#clock = clock;
  }

  /** The messages, oldest first. */
  get value(): readonly Message<V>[] {
    return [...this.#shown.values()].sort(inOrder);
  }

  get size(): number {
    return this.#shown.size;
  }

  add(value: V): Delta<Payload> {
    const { ms, count } = this.#clock.tick();
    const id = `${this.#store.replica}/${ms}.${count}`;
    const change = this.#store.change(id, [ms, count, value, [...this.#latest]]);
    this.#arrived([id]);
    return change;
  }

  /** Throws LC_CLOCK, and changes nothing, if a message comes from too far in the future. */
  merge(change: Delta<Payload>, options?: MergeOptions): boolean {
    refuseOther(change.type, TYPE);
    for (const [id, { length }] of change.entries)
      if (length === 0) throw new LightconeError('LC_DELTA', `a message log only grows, and ${JSON.stringify(id)} is taken out`, { id });
    const changed = this.#store.merge(change, options);
    if (changed) this.#arrived(change.entries.keys());
    return changed;
  }

  #arrived(ids: Iterable<Key>): void {
    for (const id of ids as Iterable<string>)
      if (!this.#shown.has(id) && this.#store.at(id).length > 0) this.#waiting.set(id, this.#message(id));
    // What a message comes after has an earlier time, so one pass is enough.
    for (const message of [...this.#waiting.values()].sort(inOrder)) if (this.#show(message)) this.#waiting.delete(message.id);
  }

  #show(message: Message<V>): boolean {
    const { id, after } = message;
    if (!after.every((earlier) => this.#shown.has(earlier))) return false;
    this.#shown.set(id, message);
    for (const earlier of after) this.#latest.delete(earlier);
    this.#latest.add(id);
    return true;
  }

  #message(id: string): Message<V> {
    const entry = this.#store.at(id)[0] as Entry<Payload>;
    const [ms, count, value, after = []] = entry.payload;
    return { id, replica: this.#store.authorOf(entry), at: { ms, count }, value: value as V, after };
  }

  state(): Delta<Payload> {
    return this.#store.state();
  }
}
