/** The part of Redis' protocol (RESP 2) that our commands need. */

import { Broken, Refused } from '../completion.ts';
import { refusal } from '../definite-codes.ts';
import type { Patience } from '../patience.ts';
import { encodeCommand, RespDepthError, RespError, RespParser, type RespValue } from '../resp-parser.ts';
import type { Destination } from '../tls.ts';
import { type Parser, Wire } from '../wire.ts';

export type Reply = string | number | null | readonly Reply[];

const MAX_DEPTH = 9;

/** An error inside a list stays a text. Only an answer that is itself an error is thrown, by the caller. */
function replyOf(value: RespValue): Reply {
  if (value instanceof RespError) return value.text;
  if (Buffer.isBuffer(value)) return value.toString('utf8');
  return value === null || typeof value === 'number' ? value : value.map(replyOf);
}

/** Reads one answer. The wire passes all of its bytes each time, so only the new ones go to the parser. */
function answerParser(): Parser<Reply | Refused> {
  const parser = new RespParser({ maxDepth: MAX_DEPTH });
  let seen = 0;
  return (bytes) => {
    parser.push(bytes.subarray(seen));
    seen = bytes.length;
    let value: RespValue | undefined;
    try {
      value = parser.next();
    } catch (error) {
      throw new Broken(error instanceof RespDepthError ? 'ANSWER_TOO_DEEP' : 'NOT_RESP', true);
    }
    if (value === undefined) return null;
    const reply = value instanceof RespError ? refusal('redis-sentinel', value.text.split(' ', 1)[0] ?? 'ERR', value.text) : replyOf(value);
    return { value: reply, used: seen - parser.unread };
  };
}

export interface Login {
  readonly user?: string;
  readonly password?: string;
}

export class Redis {
  readonly #wire: Wire;
  readonly #patience: Patience;

  private constructor(wire: Wire, patience: Patience) {
    this.#wire = wire;
    this.#patience = patience;
  }

  static async connect(address: Destination, patience: Patience, { user, password }: Login = {}): Promise<Redis> {
    const redis = new Redis(await Wire.connect(address, patience()), patience);
    if (password === undefined) return redis;
    try {
      await redis.command('AUTH', ...(user === undefined ? [] : [user]), password);
      return redis;
    } catch (error) {
      redis.close();
      throw error;
    }
  }

  get isOpen(): boolean {
    return this.#wire.isOpen;
  }

  /** Throws Refused for an error reply, and Broken if there is no reply. */
  async command(...words: readonly (string | number)[]): Promise<Reply> {
    const reply = await this.#wire.ask(encodeCommand(words), answerParser(), this.#patience());
    if (reply instanceof Refused) throw reply;
    return reply;
  }

  unref(): void {
    this.#wire.unref();
  }

  close(): void {
    this.#wire.close();
  }
}

const PAGE = 5000;

/**
 * Runs `SCAN` or `SSCAN` piece by piece. Every element that exists the whole time is in at least one piece, and may be
 * in two.
 */
export async function* scan(redis: Redis, command: readonly string[], ...options: readonly string[]): AsyncGenerator<readonly Reply[]> {
  let cursor = '0';
  do {
    const answer = await redis.command(...command, cursor, ...options, 'COUNT', PAGE);
    const [next, page] = Array.isArray(answer) ? answer : [];
    if (typeof next !== 'string' || !Array.isArray(page)) throw new Broken('UNEXPECTED_ANSWER', true);
    yield page;
    cursor = next;
  } while (cursor !== '0');
}

/** The fields of `INFO` (lines) or `SENTINEL MASTER` (a flat list). */
export function fieldsOf(reply: Reply): { readonly [name: string]: string } {
  if (typeof reply === 'string') {
    const pairs = reply.split('\r\n').map((line): [string, string] => {
      const colon = line.indexOf(':');
      return [line.slice(0, colon), line.slice(colon + 1)];
    });
    return Object.fromEntries(pairs);
  }
  const list = Array.isArray(reply) ? reply : [];
  return Object.fromEntries(Array.from({ length: list.length >> 1 }, (_, i) => [String(list[2 * i]), String(list[2 * i + 1])]));
}
