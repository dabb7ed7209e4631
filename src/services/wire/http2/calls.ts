/** Follows the calls on one HTTP/2 connection. Each stream that the client opens is a call; settings, pings and pushes are none. */
import { contentOf, Flag, type Frame, FrameReader, FrameType, hasFlag, PREFACE, readGoaway, readResetCode } from './frames.ts';
import { HeaderDecoder, HpackError } from './hpack.ts';

export interface Message {
  /** With the trailers. */
  readonly headers: Map<string, string>;
  /** Only the start of a long body. */
  body: Buffer;
  /** Of the whole body. */
  length: number;
}

export interface Http2Call {
  readonly streamId: number;
  readonly request: Message;
  readonly response: Message;
  /** Null while it is open. The client cancels; the server resets, or refuses by GOAWAY. */
  end: 'answered' | 'cancelled' | 'reset' | 'refused' | null;
  /** Of the RST_STREAM that ended it. */
  resetCode?: number;
}

export interface CallEvent {
  /** `began`: the headers of the request. `headers`: those of the response. */
  readonly kind: 'began' | 'headers' | 'data' | 'ended';
  readonly call: Http2Call;
  /** Present for `data`. */
  readonly data?: Buffer;
}

const KEPT_BYTES = 32_768;

export const beginsWithPreface = (data: Uint8Array): boolean =>
  data.length >= PREFACE.length && PREFACE.compare(data, 0, PREFACE.length) === 0;

const createMessage = (): Message => ({ headers: new Map(), body: Buffer.alloc(0), length: 0 });

interface Direction {
  readonly isOfClient: boolean;
  readonly frames: FrameReader;
  readonly decoder: HeaderDecoder;
  /** The frames of a header block that is not complete yet. */
  block: Frame[];
}

const createDirection = (sender: 'client' | 'server'): Direction => ({
  isOfClient: sender === 'client',
  frames: new FrameReader(sender),
  decoder: new HeaderDecoder(),
  block: [],
});

/** The client's bytes begin with the preface. The server's may begin at any frame before its first headers. */
export class CallReader {
  readonly #client = createDirection('client');
  readonly #server = createDirection('server');
  readonly #open = new Map<number, Http2Call>();
  #lastStreamId = 0;
  /** A header block could not be decoded, which ends the connection. */
  #isBroken = false;

  get hasOpenCalls(): boolean {
    return this.#open.size > 0;
  }

  sent(data: Uint8Array): readonly CallEvent[] {
    return this.#read(this.#client, data);
  }

  received(data: Uint8Array): readonly CallEvent[] {
    return this.#read(this.#server, data);
  }

  #read(direction: Direction, data: Uint8Array): readonly CallEvent[] {
    if (this.#isBroken) return [];
    try {
      return direction.frames.read(data).flatMap((frame) => this.#readFrame(direction, frame));
    } catch (error) {
      if (!(error instanceof HpackError)) throw error;
      this.#isBroken = true;
      return [];
    }
  }

  #readFrame(direction: Direction, frame: Frame): readonly CallEvent[] {
    const { type, streamId, length } = frame;
    if (type === FrameType.HEADERS || type === FrameType.PUSH_PROMISE || type === FrameType.CONTINUATION) {
      direction.block.push(frame);
      return hasFlag(frame, Flag.END_HEADERS) ? this.#readBlock(direction) : [];
    }
    if (type === FrameType.GOAWAY && !direction.isOfClient && length >= 8) {
      const { lastStreamId } = readGoaway(frame);
      return [...this.#open.values()].filter((call) => call.streamId > lastStreamId).map((call) => this.#end(call, 'refused'));
    }
    const call = this.#open.get(streamId);
    if (call === undefined) return [];
    if (type === FrameType.DATA) return [...this.#readData(direction, call, frame), ...this.#endIfLast(direction, call, frame)];
    if (type !== FrameType.RST_STREAM || length < 4) return [];
    call.resetCode = readResetCode(frame);
    return [this.#end(call, direction.isOfClient ? 'cancelled' : 'reset')];
  }

  #readData({ isOfClient }: Direction, call: Http2Call, frame: Frame): readonly CallEvent[] {
    const data = contentOf(frame);
    if (data === null || data.length === 0) return [];
    const message = isOfClient ? call.request : call.response;
    if (message.length < KEPT_BYTES) message.body = Buffer.concat([message.body, data]);
    message.length += data.length;
    return [{ kind: 'data', call, data }];
  }

  #readBlock(direction: Direction): readonly CallEvent[] {
    const frames = direction.block.splice(0);
    const first = frames[0] as Frame;
    // Each block may change the table, so all are decoded.
    const fields = direction.decoder.decode(Buffer.concat(frames.flatMap((frame) => contentOf(frame) ?? [])));
    if (first.type !== FrameType.HEADERS) return [];
    const { streamId } = first;
    const begins = direction.isOfClient && streamId > this.#lastStreamId;
    if (begins) {
      this.#lastStreamId = streamId;
      this.#open.set(streamId, { streamId, request: createMessage(), response: createMessage(), end: null });
    }
    const call = this.#open.get(streamId);
    if (call === undefined) return [];
    const { headers } = direction.isOfClient ? call.request : call.response;
    for (const { name, value } of fields) headers.set(name, value);
    if (direction.isOfClient) return begins ? [{ kind: 'began', call }] : [];
    return hasFlag(first, Flag.END_STREAM) ? [this.#end(call, 'answered')] : [{ kind: 'headers', call }];
  }

  #endIfLast({ isOfClient }: Direction, call: Http2Call, frame: Frame): readonly CallEvent[] {
    return !isOfClient && hasFlag(frame, Flag.END_STREAM) ? [this.#end(call, 'answered')] : [];
  }

  #end(call: Http2Call, how: Http2Call['end']): CallEvent {
    call.end = how;
    this.#open.delete(call.streamId);
    return { kind: 'ended', call };
  }
}
