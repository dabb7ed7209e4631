/** Reads the peer's bytes frame by frame, answers its control frames, and ends the connection if it breaks the protocol. */

import {
  contentOf,
  DEFAULT_TABLE_SIZE,
  ErrorCode,
  encodePing,
  encodeSettingsAck,
  Flag,
  type Frame,
  type FrameHeader,
  FrameReader,
  FrameType,
  HeaderDecoder,
  HpackError,
  hasFlag,
  readGoaway,
  readResetCode,
  readSettings,
  readWindowIncrement,
  type Setting,
} from '../../../../../wire/index.ts';
import { type Endpoint, LibraryError } from './endpoint.ts';
import type { Sender } from './sender.ts';
import { isValidSetting, MAX_WINDOW_SIZE, overflowsWindow, UNLIMITED } from './settings.ts';
import { StreamReceiver } from './stream-receiver.ts';
import { ConnectionError, FloodError } from './violations.ts';

const { DATA, HEADERS, PRIORITY, RST_STREAM, SETTINGS, PUSH_PROMISE, PING, GOAWAY, WINDOW_UPDATE, CONTINUATION, ALTSVC, ORIGIN } =
  FrameType;

const FIXED_LENGTHS: { readonly [type: number]: number } = { [PRIORITY]: 5, [RST_STREAM]: 4, [PING]: 8, [WINDOW_UPDATE]: 4 };
const CONNECTION_FRAMES = new Set<number>([SETTINGS, PING, GOAWAY]);
const STREAM_FRAMES = new Set<number>([DATA, HEADERS, PRIORITY, RST_STREAM, PUSH_PROMISE]);

const windowOverflow = (): ConnectionError =>
  new ConnectionError('the window is too large', ErrorCode.FLOW_CONTROL_ERROR, LibraryError.FLOW_CONTROL);

function hasValidLength(header: FrameHeader): boolean {
  const { type, length } = header;
  if (type === SETTINGS) return hasFlag(header, Flag.ACK) ? length === 0 : length % 6 === 0;
  return type === GOAWAY ? length >= 8 : length === (FIXED_LENGTHS[type] ?? length);
}

/** Splits off a text that follows its 16-bit length. Returns null if the bytes are too few. */
function splitText(bytes: Buffer): readonly [text: string, rest: Buffer] | null {
  const end = bytes.length < 2 ? Number.POSITIVE_INFINITY : 2 + bytes.readUInt16BE(0);
  return end > bytes.length ? null : [bytes.toString('latin1', 2, end), bytes.subarray(end)];
}

export class Receiver {
  /** The SETTINGS that were sent, until the peer acknowledges them. */
  readonly unacknowledged: (readonly Setting[])[] = [];
  readonly decoder = new HeaderDecoder(DEFAULT_TABLE_SIZE);
  readonly #endpoint: Endpoint;
  readonly #sender: Sender;
  readonly #nowMs: () => number;
  readonly #reader: FrameReader;
  readonly #streams: StreamReceiver;
  #hasSettings = false;
  #hasFailed = false;
  /** A header block that waits for a CONTINUATION. */
  #block: { readonly first: Frame; readonly parts: Buffer[] } | null = null;
  /** The token bucket with which a server limits the streams that its client resets. */
  readonly #resets: { tokens: number; second: number };

  constructor(endpoint: Endpoint, sender: Sender, nowMs: () => number) {
    this.#endpoint = endpoint;
    this.#sender = sender;
    this.#nowMs = nowMs;
    this.#reader = new FrameReader(endpoint.isServer ? 'client' : 'server');
    this.#streams = new StreamReceiver(endpoint, sender);
    this.#resets = { tokens: endpoint.options.streamResetBurst, second: 0 };
  }

  get #isStopped(): boolean {
    return this.#hasFailed || this.#endpoint.termination !== 'none';
  }

  push(bytes: Uint8Array): void {
    if (this.#isStopped) return;
    this.#reader.push(bytes);
    if (this.#reader.hasBadPreface) this.#fail(LibraryError.BAD_CLIENT_MAGIC);
  }

  /** Returns false if no complete frame is left. */
  receiveNextFrame(): boolean {
    const header = this.#isStopped ? null : this.#reader.peek();
    if (header === null) return false;
    try {
      this.#checkHeader(header);
      const frame = this.#reader.next();
      if (frame === null) return false;
      this.#receive(frame);
    } catch (error) {
      if (error instanceof FloodError) this.#fail(LibraryError.CALLBACK_FAILURE, error.nodeCode);
      else if (error instanceof ConnectionError) this.#terminate(error.code, error.libraryError);
      else if (error instanceof HpackError) this.#terminate(ErrorCode.COMPRESSION_ERROR, LibraryError.PROTO);
      else throw error;
    }
    return true;
  }

  #fail(libraryError: number, nodeCode?: string): void {
    this.#hasFailed = true;
    this.#endpoint.listener.onError(libraryError, nodeCode);
  }

  #terminate(code: number, libraryError: number): void {
    this.#sender.terminate(code);
    this.#fail(libraryError);
  }

  #checkHeader(header: FrameHeader): void {
    const { type, streamId, length } = header;
    if (!this.#hasSettings && (type !== SETTINGS || hasFlag(header, Flag.ACK))) throw new ConnectionError('SETTINGS must come first');
    if (length > this.#endpoint.local.maxFrameSize || !hasValidLength(header))
      throw new ConnectionError('the frame has an invalid length', ErrorCode.FRAME_SIZE_ERROR);
    if ((streamId === 0 ? STREAM_FRAMES : CONNECTION_FRAMES).has(type)) throw new ConnectionError('the frame has an invalid stream id');
    const isInOrder = this.#block === null ? type !== CONTINUATION : type === CONTINUATION && streamId === this.#block.first.streamId;
    if (!isInOrder) throw new ConnectionError('a header block is interrupted');
  }

  /** PRIORITY is deprecated, and is ignored as unknown types are. */
  #receive(frame: Frame): void {
    const { type } = frame;
    if (type === DATA) this.#streams.receiveData(frame);
    else if (type === HEADERS || type === PUSH_PROMISE || type === CONTINUATION) this.#receiveBlockPart(frame);
    else if (type === RST_STREAM) this.#receiveReset(frame);
    else if (type === SETTINGS && hasFlag(frame, Flag.ACK)) this.#receiveSettingsAck();
    else if (type === SETTINGS) this.#receiveSettings(readSettings(frame));
    else if (type === PING) this.#receivePing(frame);
    else if (type === GOAWAY) this.#receiveGoaway(frame);
    else if (type === WINDOW_UPDATE) this.#receiveWindowUpdate(frame);
    else if (type === ALTSVC && !this.#endpoint.isServer) this.#receiveAltSvc(frame);
    else if (type === ORIGIN && !this.#endpoint.isServer) this.#receiveOrigin(frame);
  }

  #receiveBlockPart(frame: Frame): void {
    const part = contentOf(frame);
    if (part === null) throw new ConnectionError('the frame has invalid padding');
    this.#block ??= { first: frame, parts: [] };
    const { first, parts } = this.#block;
    parts.push(part);
    if (!hasFlag(frame, Flag.END_HEADERS)) return;
    this.#block = null;
    const fields = this.decoder.decode(Buffer.concat(parts));
    if (first.type === HEADERS) this.#streams.receiveHeaders(first, fields);
    else this.#streams.receivePushPromise(first, fields);
  }

  #receiveReset(frame: Frame): void {
    const endpoint = this.#endpoint;
    if (endpoint.isIdle(frame.streamId)) throw new ConnectionError('RST_STREAM on an idle stream');
    endpoint.closeStream(frame.streamId, readResetCode(frame), true);
    if (!endpoint.isServer || endpoint.sentGoawayId !== null) return;
    const { streamResetBurst, streamResetRate } = endpoint.options;
    const resets = this.#resets;
    const second = Math.floor(this.#nowMs() / 1000);
    resets.tokens = Math.min(streamResetBurst, resets.tokens + (second - resets.second) * streamResetRate) - 1;
    resets.second = second;
    if (resets.tokens >= 0) return;
    this.#sender.queueGoaway(endpoint.lastReceivedStreamId, ErrorCode.INTERNAL_ERROR);
    throw new ConnectionError('too many streams are reset', ErrorCode.INTERNAL_ERROR);
  }

  #receiveSettings(entries: readonly Setting[]): void {
    const { remote, options, streams, listener, isServer } = this.#endpoint;
    if (entries.length > options.maxSettings) throw new ConnectionError('too many settings', ErrorCode.ENHANCE_YOUR_CALM);
    if (entries.some(overflowsWindow)) throw windowOverflow();
    if (!entries.every((entry) => isValidSetting(entry, isServer ? 'client' : 'server'))) throw new ConnectionError('invalid setting');
    // `peerMaxConcurrentStreams` was only a guess.
    if (!this.#hasSettings) remote.maxConcurrentStreams = UNLIMITED;
    this.#hasSettings = true;
    const { initialWindowSize, enableConnectProtocol } = remote;
    remote.apply(entries);
    if (!isServer && remote.enableConnectProtocol < enableConnectProtocol) throw new ConnectionError('extended CONNECT is withdrawn');
    for (const stream of streams.values()) stream.sendWindow += remote.initialWindowSize - initialWindowSize;
    this.#sender.queueFrame(encodeSettingsAck(), true);
    listener.onSettings();
  }

  #receiveSettingsAck(): void {
    const { local, streams, listener } = this.#endpoint;
    const entries = this.unacknowledged.shift();
    if (entries === undefined) throw new ConnectionError('no SETTINGS wait for an acknowledgement');
    local.apply(entries);
    this.decoder.allowedTableSize = local.headerTableSize;
    for (const { id, receiveWindow } of streams.values()) {
      receiveWindow.size = local.initialWindowSize;
      this.#sender.queueWindowUpdate(id, receiveWindow.consume(0));
    }
    listener.onSettingsAck();
  }

  #receivePing(frame: Frame): void {
    const isAck = hasFlag(frame, Flag.ACK);
    if (!isAck) this.#sender.queueFrame(encodePing(frame.payload, true), true);
    this.#endpoint.listener.onPing(frame.payload, isAck);
  }

  #receiveGoaway(frame: Frame): void {
    const endpoint = this.#endpoint;
    const goaway = readGoaway(frame);
    const { lastStreamId: id } = goaway;
    if ((id > 0 && !endpoint.isOwnId(id)) || id > (endpoint.receivedGoawayId ?? id)) throw new ConnectionError('invalid last stream id');
    endpoint.receivedGoawayId = id;
    endpoint.listener.onGoaway(goaway);
    endpoint.refuseStreamsAfter(id, 'own');
  }

  #receiveWindowUpdate(frame: Frame): void {
    const endpoint = this.#endpoint;
    const { streamId: id } = frame;
    if (id !== 0 && endpoint.isIdle(id)) throw new ConnectionError('WINDOW_UPDATE on an idle stream');
    const owner = id === 0 ? endpoint : endpoint.streams.get(id);
    if (owner === undefined) return;
    const increment = readWindowIncrement(frame);
    if (increment === 0) throw new ConnectionError('the increment of a window is 0');
    owner.sendWindow += increment;
    if (owner.sendWindow > MAX_WINDOW_SIZE) throw windowOverflow();
  }

  #receiveAltSvc({ streamId: id, payload }: Frame): void {
    const parts = splitText(payload);
    if (parts === null) throw new ConnectionError('ALTSVC has an invalid length', ErrorCode.FRAME_SIZE_ERROR);
    const [origin, value] = parts;
    const hasSubject = id === 0 ? origin !== '' : origin === '' && this.#endpoint.streams.get(id)?.isResetting === false;
    if (hasSubject && value.length > 0) this.#endpoint.listener.onAltSvc(id, origin, value.toString('latin1'));
  }

  #receiveOrigin({ streamId, payload }: Frame): void {
    const origins: string[] = [];
    for (let rest = payload; rest.length > 0; ) {
      const parts = splitText(rest);
      if (parts === null) return;
      origins.push(parts[0]);
      rest = parts[1];
    }
    if (streamId === 0) this.#endpoint.listener.onOrigin(origins.filter((origin) => origin !== ''));
  }
}
