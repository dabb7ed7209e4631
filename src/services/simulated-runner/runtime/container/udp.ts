/**
 * UDP as clients of StatsD and syslog use it: a datagram to an agent that is not there is lost without an error.
 * A socket that could receive, or that sends to another node, is refused.
 */
import dgram from 'node:dgram';
import { EventEmitter } from 'node:events';
import type { AddressInfo } from 'node:net';
import { hostOf } from '../network/tcp-handle.ts';
import { type Life, refuse } from '../process/life.ts';
import { whileSimulated } from '../process/replace.ts';

class SendOnlySocket extends EventEmitter {
  readonly type: string;
  readonly #life: Life;
  readonly #port: number;

  constructor(life: Life, options: unknown) {
    super();
    this.type = typeof options === 'string' ? options : (options as dgram.SocketOptions).type;
    this.#life = life;
    this.#port = hostOf(life).freePort();
  }

  #refusal(): Error {
    return refuse(this.#life.name, 'UDP between nodes', 'use TCP or HTTP');
  }

  #checkDestination(host: unknown): void {
    const own = hostOf(this.#life);
    const node = typeof host === 'string' ? (own.names.get(host) ?? own.nodeAt(host)) : null;
    if (node !== null && node !== own.id) throw this.#refusal();
  }

  /** Emits `event` soon, also to the callback among `args`. */
  #announce(event: string, args: readonly unknown[]): this {
    const done = args.at(-1);
    if (typeof done === 'function') this.once(event, done as () => void);
    this.#life.schedule(0, () => this.emit(event));
    return this;
  }

  bind(...args: readonly unknown[]): this {
    const [first] = args;
    if (Number(typeof first === 'object' ? (first as dgram.BindOptions | null)?.port : first) > 0) throw this.#refusal();
    return this.#announce('listening', args);
  }

  connect(...args: readonly unknown[]): void {
    this.#checkDestination(args[1]);
    this.#announce('connect', args);
  }

  send(message: string | Uint8Array | readonly (string | Uint8Array)[], ...rest: readonly unknown[]): void {
    this.#checkDestination(rest.findLast((arg) => typeof arg === 'string'));
    const bytes = [message].flat().reduce((sum, piece) => sum + Buffer.byteLength(piece), 0);
    const done = rest.at(-1);
    if (typeof done === 'function') this.#life.schedule(0, () => done(null, bytes));
  }

  close(...args: readonly unknown[]): this {
    return this.#announce('close', args);
  }

  address(): AddressInfo {
    return { address: '0.0.0.0', family: 'IPv4', port: this.#port };
  }

  addMembership(): never {
    throw this.#refusal();
  }

  setBroadcast(): never {
    throw this.#refusal();
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  disconnect(): void {}
  setTTL(): void {}
  setSendBufferSize(): void {}
}

export function simulateUdp(): void {
  whileSimulated(dgram, 'createSocket', (life, [options]) => new SendOnlySocket(life, options));
}
