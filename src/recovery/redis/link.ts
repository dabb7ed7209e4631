/** A connection to Redis that keeps bytes as they are, and can read a stream. */
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { tlsOptions } from '../../systems/index.ts';
import { ServerError } from '../step.ts';
import { encoded } from './commands.ts';
import type { Server } from './server.ts';

/** While a server prepares a copy, it sends an empty line every second. */
const SILENT_MS = 60_000;

export class Link {
  readonly #node: string;
  readonly #socket: Socket;
  readonly #pieces: AsyncIterator<Buffer>;
  #unread: Buffer = Buffer.alloc(0);

  private constructor({ address: { node, host, port, tls } }: Server) {
    this.#node = node;
    this.#socket = tls === undefined ? connect({ host, port }) : connectTls({ host, port, ...tlsOptions(host, tls) });
    this.#socket.setTimeout(SILENT_MS, () => this.#socket.destroy(new Error('it sends nothing')));
    this.#pieces = this.#socket[Symbol.asyncIterator]();
  }

  static async open(server: Server): Promise<Link> {
    const { user, password } = server.address;
    const link = new Link(server);
    // A server without a password answers ERR. Any other refusal shows in the next command.
    if (password !== undefined) await link.ask(['AUTH', ...(user === undefined ? [] : [user]), password]).catch(() => undefined);
    return link;
  }

  /** The next bytes, at most `limit`. */
  async piece(limit = Number.POSITIVE_INFINITY): Promise<Buffer> {
    if (this.#unread.length === 0) {
      const next = await this.#pieces.next().catch(() => null);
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
    const code = /unknown command/.test(reply) ? 'UNKNOWN_COMMAND' : (/^-(\w+)/.exec(reply)?.[1] ?? null);
    if (code !== null) throw new ServerError(this.#node, code, `${words[0]} failed with ${code}`);
    return reply;
  }

  /** For a command that answers with a binary string, or with none. */
  async askBytes(words: readonly (string | Buffer)[]): Promise<Buffer | null> {
    const length = Number((await this.ask(words)).slice(1));
    const pieces: Buffer[] = [];
    for await (const piece of this.bytes(length)) pieces.push(piece);
    return length < 0 ? null : Buffer.concat(pieces);
  }

  close(): void {
    this.#socket.destroy();
  }
}
