/** The leases, locks and elections of one client, and their orderly end when it closes. */
import { checkFields, type LightconeError, type OptionFields } from '../../../base/core/index.ts';
import { toWire } from './entry.ts';
import { hasCode, isOutage, warn } from './failure.ts';
import { DEFAULT_TTL_MS, RenewedLease } from './lease.ts';
import { Contender, type Lock, lockName } from './lock.ts';
import { misuse, STRICT } from './options.ts';
import { Renewals } from './renewals.ts';
import { atMost, backoffMs, childController, onAbort, pause } from './signals.ts';
import type { Transport } from './transport.ts';

/** The options of a lock. */
export interface LockOptions {
  /** How long the lock outlives a holder that died. Default: 10,000. */
  readonly ttlMs?: number | undefined;
  /** What `leader()` and `etcdctl elect --listen` show, such as the holder's address. */
  readonly value?: string | undefined;
  /** Ends the waiting. In `lead` it also aborts the signal of the work. */
  readonly signal?: AbortSignal | undefined;
}

const LOCK_FIELDS: OptionFields<LockOptions> = {
  ttlMs: 'refuse',
  value: 'refuse',
  signal: { otherNames: ['abortSignal'], method: 'throwIfAborted' },
};

/** The options of an election. */
export interface LeadOptions extends LockOptions {
  /** Called once for each outage that keeps this instance from campaigning, and for a tick that blocks claims. Default: a process warning. */
  readonly onError?: ((error: LightconeError) => void) | undefined;
}

const LEAD_FIELDS: OptionFields<LeadOptions> = { ...LOCK_FIELDS, onError: 'refuse' };

interface Held {
  readonly contender: Contender;
  readonly lease: RenewedLease;
}

export class Coordinator {
  readonly #transport: Transport;
  readonly #renewals: Renewals;
  readonly #closing: AbortSignal;
  /** The leases that `close` revokes at once. That of a leader is revoked when its work has ended. */
  readonly #leases = new Set<RenewedLease>();
  readonly #leading = new Set<RenewedLease>();
  /** What `close` waits for. */
  readonly #pending = new Set<Promise<unknown>>();

  constructor(transport: Transport, closing: AbortSignal) {
    this.#transport = transport;
    this.#renewals = new Renewals(transport);
    this.#closing = closing;
  }

  async lease(ttlMs = DEFAULT_TTL_MS, signal = this.#closing): Promise<RenewedLease> {
    const lease = await RenewedLease.grant(this.#transport, this.#renewals, ttlMs, signal);
    this.#leases.add(lease);
    onAbort(lease.signal, () => this.#leases.delete(lease));
    return lease;
  }

  async lock(name: string, options: LockOptions, wait: boolean): Promise<Lock | null> {
    checkFields('a lock', options, LOCK_FIELDS, STRICT);
    return (await this.#track(this.#acquire(name, options, wait)))?.contender.toLock() ?? null;
  }

  async lead(name: string, work: (lock: Lock) => unknown, options: LeadOptions): Promise<void> {
    checkFields('lead', options, LEAD_FIELDS, STRICT);
    if (typeof work !== 'function') throw misuse('lead needs a function that does the work of the leader');
    this.#closing.throwIfAborted();
    const stop = childController(this.#closing, options.signal);
    try {
      for (let failures = 0; !stop.signal.aborted; ) {
        const held = await this.#track(this.#acquire(name, options, true)).catch(async (error) => {
          if (stop.signal.aborted) return null;
          if (!isOutage(error)) throw error;
          if (failures === 0) (options.onError ?? warn)(error);
          await pause(backoffMs(failures++), stop.signal);
          return null;
        });
        if (held === null) continue;
        failures = 0;
        if (await this.#track(this.#serve(held, work, stop.signal, options.onError))) return;
      }
    } finally {
      stop.abort();
    }
  }

  /** Waits at most `graceMs` for work and revocations. A lease that is left expires. */
  async close(graceMs: number): Promise<void> {
    const revocations = [...this.#leases].map((lease) => {
      lease.abandon(this.#closing.reason);
      return lease.revoke();
    });
    await atMost(graceMs, Promise.allSettled([...revocations, ...this.#pending]));
    for (const lease of [...this.#leading, ...this.#leases]) lease.abandon(this.#closing.reason);
  }

  #track<T>(promise: Promise<T>): Promise<T> {
    this.#pending.add(promise);
    return promise.finally(() => this.#pending.delete(promise));
  }

  /** A waiter that loses its lease or its key joins the queue again. One that gives up leaves it. */
  async #acquire(name: string, { ttlMs, value = '', signal }: LockOptions, wait: boolean): Promise<Held | null> {
    const [wireName, wireValue] = [lockName(name), toWire(value, 'the value')];
    const stop = childController(this.#closing, signal);
    let wasQueued = false;
    try {
      for (let failures = 0; ; failures++) {
        let lease: RenewedLease | undefined;
        let attempt: AbortController | undefined;
        try {
          lease = await this.lease(ttlMs, stop.signal);
          attempt = childController(stop.signal, lease.signal);
          const contender = new Contender(this.#transport, lease, wireName);
          await contender.enqueue(wireValue, attempt.signal);
          wasQueued = true;
          if (await contender.reachFront(wait, attempt.signal)) return { contender, lease };
          await lease.revoke();
          return null;
        } catch (error) {
          await lease?.revoke(this.#transport.settings.probeTimeoutMs);
          stop.signal.throwIfAborted();
          // A store that has granted the lease is up. In the wait after a restore it refuses the key, or behind a proxy holds the call.
          const mayRecover = isOutage(error) && (wasQueued || lease !== undefined);
          if (!wait || !(hasCode(error, 'LC_LEASE_LOST') || mayRecover)) throw error;
          await pause(backoffMs(failures), stop.signal);
        } finally {
          attempt?.abort();
        }
      }
    } finally {
      stop.abort();
    }
  }

  /** One term as the leader. True if the work has finished, false if it ended because its signal aborted. */
  async #serve(
    { contender, lease }: Held,
    work: (lock: Lock) => unknown,
    stop: AbortSignal,
    onError: LeadOptions['onError'],
  ): Promise<boolean> {
    const lock = contender.toLock(stop, onError);
    this.#leases.delete(lease);
    this.#leading.add(lease);
    try {
      if (!lock.signal.aborted) await work(lock);
      return !lock.signal.aborted;
    } catch (error) {
      // A fenced write may learn of the loss before the signal does.
      if (hasCode(error, 'LC_CONDITION')) await contender.verify().catch(() => {});
      if (lock.signal.aborted) return false;
      throw error;
    } finally {
      await lease.revoke();
      this.#leading.delete(lease);
    }
  }
}
