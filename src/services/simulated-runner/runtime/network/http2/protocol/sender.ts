/**
 * The frames that wait to be sent, in the order of nghttp2: SETTINGS and PING, other control frames and responses, new streams as far
 * as the peer allows them, and then data. A frame is checked against the state of its stream only when its turn comes.
 */

import {
  DEFAULT_MAX_FRAME_SIZE,
  DEFAULT_TABLE_SIZE,
  ErrorCode,
  encodeData,
  encodeGoaway,
  encodeHeaders,
  encodeHeadersFrames,
  encodePushPromise,
  encodeReset,
  encodeWindowUpdate,
  FrameType,
  type HeaderField,
  PREFACE,
} from '../../../../../wire/index.ts';
import { type Endpoint, LibraryError, type Stream } from './endpoint.ts';
import type { OutgoingBody, WriteCallback } from './outgoing-body.ts';

/** Adds its frame to the output, unless that can no longer be sent. */
type Item = () => void;

export interface Output {
  readonly bytes: Buffer;
  /** The callbacks of the writes whose last byte is among them. */
  readonly completed: readonly WriteCallback[];
}

/** nghttp2 never indexes these, which the receiver sees in `http2.sensitiveHeaders`. */
const markSensitive = (field: HeaderField): HeaderField =>
  field.name === 'authorization' || (field.name === 'cookie' && field.value.length < 20) ? { ...field, isSensitive: true } : field;

/** The upper bound that nghttp2 compares with `maxSendHeaderBlockLength`. */
const estimateBlockLength = (fields: readonly HeaderField[]): number =>
  fields.reduce((sum, { name, value }) => sum + 12 + name.length + value.length, 17);

export class Sender {
  readonly #endpoint: Endpoint;
  readonly #urgent: Item[] = [];
  readonly #regular: Item[] = [];
  readonly #opening: Item[] = [];
  /** The requests in `#opening`, each with the code of its cancellation or null. */
  readonly #unsentRequests = new Map<number, number | null>();
  readonly #frames: Buffer[] = [];
  readonly #completed: WriteCallback[] = [];
  #hasEmptiedTable = false;

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
    if (!endpoint.isServer) this.#frames.push(PREFACE);
  }

  get queueLength(): number {
    return this.#urgent.length + this.#regular.length + this.#opening.length;
  }

  get wantsToWrite(): boolean {
    if (this.#endpoint.termination === 'sent') return false;
    return this.#nextQueue() !== undefined || this.#nextWithData() !== undefined;
  }

  /** Takes all that can be sent now. The endpoint's listener hears of the streams that this closes. */
  collect(): Output {
    for (;;) {
      const item = this.#nextQueue()?.shift();
      const stream = item === undefined ? this.#nextWithData() : undefined;
      if (item !== undefined) item();
      else if (stream !== undefined) this.#sendData(stream, stream.body as OutgoingBody);
      else return { bytes: Buffer.concat(this.#frames.splice(0)), completed: this.#completed.splice(0) };
    }
  }

  #nextQueue(): Item[] | undefined {
    if (this.#urgent.length > 0) return this.#urgent;
    if (this.#regular.length > 0) return this.#regular;
    const endpoint = this.#endpoint;
    return this.#opening.length > 0 && endpoint.countStreams('own') < endpoint.remote.maxConcurrentStreams ? this.#opening : undefined;
  }

  #nextWithData(): Stream | undefined {
    if (this.#endpoint.sendWindow <= 0 || this.#isTerminating) return undefined;
    for (const stream of this.#endpoint.streams.values())
      if (stream.body?.hasOutput === true && stream.sendWindow > 0 && !stream.isResetting) return stream;
    return undefined;
  }

  get #isTerminating(): boolean {
    return this.#endpoint.termination !== 'none';
  }

  #sendData(stream: Stream, body: OutgoingBody): void {
    const endpoint = this.#endpoint;
    const data = body.take(Math.min(DEFAULT_MAX_FRAME_SIZE, stream.sendWindow, endpoint.sendWindow), this.#completed);
    const { isFinished, onWantTrailers } = body;
    const endsStream = isFinished && onWantTrailers === null;
    stream.sendWindow -= data.length;
    endpoint.sendWindow -= data.length;
    if (data.length > 0 || endsStream) this.#frames.push(encodeData(stream.id, data, endsStream));
    if (!isFinished) return;
    stream.body = null;
    body.onWantTrailers = null;
    if (onWantTrailers === null) this.#endStream(stream);
    else onWantTrailers();
  }

  #endStream(stream: Stream): void {
    stream.hasSentEnd = true;
    this.#endpoint.closeIfEnded(stream);
  }

  /** Returns null, and reports the frame, if the block is too large. */
  #encodeBlock(id: number, type: number, fields: readonly HeaderField[]): Buffer | null {
    const { options, remote, listener } = this.#endpoint;
    if (estimateBlockLength(fields) > options.maxSendHeaderBlockLength) {
      listener.onFrameNotSent(id, type, ErrorCode.FRAME_SIZE_ERROR);
      return null;
    }
    const emptiesTable = !this.#hasEmptiedTable && remote.headerTableSize < DEFAULT_TABLE_SIZE;
    this.#hasEmptiedTable ||= emptiesTable;
    return encodeHeaders(fields.map(markSensitive), emptiesTable);
  }

  /** `rest` is what follows the headers. Returns false if they are too large. */
  #sendHeaders(stream: Stream, fields: readonly HeaderField[], rest: OutgoingBody | 'end' | 'headers'): boolean {
    const block = this.#encodeBlock(stream.id, FrameType.HEADERS, fields);
    if (block === null) return false;
    this.#frames.push(encodeHeadersFrames(stream.id, block, rest === 'end'));
    stream.isReserved = false;
    if (rest === 'end') this.#endStream(stream);
    else if (rest !== 'headers') stream.body = rest;
    return true;
  }

  /** Returns the id of the new stream, or a negative error number. */
  queueRequest(fields: readonly HeaderField[], rest: OutgoingBody | 'end'): number {
    const endpoint = this.#endpoint;
    const id = endpoint.takeStreamId();
    if (id === null) return LibraryError.STREAM_ID_NOT_AVAILABLE;
    this.#unsentRequests.set(id, null);
    this.#opening.push(() => {
      const cancelCode = this.#unsentRequests.get(id) ?? null;
      this.#unsentRequests.delete(id);
      const stream = endpoint.openStream(id);
      stream.message.method = fields.find(({ name }) => name === ':method')?.value;
      if (cancelCode !== null) return endpoint.closeStream(id, cancelCode);
      if (endpoint.receivedGoawayId !== null || this.#isTerminating)
        endpoint.listener.onFrameNotSent(id, FrameType.HEADERS, ErrorCode.INTERNAL_ERROR);
      else if (this.#sendHeaders(stream, fields, rest)) {
        endpoint.lastSentStreamId = id;
        return;
      }
      endpoint.closeStream(id, ErrorCode.REFUSED_STREAM);
    });
    return id;
  }

  /** Returns the stream if a frame of this type can still be sent on it. */
  #findWritable(id: number, type: number): Stream | undefined {
    const stream = this.#endpoint.streams.get(id);
    if (stream === undefined || this.#isTerminating) return undefined;
    if (stream.hasSentEnd) this.#endpoint.listener.onFrameNotSent(id, type, ErrorCode.INTERNAL_ERROR);
    return stream.hasSentEnd || stream.isResetting ? undefined : stream;
  }

  /** A response, informational headers or trailers. */
  queueHeaders(id: number, fields: readonly HeaderField[], rest: OutgoingBody | 'end' | 'headers'): void {
    const queue = this.#endpoint.streams.get(id)?.isReserved === true ? this.#opening : this.#regular;
    queue.push(() => {
      const stream = this.#findWritable(id, FrameType.HEADERS);
      if (stream !== undefined) this.#sendHeaders(stream, fields, rest);
    });
  }

  /** Returns the id of the promised stream, or a negative error number. */
  queuePushPromise(id: number, fields: readonly HeaderField[]): number {
    const endpoint = this.#endpoint;
    const promisedId = endpoint.takeStreamId();
    if (promisedId === null) return LibraryError.STREAM_ID_NOT_AVAILABLE;
    if (!endpoint.streams.has(id)) return LibraryError.STREAM_CLOSED;
    const promised = endpoint.openStream(promisedId);
    promised.isReserved = true;
    promised.hasReceivedEnd = true;
    this.#regular.push(() => {
      const isWritable = this.#findWritable(id, FrameType.PUSH_PROMISE) !== undefined;
      const isAllowed = endpoint.remote.enablePush === 1 && endpoint.receivedGoawayId === null;
      if (isWritable && !isAllowed) endpoint.listener.onFrameNotSent(id, FrameType.PUSH_PROMISE, ErrorCode.INTERNAL_ERROR);
      const block = isWritable && isAllowed ? this.#encodeBlock(id, FrameType.PUSH_PROMISE, fields) : null;
      if (block === null) return endpoint.closeStream(promisedId, ErrorCode.INTERNAL_ERROR);
      this.#frames.push(encodePushPromise(id, promisedId, block));
      endpoint.lastSentStreamId = promisedId;
    });
    return promisedId;
  }

  /** `isRefusal`: the stream was never opened on this side, and the frame is sent nevertheless. */
  queueReset(id: number, code: number, isRefusal = false): void {
    const endpoint = this.#endpoint;
    if (this.#unsentRequests.has(id)) {
      this.#unsentRequests.set(id, this.#unsentRequests.get(id) ?? code);
      return;
    }
    const stream = endpoint.streams.get(id);
    if (stream?.isResetting === true) return;
    if (stream !== undefined) stream.isResetting = true;
    this.#regular.push(() => {
      if (this.#isTerminating || !(isRefusal || endpoint.streams.has(id))) return;
      this.#frames.push(encodeReset(id, code));
      endpoint.closeStream(id, code);
    });
  }

  /** A frame that changes no state. SETTINGS and PING are urgent. */
  queueFrame(frame: Buffer, isUrgent = false): void {
    (isUrgent ? this.#urgent : this.#regular).push(() => {
      if (!this.#isTerminating) this.#frames.push(frame);
    });
  }

  /** The first SETTINGS must go out even if the session ends at once. */
  queueSettings(frame: Buffer): void {
    this.#urgent.push(() => this.#frames.push(frame));
  }

  /** Does nothing for an increment of 0. The id 0 is the connection. */
  queueWindowUpdate(id: number, increment: number): void {
    if (increment === 0) return;
    this.#regular.push(() => {
      const isOpen = id === 0 || this.#endpoint.streams.get(id)?.isResetting === false;
      if (isOpen && !this.#isTerminating) this.#frames.push(encodeWindowUpdate(id, increment));
    });
  }

  queueGoaway(lastId: number, code: number, debugData?: Uint8Array): void {
    const endpoint = this.#endpoint;
    if (this.#isTerminating || endpoint.isOwnId(lastId)) return;
    this.#regular.push(() => {
      // A later GOAWAY may not name a higher id.
      const id = Math.min(lastId, endpoint.sentGoawayId ?? lastId);
      this.#frames.push(encodeGoaway(id, code, debugData));
      endpoint.sentGoawayId = id;
      endpoint.refuseStreamsAfter(id, 'peer');
    });
  }

  /** Ends the connection with a GOAWAY, and drops the other frames that wait. */
  terminate(code: number): void {
    const endpoint = this.#endpoint;
    if (this.#isTerminating) return;
    this.queueGoaway(endpoint.lastProcessedStreamId, code);
    endpoint.termination = 'queued';
    this.#regular.push(() => {
      endpoint.termination = 'sent';
    });
  }
}
