/**
 * A lease that renews itself. The server counts a lease's time from when it handles a renewal, which is after the client
 * sent it. So the client counts from the sending, on the monotonic clock, and gives up a tenth of the time early.
 */

import { LightconeError } from '../../../base/core/index.ts';
import { clearTimeout, performance, setTimeout } from '../../../base/node/real-time.ts';
import { methods } from '../messages/index.ts';
import { hasCode } from './failure.ts';
import { checkDuration, MAX_MS } from './options.ts';
import type { Renewals } from './renewals.ts';
import { atMost, backoffMs, checkOnRead, childController, pause } from './signals.ts';
import type { Transport } from './transport.ts';

/** A lease that the client renews. Its keys are deleted when it ends. */
export interface Lease {
  /** In hexadecimal, as `etcdctl` shows it. */
  readonly id: string;
  /** What the server granted: whole seconds, and at least its minimum. */
  readonly ttlMs: number;
  /** Aborts when the lease is revoked, and before it can expire for lack of renewals. */
  readonly signal: AbortSignal;
  /** Ends the lease. It never rejects: a lease that cannot be revoked expires. */
  revoke(): Promise<void>;
}

/** Says whether a renewal that a member of this Raft term acknowledged counts. */
export type RenewalCheck = (term: number, attemptMs: number) => Promise<boolean>;

export const DEFAULT_TTL_MS = 10_000;
const TRUSTED_SHARE = 0.9;
const RENEWALS_PER_TTL = 4;
/** Renewals are moved forward to one of this many moments in their interval, so that they can share a call. */
const MOMENTS_PER_INTERVAL = 8;

export class RenewedLease implements Lease {
  readonly id: string;
  readonly wireId: bigint;
  readonly ttlMs: number;
  readonly signal: AbortSignal;
  readonly renewals: Renewals;
  checkRenewal: RenewalCheck | null = null;
  readonly #transport: Transport;
  readonly #controller = childController();
  #renewedAt: number;
  #timer: NodeJS.Timeout | undefined;
  #revoking: Promise<unknown> | null = null;

  static async grant(transport: Transport, renewals: Renewals, ttlMs: number, signal: AbortSignal): Promise<RenewedLease> {
    const request = { TTL: Math.ceil(checkDuration('ttlMs', ttlMs, 1000) / 1000) };
    // Sent like a read: the lease of a lost attempt has no keys, and expires.
    const { response, sentAt } = await transport.request(methods.leaseGrant, request, { kind: 'read', signal });
    return new RenewedLease(transport, renewals, response.ID ?? 0n, 1000 * (response.TTL ?? 0), sentAt);
  }

  constructor(transport: Transport, renewals: Renewals, id: bigint, ttlMs: number, grantedAt: number) {
    this.#transport = transport;
    this.renewals = renewals;
    this.wireId = id;
    this.id = id.toString(16);
    this.ttlMs = ttlMs;
    this.#renewedAt = grantedAt;
    this.signal = this.#controller.signal;
    checkOnRead(this.signal, () => this.#checkDeadline());
    this.#armTimer();
    void this.#keepAlive();
  }

  /** Aborts the signal and stops the renewals. */
  abandon(reason: unknown): void {
    clearTimeout(this.#timer);
    this.#controller.abort(reason);
  }

  lose(why: string): void {
    this.abandon(new LightconeError('LC_LEASE_LOST', `lease ${this.id} has ended: ${why}`, { lease: this.id }));
  }

  /** Waits at most `waitMs`. The attempts go on for as long as the lease could block others. */
  async revoke(waitMs = this.#transport.settings.timeoutMs): Promise<void> {
    this.lose('it was released');
    const options = { kind: 'repeatable', timeoutMs: Math.min(this.ttlMs, MAX_MS) } as const;
    this.#revoking ??= this.#transport.request(methods.leaseRevoke, { ID: this.wireId }, options).catch(() => {});
    await atMost(waitMs, this.#revoking);
  }

  get #leftMs(): number {
    return this.#renewedAt + TRUSTED_SHARE * this.ttlMs - performance.now();
  }

  #checkDeadline(): void {
    if (this.#leftMs <= 0) this.lose(`it could not be renewed within its ${this.ttlMs} ms`);
  }

  /** etcd's grpc-proxy answers a renewal that failed with the time that the lease has left. */
  #limitTo(expiresAt: number): void {
    this.#renewedAt = Math.min(this.#renewedAt, expiresAt - this.ttlMs);
    clearTimeout(this.#timer);
    this.#armTimer();
  }

  #armTimer(): void {
    if (!this.signal.aborted) this.#timer = setTimeout(() => this.#armTimer(), Math.max(1, this.#leftMs));
  }

  async #keepAlive(): Promise<void> {
    const { signal } = this;
    const intervalMs = this.ttlMs / RENEWALS_PER_TTL;
    const attemptMs = Math.min(intervalMs, this.#transport.settings.probeTimeoutMs);
    for (let failures = 0; !signal.aborted; ) {
      const dueAt = this.#renewedAt + intervalMs;
      await pause(
        failures > 0 ? backoffMs(failures - 1) : dueAt - (dueAt % (intervalMs / MOMENTS_PER_INTERVAL)) - performance.now(),
        signal,
      );
      failures++;
      try {
        signal.throwIfAborted();
        const { ttlSeconds, sentAt, term } = await this.renewals.renew(this.wireId, signal, attemptMs);
        if (ttlSeconds <= 0) this.lose('it was revoked, or has expired');
        else if (1000 * ttlSeconds < this.ttlMs) this.#limitTo(sentAt + 1000 * ttlSeconds);
        else if (((await this.checkRenewal?.(term, attemptMs)) ?? true) && !signal.aborted) [this.#renewedAt, failures] = [sentAt, 0];
      } catch (error) {
        // Any other error is retried until the deadline ends the lease.
        if (hasCode(error, 'LC_LEASE_LOST', 'LC_CLOSED')) this.abandon(error);
      }
    }
  }
}
