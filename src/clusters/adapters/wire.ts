/**
 * One TCP or TLS connection with one request at a time, for binary protocols. The parser gets all bytes received
 * since the request, and returns how many of them form the answer. After a time-out the connection is closed, so that a
 * late answer is not taken for the next one. The size of an answer is limited.
 */
import { createConnection, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { Broken, Refused } from './completion.ts';
import { type Destination, type Tls, tlsFailure, tlsOptions } from './tls.ts';

const FINISH_MS = 500;
const MAX_BYTES = 32 << 20;

export interface Parsed<T> {
  readonly value: T;
  readonly used: number;
}
/**
 * Returns null if the answer is incomplete. Throws if the bytes are not a valid answer: Broken, or the error for a
 * number out of bounds.
 */
export type Parser<T> = (bytes: Buffer) => Parsed<T> | null;

interface Waiting {
  readonly feed: () => void;
  readonly fail: (code: string) => void;
}

export class Wire {
  readonly #socket: Socket;
  #rest: Buffer = Buffer.alloc(0);
  #waiting: Waiting | null = null;
  #open = true;
  #turn: Promise<void> = Promise.resolve();

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('data', (piece: Buffer) => {
      this.#rest = this.#rest.length === 0 ? piece : Buffer.concat([this.#rest, piece]);
      if (this.#rest.length > MAX_BYTES) this.#end('ANSWER_TOO_LONG');
      else this.#waiting?.feed();
    });
    // In TLS 1.3 a server refuses a client's certificate only after the client has finished its handshake.
    socket.on('error', (error) => this.#end(tlsFailure(error) ?? 'CONNECTION_LOST'));
    socket.on('close', () => this.#end('CONNECTION_LOST'));
  }

  /** Rejects with a Broken which states that nothing was sent. */
  static connect({ host, port, tls }: Destination, timeoutMs: number): Promise<Wire> {
    if (tls === undefined) return Wire.#once('connect', createConnection({ host, port, noDelay: true }), timeoutMs);
    return Wire.#once('secureConnect', connectTls({ host, port, ...tlsOptions(host, tls) }).setNoDelay(), timeoutMs);
  }

  /** For protocols that begin unencrypted. The result takes the place of this wire. Rejects like `connect`. */
  async encrypted(host: string, tls: Tls, timeoutMs: number): Promise<Wire> {
    // A server sends nothing between its consent and the handshake.
    if (!this.#open || this.#rest.length > 0) {
      this.close();
      throw new Broken('TLS_FAILED', false);
    }
    this.#open = false;
    return await Wire.#once('secureConnect', connectTls({ socket: this.#socket, ...tlsOptions(host, tls) }), timeoutMs);
  }

  static #once(ready: 'connect' | 'secureConnect', socket: Socket, timeoutMs: number): Promise<Wire> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => socket.destroy(new Error('LC_TIMEOUT')), timeoutMs);
      const refuse = (error: NodeJS.ErrnoException): void => {
        clearTimeout(timer);
        socket.destroy();
        reject(new Broken(tlsFailure(error) ?? error.code ?? error.message, false));
      };
      socket.on('error', refuse);
      socket.once(ready, () => {
        clearTimeout(timer);
        socket.off('error', refuse);
        resolve(new Wire(socket));
      });
    });
  }

  get isOpen(): boolean {
    return this.#open;
  }

  /** The IP address and port of the other end. */
  get peer(): string {
    return `${this.#socket.remoteAddress}:${this.#socket.remotePort}`;
  }

  /** While no request waits, the connection no longer keeps the process alive. */
  unref(): void {
    this.#socket.unref();
  }

  /** Does not wait for an answer. */
  write(bytes: Buffer | string): void {
    if (this.#open) this.#socket.write(bytes);
  }

  /** Concurrent requests wait for each other. Rejects with Broken, or with the Refused that `parse` throws. */
  async ask<T>(question: Buffer | string, parse: Parser<T>, timeoutMs: number): Promise<T> {
    const answer = this.#turn.then(() => this.#ask(question, parse, timeoutMs));
    this.#turn = answer.then(
      () => {},
      () => {},
    );
    return await answer;
  }

  #ask<T>(question: Buffer | string, parse: Parser<T>, timeoutMs: number): Promise<T> {
    return new Promise((resolve, reject) => {
      if (!this.#open) return reject(new Broken('CONNECTION_LOST', false));
      const timer = setTimeout(() => this.#end('LC_TIMEOUT'), timeoutMs);
      const settle = (): void => {
        clearTimeout(timer);
        this.#waiting = null;
      };
      const feed = (): void => {
        try {
          const parsed = parse(this.#rest);
          if (parsed === null) return;
          settle();
          this.#rest = this.#rest.subarray(parsed.used);
          resolve(parsed.value);
        } catch (error) {
          settle();
          this.close();
          // Bytes that are no answer may be wrong in any way: the question was sent, and nothing is known.
          reject(error instanceof Broken || error instanceof Refused ? error : new Broken('GARBLED_ANSWER', true));
        }
      };
      const fail = (code: string): void => {
        settle();
        reject(new Broken(code, true));
      };
      this.#waiting = { feed, fail };
      this.#socket.write(question);
      // A server may speak first, or have spoken already.
      if (this.#rest.length > 0) feed();
    });
  }

  close(): void {
    this.#end('CLOSED');
  }

  /** Still sends what was written, as far as the other side accepts it. */
  finish(): void {
    if (!this.#open) return;
    this.#open = false;
    this.#waiting?.fail('CLOSED');
    this.#socket.end();
    setTimeout(() => this.#socket.destroy(), FINISH_MS).unref();
  }

  #end(code: string): void {
    if (!this.#open) return;
    this.#open = false;
    this.#rest = Buffer.alloc(0);
    this.#socket.destroy();
    this.#waiting?.fail(code);
  }
}
