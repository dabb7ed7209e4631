/**
 * One HTTP connection of one client, with one exchange at a time. It distinguishes a request that was never sent (the
 * connection was refused or not ready in time) from one without an answer. Only the first certainly had no effect. The
 * size of answers is limited. After a time-out the connection is closed, so that a late answer is not taken for the next
 * one.
 */
import { Agent, request } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { Broken } from './completion.ts';
import type { Patience } from './patience.ts';
import { type Destination, tlsFailure, tlsOptions } from './tls.ts';

const MAX_BYTES = 16 << 20;
const ONE_CONNECTION = { keepAlive: true, maxSockets: 1 };

export interface Answer {
  readonly status: number;
  readonly body: string;
}

export class HttpExchange {
  readonly #address: Destination;
  readonly #patience: Patience;
  readonly #authorization: string | null;
  readonly #agent: Agent;

  /** `authorization` is the value of that header. */
  constructor(address: Destination, patience: Patience, authorization: string | null = null) {
    this.#address = address;
    this.#patience = patience;
    this.#authorization = authorization;
    const { host, tls } = address;
    this.#agent = tls === undefined ? new Agent(ONE_CONNECTION) : new TlsAgent({ ...ONE_CONNECTION, ...tlsOptions(host, tls) });
  }

  /** Rejects only with Broken. */
  async send(method: string, path: string, body = '', more: { readonly [header: string]: string } = {}): Promise<Answer> {
    const { status, bytes } = await this.#exchange(method, path, body, more);
    return { status, body: bytes.toString('utf8') };
  }

  /** A long answer of which only a part is wanted. Rejects only with Broken. */
  async bytes(path: string): Promise<Buffer> {
    return (await this.#exchange('GET', path, '', {})).bytes;
  }

  #exchange(
    method: string,
    path: string,
    body: string,
    more: { readonly [header: string]: string },
  ): Promise<{ readonly status: number; readonly bytes: Buffer }> {
    return new Promise((resolve, reject) => {
      let sent = false;
      const { host, port, tls } = this.#address;
      const [protocol, ready] = tls === undefined ? ['http:', 'connect'] : ['https:', 'secureConnect'];
      const headers = {
        'content-type': 'application/json',
        'content-length': Buffer.byteLength(body),
        ...(this.#authorization === null ? {} : { authorization: this.#authorization }),
        ...more,
      };
      const asked = request({ protocol, host, port, method, path, headers, agent: this.#agent }, (response) => {
        const pieces: Buffer[] = [];
        let bytes = 0;
        response.on('data', (piece: Buffer) => {
          bytes += piece.length;
          if (bytes > MAX_BYTES) asked.destroy(new Broken('ANSWER_TOO_LONG', true));
          else pieces.push(piece);
        });
        response.on('end', () => {
          clearTimeout(timer);
          resolve({ status: response.statusCode ?? 0, bytes: Buffer.concat(pieces) });
        });
        response.on('error', () => fail(new Broken('CONNECTION_LOST', true)));
      });
      const fail = (error: Broken): void => {
        clearTimeout(timer);
        reject(error);
      };
      const timer = setTimeout(() => asked.destroy(new Broken('LC_TIMEOUT', sent)), this.#patience());
      asked.on('socket', (socket) => {
        if (!socket.connecting) sent = true;
        else socket.once(ready, () => (sent = true));
      });
      asked.on('error', (error: NodeJS.ErrnoException) => {
        if (error instanceof Broken) return fail(error);
        fail(new Broken(tlsFailure(error) ?? (sent ? 'CONNECTION_LOST' : (error.code ?? 'UNREACHABLE')), sent));
      });
      asked.end(body);
    });
  }

  close(): void {
    this.#agent.destroy();
  }
}
