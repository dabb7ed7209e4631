/** For tests: runs a client and a server of `node:http2` in one process, and records what each of them sees. */
import { once } from 'node:events';
import http2 from 'node:http2';
import net from 'node:net';
import { Duplex, PassThrough } from 'node:stream';
import { contentOf, type Frame, FrameReader, FrameType, HeaderDecoder, PREFACE } from '../../../wire/index.ts';
import type { Http2Module } from '../../runtime/network/http2/node-module.ts';

type Side = 'client' | 'server';
export type Logs = { readonly [side in Side]: string[] };
export type Case = (bench: Bench) => unknown;
export type Cases = { readonly [title: string]: Case };
type OnStream = (stream: http2.ServerHttp2Stream, headers: http2.IncomingHttpHeaders) => unknown;

/** Their order depends on how the bytes were cut, or on the listeners. */
const UNLOGGED = /^(data|readable|drain|pause|resume|prefinish|ready|pipe|unpipe|newListener|removeListener)$/;
const TYPE_NAMES = new Map<number, string>(Object.entries(FrameType).map(([name, type]) => [type, name]));

function describe(value: unknown): string {
  if (value instanceof Error) return `${(value as NodeJS.ErrnoException).code} ${value.message}`;
  if (Buffer.isBuffer(value)) return value.toString('latin1');
  if (typeof value !== 'object' || value === null) return String(value);
  if ('on' in value) return '';
  const sensitive: unknown = Reflect.get(value, http2.sensitiveHeaders);
  const text = JSON.stringify({ ...value, date: undefined, sensitive: (sensitive as string[] | undefined)?.join() || undefined });
  return text.length > 400 ? `${text.length} characters` : text;
}

function describeFrame(frame: Frame, decoder: HeaderDecoder): string {
  const { type, flags, streamId, payload } = frame;
  const start = `${TYPE_NAMES.get(type)} ${streamId} flags ${flags}`;
  if (type === FrameType.DATA) return `${start} length ${payload.length}`;
  // The debug data of a GOAWAY is a message of nghttp2.
  if (type !== FrameType.HEADERS) return `${start} ${payload.subarray(0, type === FrameType.GOAWAY ? 8 : undefined).toString('hex')}`;
  return `${start} ${describe(Object.fromEntries(decoder.decode(contentOf(frame) as Buffer).map(({ name, value }) => [name, value])))}`;
}

/** A stream that is no `net.Socket`, so that a session needs no native handle. */
function hideSocket(socket: net.Socket): Duplex {
  const [readable, writable] = [new PassThrough(), new PassThrough()];
  writable.pipe(socket).pipe(readable);
  const stream = Duplex.from({ readable, writable });
  socket.on('error', (error) => stream.destroy(error));
  return stream.on('close', () => socket.destroy());
}

export class Bench {
  readonly logs: Logs = { client: [], server: [] };
  port = 0;
  readonly #modules: { readonly [side in Side]?: Http2Module };
  readonly #cleanUps: (() => unknown)[] = [];

  /** A side that `modules` names uses that copy of `node:http2`, on a stream that hides its socket. */
  constructor(modules: { readonly [side in Side]?: Http2Module } = {}) {
    this.#modules = modules;
  }

  async run(body: Case): Promise<Logs> {
    try {
      await body(this);
      await this.settle();
      return structuredClone(this.logs);
    } finally {
      for (const cleanUp of this.#cleanUps) cleanUp();
    }
  }

  log(side: Side, ...values: readonly unknown[]): void {
    const line = values
      .map(describe)
      .join(' ')
      .replace(new RegExp(`:${this.port}\\b`, 'g'), ':PORT')
      .trim();
    // A session sends its GOAWAY again as it ends. It is a race whether the peer still reads that.
    if (!(line.startsWith('session goaway') && this.logs[side].includes(line))) this.logs[side].push(line);
  }

  /** Logs the result of `work`, or what it throws. */
  attempt(side: Side, work: () => unknown): void {
    try {
      this.log(side, 'returned', work());
    } catch (error) {
      this.log(side, 'threw', error);
    }
  }

  /** Waits until nothing more is logged. */
  async settle(): Promise<void> {
    const count = (): number => this.logs.client.length + this.logs.server.length;
    for (let before = -1; before !== count(); ) {
      before = count();
      await new Promise((resolve) => setTimeout(resolve, 2));
      for (let turn = 0; turn < 30; turn++) await new Promise((resolve) => setImmediate(resolve));
    }
  }

  /** Logs its events without listening to them, since a listener can change what a stream does. */
  watch<T extends NodeJS.EventEmitter>(side: Side, name: string, emitter: T): T {
    const { emit } = emitter;
    emitter.on('error', () => undefined);
    emitter.emit = (event: string, ...args: unknown[]) => {
      const code: unknown = event === 'close' ? Reflect.get(emitter, 'rstCode') : undefined;
      if (!UNLOGGED.test(event)) this.log(side, name, event, ...args.filter((arg) => !Array.isArray(arg)), code ?? '');
      return emit.call(emitter, event, ...args);
    };
    return emitter;
  }

  /** Reads the stream, and logs its data at the end. */
  read<T extends NodeJS.EventEmitter>(side: Side, stream: T): T {
    const chunks: Buffer[] = [];
    const summarize = (data: Buffer): unknown => (data.length > 40 ? `${data.length} bytes` : data);
    return stream.on('data', (chunk) => chunks.push(chunk)).on('end', () => this.log(side, 'read', summarize(Buffer.concat(chunks))));
  }

  async listen(server: net.Server): Promise<void> {
    server.on('connection', (socket) => this.#cleanUps.push(() => socket.destroy()));
    this.#cleanUps.push(() => server.close());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    this.port = (server.address() as net.AddressInfo).port;
  }

  async serve(onStream: OnStream = () => undefined, options: http2.ServerOptions = {}): Promise<http2.Http2Server> {
    const server = (this.#modules.server ?? http2).createServer(options);
    // Node.js emits these two only to listeners.
    server.on('session', (session) => this.watch('server', 'session', session).on('remoteSettings', Object).on('ping', Object));
    server.on('stream', (stream, headers) => onStream(this.watch('server', `stream ${stream.id}`, stream), headers));
    const front = net.createServer({ allowHalfOpen: true, noDelay: true }, (socket) => server.emit('connection', hideSocket(socket)));
    await this.listen(this.#modules.server === undefined ? server : front);
    return server;
  }

  /** Resolves once the settings have been exchanged. */
  async connect(options: http2.ClientSessionOptions = {}): Promise<http2.ClientHttp2Session> {
    const session = this.beginConnecting(options);
    await this.settle();
    return session;
  }

  beginConnecting(options: http2.ClientSessionOptions = {}): http2.ClientHttp2Session {
    const createConnection = (): Duplex => hideSocket(net.connect({ port: this.port, host: '127.0.0.1', noDelay: true }));
    const { client } = this.#modules;
    const session = (client ?? http2).connect(`http://127.0.0.1:${this.port}`, { ...(client && { createConnection }), ...options });
    this.#cleanUps.push(() => session.destroy());
    return this.watch('client', 'session', session).on('remoteSettings', Object).on('ping', Object);
  }

  /** Sends a request whose response is read. */
  request(session: http2.ClientHttp2Session, ...args: Parameters<http2.ClientHttp2Session['request']>): http2.ClientHttp2Stream {
    const stream = session.request(...args);
    return this.read('client', this.watch('client', `stream ${stream.id}`, stream));
  }

  #logFrames(side: Side, socket: net.Socket): void {
    const reader = new FrameReader(side === 'client' ? 'server' : 'client');
    const decoder = new HeaderDecoder();
    socket.setNoDelay().on('error', () => undefined);
    socket.on('data', (bytes: Buffer) => {
      for (const frame of reader.read(bytes)) this.log(side, describeFrame(frame, decoder));
    });
  }

  /** Connects without a session, sends the preface and then each step, and logs the frames that come back. */
  async sendAsClient(steps: readonly Buffer[], preface: Buffer = PREFACE): Promise<void> {
    const socket = net.connect(this.port, '127.0.0.1');
    this.#cleanUps.push(() => socket.destroy());
    this.#logFrames('client', socket);
    await this.#sendSteps(socket, [preface, ...steps]);
  }

  /** Accepts a session with a plain socket. Returns the session, and a function that sends steps to it. */
  async acceptAsServer(
    options: http2.ClientSessionOptions = {},
  ): Promise<[http2.ClientHttp2Session, (...steps: Buffer[]) => Promise<void>]> {
    const server = net.createServer((socket) => this.#logFrames('server', socket));
    await this.listen(server);
    const session = this.beginConnecting(options);
    const [socket] = await once(server, 'connection');
    return [session, (...steps) => this.#sendSteps(socket, steps)];
  }

  async #sendSteps(socket: net.Socket, steps: readonly Buffer[]): Promise<void> {
    for (const step of steps) {
      await this.settle();
      if (socket.writable) socket.write(step);
    }
    await this.settle();
  }
}
