/**
 * A login that is kept between polls, and renewed every few seconds. An old session shows neither that the server turns new clients
 * away, nor that its address now leads to another server. The new login is made while the old one is open: otherwise it would take
 * the old one's slot at a server that is full for everybody else.
 */
import { Broken, Deadline, Refused } from '../../../clusters/adapters/index.ts';

/** A session is renewed after one to one and a half times this, so that not all servers get their login in the same poll. */
const RENEW_MS = 4000;
const LOGOUT_MS = 500;

export interface Session {
  readonly isOpen: boolean;
  close(): void | Promise<void>;
}

export interface Logins<S extends Session> {
  /** `timeLeft` gives the remaining time of the current poll. Throws Broken and Refused. */
  open(timeLeft: () => number): Promise<S>;
  /** Whose limit on connections an error reports, if any. */
  limitIn(error: Refused): 'server' | 'user' | null;
  /** Whether the old session stays open after this refusal of a new login, for `inspect`. */
  keepsSessionAfter?(error: Refused): boolean;
}

export class KeptSession<S extends Session> {
  readonly #logins: Logins<S>;
  readonly #nowMs: () => number;
  readonly #deadline = new Deadline(0);
  #session: S | null = null;
  #renewAtMs = 0;
  #polledAtMs = Number.NEGATIVE_INFINITY;
  /** The user may not have a second connection, so a session ends with the poll before its renewal. */
  #isLimited = false;
  #hasFailedAtLogin = false;

  constructor(logins: Logins<S>, nowMs: () => number = () => performance.now()) {
    this.#logins = logins;
    this.#nowMs = nowMs;
  }

  /** Whether the error of the latest poll came from a login. */
  get hasFailedAtLogin(): boolean {
    return this.#hasFailedAtLogin;
  }

  /** One poll at a time. `timeoutMs` is for all of it. A single poll, and rare ones, keep nothing. Throws what the login and `work` throw. */
  async poll<T>(timeoutMs: number, work: (session: S) => Promise<T>): Promise<T> {
    const nowMs = this.#nowMs();
    const isFrequent = nowMs - this.#polledAtMs < RENEW_MS;
    this.#polledAtMs = nowMs;
    this.#hasFailedAtLogin = false;
    this.#deadline.begin(timeoutMs);
    const kept = this.#session;
    if (kept?.isOpen !== true || (nowMs >= this.#renewAtMs && !this.#isLimited)) await this.#logIn();
    try {
      const result = await work(this.#session as S).catch(async (error: unknown) => {
        // The server, or something on the way, may have ended the idle session. Only a new one shows whether it still serves.
        const isFailure = error instanceof Refused || (error instanceof Broken && error.code !== 'LC_TIMEOUT');
        if (this.#session !== kept || !isFailure) throw error;
        await this.#logOut();
        await this.#logIn();
        return await work(this.#session as S);
      });
      if (!isFrequent || nowMs >= this.#renewAtMs) await this.#logOut();
      return result;
    } catch (error) {
      await this.#logOut();
      throw error;
    }
  }

  /** Runs `work` in the session that outlasted a refused login, in the rest of that poll's time. Returns null without such a session. */
  async inspect<T>(work: (session: S) => Promise<T>): Promise<T | null> {
    if (this.#session?.isOpen !== true) return null;
    try {
      return await work(this.#session);
    } catch (error) {
      await this.#logOut();
      throw error;
    }
  }

  async close(): Promise<void> {
    this.#deadline.begin(LOGOUT_MS);
    await this.#logOut();
  }

  async #logOut(): Promise<void> {
    const session = this.#session;
    this.#session = null;
    await session?.close();
  }

  async #logIn(): Promise<void> {
    try {
      const session = await this.#logins.open(this.#deadline.left);
      await this.#logOut();
      this.#session = session;
      this.#renewAtMs = this.#nowMs() + RENEW_MS * (1 + Math.random() / 2);
    } catch (error) {
      const limit = error instanceof Refused && this.#session?.isOpen === true ? this.#logins.limitIn(error) : null;
      const isKept = error instanceof Refused && this.#logins.keepsSessionAfter?.(error) === true;
      // A server that shuts down may wait for the old session to end.
      if (limit === null && !isKept) await this.#logOut();
      this.#hasFailedAtLogin = limit !== 'user';
      if (limit !== 'user') throw error;
      this.#isLimited = true;
    }
  }
}
