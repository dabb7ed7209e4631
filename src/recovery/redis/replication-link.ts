/** Poses as a replica, to get a part of a server's backlog or a copy of all its data (replication.c). */
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { tlsOptions } from '../../systems/index.ts';
import { ServerError } from '../step.ts';
import { encoded } from './commands.ts';
import type { Server } from './server.ts';

/** While a server prepares a copy, it sends an empty line every second. */
const SILENT_MS = 60_000;
const MARK_BYTES = 40;

class Link {
  readonly #node: string;
  readonly #socket: Socket;
  readonly #pieces: AsyncIterator<Buffer>;
  #unread: Buffer = Buffer.alloc(0);

  constructor({ address: { node, host, port, tls } }: Server) {
    this.#node = node;
    this.#socket = tls === undefined ? connect({ host, port }) : connectTls({ host, port, ...tlsOptions(host, tls) });
    this.#socket.setTimeout(SILENT_MS, () => this.#socket.destroy(new Error('it sends nothing')));
    this.#pieces = this.#socket[Symbol.asyncIterator]();
  }

  /** The next bytes, at most `limit`. */
  async piece(limit = Number.POSITIVE_INFINITY): Promise<Buffer> {
    if (this.#unread.length === 0) {
      const next = await this.#pieces.next().catch(() => null);
      if (next === null || next.done === true) throw new ServerError(this.#node, 'CONNECTION_LOST', 'the replication link was lost');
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

  async ask(words: readonly string[], waiting?: () => void): Promise<string> {
    this.#socket.write(encoded(words));
    const reply = await this.line(waiting);
    const code = /unknown command/.test(reply) ? 'UNKNOWN_COMMAND' : (/^-(\w+)/.exec(reply)?.[1] ?? null);
    if (code !== null) throw new ServerError(this.#node, code, `${words[0]} failed with ${code}`);
    return reply;
  }

  close(): void {
    this.#socket.destroy();
  }
}

async function logIn(link: Link, { address: { user, password } }: Server): Promise<void> {
  // A server without a password answers ERR. Any other refusal shows in the next command.
  if (password !== undefined) await link.ask(['AUTH', ...(user === undefined ? [] : [user]), password]).catch(() => undefined);
  await link.ask(['REPLCONF', 'capa', 'eof', 'capa', 'psync2']);
}

/** The backlog does not reach back that far, or is of another history. */
export class NotInBacklog extends Error {}

/** The bytes of the history `id` after the offset `from`, up to the offset `to`. Throws NotInBacklog and ServerError. */
export async function* backlog(server: Server, id: string, from: number, to: number): AsyncGenerator<Buffer> {
  if (from === to) return;
  // A PSYNC that cannot be served makes the server fork for a full copy.
  const { repl_backlog_active: isActive, repl_backlog_first_byte_offset: first, master_replid, master_replid2 } = await server.info();
  if (isActive !== '1' || Number(first) > from + 1 || (id !== master_replid && id !== master_replid2)) throw new NotInBacklog();
  const link = new Link(server);
  try {
    await logIn(link, server);
    if (!(await link.ask(['PSYNC', id, String(from + 1)])).startsWith('+CONTINUE')) throw new NotInBacklog();
    yield* link.bytes(to - from);
  } finally {
    link.close();
  }
}

/** Passes on a snapshot in Redis' own format, and returns the history and offset that it shows. `waiting` may throw. */
export async function fullCopy(
  server: Server,
  take: (piece: Buffer) => void,
  waiting: () => void,
): Promise<readonly [id: string, offset: number]> {
  const link = new Link(server);
  try {
    await logIn(link, server);
    const [, id = '', offset] = (await link.ask(['PSYNC', '?', '-1'], waiting)).split(' ');
    const header = await link.line(waiting);
    if (/^\$\d+$/.test(header)) {
      for await (const piece of link.bytes(Number(header.slice(1)))) take(piece);
      return [id, Number(offset)];
    }
    if (!header.startsWith('$EOF:')) throw new ServerError(server.node, 'NO_COPY', 'it could not make a snapshot: see its log');
    // Without a file, the size is not known before, and a mark ends the snapshot. Nothing follows it until a replica acknowledges.
    for (let held: Buffer = Buffer.alloc(0); held.toString('latin1') !== header.slice(5); ) {
      const bytes = Buffer.concat([held, await link.piece()]);
      held = bytes.subarray(Math.max(0, bytes.length - MARK_BYTES));
      take(bytes.subarray(0, bytes.length - held.length));
    }
    return [id, Number(offset)];
  } finally {
    link.close();
  }
}
