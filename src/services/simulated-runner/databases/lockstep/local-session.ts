/** Asks a real server questions on its own machine, and gets the answers within the same step. */
import type { ServerNode } from './server-node.ts';

export interface SessionProtocol<Answer> {
  /** What a new connection sends first. It gets one answer. */
  readonly login?: Buffer;
  /** Returns what reads one connection: it takes the server's bytes, and returns the answers that they complete. */
  createReader(): (data: Buffer) => readonly Answer[];
}

interface Connection<Answer> {
  write(data: Buffer): void;
  unanswered: number;
  last: Answer | null;
  isClosed: boolean;
}

export class LocalSession<Answer> {
  readonly #server: ServerNode;
  readonly #protocol: SessionProtocol<Answer>;
  #connection: Connection<Answer> | null = null;

  constructor(server: ServerNode, protocol: SessionProtocol<Answer>) {
    this.#server = server;
    this.#protocol = protocol;
  }

  /** Null if the server is busy or refuses the connection. A busy server still carries the request out later. */
  ask(request: Buffer): Answer | null {
    if (!this.#server.isListening) return null;
    if (this.#connection === null || this.#connection.isClosed) this.#connection = this.#connect();
    return this.#connection.isClosed ? null : send(this.#connection, request);
  }

  /** A request has not been answered yet. */
  get isBusy(): boolean {
    return this.#connection !== null && !this.#connection.isClosed && this.#connection.unanswered > 0;
  }

  #connect(): Connection<Answer> {
    const { login, createReader } = this.#protocol;
    const read = createReader();
    const connection: Connection<Answer> = { write: () => undefined, unanswered: 0, last: null, isClosed: false };
    connection.write = this.#server.connectLocally((data) => {
      connection.isClosed = data === null;
      for (const answer of data === null ? [] : read(data)) {
        connection.unanswered--;
        connection.last = answer;
      }
    });
    if (login !== undefined) send(connection, login);
    return connection;
  }
}

function send<Answer>(connection: Connection<Answer>, request: Buffer): Answer | null {
  connection.unanswered++;
  connection.write(request);
  return connection.unanswered === 0 ? connection.last : null;
}
