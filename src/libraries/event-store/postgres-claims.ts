/**
 * Claims on subscriptions, as rows. They are leases, which the holder renews and which expire by the server's clock. With a direct
 * connection a claim also ends with that connection, so its lease is longer: it only covers a dead machine, a silent link or a
 * paused process. A holder gives its claims up when that connection ends, when the server names another holder, or when the
 * server has not confirmed them for 8 s.
 */
import { randomUUID } from 'node:crypto';
import { LightconeError } from '../../base/core/index.ts';
import type { HeldClaim } from './capabilities.ts';
import type { PostgresListener } from './postgres-listener.ts';
import { SESSION_CLASS } from './postgres-locks.ts';
import type { PostgresPool, Row } from './postgres-session.ts';

const CLAIMS = 'claims';
const LEASE_MS = 10_000;
const RENEW_MS = 2000;
/** It doubles with each takeover from a live session, or handlers that block their process for longer would oust each other for ever. */
const SESSION_LEASE_MS = 30_000;
const TICKS_PER_SESSION_RENEWAL = 3;
/** One interval less than a lease lasts. Intervals are counted, so that a handler which blocks the process does not lose its claim. */
const MAX_UNCONFIRMED_TICKS = LEASE_MS / RENEW_MS - 1;

const NOW_MS = '(extract(epoch FROM clock_timestamp()) * 1000)::bigint';
const claimFor = (leaseMs: string | number): string =>
  `json_build_object('holder', $2::text, 'session', $3::int, 'renewed', ${NOW_MS}, 'sessionLeaseMs', ${leaseMs})`;
/** Null for a holder of an earlier release, which does not renew a claim with a session. */
const KNOWN_LEASE_MS = `(known.document->>'sessionLeaseMs')::bigint`;
/** `abs`: the clock may have been set back. */
const SILENT_MS = `abs(${NOW_MS} - (known.document->>'renewed')::bigint)`;
const HAS_NO_SESSION = `coalesce(pg_try_advisory_xact_lock_shared(${SESSION_CLASS}, (known.document->>'session')::int), true)`;
/** A process that goes silent inside a transaction must not keep the rows that the next owner needs. */
export const END_IF_SILENT = `SET LOCAL idle_in_transaction_session_timeout = ${SESSION_LEASE_MS}`;
/** A claim need not survive a crash of the server, so its commit does not wait for the disk or a standby. */
const BEGIN = `BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL synchronous_commit = off; ${END_IF_SILENT}`;

/** The first lock is the one that a subscription of format 1 holds. */
const TAKE = `
  INSERT INTO lightcone.documents AS known SELECT '${CLAIMS}', $1::text, ${claimFor(SESSION_LEASE_MS)}
  WHERE pg_try_advisory_xact_lock(hashtext('lightcone'), hashtext($1))
  ON CONFLICT (collection, name) DO UPDATE SET document = CASE
    WHEN known.document->>'holder' = $2 OR ${HAS_NO_SESSION} THEN excluded.document ELSE ${claimFor(`2 * ${KNOWN_LEASE_MS}`)}
  END
  WHERE known.document->>'holder' = $2 OR CASE
    WHEN known.document->>'session' IS NULL THEN ${SILENT_MS} > ${LEASE_MS}
    ELSE ${HAS_NO_SESSION} OR ${SILENT_MS} > ${KNOWN_LEASE_MS}
  END RETURNING 1`;
const RENEW = `UPDATE lightcone.documents AS known SET document = ${claimFor(KNOWN_LEASE_MS)}
  WHERE collection = '${CLAIMS}' AND name = ANY ($1::text[]) AND document->>'holder' = $2 RETURNING name`;
const HELD = `SELECT name FROM lightcone.documents WHERE collection = '${CLAIMS}' AND name = ANY ($1::text[]) AND document->>'holder' = $2`;
const RELEASE = `DELETE FROM lightcone.documents WHERE collection = '${CLAIMS}' AND name = ANY ($1::text[]) AND document->>'holder' = $2`;

interface Claim {
  readonly lost: AbortController;
  /** The tick at which the last confirmed request was sent. Null while the claim is being taken. */
  confirmedTick: number | null;
}

function lose(name: string, { lost }: Claim, why: string): void {
  lost.abort(
    new LightconeError('LC_LEASE_LOST', `this process may have lost the subscription ${name}, because ${why}: stop its work`, { name }),
  );
}

export class PostgresClaims {
  readonly #pool: PostgresPool;
  readonly #listener: PostgresListener;
  readonly #holder = randomUUID();
  readonly #held = new Map<string, Claim>();
  /** Claims that could not be released yet. With a live session they would stay for ever. */
  readonly #abandoned = new Set<string>();
  #sessionKey: number | null = null;
  #tick = 0;
  #renewedTick = 0;
  #timer: NodeJS.Timeout | undefined;
  #renewing: Promise<unknown> | undefined;

  constructor(pool: PostgresPool, listener: PostgresListener) {
    this.#pool = pool;
    this.#listener = listener;
  }

  async claim(name: string): Promise<boolean> {
    if (this.#held.has(name)) return false;
    const claim: Claim = { lost: new AbortController(), confirmedTick: null };
    this.#held.set(name, claim);
    this.#timer ??= setInterval(() => this.#renewOnce(), RENEW_MS).unref();
    try {
      await this.#renewing;
      this.#abandoned.delete(name);
      const tick = this.#tick;
      if ((await this.#write(TAKE, name, this.#holder, await this.#listener.sessionKey())).length > 0) {
        claim.confirmedTick = tick;
        return true;
      }
    } catch (error) {
      this.#held.delete(name);
      this.#abandoned.add(name);
      throw error;
    }
    this.#held.delete(name);
    return false;
  }

  held(name: string): HeldClaim {
    return {
      signal: this.#held.get(name)?.lost.signal ?? AbortSignal.abort(),
      isHeld: async (reader) => ((await reader.document(CLAIMS, name)) as { readonly holder: string } | undefined)?.holder === this.#holder,
    };
  }

  /** The server lets others take the claims as soon as the session has ended. */
  sessionLost(): void {
    for (const [name, claim] of this.#held) lose(name, claim, 'its connection to PostgreSQL has ended');
  }

  /** It never throws: if the server cannot be reached, the claim is released later, or expires. */
  async release(name: string): Promise<void> {
    if (!this.#held.has(name)) return;
    await this.#write(RELEASE, [name], this.#holder).catch(() => this.#abandoned.add(name));
    this.#held.delete(name);
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#renewing;
    const names = [...this.#held.keys(), ...this.#abandoned];
    this.#held.clear();
    if (names.length > 0) await this.#write(RELEASE, names, this.#holder).catch(() => {});
  }

  #renewOnce(): void {
    this.#tick++;
    for (const [name, claim] of this.#held)
      if (this.#tick - (claim.confirmedTick ?? this.#tick) >= MAX_UNCONFIRMED_TICKS) lose(name, claim, 'PostgreSQL does not answer');
    this.#renewing ??= this.#renew()
      .catch(() => {})
      .finally(() => {
        this.#renewing = undefined;
      });
  }

  async #renew(): Promise<void> {
    const abandoned = [...this.#abandoned];
    if (abandoned.length > 0) await this.#write(RELEASE, abandoned, this.#holder);
    for (const name of abandoned) this.#abandoned.delete(name);
    const taken = [...this.#held].filter(([, { confirmedTick }]) => confirmedTick !== null);
    if (taken.length === 0) return;
    const [tick, names] = [this.#tick, taken.map(([name]) => name)];
    const key = await this.#listener.sessionKey();
    const needsRenewal = key === null || key !== this.#sessionKey || tick - this.#renewedTick >= TICKS_PER_SESSION_RENEWAL;
    const rows = await (needsRenewal ? this.#write(RENEW, names, this.#holder, key) : this.#pool.query(HELD, names, this.#holder));
    this.#sessionKey = key;
    if (needsRenewal) this.#renewedTick = tick;
    const confirmed = new Set(rows.map(([name]) => name));
    for (const [name, claim] of taken)
      if (confirmed.has(name)) claim.confirmedTick = tick;
      else if (this.#held.get(name) === claim) lose(name, claim, 'another process has taken it');
  }

  #write(text: string, ...values: readonly unknown[]): Promise<readonly Row[]> {
    return this.#pool.withSession((session) => session.transact(BEGIN, () => session.query(text, ...values)));
  }
}
