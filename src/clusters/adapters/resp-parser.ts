/**
 * Redis' protocol, RESP 2, for replies and for commands. Strings stay bytes. The input may come in pieces of any size, and the
 * time is linear also for a value that spans many pieces.
 */

/** An error that the server answered. */
export class RespError {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

export type RespValue = Buffer | number | null | RespError | readonly RespValue[];

/** The bytes are not RESP. Nothing after them can be read. */
export class RespSyntaxError extends Error {}

/** Lists are nested more deeply than the parser allows. */
export class RespDepthError extends RespSyntaxError {}

export interface RespOptions {
  /** Accepts only lists of bulk strings. An error then has the words of Redis. */
  readonly commandsOnly?: boolean;
  /** The most lists within each other. Default: 32. */
  readonly maxDepth?: number;
}

const MAX_LINE = 1 << 16;
const CRLF = 0x0d0a;

export function encodeCommand(words: readonly (Buffer | string | number)[]): Buffer {
  const parts = words.map((word) => (typeof word === 'number' ? String(word) : word));
  const lengths = parts.map((part) => Buffer.byteLength(part));
  const head = `*${parts.length}\r\n`;
  const bytes = Buffer.allocUnsafe(lengths.reduce((sum, length) => sum + String(length).length + length + 5, head.length));
  let at = bytes.write(head);
  for (const [i, part] of parts.entries()) {
    at += bytes.write(`$${lengths[i]}\r\n`, at, 'latin1');
    at += typeof part === 'string' ? bytes.write(part, at) : part.copy(bytes, at);
    at = bytes.writeUInt16BE(CRLF, at);
  }
  return bytes;
}

export class RespParser {
  readonly #commandsOnly: boolean;
  readonly #maxDepth: number;
  #bytes: Buffer = Buffer.alloc(0);
  #at = 0;
  /** What came after `#bytes`. It is joined to them only once the next item can be whole. */
  #pieces: Buffer[] = [];
  #unread = 0;
  #needed = 1;
  readonly #open: { readonly items: RespValue[]; readonly count: number }[] = [];

  constructor({ commandsOnly = false, maxDepth = 32 }: RespOptions = {}) {
    this.#commandsOnly = commandsOnly;
    this.#maxDepth = maxDepth;
  }

  /** The number of bytes after the last item that was read. */
  get unread(): number {
    return this.#unread;
  }

  /** Whether the input so far ends with a whole value that was read. */
  get isAtBoundary(): boolean {
    return this.#unread === 0 && this.#open.length === 0;
  }

  /** Values share memory with `piece`, which must not change afterwards. */
  push(piece: Buffer): void {
    this.#pieces.push(piece);
    this.#unread += piece.length;
  }

  /** The next value, or undefined if it is not whole yet. Throws RespSyntaxError. */
  next(): RespValue | undefined {
    while (this.#unread >= this.#needed) {
      this.#joinPieces();
      let value = this.#readItem();
      while (value !== undefined) {
        const list = this.#open.at(-1);
        if (list === undefined) return value;
        value = list.items.push(value) === list.count ? this.#open.pop()?.items : undefined;
      }
    }
    return undefined;
  }

  /** Adds a piece, and returns the values that it completes. Throws RespSyntaxError. */
  read(piece: Buffer): readonly RespValue[] {
    this.push(piece);
    const values: RespValue[] = [];
    for (let value = this.next(); value !== undefined; value = this.next()) values.push(value);
    return values;
  }

  #joinPieces(): void {
    if (this.#pieces.length === 0) return;
    const parts = this.#at < this.#bytes.length ? [this.#bytes.subarray(this.#at), ...this.#pieces] : this.#pieces;
    this.#bytes = parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts);
    [this.#at, this.#pieces] = [0, []];
  }

  /** Undefined: the item is not whole yet, or it is the head of a list. */
  #readItem(): RespValue | undefined {
    const [bytes, at] = [this.#bytes, this.#at];
    const marker = String.fromCharCode(bytes[at] as number);
    const end = bytes.indexOf('\r\n', at);
    if ((end < 0 ? bytes.length - 1 : end) - at > MAX_LINE) throw this.#unexpected(marker);
    if (end < 0) return this.#waitFor(this.#unread + 1);
    const next = end + 2;
    if (this.#commandsOnly && marker !== this.#commandMarker) throw this.#unexpected(end === at ? '' : marker);
    if (marker === '+') return this.#consume(next, bytes.subarray(at + 1, end));
    if (marker === '-') return this.#consume(next, new RespError(bytes.toString('utf8', at + 1, end)));
    const line = bytes.toString('latin1', at + 1, end);
    const pattern = marker === ':' ? /^-?\d+$/ : this.#commandsOnly ? /^\d+$/ : /^(\d+|-1)$/;
    if (!':$*'.includes(marker) || !pattern.test(line)) throw this.#unexpected(marker);
    const number = Number(line);
    if (marker === ':' || number < 0) return this.#consume(next, marker === ':' ? number : null);
    if (marker === '$') return this.#readBulk(next, next + number);
    if (this.#open.length >= this.#maxDepth) throw new RespDepthError(`lists are nested more than ${this.#maxDepth} deep`);
    if (number > 0) this.#open.push({ items: [], count: number });
    return this.#consume(next, number > 0 ? undefined : []);
  }

  #readBulk(start: number, end: number): Buffer | undefined {
    if (end + 2 > this.#bytes.length) return this.#waitFor(end + 2 - this.#at);
    // Redis skips these two bytes of a command without looking at them.
    if (!this.#commandsOnly && this.#bytes.readUInt16BE(end) !== CRLF) throw new RespSyntaxError('a string is longer than its length');
    return this.#consume(end + 2, this.#bytes.subarray(start, end));
  }

  #consume<T>(until: number, value: T): T {
    this.#unread -= until - this.#at;
    this.#at = until;
    this.#needed = 1;
    return value;
  }

  #waitFor(bytes: number): undefined {
    this.#needed = bytes;
    return undefined;
  }

  get #commandMarker(): string {
    return this.#open.length === 0 ? '*' : '$';
  }

  #unexpected(marker: string): RespSyntaxError {
    return new RespSyntaxError(this.#commandsOnly ? `expected '${this.#commandMarker}', got '${marker}'` : 'a line is not RESP');
  }
}
