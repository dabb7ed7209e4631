/** A connection to one Redis server or Sentinel for an observer's repeated commands. It does not keep the process alive. */
import { Broken, failureCode, Refused } from '../completion.ts';
import { Deadline } from '../patience.ts';
import type { Destination } from '../tls.ts';
import { type Login, Redis, type Reply } from './resp.ts';

/** `isTurnedAway`: a new connection was accepted, and then closed or left without an answer. `text` explains the code `ERR`, and may quote data. */
export type RedisResult = { readonly reply: Reply } | { readonly code: string; readonly isTurnedAway?: true; readonly text?: string };

/** Redis has only the code `ERR` for these. */
function codeOf(error: unknown): string {
  if (error instanceof Refused && error.message.includes('max number of clients')) return 'MAX_CLIENTS';
  if (error instanceof Refused && error.message.includes('invalid password')) return 'WRONGPASS';
  if (error instanceof Refused && error.message.includes('unknown command')) return 'UNKNOWN_COMMAND';
  return failureCode(error);
}

export class RedisConnection {
  readonly #address: Destination & Login;
  #deadline = new Deadline(0);
  #redis: Redis | null = null;

  constructor(address: Destination & Login) {
    this.#address = address;
  }

  /** Starts the time-out, which the following commands share. */
  begin(timeoutMs: number): void {
    this.#deadline = new Deadline(timeoutMs);
    this.#deadline.begin();
  }

  async ask(...command: readonly string[]): Promise<RedisResult> {
    const kept = this.#redis?.isOpen === true ? this.#redis : null;
    try {
      this.#redis = kept ?? (await this.#connect());
      return { reply: await this.#redis.command(...command) };
    } catch (error) {
      const code = codeOf(error);
      if (code === 'NOAUTH') this.close();
      if (kept === null && error instanceof Broken && error.sent && ['LC_TIMEOUT', 'CONNECTION_LOST'].includes(code))
        return { code, isTurnedAway: true };
      if (code === 'ERR' && error instanceof Refused) return { code, text: error.message };
      // In a fail-over, Sentinel closes the connections of all clients.
      return kept !== null && code === 'CONNECTION_LOST' ? await this.ask(...command) : { code };
    }
  }

  close(): void {
    this.#redis?.close();
  }

  async #connect(): Promise<Redis> {
    const { user, password } = this.#address;
    const redis = await Redis.connect(this.#address, () => this.#deadline.left());
    redis.unref();
    try {
      if (password !== undefined) await redis.command('AUTH', ...(user === undefined ? [] : [user]), password);
    } catch (error) {
      // Sentinels often have no password although their servers have one.
      if (error instanceof Refused && /without any password configured|no password is set/.test(error.message)) return redis;
      redis.close();
      throw error;
    }
    return redis;
  }
}
