/** Receives the frames that carry requests and responses: complete header blocks, and DATA. Throws the errors of `violations.ts`. */

import {
  contentOf,
  ErrorCode,
  Flag,
  type Frame,
  type HeaderField,
  hasFlag,
  readPromisedId,
  sizeOfField,
} from '../../../../../wire/index.ts';
import { type Endpoint, HeadersCategory, LibraryError, type Stream } from './endpoint.ts';
import type { FieldRules } from './message-rules.ts';
import type { Sender } from './sender.ts';
import { ConnectionError, FloodError } from './violations.ts';

type Fields = readonly HeaderField[];

export class StreamReceiver {
  readonly #endpoint: Endpoint;
  readonly #sender: Sender;
  #invalidFrames = 0;
  /** Since the last stream that was accepted. */
  #rejectedStreams = 0;

  constructor(endpoint: Endpoint, sender: Sender) {
    this.#endpoint = endpoint;
    this.#sender = sender;
  }

  get #rules(): FieldRules {
    const { options, announced, isServer } = this.#endpoint;
    return { isStrict: options.strictFieldWhitespaceValidation, allowsExtendedConnect: isServer && announced.enableConnectProtocol === 1 };
  }

  #countInvalidFrame(): void {
    if (this.#invalidFrames++ > this.#endpoint.options.maxSessionInvalidFrames)
      throw new FloodError('too many invalid frames', 'ERR_HTTP2_TOO_MANY_INVALID_FRAMES');
  }

  #rejectMalformed(stream: Stream): void {
    this.#sender.queueReset(stream.id, ErrorCode.PROTOCOL_ERROR);
    this.#countInvalidFrame();
  }

  /** Returns false, and resets the stream, if the session has no room for it. */
  #admit(stream: Stream): boolean {
    const { listener, options } = this.#endpoint;
    this.#endpoint.lastProcessedStreamId = stream.id;
    if (listener.canAcceptStream()) {
      this.#rejectedStreams = 0;
      return true;
    }
    if (this.#rejectedStreams++ > options.maxSessionRejectedStreams) throw new FloodError('too many rejected streams');
    this.#sender.queueReset(stream.id, ErrorCode.ENHANCE_YOUR_CALM);
    return false;
  }

  /** `fields` is null for a malformed block. Returns false if the stream is reset. */
  #deliver(stream: Stream, category: number, flags: number, fields: Fields | null): boolean {
    const { options, listener, isServer } = this.#endpoint;
    if (fields === null) {
      this.#rejectMalformed(stream);
      return false;
    }
    const size = fields.reduce((sum, field) => sum + sizeOfField(field), 0);
    if (fields.length > Math.max(options.maxHeaderListPairs, isServer ? 4 : 1) || size > stream.maxHeaderListSize) {
      this.#sender.queueReset(stream.id, ErrorCode.ENHANCE_YOUR_CALM);
      return false;
    }
    listener.onHeaders(stream.id, category, flags | Flag.END_HEADERS, fields);
    return true;
  }

  #endStream(stream: Stream): void {
    stream.hasReceivedEnd = true;
    this.#endpoint.closeIfEnded(stream);
  }

  /** Returns undefined if the request is ignored or refused. */
  #openRequest(id: number): Stream | undefined {
    const endpoint = this.#endpoint;
    if (endpoint.isServer ? endpoint.isOwnId(id) : endpoint.isIdle(id)) throw new ConnectionError('HEADERS on an invalid stream');
    if (!endpoint.isIdle(id)) return undefined;
    endpoint.lastReceivedStreamId = id;
    const open = endpoint.countStreams('peer');
    if (open >= endpoint.local.maxConcurrentStreams) throw new ConnectionError('too many concurrent streams');
    if (endpoint.sentGoawayId !== null) return undefined;
    if (open >= endpoint.announced.maxConcurrentStreams) {
      this.#sender.queueReset(id, ErrorCode.REFUSED_STREAM, true);
      this.#countInvalidFrame();
      return undefined;
    }
    const stream = endpoint.openStream(id);
    return this.#admit(stream) ? stream : undefined;
  }

  #categoryOf(stream: Stream): number {
    if (stream.hasReceivedHeaders) return HeadersCategory.HEADERS;
    if (this.#endpoint.isServer) return HeadersCategory.REQUEST;
    return stream.isReserved ? HeadersCategory.PUSH_RESPONSE : HeadersCategory.RESPONSE;
  }

  #readFields({ message }: Stream, received: Fields, endsStream: boolean): Fields | null {
    if (message.hasHead) return endsStream ? message.readTrailers(received, this.#rules) : null;
    return this.#endpoint.isServer ? message.readRequest(received, this.#rules, false) : message.readResponse(received, this.#rules);
  }

  receiveHeaders(frame: Frame, received: Fields): void {
    const stream = this.#endpoint.streams.get(frame.streamId) ?? this.#openRequest(frame.streamId);
    if (stream?.hasReceivedEnd === true)
      throw new ConnectionError('HEADERS after the end of the stream', ErrorCode.STREAM_CLOSED, LibraryError.STREAM_CLOSED);
    if (stream === undefined || stream.isResetting) return;
    const category = this.#categoryOf(stream);
    const endsStream = hasFlag(frame, Flag.END_STREAM);
    stream.hasReceivedHeaders = true;
    stream.isReserved = false;
    const fields = this.#readFields(stream, received, endsStream);
    const isValid = !endsStream || stream.message.isComplete;
    if (this.#deliver(stream, category, frame.flags, isValid ? fields : null) && endsStream) this.#endStream(stream);
  }

  receivePushPromise(frame: Frame, received: Fields): void {
    const endpoint = this.#endpoint;
    const id = readPromisedId(frame);
    if (endpoint.isServer || endpoint.local.enablePush === 0) throw new ConnectionError('push is disabled');
    if (!endpoint.isOwnId(frame.streamId) || endpoint.isIdle(frame.streamId)) throw new ConnectionError('push on an invalid stream');
    if (endpoint.sentGoawayId !== null) return;
    if (endpoint.isOwnId(id) || !endpoint.isIdle(id)) throw new ConnectionError('the promised stream id is invalid');
    endpoint.lastReceivedStreamId = id;
    const parent = endpoint.streams.get(frame.streamId);
    const hasRoom = endpoint.countStreams('peer', true) < endpoint.options.maxReservedRemoteStreams;
    if (parent === undefined || parent.isResetting || endpoint.announced.enablePush === 0 || !hasRoom)
      return this.#sender.queueReset(id, ErrorCode.CANCEL, true);
    if (parent.hasReceivedEnd) throw new ConnectionError('push after the end of the stream', ErrorCode.STREAM_CLOSED);
    const stream = endpoint.openStream(id);
    stream.isReserved = true;
    stream.hasSentEnd = true;
    if (!this.#admit(stream)) return;
    this.#deliver(stream, HeadersCategory.REQUEST, frame.flags, stream.message.readRequest(received, this.#rules, true));
  }

  receiveData(frame: Frame): void {
    const endpoint = this.#endpoint;
    const { streamId: id, length } = frame;
    const stream = endpoint.streams.get(id);
    const data = contentOf(frame);
    if (data === null) throw new ConnectionError('DATA has invalid padding');
    if (stream === undefined && endpoint.isIdle(id)) throw new ConnectionError('DATA on an idle stream');
    if (stream?.hasReceivedEnd === true) throw new ConnectionError('DATA after the end of the stream', ErrorCode.STREAM_CLOSED);
    if (!endpoint.receiveWindow.receive(length)) throw new ConnectionError('the window is exceeded', ErrorCode.FLOW_CONTROL_ERROR);
    // Only the window of a stream waits for the program to read.
    this.#sender.queueWindowUpdate(0, endpoint.receiveWindow.consume(length));
    if (stream === undefined || stream.isResetting) return;
    if (!stream.hasReceivedHeaders) throw new ConnectionError('DATA before HEADERS');
    if (!stream.receiveWindow.receive(length)) throw new ConnectionError('the window is exceeded', ErrorCode.FLOW_CONTROL_ERROR);
    if (length > data.length) this.#sender.queueWindowUpdate(id, stream.receiveWindow.consume(length - data.length));
    if (!stream.message.addData(data.length)) throw new ConnectionError('more DATA than announced', ErrorCode.INTERNAL_ERROR);
    if (data.length > 0) endpoint.listener.onData(id, data);
    if (!hasFlag(frame, Flag.END_STREAM)) {
      if (length === 0) this.#countInvalidFrame();
    } else if (stream.message.isComplete) {
      endpoint.listener.onDataEnd(id);
      this.#endStream(stream);
    } else this.#rejectMalformed(stream);
  }
}
