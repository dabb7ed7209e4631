/** The frames of HTTP/2 (RFC 9113, sections 4 and 6) as bytes and as data. It knows nothing of the state of a connection. */

/** What a client sends before its first frame. */
export const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', 'latin1');
export const FRAME_HEADER_SIZE = 9;
export const DEFAULT_MAX_FRAME_SIZE = 16_384;

export const FrameType = {
  DATA: 0,
  HEADERS: 1,
  PRIORITY: 2,
  RST_STREAM: 3,
  SETTINGS: 4,
  PUSH_PROMISE: 5,
  PING: 6,
  GOAWAY: 7,
  WINDOW_UPDATE: 8,
  CONTINUATION: 9,
  ALTSVC: 10,
  ORIGIN: 12,
} as const;

export const Flag = { END_STREAM: 1, ACK: 1, END_HEADERS: 4, PADDED: 8, PRIORITY: 32 } as const;

export const ErrorCode = {
  NO_ERROR: 0,
  PROTOCOL_ERROR: 1,
  INTERNAL_ERROR: 2,
  FLOW_CONTROL_ERROR: 3,
  SETTINGS_TIMEOUT: 4,
  STREAM_CLOSED: 5,
  FRAME_SIZE_ERROR: 6,
  REFUSED_STREAM: 7,
  CANCEL: 8,
  COMPRESSION_ERROR: 9,
  CONNECT_ERROR: 10,
  ENHANCE_YOUR_CALM: 11,
  INADEQUATE_SECURITY: 12,
  HTTP_1_1_REQUIRED: 13,
} as const;

export interface FrameHeader {
  readonly type: number;
  readonly flags: number;
  readonly streamId: number;
  /** Of the payload. */
  readonly length: number;
}

export interface Frame extends FrameHeader {
  /** The payload with its padding. `contentOf` returns it without the padding. */
  readonly payload: Buffer;
}

export type Setting = readonly [id: number, value: number];

export interface Goaway {
  readonly lastStreamId: number;
  readonly code: number;
  readonly debugData: Buffer;
}

const NOTHING = Buffer.alloc(0);
const STREAM_ID_MASK = 0x7fff_ffff;

export const hasFlag = (frame: FrameHeader, flag: number): boolean => (frame.flags & flag) !== 0;

/** True if `bytes` are the start of the preface, or begin with all of it. */
export function matchesPreface(bytes: Uint8Array): boolean {
  const length = Math.min(bytes.length, PREFACE.length);
  return PREFACE.compare(bytes, 0, length, 0, length) === 0;
}

/** Splits one direction of a connection into frames, however its bytes are cut. */
export class FrameReader {
  /** The client's bytes did not begin with the preface. No frame is read then. */
  hasBadPreface = false;
  #unread: Buffer = NOTHING;
  #awaitsPreface: boolean;

  /** `sender` is the side that wrote the bytes. */
  constructor(sender: 'client' | 'server') {
    this.#awaitsPreface = sender === 'client';
  }

  /** The number of bytes that belong to no returned frame yet. */
  get unreadLength(): number {
    return this.#unread.length;
  }

  /** Keeps a reference to `bytes`, and frames share their memory. */
  push(bytes: Uint8Array): void {
    if (this.hasBadPreface) return;
    const added = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#unread = this.#unread.length === 0 ? added : Buffer.concat([this.#unread, added]);
    if (!this.#awaitsPreface) return;
    this.hasBadPreface = !matchesPreface(this.#unread);
    if (this.hasBadPreface || this.#unread.length < PREFACE.length) return;
    this.#awaitsPreface = false;
    this.#unread = this.#unread.subarray(PREFACE.length);
  }

  /** The header of the next frame, whose payload may be incomplete. */
  peek(): FrameHeader | null {
    const bytes = this.#unread;
    if (this.#awaitsPreface || bytes.length < FRAME_HEADER_SIZE) return null;
    return {
      type: bytes.readUInt8(3),
      flags: bytes.readUInt8(4),
      streamId: bytes.readUInt32BE(5) & STREAM_ID_MASK,
      length: bytes.readUIntBE(0, 3),
    };
  }

  /** Removes the next frame, or returns null if it is incomplete. */
  next(): Frame | null {
    const header = this.peek();
    if (header === null) return null;
    const end = FRAME_HEADER_SIZE + header.length;
    if (this.#unread.length < end) return null;
    const payload = this.#unread.subarray(FRAME_HEADER_SIZE, end);
    this.#unread = this.#unread.subarray(end);
    return { ...header, payload };
  }

  /** Adds `bytes`, and returns the frames that are complete now. */
  read(bytes: Uint8Array): Frame[] {
    this.push(bytes);
    const frames: Frame[] = [];
    for (let frame = this.next(); frame !== null; frame = this.next()) frames.push(frame);
    return frames;
  }
}

/**
 * The data of a DATA frame, or the part of a header block in a HEADERS, PUSH_PROMISE or CONTINUATION frame. Returns null if the
 * payload is too short for its padding and its fixed fields.
 */
export function contentOf(frame: Frame): Buffer | null {
  const { type, payload } = frame;
  if (type === FrameType.CONTINUATION) return payload;
  const isPadded = hasFlag(frame, Flag.PADDED);
  const priorityLength = type === FrameType.HEADERS && hasFlag(frame, Flag.PRIORITY) ? 5 : 0;
  const start = Number(isPadded) + priorityLength + (type === FrameType.PUSH_PROMISE ? 4 : 0);
  const end = payload.length - (isPadded ? (payload[0] ?? 0) : 0);
  return end < start ? null : payload.subarray(start, end);
}

// The following readers expect a payload of a valid length.

export const readPromisedId = (frame: Frame): number => frame.payload.readUInt32BE(Number(hasFlag(frame, Flag.PADDED))) & STREAM_ID_MASK;
export const readResetCode = ({ payload }: Frame): number => payload.readUInt32BE(0);
export const readWindowIncrement = ({ payload }: Frame): number => payload.readUInt32BE(0) & STREAM_ID_MASK;

export const readGoaway = ({ payload }: Frame): Goaway => ({
  lastStreamId: payload.readUInt32BE(0) & STREAM_ID_MASK,
  code: payload.readUInt32BE(4),
  debugData: payload.subarray(8),
});

export const readSettings = ({ payload }: Pick<Frame, 'payload'>): Setting[] =>
  Array.from({ length: payload.length / 6 }, (_, i) => [payload.readUInt16BE(6 * i), payload.readUInt32BE(6 * i + 2)]);

export function encodeFrame(type: number, flags: number, streamId: number, payload: Uint8Array = NOTHING): Buffer {
  const bytes = Buffer.alloc(FRAME_HEADER_SIZE + payload.length);
  bytes.writeUIntBE(payload.length, 0, 3);
  bytes.writeUInt8(type, 3);
  bytes.writeUInt8(flags, 4);
  bytes.writeUInt32BE(streamId, 5);
  bytes.set(payload, FRAME_HEADER_SIZE);
  return bytes;
}

function encodeUint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value >>> 0);
  return bytes;
}

/** A frame of `type`, followed by as many CONTINUATION frames as the payload needs. */
function encodeContinued(type: number, flags: number, streamId: number, payload: Uint8Array): Buffer {
  const frames: Buffer[] = [];
  for (let start = 0; start === 0 || start < payload.length; start += DEFAULT_MAX_FRAME_SIZE) {
    const end = start + DEFAULT_MAX_FRAME_SIZE;
    const last = end >= payload.length ? Flag.END_HEADERS : 0;
    const part = payload.subarray(start, end);
    frames.push(start === 0 ? encodeFrame(type, flags | last, streamId, part) : encodeFrame(FrameType.CONTINUATION, last, streamId, part));
  }
  return Buffer.concat(frames);
}

export const encodeHeadersFrames = (streamId: number, block: Uint8Array, endsStream: boolean): Buffer =>
  encodeContinued(FrameType.HEADERS, endsStream ? Flag.END_STREAM : 0, streamId, block);

export const encodePushPromise = (streamId: number, promisedId: number, block: Uint8Array): Buffer =>
  encodeContinued(FrameType.PUSH_PROMISE, 0, streamId, Buffer.concat([encodeUint32(promisedId), block]));

export const encodeData = (streamId: number, data: Uint8Array, endsStream: boolean): Buffer =>
  encodeFrame(FrameType.DATA, endsStream ? Flag.END_STREAM : 0, streamId, data);

export const encodeReset = (streamId: number, code: number): Buffer => encodeFrame(FrameType.RST_STREAM, 0, streamId, encodeUint32(code));

export const encodeWindowUpdate = (streamId: number, increment: number): Buffer =>
  encodeFrame(FrameType.WINDOW_UPDATE, 0, streamId, encodeUint32(increment));

export const encodePing = (payload: Uint8Array, isAck: boolean): Buffer => encodeFrame(FrameType.PING, isAck ? Flag.ACK : 0, 0, payload);

export const encodeGoaway = (lastStreamId: number, code: number, debugData: Uint8Array = NOTHING): Buffer =>
  encodeFrame(FrameType.GOAWAY, 0, 0, Buffer.concat([encodeUint32(lastStreamId), encodeUint32(code), debugData]));

export function encodeSettingsPayload(settings: readonly Setting[]): Buffer {
  const payload = Buffer.alloc(6 * settings.length);
  for (const [i, [id, value]] of settings.entries()) {
    payload.writeUInt16BE(id, 6 * i);
    payload.writeUInt32BE(value, 6 * i + 2);
  }
  return payload;
}

export const encodeSettings = (settings: readonly Setting[]): Buffer =>
  encodeFrame(FrameType.SETTINGS, 0, 0, encodeSettingsPayload(settings));

export const encodeSettingsAck = (): Buffer => encodeFrame(FrameType.SETTINGS, Flag.ACK, 0);
