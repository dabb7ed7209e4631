/** A connection to Redis that keeps bytes as they are, and can read a stream. */
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { RespError, RespParser, RespSyntaxError, tlsOptions } from '../../../clusters/adapters/index.ts';
import { ServerError } from '../step.ts';
import { encoded, type Word } from './commands.ts';
import type { Reply } from './replies.ts';
import type { Server } from './server.ts';

/** While a server prepares a copy, it sends an empty line every second. */
const SILENT_MS = 60_000;

/** Redis has only the code `ERR` for a command that it lacks, and for one that a script may not run. */
function parseErrorCode(text: string): string {
  if (/^ERR unknown command/.test(text)) return 'UNKNOWN_COMMAND';
  if (/^ERR (ACL failure in script|The user executing the script)/.test(text)) return 'NOPERM';
  return /^\w+/.exec(text)?.[0] ?? 'ERR';
}

export class Link {
  /** Awaited after each exchange of `send`, with the size of the request. */
  afterSend: ((bytes: number) => Promise<void>) | null = null;
  readonly #node: string;
  readonly #socket: Socket;
  readonly #pieces: AsyncIterator<Buffer>;
  readonly #parser = new RespParser();
  #isWaiting = false;
  #unread: Buffer = Buffer.alloc(0);

  private constructor({ address: { node, host, port, tls } }: Server) {
    this.#node = node;
    this.#socket = tls === undefined ? connect({ host, port }) : connectTls({ host, port, ...tlsOptions(host, tls) });
    // An error shows in the next read. A link may be idle for long while another one works.
    this.#socket.setNoDelay().on('error', () => undefined);
    this.#socket.setTimeout(SILENT_MS).on('timeout', () => this.#isWaiting && this.#socket.destroy(new Error('it sends nothing')));
    this.#pieces = this.#socket[Symbol.asyncIterator]();
  }

  static async open(server: Server): Promise<Link> {
    const { user, password } = server.address;
    const link = new Link(server);
    if (password === undefined) return link;
    const [reply] = await link.send([['AUTH', ...(user === undefined ? [] : [user]), password]]);
    if (!(reply instanceof RespError) || /without any password configured|no password is set/.test(reply.text)) return link;
    link.close();
    throw link.errorOf('AUTH', reply);
  }

  static async use<T>(server: Server, work: (link: Link) => Promise<T>): Promise<T> {
    const link = await Link.open(server);
    return await work(link).finally(() => link.close());
  }

  /** The next bytes, at most `limit`. */
  async piece(limit = Number.POSITIVE_INFINITY): Promise<Buffer> {
    if (this.#unread.length === 0) {
      this.#isWaiting = true;
      const next = await this.#pieces.next().catch(() => null);
      this.#isWaiting = false;
      if (next === null || next.done === true) throw new ServerError(this.#node, 'CONNECTION_LOST', 'the connection was lost');
      this.#unread = next.value;
    }
    const piece = this.#unread.subarray(0, Math.min(limit, this.#unread.length));
    this.#unread = this.#unread.subarray(piece.length);
    return piece;
  }

  async *bytes(count: number): AsyncGenerator<Buffer> {
    for (let left = count; left > 0; ) {
      const piece = await this.piece(left);
      left -= piece.length;
      yield piece;
    }
  }

  /** The next line that is not empty. */
  async line(waiting: () => void = () => undefined): Promise<string> {
    for (let text = ''; ; ) {
      text += (await this.piece(1)).toString('latin1');
      if (!text.endsWith('\n')) continue;
      if (text.trim() !== '') return text.trim();
      waiting();
      text = '';
    }
  }

  /** The first line of the answer. Throws ServerError for an error. */
  async ask(words: readonly (string | Buffer)[], waiting?: () => void): Promise<string> {
    this.#socket.write(encoded(words));
    const reply = await this.line(waiting);
    if (reply.startsWith('-')) throw this.errorOf(String(words[0]), new RespError(reply.slice(1)));
    return reply;
  }

  /** The text of an error may hold data, so only its code is shown. */
  errorOf(what: string, { text }: RespError): ServerError {
    const code = parseErrorCode(text);
    return new ServerError(this.#node, code, `${what} failed with ${code}`);
  }

  /** Sends the commands together, and returns their replies, also those that are errors. */
  async send(commands: readonly (readonly Word[])[]): Promise<readonly Reply[]> {
    const replies: Reply[] = [];
    const request = Buffer.concat(commands.map(encoded));
    this.#socket.write(request);
    try {
      while (replies.length < commands.length) replies.push(...this.#parser.read(await this.piece()));
    } catch (error) {
      throw error instanceof RespSyntaxError ? new ServerError(this.#node, 'NOT_RESP', 'its answer is not that of Redis') : error;
    }
    await this.afterSend?.(request.length);
    return replies;
  }

  /** The same, but it throws ServerError for the first error. */
  async callAll(commands: readonly (readonly Word[])[]): Promise<readonly Reply[]> {
    const replies = await this.send(commands);
    for (const [i, reply] of replies.entries()) if (reply instanceof RespError) throw this.errorOf(String(commands[i]?.[0]), reply);
    return replies;
  }

  async call(command: readonly Word[]): Promise<Reply> {
    return (await this.callAll([command]))[0] ?? null;
  }

  close(): void {
    this.#socket.destroy();
  }
}
