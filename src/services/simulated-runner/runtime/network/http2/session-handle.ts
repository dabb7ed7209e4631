/** Stands in for the native `Http2Session` below Node's session. Node.js calls its lower half, and the protocol its `on` methods. */
import { AsyncResource } from 'node:async_hooks';
import { encodeFrame, encodePing, encodeSettings, FrameType, type Goaway, type HeaderField, readSettings } from '../../../../wire/index.ts';
import { current, refuse } from '../../process/life.ts';
import { registerScopes, serveCall } from './call-scopes.ts';
import { Endpoint, type EndpointListener, HeadersCategory, LibraryError } from './protocol/endpoint.ts';
import { OutgoingBody } from './protocol/outgoing-body.ts';
import { MAX_WINDOW_SIZE, type SessionOptions } from './protocol/settings.ts';
import type { SocketHandle } from './socket-link.ts';
import { type HeaderList, parseHeaderList, StreamHandle, StreamOption, type StreamOwner } from './stream-handle.ts';
import { type EventLoop, Transport } from './transport.ts';

/** The functions that Node.js passes to `setCallbackFunctions`, in their order. */
export const CALLBACK_NAMES = [
  'error',
  'priority',
  'settings',
  'ping',
  'headers',
  'frameError',
  'goaway',
  'altsvc',
  'origin',
  'trailers',
  'streamClose',
] as const;

type CallbackName = (typeof CALLBACK_NAMES)[number];
export type Callbacks = { readonly [name in CallbackName]: (...args: readonly unknown[]) => unknown };

/** The parts of `internalBinding('http2')` that stay in use. */
export interface NativeBinding {
  readonly kSessionUint8FieldCount: number;
  readonly kBitfield: number;
  readonly kSessionRemoteSettingsIsUpToDate: number;
  /** The payload of a SETTINGS frame with what Node.js has just put into its settings buffer. */
  packSettings(): Buffer | undefined;
}

export interface SessionSetup {
  readonly isServer: boolean;
  readonly options: SessionOptions;
  readonly loop: EventLoop;
  readonly callbacks: Callbacks;
  readonly native: NativeBinding;
}

/** Node's callback for a PING or SETTINGS frame. */
type AckCallback = (isAcknowledged: boolean, durationMs: number, payload?: Buffer) => void;
type PendingAck = (isAcknowledged: boolean, payload?: Buffer) => void;

function prefixLength(text: string): Buffer {
  const bytes = Buffer.from(`\0\0${text}`, 'latin1');
  bytes.writeUInt16BE(text.length);
  return bytes;
}

export class SessionHandle implements EndpointListener, StreamOwner {
  readonly endpoint: Endpoint;
  readonly transport: Transport;
  readonly handles = new Map<number, StreamHandle>();
  // Node.js reads or sets these.
  readonly fields: Uint8Array;
  chunksSentSinceLastWrite = 0;
  ondone: (() => void) | null = null;
  ongracefulclosecomplete: (() => void) | null = null;
  readonly #setup: SessionSetup;
  readonly #context = new AsyncResource('Http2Session');
  readonly #pings: PendingAck[] = [];
  readonly #settings: PendingAck[] = [];
  readonly #life = current();
  #socket: SocketHandle | null = null;

  constructor(setup: SessionSetup) {
    this.#setup = setup;
    this.fields = new Uint8Array(setup.native.kSessionUint8FieldCount);
    this.endpoint = new Endpoint(setup.isServer, setup.options, this);
    this.transport = new Transport(this.endpoint, setup.loop);
    this.setLocalWindowSize(setup.options.connectionWindowSize);
  }

  // From the protocol to Node.js.

  #call(name: CallbackName, ...args: readonly unknown[]): void {
    this.transport.notify(() => this.#context.runInAsyncScope(this.#setup.callbacks[name], this, ...args));
  }

  /** Does nothing if Node.js has destroyed the stream by then. */
  #notifyStream(id: number, notify: (handle: StreamHandle) => void): void {
    this.transport.notify(() => {
      const handle = this.handles.get(id);
      if (handle !== undefined) notify(handle);
    });
  }

  /** Of the memory that `maxSessionMemory` limits, only the data that waits to be sent is counted. */
  canAcceptStream(): boolean {
    let memory = 0;
    for (const { body } of this.handles.values()) memory += body.length;
    return this.handles.size < this.endpoint.local.maxConcurrentStreams && memory < this.#setup.options.maxSessionMemory * 1e6;
  }

  onHeaders(id: number, category: number, flags: number, fields: readonly HeaderField[]): void {
    const headers = fields.flatMap(({ name, value }) => [name, value]);
    const sensitive = fields.flatMap(({ name, isSensitive }) => (isSensitive === true ? [name] : []));
    const emit = (handle: StreamHandle): unknown =>
      this.#setup.callbacks.headers.call(this, handle, id, category, flags, headers, sensitive);
    if (category !== HeadersCategory.REQUEST)
      return this.#notifyStream(id, (handle) => this.#context.runInAsyncScope(() => handle.scope(() => emit(handle))));
    this.transport.notify(() => this.#context.runInAsyncScope(() => serveCall(this.#socket, id, () => emit(new StreamHandle(this, id)))));
  }

  onData(id: number, data: Buffer): void {
    this.#notifyStream(id, (handle) => handle.deliver(data));
  }

  onDataEnd(id: number): void {
    this.#notifyStream(id, (handle) => handle.deliver(null));
  }

  onWantTrailers(handle: StreamHandle): void {
    this.transport.notify(() => handle.context.runInAsyncScope(this.#setup.callbacks.trailers, handle));
  }

  onStreamClose(id: number, code: number, wasResetByPeer: boolean): void {
    this.#notifyStream(id, (handle) => {
      const isKnown = handle.context.runInAsyncScope(this.#setup.callbacks.streamClose, handle, code, wasResetByPeer);
      if (isKnown === false) handle.destroy();
    });
  }

  onSettings(): void {
    const { kBitfield, kSessionRemoteSettingsIsUpToDate } = this.#setup.native;
    this.fields[kBitfield] = (this.fields[kBitfield] as number) & ~(1 << kSessionRemoteSettingsIsUpToDate);
    this.#call('settings');
  }

  onSettingsAck(): void {
    this.transport.notify(() => this.#settings.shift()?.(true));
  }

  onPing(payload: Buffer, isAck: boolean): void {
    // Not from the pool, since programs compare the whole `buffer`.
    const copy = Buffer.from(new Uint8Array(payload).buffer);
    if (!isAck) return this.#call('ping', copy);
    const done = this.#pings.shift();
    if (done === undefined) this.onError(LibraryError.PROTO);
    else this.transport.notify(() => done(true, copy));
  }

  onGoaway({ code, lastStreamId, debugData }: Goaway): void {
    this.#call('goaway', code, lastStreamId, debugData.length === 0 ? undefined : Buffer.from(debugData));
  }

  onAltSvc(id: number, origin: string, value: string): void {
    this.#call('altsvc', id, origin, value);
  }

  onOrigin(origins: readonly string[]): void {
    this.#call('origin', origins);
  }

  onFrameNotSent(id: number, type: number, code: number): void {
    this.#call('frameError', id, type, code);
  }

  onError(libraryError: number, nodeCode?: string): void {
    this.#call('error', libraryError, nodeCode);
  }

  // From Node.js to the protocol.

  consume(socket: SocketHandle): void {
    this.#socket = socket;
    registerScopes(socket, (id) => this.handles.get(id)?.scope);
    this.transport.attach(socket);
  }

  /** Bytes that the socket had read before the session began. */
  receive(bytes: Uint8Array): void {
    this.transport.receive(bytes);
  }

  request(headers: HeaderList, options: number): StreamHandle | number {
    const life = current();
    if (life !== null && life !== this.#life)
      throw refuse(
        life.name,
        'a session of HTTP/2 that another process has opened',
        'make the session or the transport within the operation',
      );
    const body = new OutgoingBody();
    const id = this.transport.sender.queueRequest(parseHeaderList(headers), (options & StreamOption.EMPTY_PAYLOAD) === 0 ? body : 'end');
    this.transport.scheduleFlush();
    return id < 0 ? id : new StreamHandle(this, id, options, body);
  }

  /** Returns false, and cancels the callback, if `pending` is full. */
  #awaitAck(pending: PendingAck[], limit: number, callback: AckCallback): boolean {
    const { loop } = this.#setup;
    const startMs = loop.nowMs();
    const done: PendingAck = (isAcknowledged, payload) => callback(isAcknowledged, loop.nowMs() - startMs, payload);
    const hasRoom = pending.length < limit;
    if (hasRoom) pending.push(AsyncResource.bind(done));
    else done(false);
    return hasRoom;
  }

  #queueFrame(frame: Buffer, isUrgent = false): void {
    this.transport.sender.queueFrame(frame, isUrgent);
    this.transport.scheduleFlush();
  }

  settings(callback: AckCallback): boolean {
    const { native, options } = this.#setup;
    const entries = readSettings({ payload: native.packSettings() ?? Buffer.alloc(0) });
    if (!this.#awaitAck(this.#settings, options.maxOutstandingSettings, callback)) return false;
    this.endpoint.announced.apply(entries);
    this.transport.receiver.unacknowledged.push(entries);
    this.transport.sender.queueSettings(encodeSettings(entries));
    this.transport.scheduleFlush();
    return true;
  }

  ping(payload: NodeJS.ArrayBufferView | undefined, callback: AckCallback): boolean {
    const { options, loop } = this.#setup;
    if (!this.#awaitAck(this.#pings, options.maxOutstandingPings, callback)) return false;
    // Node.js sends the time in nanoseconds by default.
    const { buffer, byteOffset } = payload ?? BigUint64Array.of(BigInt(Math.round(loop.nowMs() * 1e6)));
    this.#queueFrame(encodePing(new Uint8Array(buffer, byteOffset, 8), false), true);
    return true;
  }

  goaway(code: number, lastStreamId: number, data?: NodeJS.ArrayBufferView): void {
    const debugData = data && new Uint8Array(data.buffer, data.byteOffset, data.byteLength).slice();
    this.transport.sender.queueGoaway((lastStreamId | 0) > 0 ? lastStreamId | 0 : this.endpoint.lastProcessedStreamId, code, debugData);
    this.transport.scheduleFlush();
  }

  altsvc(id: number, origin: string, value: string): void {
    this.#queueFrame(encodeFrame(FrameType.ALTSVC, 0, id, Buffer.concat([prefixLength(origin), Buffer.from(value, 'latin1')])));
  }

  /** Each origin is followed by a NUL. */
  origin(origins: string): void {
    this.#queueFrame(encodeFrame(FrameType.ORIGIN, 0, 0, Buffer.concat(origins.split('\0').slice(0, -1).map(prefixLength))));
  }

  setNextStreamID(id: number): boolean {
    const isValid = id <= MAX_WINDOW_SIZE && id >= this.endpoint.nextStreamId && this.endpoint.isOwnId(id | 0);
    if (isValid) this.endpoint.nextStreamId = id | 0;
    return isValid;
  }

  /** As in Node.js, the WINDOW_UPDATE waits for the next write. */
  setLocalWindowSize(size: number): number {
    this.transport.sender.queueWindowUpdate(0, this.endpoint.receiveWindow.resize(size));
    return 0;
  }

  updateChunksSent(): number {
    this.chunksSentSinceLastWrite = this.transport.writes;
    return this.chunksSentSinceLastWrite;
  }

  /** `session.localSettings` or `session.remoteSettings`. */
  describeSettings(isRemote: boolean): object {
    const { local, announced, remote, options } = this.endpoint;
    if (!isRemote) return local.describe([...announced.custom]);
    return remote.describe([...remote.custom].filter(([id]) => options.remoteCustomSettings.includes(id)));
  }

  /** `session.state`. */
  describeState(): object {
    const { receiveWindow, nextStreamId, lastProcessedStreamId, sendWindow } = this.endpoint;
    return {
      effectiveLocalWindowSize: receiveWindow.size,
      effectiveRecvDataLength: Math.max(0, receiveWindow.received),
      nextStreamID: nextStreamId,
      localWindowSize: receiveWindow.available,
      lastProcStreamID: lastProcessedStreamId,
      remoteWindowSize: sendWindow,
      outboundQueueSize: this.transport.sender.queueLength,
      deflateDynamicTableSize: 0,
      inflateDynamicTableSize: this.transport.receiver.decoder.tableSize,
    };
  }

  hasPendingData(): boolean {
    return this.transport.hasPendingData;
  }

  setGracefulClose(): void {
    this.transport.onWritten = () => {
      if (!this.hasPendingData()) this.#context.runInAsyncScope(() => this.ongracefulclosecomplete?.());
    };
  }

  destroy(code: number | undefined, isSocketDestroyed: boolean): void {
    this.transport.close(isSocketDestroyed ? null : (code ?? 0), () => {
      this.#context.runInAsyncScope(() => this.ondone?.());
      for (const done of this.#pings.splice(0)) this.#setup.loop.beforeImmediates(() => done(false));
    });
  }
}
