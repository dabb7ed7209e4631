/**
 * Locks by etcd's recipe (clientv3/concurrency): each contender writes NAME/LEASE under its own lease, and the key with the
 * lowest creation revision holds the lock. That revision is the fencing token. A contender waits for its predecessor, and
 * then reads the queue again: the predecessor may have been a waiter, and the contender's own key may be gone.
 */

import { LightconeError } from '../../../base/core/index.ts';
import { type ByteString, CompareTarget, EventType, type KeyValue, methods, type RangeResponse } from '../messages/index.ts';
import { keyOf, prefixRange, quoted, toText } from './entry.ts';
import { hasCode, isOutage, warn } from './failure.ts';
import type { RenewedLease } from './lease.ts';
import { checkInteger, misuse } from './options.ts';
import { readAll, readRange } from './pages.ts';
import { backoffMs, checkOnRead, childController, pause } from './signals.ts';
import { type Condition, compareOf, unchangedSince } from './transaction.ts';
import type { Reply, Transport } from './transport.ts';
import { Watcher, type WatchStart } from './watch.ts';

/** A lock that is held, or the leadership of an election. */
export interface Lock {
  /** The fencing token. Every later holder has a greater one. */
  readonly token: number;
  /** Aborts when the lock is lost or released, and before its lease can expire. It never becomes valid again. */
  readonly signal: AbortSignal;
  /** A condition for `when` that holds only while the store has this holder. */
  readonly fence: Condition;
  /**
   * Records a tick of a schedule. True at most once for a tick among all holders, and only for a tick above all earlier ones.
   * A higher tick that blocks it is reported as LC_CLOCK, to `onError` of `lead` or as a process warning.
   */
  claim(tick: number): Promise<boolean>;
  /** It never rejects: a lock that cannot be released expires. */
  release(): Promise<void>;
}

/** The contenders for a name, the holder first. Keys of nested names and keys without a lease are not contenders. */
export async function readQueue(transport: Transport, name: ByteString, signal?: AbortSignal): Promise<[KeyValue[], Reply<RangeResponse>]> {
  const reply = await readAll(transport, prefixRange(`${name}/`), signal);
  const queue = (reply.response.kvs ?? []).filter(({ key = '', lease }) => lease && !key.includes('/', name.length + 1));
  return [queue.sort((a, b) => (a.create_revision ?? 0) - (b.create_revision ?? 0)), reply];
}

export function lockName(name: string): ByteString {
  if (typeof name !== 'string' || name === '') throw misuse('the name of a lock must be a string that is not empty');
  return keyOf(name);
}

function blockedClaim(key: ByteString, tick: number, lastTick: number): LightconeError {
  const found = `tick ${tick} is skipped, and so is every tick up to ${lastTick}, which was claimed before`;
  const advice = `check the clocks of the instances; if one was ahead, delete the key ${quoted(key)}`;
  return new LightconeError('LC_CLOCK', `${found}: ${advice}`, { key: toText(key), tick, lastTick });
}

/** One place in the queue of a lock. It ends with its lease. */
export class Contender {
  readonly #transport: Transport;
  readonly #lease: RenewedLease;
  readonly #name: ByteString;
  readonly #key: ByteString;
  #token = 0;
  #claims = 0;
  /** The recorded tick that was last reported for blocking a claim. */
  #reportedTick: number | undefined;

  constructor(transport: Transport, lease: RenewedLease, name: ByteString) {
    this.#transport = transport;
    this.#lease = lease;
    this.#name = name;
    this.#key = `${name}/${lease.id}`;
  }

  async enqueue(value: ByteString, signal: AbortSignal): Promise<void> {
    const key = this.#key;
    const request = {
      compare: [{ key, target: CompareTarget.CREATE }],
      success: [{ request_put: { key, value, lease: this.#lease.wireId } }],
      failure: [{ request_range: { key } }],
    };
    const { response, revision } = await this.#transport.request(methods.txn, request, { kind: 'repeatable', signal });
    this.#token = response.succeeded ? revision : (response.responses?.[0]?.response_range?.kvs?.[0]?.create_revision ?? 0);
    // A deposed etcd leader still acknowledges renewals that its successor never sees. A quorum must confirm the term.
    this.#lease.checkRenewal = async (term, attemptMs) => (await this.verify(attemptMs)) === term;
  }

  /** Ends the lease if the key is gone. Returns the Raft term. */
  async verify(attemptMs?: number): Promise<number> {
    const { kv, term } = await this.#lease.renewals.read(this.#key, this.#lease.signal, attemptMs);
    if (kv?.create_revision !== this.#token) this.#loseKey();
    return term;
  }

  /** True when it holds the lock. False if another holds it and `wait` is false. Throws the reason of `signal`. */
  async reachFront(wait: boolean, signal: AbortSignal): Promise<boolean> {
    for (let failures = 0; ; ) {
      try {
        const [queue, reply] = await readQueue(this.#transport, this.#name, signal);
        const place = queue.findIndex(({ key, create_revision }) => key === this.#key && create_revision === this.#token);
        if (place < 0) this.#loseKey();
        this.#lease.signal.throwIfAborted();
        signal.throwIfAborted();
        if (place === 0) void this.#watchOwnKey(reply);
        if (place === 0 || !wait) return place === 0;
        await this.#deletionOf(queue[place - 1]?.key ?? '', reply, signal);
      } catch (error) {
        signal.throwIfAborted();
        if (!wait || !(isOutage(error) || hasCode(error, 'LC_COMPACTED', 'LC_REPLACED'))) throw error;
        await pause(backoffMs(failures++), signal);
      }
    }
  }

  /** `stop` aborts the lock's signal but keeps the lease, so that the holder can finish before the next one starts. */
  toLock(stop?: AbortSignal, onError = warn): Lock {
    const lease = this.#lease;
    const { signal } = childController(lease.signal, stop);
    checkOnRead(signal, () => lease.signal.aborted);
    const fence = { key: toText(this.#key), createRevision: this.#token };
    return { token: this.#token, signal, fence, claim: (tick) => this.#claim(tick, fence, signal, onError), release: () => lease.revoke() };
  }

  #loseKey(): void {
    this.#lease.lose(`its key ${quoted(this.#key)} was deleted`);
  }

  async #deletionOf(key: ByteString, start: WatchStart, signal: AbortSignal): Promise<void> {
    for await (const { type } of new Watcher(this.#transport, { key }, start).events(signal)) if (type === EventType.DELETE) return;
    signal.throwIfAborted();
  }

  async #watchOwnKey(acquired: WatchStart): Promise<void> {
    const { signal } = this.#lease;
    for (let start: WatchStart | null = acquired; !signal.aborted; start = null) {
      try {
        if (start === null) {
          const reply = await readRange(this.#transport, { key: this.#key, keys_only: true }, signal);
          if (reply.response.kvs?.[0]?.create_revision === this.#token) start = reply;
        }
        if (start !== null) await this.#deletionOf(this.#key, start, signal);
        this.#loseKey();
      } catch (error) {
        if (hasCode(error, 'LC_REPLACED')) this.#lease.lose('the store was replaced or restored');
        // Meanwhile each renewal checks the key.
        await pause(500, signal);
      }
    }
  }

  /** The record names this very claim, so that a repeated attempt recognises its own write. */
  async #claim(tick: number, fence: Condition, signal: AbortSignal, onError: typeof warn): Promise<boolean> {
    const key = `${this.#name}.tick`;
    const value = `${checkInteger('the tick', tick)} ${this.#lease.id}.${++this.#claims}`;
    for (let failures = 0; ; ) {
      try {
        const last = (await readRange(this.#transport, { key }, signal)).response.kvs?.[0];
        if (last?.value !== value) {
          const lastTick = last === undefined ? -1 : Number(/^(\d+) /.exec(last.value ?? '')?.[1]);
          if (Number.isNaN(lastTick)) throw new LightconeError('LC_VALUE', `${quoted(key)} holds something else than a tick: delete it`);
          if (lastTick > tick && lastTick !== this.#reportedTick) {
            // A holder that was deposed during a pause reads its successor's tick, which says nothing about the clocks.
            await this.verify();
            signal.throwIfAborted();
            if (lastTick !== this.#reportedTick) queueMicrotask(() => onError(blockedClaim(key, tick, lastTick)));
            this.#reportedTick = lastTick;
          }
          if (lastTick >= tick) return false;
          const request = { compare: [compareOf(fence), unchangedSince(key, last)], success: [{ request_put: { key, value } }] };
          if (!(await this.#transport.request(methods.txn, request, { kind: 'repeatable', signal })).response.succeeded) {
            await this.verify();
            continue;
          }
        }
        signal.throwIfAborted();
        return true;
      } catch (error) {
        signal.throwIfAborted();
        if (!isOutage(error)) throw error;
        if (failures === 0 && /space exceeded/.test(error.message)) warn(error);
        await pause(backoffMs(failures++), signal);
      }
    }
  }
}
