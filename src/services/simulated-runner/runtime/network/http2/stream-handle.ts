/** Stands in for the native `Http2Stream` below Node's stream of that name. Its public members have the names that Node.js calls. */

import { AsyncResource } from 'node:async_hooks';
import { ErrorCode, type HeaderField } from '../../../../wire/index.ts';
import { captureScope } from '../scopes.ts';
import { joinChunks } from '../write-chunks.ts';
import type { Endpoint, Stream } from './protocol/endpoint.ts';
import { OutgoingBody } from './protocol/outgoing-body.ts';
import { beginWrite, emitRead, errorNumber, type HandleRequest, type WriteResult } from './socket-link.ts';
import type { Transport } from './transport.ts';

/** The text is `name NUL value NUL flag` for each field. */
export type HeaderList = readonly [text: string, count: number];

/** The bits of the options of a request or response. */
export const StreamOption = { EMPTY_PAYLOAD: 1, GET_TRAILERS: 2 } as const;

export function parseHeaderList([text, count]: HeaderList): HeaderField[] {
  const bytes = Buffer.from(text, 'latin1').toString('latin1');
  const fields = Array.from(bytes.matchAll(/([^\0]*)\0([^\0]*)\0(.)/gs), ([, name = '', value = '', flag]) => ({
    name,
    value,
    isSensitive: flag === '\x01',
  }));
  // A NUL within a value. Node.js then sends a block that the peer rejects.
  return fields.length === count ? fields : [{ name: '\0', value: '\0' }];
}

/** The numbers of `http2.constants.NGHTTP2_STREAM_STATE_*`. */
function stateNumberOf({ isReserved, hasReceivedEnd, hasSentEnd }: Stream): number {
  if (hasReceivedEnd) return isReserved ? 3 : 6;
  if (hasSentEnd) return isReserved ? 4 : 5;
  return 2;
}

/** What a stream needs of its session. */
export interface StreamOwner {
  readonly endpoint: Endpoint;
  readonly transport: Transport;
  readonly handles: Map<number, StreamHandle>;
  onWantTrailers(handle: StreamHandle): void;
}

export class StreamHandle {
  /** Its callbacks run in the async context in which it was created. */
  readonly context = new AsyncResource('Http2Stream');
  readonly scope = captureScope();
  readonly body: OutgoingBody;
  onread: (buffer?: ArrayBufferLike) => unknown = () => undefined;
  readonly #owner: StreamOwner;
  readonly #id: number;
  #isReading = false;
  /** Bytes that the program has been given while it did not read. The peer's window stays closed by that much. */
  #unconsumed = 0;
  /** The code of an RST_STREAM that waits for the data before it. */
  #pendingReset: number | null = null;
  #isDestroyed = false;

  constructor(owner: StreamOwner, id: number, options = 0, body = new OutgoingBody()) {
    this.#owner = owner;
    this.#id = id;
    this.body = body;
    this.#applyOptions(options);
    owner.handles.set(id, this);
  }

  #applyOptions(options: number): void {
    if ((options & StreamOption.EMPTY_PAYLOAD) !== 0) this.body.isEnded = true;
    if ((options & StreamOption.GET_TRAILERS) !== 0) this.body.onWantTrailers = () => this.#owner.onWantTrailers(this);
  }

  id(): number {
    return this.#id;
  }

  getAsyncId(): number {
    return this.context.asyncId();
  }

  /** `stream.state`. */
  describeState(): object {
    const stream = this.#owner.endpoint.streams.get(this.#id);
    if (stream === undefined) return { state: 1, weight: 0, sumDependencyWeight: 0, localClose: 0, remoteClose: 0, localWindowSize: 0 };
    return {
      state: stateNumberOf(stream),
      weight: 16,
      sumDependencyWeight: 0,
      localClose: Number(stream.hasSentEnd),
      remoteClose: Number(stream.hasReceivedEnd),
      localWindowSize: Math.max(0, stream.receiveWindow.available),
    };
  }

  // Headers.

  #queueHeaders(fields: readonly HeaderField[], rest: OutgoingBody | 'end' | 'headers'): number {
    this.#owner.transport.sender.queueHeaders(this.#id, fields, rest);
    this.#owner.transport.scheduleFlush();
    return 0;
  }

  respond(headers: HeaderList, options: number): number {
    this.#applyOptions(options);
    return this.#queueHeaders(parseHeaderList(headers), this.body.isEnded ? 'end' : this.body);
  }

  info(headers: HeaderList): number {
    return this.#queueHeaders(parseHeaderList(headers), 'headers');
  }

  trailers(headers: HeaderList): number {
    if (headers[1] > 0) return this.#queueHeaders(parseHeaderList(headers), 'end');
    // Node.js sends an empty DATA frame in place of empty trailers.
    const stream = this.#owner.endpoint.streams.get(this.#id);
    if (stream !== undefined) stream.body = this.body;
    this.#owner.transport.scheduleFlush();
    return 0;
  }

  pushPromise(headers: HeaderList, options: number): StreamHandle | number {
    const id = this.#owner.transport.sender.queuePushPromise(this.#id, parseHeaderList(headers));
    this.#owner.transport.scheduleFlush();
    return id < 0 ? id : new StreamHandle(this.#owner, id, options);
  }

  /** Only Node.js 22 calls it. Priorities are deprecated, and advisory. */
  priority(): void {}

  // Reading.

  readStart(): number {
    this.#isReading = !this.#owner.endpoint.options.reportsReads;
    if (this.#isReading) this.consumeInbound(0);
    return 0;
  }

  readStop(): number {
    this.#isReading = false;
    return 0;
  }

  /** Null is the end of the data. */
  deliver(data: Buffer | null): void {
    this.#unconsumed += data?.length ?? 0;
    try {
      this.context.runInAsyncScope(() => emitRead(this, data ?? errorNumber('EOF')));
    } finally {
      // Also if a listener throws, or the peer would wait for the window.
      if (this.#isReading) this.consumeInbound(0);
    }
  }

  /** Reopens the window for all data but the last `unread` bytes. */
  consumeInbound(unread: number): void {
    const { endpoint, transport } = this.#owner;
    const stream = endpoint.streams.get(this.#id);
    if (stream === undefined || this.#unconsumed <= unread) return;
    transport.sender.queueWindowUpdate(this.#id, stream.receiveWindow.consume(this.#unconsumed - unread));
    this.#unconsumed = unread;
    transport.scheduleFlush();
  }

  // Writing.

  writeBuffer(request: HandleRequest | null, data: Uint8Array): WriteResult {
    if (this.body.isEnded || this.#isDestroyed) return errorNumber('EOF');
    return beginWrite(request, data.length, (pending) => {
      const done = AsyncResource.bind((status: number) => pending.oncomplete(status));
      this.body.write(Buffer.from(data.buffer, data.byteOffset, data.length), done);
      this.#owner.transport.scheduleFlush();
    });
  }

  writeUtf8String(request: HandleRequest | null, text: string): WriteResult {
    return this.writeBuffer(request, Buffer.from(text, 'utf8'));
  }

  writeLatin1String(request: HandleRequest | null, text: string): WriteResult {
    return this.writeBuffer(request, Buffer.from(text, 'latin1'));
  }

  writeAsciiString(request: HandleRequest | null, text: string): WriteResult {
    return this.writeLatin1String(request, text);
  }

  writeUcs2String(request: HandleRequest | null, text: string): WriteResult {
    return this.writeBuffer(request, Buffer.from(text, 'utf16le'));
  }

  writev(request: HandleRequest | null, chunks: readonly (Uint8Array | string)[], allBuffers: boolean): WriteResult {
    return this.writeBuffer(request, joinChunks(chunks, allBuffers));
  }

  /** Returns 1, which says that it has finished synchronously. */
  shutdown(): number {
    if (this.#isDestroyed) return errorNumber('EPIPE');
    this.body.isEnded = true;
    this.#owner.transport.scheduleFlush();
    return 1;
  }

  // The end.

  rstStream(code: number): void {
    this.#pendingReset = code;
    this.#owner.transport.flushBefore(() => this.#sendPendingReset(), code === ErrorCode.CANCEL);
  }

  #sendPendingReset(): void {
    if (this.#pendingReset === null || this.#isDestroyed) return;
    this.#owner.transport.sender.queueReset(this.#id, this.#pendingReset);
    this.#pendingReset = null;
    this.#owner.transport.scheduleFlush();
  }

  destroy(): void {
    if (this.#isDestroyed) return;
    const { endpoint, transport, handles } = this.#owner;
    // nghttp2 resets a stream whose data has disappeared.
    if (endpoint.streams.get(this.#id)?.body?.hasOutput === true) this.#pendingReset ??= ErrorCode.INTERNAL_ERROR;
    this.#sendPendingReset();
    this.#isDestroyed = true;
    handles.delete(this.#id);
    const canceled = this.body.discard();
    if (canceled.length === 0) return;
    transport.loop.beforeImmediates(() => {
      for (const done of canceled) done(errorNumber('ECANCELED'));
    });
  }
}
