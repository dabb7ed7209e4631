/**
 * The one connection with session state: it listens for new events, and holds a lock that shows that this process lives. It
 * is kept only if it leads straight to the server. Behind a pooler or on a standby, the store polls instead.
 */
import { randomInt } from 'node:crypto';
import { SESSION_CLASS } from './postgres-locks.ts';
import { CHANNEL } from './postgres-schema.ts';
import { type Checkout, PostgresPool } from './postgres-session.ts';

export class PostgresListener {
  readonly #pool: PostgresPool;
  readonly #notified: () => void;
  readonly #onLost: () => void;
  #opening: Promise<void> | undefined;
  #open: (Checkout & { readonly key: number }) | undefined;
  #isPooled = false;
  #isClosed = false;

  constructor(url: string, notified: () => void, onLost: () => void) {
    this.#pool = new PostgresPool(url, 1);
    this.#notified = notified;
    this.#onLost = onLost;
  }

  get isListening(): boolean {
    return this.#open !== undefined && !this.#open.session.isLost;
  }

  /** The key of the lock, or null if there is no such connection. It connects again after a loss, and never throws. */
  async sessionKey(): Promise<number | null> {
    if (!this.isListening && !this.#isPooled && !this.#isClosed) {
      this.#opening ??= this.#connect()
        .catch(() => {})
        .finally(() => {
          this.#opening = undefined;
        });
      await this.#opening;
    }
    return this.isListening ? (this.#open?.key ?? null) : null;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#opening;
    this.#disconnect();
    await this.#pool.close();
  }

  #disconnect(): void {
    // An unreferenced socket would let the process exit while `close` waits for it.
    (this.#open?.client as { ref?(): void } | undefined)?.ref?.();
    this.#open?.session.markLost();
    this.#open?.release();
    this.#open = undefined;
  }

  async #connect(): Promise<void> {
    this.#disconnect();
    const checkout = await this.#pool.checkOut();
    const { session, client } = checkout;
    try {
      // A pooler invents the process id that it gives its client.
      const [[pid, isStandby] = []] = await session.query('SELECT pg_backend_pid(), pg_is_in_recovery()');
      this.#isPooled = Number(pid) !== (client as { readonly processID?: number }).processID || isStandby === 't';
      if (this.#isPooled) return;
      const key = randomInt(2 ** 31);
      // This session is idle by design. The setting exists since PostgreSQL 14.
      const stayOpen = `SELECT set_config(name, '0', false) FROM pg_settings WHERE name = 'idle_session_timeout'`;
      await session.query(`${stayOpen}; LISTEN ${CHANNEL}; SELECT pg_advisory_lock(${SESSION_CLASS}, ${key})`);
      client.on('notification', this.#notified);
      client.once('error', this.#onLost);
      // Whoever waits for events keeps the process alive by a timer.
      (client as { unref?(): void }).unref?.();
      this.#open = { ...checkout, key };
    } finally {
      if (this.#open === undefined) {
        session.markLost();
        checkout.release();
      }
    }
  }
}
