/**
 * Messages that are only added, in an order that is the same everywhere and in which an answer comes after what it answers.
 * For chats and comments: written offline, merged later, none lost or doubled. A message that arrives before something that
 * its author had seen waits for it.
 */
import { compareTimestamps, type HybridClock, type Timestamp } from '../../base/clocks/index.ts';
import { LightconeError, type Value } from '../../base/core/index.ts';
import { admitAll, type Delta, DotStore, type Entry, type Key, refuseOther } from './dot-store.ts';
import { OWNERSHIP_TEST, type OwnershipTest, ownershipTestOf } from './ownership.ts';
import type { MergeOptions, Replicated } from './replicated.ts';
import { hasTimeAhead, isStamped, observeWith, restamp, type Stamped } from './times.ts';
import { clone, copyWritten, describe } from './values.ts';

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

const MAX_COUNT = 2 ** 16 - 1;
const successor = ({ ms, count }: Timestamp): Timestamp => (count < MAX_COUNT ? { ms, count: count + 1 } : { ms: ms + 1, count: 0 });

/** `time`, or the first one after `earlier` if that is later. */
const laterThan = (earlier: Timestamp, time: Timestamp): Timestamp => (compareTimestamps(time, earlier) > 0 ? time : successor(earlier));

/** An append-only list of messages (a CRDT). The order is the same on all replicas, and a reply follows what it answers. */
export class MessageLog<V extends Value> implements Replicated<readonly Message<V>[], Delta<Payload>> {
  readonly #store: DotStore<Payload>;
  readonly #clock: HybridClock;
  /** By id. */
  readonly #shown = new Map<string, Message<V>>();
  /** Shown messages that no other one comes after. */
  readonly #latest = new Set<string>();
  /** How many earlier messages each waiting one still lacks, by id. */
  readonly #lacks = new Map<string, number>();
  /** The waiting messages, by the id of each message that they lack. */
  readonly #waiting = new Map<string, Message<V>[]>();

  /** The clock orders messages that were written offline, so it must be nearly right on every replica. */
  constructor(replica: string, clock: HybridClock) {
    this.#store = new DotStore<Payload>(TYPE, replica, isPayload, { admit: admitAll(observeWith(clock)) });
    this.#clock = clock;
  }

  /** Copies of the messages, oldest first. */
  get value(): readonly Message<V>[] {
    const copy = ({ id, replica, value, after }: Message<V>): Message<V> => ({
      id,
      replica,
      at: this.#timeOf(id),
      value: clone(value),
      after: [...after],
    });
    return [...this.#shown.values()].map(copy).sort(inOrder);
  }

  get size(): number {
    return this.#shown.size;
  }

  /** Stores a copy of the value. Throws LC_VALUE, and changes nothing, for a value that would not be read back equal. */
  add(value: V): Delta<Payload> {
    const copy = copyWritten(value);
    const idAt = ({ ms, count }: Timestamp): string => `${this.#store.replica}/${ms}.${count}`;
    let at = this.#clock.tickNearNow();
    for (const earlier of this.#latest) at = laterThan(this.#timeOf(earlier), at);
    // A message keeps its id when its time is corrected.
    while (this.#store.at(idAt(at)).length > 0) at = successor(at);
    const id = idAt(at);
    const change = this.#store.change(id, [at.ms, at.count, copy, [...this.#latest]]);
    this.#arrived([id]);
    return change;
  }

  /** Whether a message of the change, or by default of the state, has a time so far ahead that other replicas refuse it. */
  isAhead(change: Delta<Payload> = this.state()): boolean {
    return hasTimeAhead(change, () => this.#clock);
  }

  /**
   * Gives the present time to the messages whose time is too far ahead. They keep their ids, authors and order. Returns the whole
   * state: publish it.
   */
  correctTimes(): Delta<Payload> {
    let latest: Timestamp = { ms: 0, count: 0 };
    for (const id of this.#shown.keys()) {
      const at = this.#timeOf(id);
      if (!this.#clock.isAhead(at) && compareTimestamps(at, latest) > 0) latest = at;
    }
    const next = (): Timestamp => {
      latest = laterThan(latest, this.#clock.tickNearNow());
      return latest;
    };
    restamp(this.#store, () => this.#clock, next);
    return this.state();
  }

  /** Throws LC_CLOCK, and changes nothing, if a message comes from too far in the future. */
  merge(change: Delta<Payload>, options?: MergeOptions): boolean {
    refuseOther(change.type, TYPE);
    for (const [id, { length }] of change.entries)
      if (length === 0) throw new LightconeError('LC_DELTA', `a message log only grows, and ${describe(id)} is taken out`, { id });
    const changed = this.#store.merge(change, options);
    if (changed) this.#arrived(change.entries.keys());
    return changed;
  }

  #arrived(ids: Iterable<Key>): void {
    const ready: Message<V>[] = [];
    for (const id of ids as Iterable<string>) {
      if (this.#shown.has(id) || this.#lacks.has(id) || this.#store.at(id).length === 0) continue;
      const message = this.#message(id);
      const missing = message.after.filter((earlier) => !this.#shown.has(earlier));
      if (missing.length === 0) ready.push(message);
      else this.#lacks.set(id, missing.length);
      for (const earlier of missing) {
        const waiting = this.#waiting.get(earlier) ?? [];
        this.#waiting.set(earlier, waiting);
        waiting.push(message);
      }
    }
    // The list grows during the loop.
    for (const message of ready) this.#show(message, ready);
    for (const { id } of ready.sort(inOrder)) this.#latest.add(id);
    for (const { after } of ready) for (const earlier of after) this.#latest.delete(earlier);
  }

  /** Shows a message, and adds those that waited only for it to `ready`. */
  #show(message: Message<V>, ready: Message<V>[]): void {
    this.#shown.set(message.id, message);
    for (const later of this.#waiting.get(message.id) ?? []) {
      const lacks = (this.#lacks.get(later.id) as number) - 1;
      if (lacks > 0) this.#lacks.set(later.id, lacks);
      else {
        this.#lacks.delete(later.id);
        ready.push(later);
      }
    }
    this.#waiting.delete(message.id);
  }

  #message(id: string): Message<V> {
    const entry = this.#store.at(id)[0] as Entry<Payload>;
    const [ms, count, value, after] = entry.payload;
    // An entry with a corrected time may have another author than its message.
    const replica = /^(.*)\/\d+\.\d+$/s.exec(id)?.[1] ?? this.#store.authorOf(entry);
    return { id, replica, at: { ms, count }, value: value as V, after: after ?? [] };
  }

  /** The time of a shown message. If several replicas have corrected it, the earliest holds. */
  #timeOf(id: string): Timestamp {
    const times = this.#store.at(id).map(({ payload: [ms, count] }) => ({ ms, count }));
    return times.sort(compareTimestamps)[0] ?? { ...(this.#shown.get(id) as Message<V>).at };
  }

  state(): Delta<Payload> {
    return this.#store.state();
  }

  /** @internal */
  [OWNERSHIP_TEST](): OwnershipTest<Delta<Payload>> {
    return ownershipTestOf(this.#store);
  }
}
