/**
 * Claims on subscriptions, as rows. A process with a direct connection holds its claims as long as that connection lives.
 * Behind a pooler it holds leases, which it renews and which expire by the server's clock. A holder that loses its claim
 * notices at its next checkpoint.
 */
import { randomUUID } from 'node:crypto';
import type { PostgresListener } from './postgres-listener.ts';
import { SESSION_CLASS } from './postgres-locks.ts';
import type { PostgresPool } from './postgres-session.ts';

const CLAIMS = 'claims';
const LEASE_MS = 10_000;
const RENEW_MS = 2000;

const NOW_MS = '(extract(epoch FROM clock_timestamp()) * 1000)::bigint';
const CLAIM = `json_build_object('holder', $2::text, 'session', $3::int, 'renewed', ${NOW_MS})`;
/** A claim need not survive a crash of the server, so its commit does not wait for the disk or a standby. */
const BEGIN = 'BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL synchronous_commit = off';

/** The first lock is the one that a subscription of format 1 holds. `abs`: the clock may have been set back. */
const TAKE = `
  INSERT INTO lightcone.documents AS known SELECT '${CLAIMS}', $1::text, ${CLAIM} WHERE pg_try_advisory_xact_lock(hashtext('lightcone'), hashtext($1))
  ON CONFLICT (collection, name) DO UPDATE SET document = excluded.document
  WHERE known.document->>'holder' = $2 OR CASE
    WHEN known.document->>'session' IS NULL THEN abs(${NOW_MS} - (known.document->>'renewed')::bigint) > ${LEASE_MS}
    ELSE pg_try_advisory_xact_lock_shared(${SESSION_CLASS}, (known.document->>'session')::int)
  END RETURNING 1`;
const RENEW = `UPDATE lightcone.documents SET document = ${CLAIM} WHERE collection = '${CLAIMS}' AND name = ANY ($1::text[]) AND document->>'holder' = $2`;
const RELEASE = `DELETE FROM lightcone.documents WHERE collection = '${CLAIMS}' AND name = ANY ($1::text[]) AND document->>'holder' = $2`;

export class PostgresClaims {
  readonly #pool: PostgresPool;
  readonly #listener: PostgresListener;
  readonly #holder = randomUUID();
  readonly #held = new Set<string>();
  /** Claims that could not be released yet. With a live session they would stay for ever. */
  readonly #abandoned = new Set<string>();
  #sessionKey: number | null = null;
  #timer: NodeJS.Timeout | undefined;
  #renewing: Promise<unknown> | undefined;

  constructor(pool: PostgresPool, listener: PostgresListener) {
    this.#pool = pool;
    this.#listener = listener;
  }

  async claim(name: string): Promise<boolean> {
    if (this.#held.has(name)) return false;
    this.#held.add(name);
    this.#timer ??= setInterval(() => this.#renewOnce(), RENEW_MS).unref();
    try {
      await this.#renewing;
      this.#abandoned.delete(name);
      if ((await this.#write(TAKE, name, this.#holder, await this.#listener.sessionKey())).length > 0) return true;
    } catch (error) {
      this.#held.delete(name);
      this.#abandoned.add(name);
      throw error;
    }
    this.#held.delete(name);
    return false;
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
    const names = [...this.#held, ...this.#abandoned];
    this.#held.clear();
    if (names.length > 0) await this.#write(RELEASE, names, this.#holder).catch(() => {});
  }

  #renewOnce(): void {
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
    if (this.#held.size === 0) return;
    const key = await this.#listener.sessionKey();
    if (key === null || key !== this.#sessionKey) await this.#write(RENEW, [...this.#held], this.#holder, key);
    this.#sessionKey = key;
  }

  #write(text: string, ...values: readonly unknown[]): Promise<readonly unknown[]> {
    return this.#pool.withSession((session) => session.transact(BEGIN, () => session.query(text, ...values)));
  }
}
