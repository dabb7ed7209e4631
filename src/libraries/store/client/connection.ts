/**
 * The HTTP/2 connection to one member. While calls are open it probes the member with an empty transaction, which needs no
 * permission and also tells whether the member has a leader. HTTP/2 pings would not do: etcd disconnects a client that pings
 * more often than every five seconds, and a proxy answers them itself. Silence is counted in timer ticks, so that a
 * blocked event loop of our own does not look like a dead member.
 */

import { type ClientHttp2Session, connect } from 'node:http2';
import { isIP, type Socket, connect as tcpConnect } from 'node:net';
import { checkServerIdentity, connect as tlsConnect } from 'node:tls';
import { clearInterval, performance, setInterval } from '../../../base/node/real-time.ts';
import { etcdErrors, type Method, methods } from '../messages/index.ts';
import { Call } from './call.ts';
import { AttemptFailed, broken, type Failure, failureOfSocket } from './failure.ts';
import type { Settings } from './options.ts';

const TICKS_PER_TIMEOUT = 4;
const TICKS_PER_PROBE = 2;
/** A connection has 2^31 stream ids. It is replaced well before they run out. */
const LAST_STREAM_ID = 2 ** 30;
const WINDOW_BYTES = 4 * 1024 * 1024;

export interface CallOptions {
  readonly token?: string | undefined;
  /** The member may answer although it has no leader. */
  readonly local?: boolean | undefined;
  /** The call is given up as soon as the member has no leader. */
  readonly movable?: boolean | undefined;
}

function openSocket(endpoint: string, { secureContext, serverName }: Settings): Socket {
  const url = new URL(endpoint);
  const host = url.hostname.replace(/^\[|\]$/g, '');
  if (url.protocol === 'http:') return tcpConnect({ host, port: Number(url.port || 80) });
  const name = serverName ?? host;
  return tlsConnect({
    host,
    port: Number(url.port || 443),
    ALPNProtocols: ['h2'],
    ...(secureContext === undefined ? {} : { secureContext }),
    ...(isIP(name) === 0 ? { servername: name } : {}),
    checkServerIdentity: (_host, certificate) => checkServerIdentity(name, certificate),
  });
}

export class Connection {
  readonly endpoint: string;
  /** Resolves when the socket is closed. */
  readonly closed: Promise<void>;
  readonly #socket: Socket;
  readonly #session: ClientHttp2Session;
  readonly #timeoutMs: number;
  readonly #timer: NodeJS.Timeout;
  readonly #calls = new Map<Pick<Call<object, object>, 'cancel'>, CallOptions>();
  #failure: Failure | null = null;
  #probing: Promise<void> | null = null;
  #heardAt = Number.NEGATIVE_INFINITY;
  #silentTicks = 0;
  #busyTicks = 0;

  constructor(endpoint: string, settings: Settings) {
    this.endpoint = endpoint;
    this.#timeoutMs = settings.probeTimeoutMs;
    this.#socket = openSocket(endpoint, settings);
    this.closed = new Promise((resolve) => this.#socket.once('close', () => resolve()));
    this.#socket.on('error', (error) => this.destroy(failureOfSocket(error)));
    this.#session = connect(endpoint, {
      createConnection: () => this.#socket,
      settings: { initialWindowSize: WINDOW_BYTES, enablePush: false },
      maxSessionMemory: 4096,
    });
    this.#session.on('connect', () => this.#session.destroyed || this.#session.setLocalWindowSize(4 * WINDOW_BYTES));
    this.#session.on('error', (error) => this.destroy(failureOfSocket(error)));
    this.#session.on('close', () => this.destroy(broken('the connection was closed')));
    this.#timer = setInterval(() => this.#tick(), this.#timeoutMs / TICKS_PER_TIMEOUT).unref();
  }

  get isUsable(): boolean {
    return this.#failure === null && !this.#session.closed && !this.#session.destroyed;
  }

  /** Whether the member has answered so recently that a write may be risked without a probe. */
  get isFresh(): boolean {
    return performance.now() - this.#heardAt < this.#timeoutMs / 2;
  }

  /** Throws `AttemptFailed`. */
  open<Request extends object, Response extends object>(method: Method<Request, Response>, options: CallOptions): Call<Request, Response> {
    if (!this.isUsable) throw new AttemptFailed({ ...(this.#failure ?? broken('the connection was closed')), mayHaveApplied: false });
    const stream = this.#session.request({
      ':method': 'POST',
      ':path': method.grpcPath,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...(options.local ? {} : { hasleader: 'true' }),
      ...(options.token === undefined ? {} : { token: options.token }),
    });
    const call = new Call(stream, method, () => {
      this.#heardAt = performance.now();
      this.#silentTicks = 0;
    });
    // An idle connection does not keep the process alive.
    if (this.#calls.size === 0) this.#socket.ref();
    this.#calls.set(call, options);
    call.onClose(() => {
      this.#calls.delete(call);
      if (this.#calls.size === 0 && this.#failure === null) this.#socket.unref();
    });
    if ((stream.id ?? 0) > LAST_STREAM_ID) this.#session.close();
    return call;
  }

  /** Resolves when the member has answered, whatever it said. Throws `AttemptFailed`. */
  probe(): Promise<void> {
    this.#probing ??= this.#sendProbe().finally(() => {
      this.#probing = null;
    });
    return this.#probing;
  }

  destroy(failure: Failure): void {
    if (this.#failure !== null) return;
    this.#failure = failure;
    clearInterval(this.#timer);
    for (const call of this.#calls.keys()) call.cancel(failure);
    this.#socket.ref();
    this.#session.destroy();
    this.#socket.destroy();
  }

  async #sendProbe(): Promise<void> {
    const sentAt = performance.now();
    try {
      const call = this.open(methods.txn, {});
      call.send({}, true);
      await call.single();
    } catch (error) {
      if (!(error instanceof AttemptFailed) || this.#heardAt < sentAt) throw error;
      if (error.failure.reason !== etcdErrors.noLeader.message) return;
      for (const [call, { movable, local }] of this.#calls) if (movable && !local) call.cancel(broken(error.failure.reason));
    }
  }

  #tick(): void {
    if (this.#calls.size === 0) {
      this.#silentTicks = 0;
      this.#busyTicks = 0;
    } else if (this.#probing !== null || !this.isUsable) {
      if (++this.#silentTicks > TICKS_PER_TIMEOUT) this.destroy(broken(`no answer for ${this.#timeoutMs} ms`));
    } else if (++this.#busyTicks % TICKS_PER_PROBE === 0) {
      this.#silentTicks = 1;
      // A failure of the connection reaches the open calls by itself.
      this.probe().catch(() => {});
    }
  }
}
