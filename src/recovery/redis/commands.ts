/** Commands as Redis sends them to a replica: arrays of binary strings. */

export type Command = readonly Buffer[];

export class NotCommands extends Error {}

export type Word = Buffer | string | number;

export function encoded(words: readonly Word[]): Buffer {
  const parts = words.map((word) => (typeof word === 'number' ? String(word) : word));
  const lengths = parts.map((part) => Buffer.byteLength(part));
  const head = `*${parts.length}\r\n`;
  const bytes = Buffer.allocUnsafe(lengths.reduce((sum, length) => sum + String(length).length + length + 5, head.length));
  let at = bytes.write(head);
  for (const [i, part] of parts.entries()) {
    at += bytes.write(`$${lengths[i]}\r\n`, at, 'latin1');
    at += typeof part === 'string' ? bytes.write(part, at) : part.copy(bytes, at);
    at = bytes.writeUInt16BE(0x0d0a, at);
  }
  return bytes;
}

export const nameOf = ([name]: Command): string => name?.toString('latin1').toUpperCase() ?? '';

/** A count takes at most this many bytes, with its marker and line end. */
const LONGEST_COUNT = 24;

/** Parses a stream in pieces of any size. Its time is linear also for a value that spans many pieces. */
export class CommandParser {
  #pieces: Buffer[] = [];
  #length = 0;
  #needed = 1;
  #words: Buffer[] = [];
  #missingWords = 0;

  /** Whether the stream so far ends with a whole command. */
  get isAtBoundary(): boolean {
    return this.#length === 0 && this.#missingWords === 0;
  }

  /** The commands that this piece completes. Throws NotCommands. */
  push(piece: Buffer): readonly Command[] {
    this.#pieces.push(piece);
    this.#length += piece.length;
    if (this.#length < this.#needed) return [];
    const bytes = Buffer.concat(this.#pieces);
    const commands: Command[] = [];
    let at = 0;
    for (this.#needed = 1; at < bytes.length; ) {
      const end = bytes.subarray(at, at + LONGEST_COUNT).indexOf('\r\n');
      if (end < 0 && bytes.length - at < LONGEST_COUNT) break;
      const header = bytes.toString('latin1', at, at + Math.max(0, end));
      if (!(this.#missingWords === 0 ? /^\*[1-9]\d*$/ : /^\$\d+$/).test(header)) throw new NotCommands('the stream holds no command here');
      const [count, start] = [Number(header.slice(1)), at + end + 2];
      if (this.#missingWords === 0) {
        [this.#missingWords, this.#words, at] = [count, [], start];
        continue;
      }
      if (start + count + 2 > bytes.length) {
        this.#needed = start + count + 2 - at;
        break;
      }
      this.#words.push(bytes.subarray(start, start + count));
      at = start + count + 2;
      if (--this.#missingWords === 0) commands.push(this.#words);
    }
    this.#pieces = [bytes.subarray(at)];
    this.#length = bytes.length - at;
    return commands;
  }
}

/** Commands that run as one, in the database that was selected for each. */
export type Transaction = readonly { readonly database: number | null; readonly command: Command }[];

/** These pass through the stream, and change no data. */
const NO_WRITES = /^(PING|REPLCONF|S?PUBLISH)$/;

/** Groups a stream's writes. `database` is the one selected at its start; null: that is unknown. */
export async function* transactionsIn(
  pieces: AsyncIterable<Buffer>,
  database: number | null,
  onSelect: (database: number) => void = () => undefined,
): AsyncGenerator<Transaction> {
  const parser = new CommandParser();
  let [selected, isOpen] = [database, false];
  let writes: Transaction[number][] = [];
  for await (const piece of pieces)
    for (const command of parser.push(piece)) {
      const name = nameOf(command);
      if (name === 'SELECT') {
        selected = Number(command[1]);
        onSelect(selected);
      } else if (name === 'MULTI' || name === 'EXEC') isOpen = name === 'MULTI';
      else if (!NO_WRITES.test(name)) writes.push({ database: selected, command });
      if (isOpen || writes.length === 0) continue;
      yield writes;
      writes = [];
    }
  if (isOpen || !parser.isAtBoundary) throw new NotCommands('the stream ends within a command');
}

const SELECT = Buffer.from('*2\r\n$6\r\nSELECT\r\n');

/** The database that is selected at the end of `bytes`, which may begin within a command. Null: they do not show it. */
export function selectedAfter(bytes: Buffer): number | null {
  // A value may look like a SELECT, but then what follows it is no sequence of commands.
  for (let at = bytes.lastIndexOf(SELECT); at >= 0; at = at === 0 ? -1 : bytes.lastIndexOf(SELECT, at - 1)) {
    const parser = new CommandParser();
    try {
      const [first] = parser.push(bytes.subarray(at));
      if (parser.isAtBoundary) return Number(first?.[1]);
    } catch (error) {
      if (!(error instanceof NotCommands)) throw error;
    }
  }
  return null;
}
