/** Replies in RESP 2, with their strings as bytes. */
import { RespError, RespParser, RespSyntaxError, type RespValue } from '../../systems/index.ts';

export class ReplyError {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  /** Redis has only the code `ERR` for a command that it lacks, and for one that a script may not run. */
  get code(): string {
    if (/^ERR unknown command/.test(this.text)) return 'UNKNOWN_COMMAND';
    if (/^ERR (ACL failure in script|The user executing the script)/.test(this.text)) return 'NOPERM';
    return /^\w+/.exec(this.text)?.[0] ?? 'ERR';
  }
}

export type Reply = Buffer | number | null | ReplyError | readonly Reply[];

export class NotReplies extends Error {}

export const itemsOf = (reply: Reply | undefined): readonly Reply[] => (Array.isArray(reply) ? reply : []);

/** The value after `name` in a flat list of names and values. */
export function fieldOf(reply: Reply, name: string): Reply {
  const items = itemsOf(reply);
  const at = items.findIndex((item, i) => i % 2 === 0 && String(item) === name);
  return at < 0 ? null : (items[at + 1] ?? null);
}

function replyOf(value: RespValue): Reply {
  if (value instanceof RespError) return new ReplyError(value.text);
  return value === null || typeof value === 'number' || Buffer.isBuffer(value) ? value : value.map(replyOf);
}

/** Parses replies in pieces of any size, in linear time. */
export class ReplyParser {
  readonly #parser = new RespParser();

  /** The replies that this piece completes. Throws NotReplies. */
  push(piece: Buffer): readonly Reply[] {
    try {
      return this.#parser.read(piece).map(replyOf);
    } catch (error) {
      throw error instanceof RespSyntaxError ? new NotReplies() : error;
    }
  }
}
