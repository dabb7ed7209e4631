/** Replies in RESP 2, with their strings as bytes. */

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

const LONGEST_LINE = 1 << 16;

/** Parses replies in pieces of any size, in linear time. */
export class ReplyParser {
  #pieces: Buffer[] = [];
  #length = 0;
  #needed = 1;
  readonly #open: { readonly items: Reply[]; readonly count: number }[] = [];

  #complete(value: Reply, replies: Reply[]): void {
    const list = this.#open.at(-1);
    if (list === undefined) replies.push(value);
    else if (list.items.push(value) === list.count) {
      this.#open.pop();
      this.#complete(list.items, replies);
    }
  }

  /** Returns where the next item begins, or null if this one is not whole yet. */
  #item(bytes: Buffer, at: number, replies: Reply[]): number | null {
    const end = bytes.indexOf('\r\n', at);
    if (end < 0 && bytes.length - at > LONGEST_LINE) throw new NotReplies();
    if (end < 0) return null;
    const [marker, line, next] = [String.fromCharCode(bytes[at] as number), bytes.toString('latin1', at + 1, end), end + 2];
    if (marker === '+' || marker === '-') {
      const text = bytes.subarray(at + 1, end);
      this.#complete(marker === '+' ? text : new ReplyError(text.toString()), replies);
      return next;
    }
    if (!':$*'.includes(marker) || !/^-?\d+$/.test(line) || this.#open.length > 32) throw new NotReplies();
    const number = Number(line);
    if (marker === ':' || number < 0) this.#complete(marker === ':' ? number : null, replies);
    else if (marker === '*' && number > 0) this.#open.push({ items: [], count: number });
    else if (marker === '*') this.#complete([], replies);
    else if (next + number + 2 > bytes.length) {
      this.#needed = next + number + 2 - at;
      return null;
    } else {
      this.#complete(bytes.subarray(next, next + number), replies);
      return next + number + 2;
    }
    return next;
  }

  /** The replies that this piece completes. Throws NotReplies. */
  push(piece: Buffer): readonly Reply[] {
    this.#pieces.push(piece);
    this.#length += piece.length;
    if (this.#length < this.#needed) return [];
    const bytes = Buffer.concat(this.#pieces);
    const replies: Reply[] = [];
    let at = 0;
    for (this.#needed = 1; at < bytes.length; ) {
      const next = this.#item(bytes, at, replies);
      if (next === null) break;
      at = next;
    }
    this.#pieces = [bytes.subarray(at)];
    this.#length = bytes.length - at;
    return replies;
  }
}
