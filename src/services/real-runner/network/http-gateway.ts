/**
 * Takes the HTTP calls of one instance: to outside hosts and to other services. In the fence they arrive here whatever their address.
 * Without it they come as requests to a proxy. Each call is a step.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { getOrCreate } from '../../../base/core/index.ts';
import { StepReader } from '../../stores/index.ts';
import { HttpRequests, SEND_MAIL } from '../../wire/index.ts';
import type { Authority } from './certificates.ts';
import {
  type HttpRequest,
  type HttpResponse,
  type HttpTarget,
  readRequest,
  sendTo,
  textOfRequest,
  writeResponse,
} from './http-messages.ts';
import type { Outside } from './outside.ts';
import type { Link, Owner, Tap, TappedInstance } from './tap.ts';

export interface GatewayParts {
  readonly tap: Tap;
  readonly outside: Outside;
  readonly authority: Authority;
  isTlsPort(port: number): boolean;
  /** The instance that takes the calls of `caller` to this address, if that is one of a service. */
  serviceAt(url: URL, caller: TappedInstance): (HttpTarget & { readonly service: string }) | undefined;
}

const UNAVAILABLE: HttpResponse = { status: 503, headers: { 'content-type': 'text/plain' }, body: Buffer.from('Service Unavailable') };

/** The address that a client has connected to. */
export const localHostOf = ({ localAddress = '' }: Socket): string => localAddress.replace(/^::ffff:/, '');

/** Takes over a connection whose client begins a handshake of TLS. */
export function acceptTls(socket: Socket, authority: Authority, host = localHostOf(socket)): TLSSocket {
  return new TLSSocket(socket, {
    isServer: true,
    secureContext: authority.contextFor(host),
    SNICallback: (name, done) => done(null, authority.contextFor(name)),
  });
}

export class HttpGateway {
  readonly #parts: GatewayParts;
  readonly #instance: TappedInstance;
  readonly #server: Server;
  /** The hosts whose certificate the instance has accepted. */
  readonly #trusted = new Set<unknown>();
  readonly #handshakeEnds = new WeakMap<Socket, () => void>();

  constructor(parts: GatewayParts, instance: TappedInstance) {
    this.#parts = parts;
    this.#instance = instance;
    this.#server = createServer({ keepAliveTimeout: 0, noDelay: true }, (incoming, outgoing) => void this.#serve(incoming, outgoing));
    this.#server.on('connect', ({ url = '' }: IncomingMessage, socket: Socket) => {
      this.#handshakeEnds.get(socket)?.();
      const target = URL.canParse(`tunnel://${url}`) ? new URL(`tunnel://${url}`) : undefined;
      socket.on('error', () => undefined).write('HTTP/1.1 200 OK\r\n\r\n');
      this.accept(socket, Number(target?.port), target?.hostname);
    });
  }

  /** `port` and `host` are those that the client means. */
  accept(socket: Socket, port: number, host?: string): void {
    socket.setNoDelay(true);
    if (!this.#parts.isTlsPort(port)) return this.#open(socket);
    const secure = acceptTls(socket, this.#parts.authority, host);
    const nameOf = (): unknown => (secure as { readonly servername?: unknown }).servername;
    secure.once('secure', () => this.#trusted.add(nameOf()));
    secure.once('close', () => {
      // A restart may also end a handshake.
      if (!this.#trusted.has(nameOf()) && typeof nameOf() === 'string') this.#parts.outside.distrusted.add(String(nameOf()));
    });
    this.#open(secure);
  }

  #open(socket: Socket): void {
    this.#handshakeEnds.set(socket, this.#parts.tap.expectCall(socket));
    this.#server.emit('connection', socket);
  }

  async #serve(incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    const { socket } = incoming;
    this.#parts.tap.incompleteCallCount++;
    this.#handshakeEnds.get(socket)?.();
    const given = await readRequest(incoming).finally(() => this.#parts.tap.incompleteCallCount--);
    const base = `${socket instanceof TLSSocket ? 'https' : 'http'}://${incoming.headers.host}`;
    const url = given && URL.canParse(base) ? new URL(given.path.startsWith('/') ? base + given.path : given.path, base) : null;
    const response = given && url && (await this.#call(url, { ...given, path: url.pathname + url.search }, socket).catch(() => null));
    if (response === null) socket.destroy();
    else writeResponse(outgoing, response);
  }

  /** Null: the caller gets no answer. */
  async #call(url: URL, message: HttpRequest, socket: Socket): Promise<HttpResponse | null> {
    const { tap, outside, serviceAt } = this.#parts;
    const target = serviceAt(url, this.#instance);
    const link = tap.open(this.#instance, target?.service ?? url.hostname);
    link.clientPort = socket.remotePort;
    getOrCreate(outside.callers, url.origin, () => new Set()).add(this.#instance.id);
    // The other service shows for itself whether it is at work.
    link.isAwaiting = target === undefined;
    const headers = { ...message.headers, 'content-length': String(message.body.length) };
    const carryOut = (owner: Owner | null) =>
      target === undefined
        ? outside.answer(url.origin, message, this.#instance.id)
        : sendTo(target, message, { operation: owner?.operation, call: owner?.call });
    return asStep(tap, link, textOfRequest({ ...message, headers }), { carryOut, socket, outage: UNAVAILABLE });
  }
}

interface Call<Answer> {
  carryOut(owner: Owner | null): Promise<Answer | null>;
  /** The connection of the service. */
  readonly socket: Socket;
  /** What the service gets during an outage. */
  readonly outage: Answer;
}

/** Passes a call in the form of HTTP through the tap, and closes its link. Resolves with null if there is no answer, or if it is lost. */
export async function asStep<Answer extends Pick<HttpResponse, 'status' | 'body'>>(
  tap: Tap,
  link: Link,
  text: string,
  { carryOut, socket, outage }: Call<Answer>,
): Promise<Answer | null> {
  const noteClosing = (): void => tap.noteClosing(link);
  socket.once('close', noteClosing);
  try {
    const bytes = Buffer.from(text, 'latin1');
    const request = new HttpRequests().read(bytes) ?? { kind: 'call', statement: text.split(' ', 1).join() };
    const line = text.slice(0, text.indexOf(' HTTP/1.1'));
    const opening = Buffer.from(line === SEND_MAIL ? 'MAIL FROM:' : `${line} HTTP/1.1`, 'latin1');
    const stepOrigin = link.instance.sources.of(opening, undefined, link.clientPort);
    const asked = await tap.ask(link, request);
    const answer = asked.failure === undefined ? await carryOut(asked.owner) : outage;
    if (answer === null) return null;
    const reader = new StepReader(link.peer, 0);
    reader.add('sent', bytes);
    reader.add(
      'received',
      Buffer.concat([Buffer.from(`HTTP/1.1 ${answer.status}\r\ncontent-length: ${answer.body.length}\r\n\r\n`), answer.body]),
    );
    return (await tap.answer(link, asked, { ...reader.take(request), ...stepOrigin })) ? answer : null;
  } finally {
    // `Successions` still references this link, and would otherwise treat its request as blocked on this call.
    link.isAwaiting = false;
    socket.off('close', noteClosing);
    tap.links.delete(link);
  }
}
