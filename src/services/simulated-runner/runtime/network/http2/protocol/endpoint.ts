/** The state of one side of an HTTP/2 connection: its streams, settings and windows. `Sender` and `Receiver` change it. */
import { ErrorCode, type Goaway, type HeaderField } from '../../../../../wire/index.ts';
import { IncomingMessage } from './message-rules.ts';
import type { OutgoingBody } from './outgoing-body.ts';
import { ReceiveWindow } from './receive-window.ts';
import { DEFAULT_WINDOW_SIZE, MAX_WINDOW_SIZE, type SessionOptions, Settings } from './settings.ts';

/** The error numbers of nghttp2, from which Node.js makes its messages. */
export const LibraryError = {
  PROTO: -505,
  STREAM_ID_NOT_AVAILABLE: -509,
  STREAM_CLOSED: -510,
  FLOW_CONTROL: -524,
  CALLBACK_FAILURE: -902,
  BAD_CLIENT_MAGIC: -903,
} as const;

export const HeadersCategory = { REQUEST: 0, RESPONSE: 1, PUSH_RESPONSE: 2, HEADERS: 3 } as const;

/** What the protocol tells the session. */
export interface EndpointListener {
  /** False: the session has no room for a stream of the peer. */
  canAcceptStream(): boolean;
  onHeaders(id: number, category: number, flags: number, fields: readonly HeaderField[]): void;
  onData(id: number, data: Buffer): void;
  onDataEnd(id: number): void;
  onStreamClose(id: number, code: number, wasResetByPeer: boolean): void;
  onSettings(): void;
  onSettingsAck(): void;
  onPing(payload: Buffer, isAck: boolean): void;
  onGoaway(goaway: Goaway): void;
  onAltSvc(id: number, origin: string, value: string): void;
  onOrigin(origins: readonly string[]): void;
  onFrameNotSent(id: number, type: number, code: number): void;
  /** `nodeCode` replaces the `code` of the session's error. */
  onError(libraryError: number, nodeCode?: string): void;
}

export class Stream {
  readonly id: number;
  readonly message = new IncomingMessage();
  readonly receiveWindow: ReceiveWindow;
  /** The limit stays as it was when the stream was opened. */
  readonly maxHeaderListSize: number;
  sendWindow: number;
  /** Null before its headers are sent, and after its last data. */
  body: OutgoingBody | null = null;
  /** It is promised, and its response has not begun. */
  isReserved = false;
  /** An RST_STREAM waits to be sent. */
  isResetting = false;
  hasReceivedHeaders = false;
  hasSentEnd = false;
  hasReceivedEnd = false;

  constructor(id: number, local: Settings, remote: Settings) {
    this.id = id;
    this.sendWindow = remote.initialWindowSize;
    this.receiveWindow = new ReceiveWindow(local.initialWindowSize);
    this.maxHeaderListSize = local.maxHeaderListSize;
  }
}

export class Endpoint {
  readonly isServer: boolean;
  readonly options: SessionOptions;
  readonly listener: EndpointListener;
  /** In the order in which they were opened. */
  readonly streams = new Map<number, Stream>();
  /** The own settings that the peer has acknowledged. */
  readonly local = new Settings();
  /** The own settings, acknowledged or not. */
  readonly announced = new Settings();
  readonly remote = new Settings();
  readonly receiveWindow = new ReceiveWindow(DEFAULT_WINDOW_SIZE);
  sendWindow = DEFAULT_WINDOW_SIZE;
  nextStreamId: number;
  lastSentStreamId = 0;
  lastReceivedStreamId = 0;
  /** The last stream of the peer that was not ignored or refused. */
  lastProcessedStreamId = 0;
  /** The last stream ids of the latest GOAWAY in each direction, or null. */
  sentGoawayId: number | null = null;
  receivedGoawayId: number | null = null;
  /** A final GOAWAY ends the connection. Nothing is read or sent once it is queued. */
  termination: 'none' | 'queued' | 'sent' = 'none';

  constructor(isServer: boolean, options: SessionOptions, listener: EndpointListener) {
    this.isServer = isServer;
    this.options = options;
    this.listener = listener;
    this.nextStreamId = isServer ? 2 : 1;
    this.remote.maxConcurrentStreams = options.peerMaxConcurrentStreams;
  }

  get wantsToRead(): boolean {
    if (this.termination === 'sent') return false;
    return this.streams.size > 0 || (this.sentGoawayId === null && this.receivedGoawayId === null);
  }

  /** True for the ids of the streams that this side opens. */
  isOwnId(id: number): boolean {
    return id !== 0 && (id % 2 === 0) === this.isServer;
  }

  /** No stream with this id has been opened yet. */
  isIdle(id: number): boolean {
    return id > (this.isOwnId(id) ? this.lastSentStreamId : this.lastReceivedStreamId);
  }

  /** Returns null if the ids are used up. */
  takeStreamId(): number | null {
    if (this.nextStreamId > MAX_WINDOW_SIZE) return null;
    this.nextStreamId += 2;
    return this.nextStreamId - 2;
  }

  countStreams(opener: 'own' | 'peer', isReserved = false): number {
    let count = 0;
    for (const stream of this.streams.values())
      if (this.isOwnId(stream.id) === (opener === 'own') && stream.isReserved === isReserved) count++;
    return count;
  }

  openStream(id: number): Stream {
    const stream = new Stream(id, this.local, this.remote);
    this.streams.set(id, stream);
    return stream;
  }

  closeStream(id: number, code: number, wasResetByPeer = false): void {
    if (this.streams.delete(id)) this.listener.onStreamClose(id, code, wasResetByPeer);
  }

  closeIfEnded(stream: Stream): void {
    if (stream.hasSentEnd && stream.hasReceivedEnd) this.closeStream(stream.id, ErrorCode.NO_ERROR);
  }

  /** Closes the streams that a GOAWAY has left out, newest first as nghttp2 does. */
  refuseStreamsAfter(lastId: number, opener: 'own' | 'peer'): void {
    const ids = [...this.streams.keys()].filter((id) => id > lastId && this.isOwnId(id) === (opener === 'own'));
    for (const id of ids.reverse()) this.closeStream(id, ErrorCode.REFUSED_STREAM);
  }
}
