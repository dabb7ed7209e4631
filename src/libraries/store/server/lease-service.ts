/**
 * etcd's Lease service. Renewals go through the log, so a deposed leader cannot grant one. The leader proposes the expiry of an
 * overdue lease, and a new leader gives every lease its full time again.
 */

import { randomBytes } from 'node:crypto';
import { performance } from '../../../base/node/real-time.ts';
import {
  ErrorStatus,
  etcdErrors,
  type LeaseGrantResponse,
  type LeaseId,
  type LeaseTimeToLiveRequest,
  type LeaseTimeToLiveResponse,
  methods,
} from '../messages/index.ts';
import type { Lease } from '../state/index.ts';
import type { ReplicatedStore } from './replicated-store.ts';
import { type ResponseStream, type Route, type StreamHandler, streaming, unary } from './routes.ts';

const MAX_TTL_SECONDS = 9_000_000_000;
const MAX_PENDING_EXPIRIES = 1000;

export const newLeaseId = (): bigint => (randomBytes(8).readBigUInt64BE() >> 1n) | 1n;

export class LeaseService {
  readonly #store: ReplicatedStore;
  readonly #minTtlSeconds: number;
  readonly #renewedAtMs = new WeakMap<Lease, number>();
  readonly #expiring = new Set<Lease>();
  #restartedAtMs = 0;

  constructor(store: ReplicatedStore, electionTimeoutMs: number) {
    this.#store = store;
    // As in etcd: a lease must be able to outlast an election.
    this.#minTtlSeconds = Math.ceil((1.5 * electionTimeoutMs) / 1000);
    this.restartTimers();
  }

  /** For a new leader, and for a state that a snapshot has replaced. */
  restartTimers(): void {
    this.#restartedAtMs = performance.now();
    this.#store.state.onRenewal = (lease) => this.#renewedAtMs.set(lease, performance.now());
  }

  expireOverdue(): void {
    if (!this.#store.isLeader) return;
    const nowMs = performance.now();
    for (const lease of this.#store.state.leases.values()) {
      if (this.#expiring.size >= MAX_PENDING_EXPIRIES) return;
      if (this.#deadlineMs(lease) > nowMs || this.#expiring.has(lease)) continue;
      this.#expiring.add(lease);
      this.#store.write({ expire: { ID: lease.id, renewal: lease.renewal } }, () => this.#expiring.delete(lease));
    }
  }

  routes(): Route[] {
    const store = this.#store;
    return [
      unary(methods.leaseGrant, ({ ID, TTL = 0 }, done) => {
        const grant = { ID: ID || newLeaseId(), TTL: Math.max(TTL, this.#minTtlSeconds) };
        if (TTL > MAX_TTL_SECONDS) done(etcdErrors.leaseTtlTooLarge);
        else store.write({ grant }, done);
      }),
      unary(methods.leaseRevoke, (revoke, done) => store.write({ revoke }, done)),
      streaming(methods.leaseKeepAlive, (responses) => this.#keepAlive(responses)),
      unary(methods.leaseTimeToLive, (request, done) => store.read(() => this.#timeToLive(request), done)),
      unary(methods.leaseLeases, (_, done) =>
        store.read(() => ({ leases: Array.from(store.state.leases.keys(), (ID) => ({ ID })) }), done),
      ),
    ];
  }

  #deadlineMs(lease: Lease): number {
    return Math.max(this.#renewedAtMs.get(lease) ?? 0, this.#restartedAtMs) + lease.ttlSeconds * 1000;
  }

  #timeToLive({ ID = 0n, keys }: LeaseTimeToLiveRequest): LeaseTimeToLiveResponse {
    const lease = this.#store.state.leases.get(ID);
    if (lease === undefined) return { ID, TTL: -1 };
    const leftSeconds = Math.max(0, Math.floor((this.#deadlineMs(lease) - performance.now()) / 1000));
    // etcd's grpc-proxy passes this answer on in place of a refused renewal, which must not look like a success.
    const TTL = this.#store.state.isRestored(lease) ? -1 : leftSeconds;
    return { ID, TTL, grantedTTL: lease.ttlSeconds, keys: keys ? [...lease.keys].sort() : undefined };
  }

  /** Answers in the order of the requests, as clients expect. */
  #keepAlive(responses: ResponseStream<LeaseGrantResponse>): StreamHandler<LeaseId> {
    const pending: { answer?: LeaseGrantResponse | ErrorStatus }[] = [];
    let hasEnded = false;
    const flush = (): void => {
      for (let answer = pending[0]?.answer; answer !== undefined; answer = pending[0]?.answer) {
        pending.shift();
        if (answer instanceof ErrorStatus) responses.end(answer);
        else responses.send(answer);
      }
      if (hasEnded && pending.length === 0) responses.end();
    };
    return {
      receive: (renew) => {
        const slot: (typeof pending)[number] = {};
        pending.push(slot);
        this.#store.write<LeaseGrantResponse>({ renew }, (answer) => {
          slot.answer = answer;
          flush();
        });
      },
      requestsEnded() {
        hasEnded = true;
        flush();
      },
      drained() {},
      closed() {},
    };
  }
}
