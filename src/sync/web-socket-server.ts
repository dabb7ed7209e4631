/**
 * The server's end of a WebSocket (RFC 6455) on `node:http`, as far as `replicateOver` needs it: whole binary messages, no
 * extensions. Logins and paths are the application's, before it accepts.
 */
import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import type { SocketLike } from './web-socket.ts';

/** A device that is gone is noticed after two of these, and proxies keep the connection open. */
const PING_MS = 30_000;
const MAX_BYTES = 64 * 1024 * 1024;
/** Section 1.3. */
const MAGIC = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11';
const OPCODE = { more: 0, text: 1, binary: 2, close: 8, ping: 9, pong: 10 } as const;
/** Reasons to close (section 7.4.1). */
const REASON = { normal: 1000, protocol: 1002, tooBig: 1009 } as const;

interface Frame {
  readonly isLast: boolean;
  readonly opcode: number;
  readonly payload: Buffer;
  readonly used: number;
}

/** The first frame; null if it is incomplete, or the reason to close. */
function readFrame(bytes: Buffer, maxBytes: number): Frame | number | null {
  if (bytes.length < 2) return null;
  const [first, second] = [bytes[0] as number, bytes[1] as number];
  // A client masks, and nobody has agreed on extensions.
  if ((first & 0x70) !== 0 || (second & 0x80) === 0) return REASON.protocol;
  const short = second & 127;
  const at = short === 126 ? 4 : short === 127 ? 10 : 2;
  if (bytes.length < at + 4) return null;
  const length = short === 126 ? bytes.readUInt16BE(2) : short === 127 ? bytes.readUInt32BE(2) * 2 ** 32 + bytes.readUInt32BE(6) : short;
  if (length > maxBytes) return REASON.tooBig;
  const end = at + 4 + length;
  if (bytes.length < end) return null;
  const payload = Buffer.from(bytes.subarray(at + 4, end));
  for (let i = 0; i < length; i++) payload[i] = (payload[i] as number) ^ (bytes[at + (i & 3)] as number);
  return { isLast: (first & 0x80) !== 0, opcode: first & 15, payload, used: end };
}

function writeFrame(opcode: number, payload: Uint8Array): Buffer {
  const { length } = payload;
  const head = Buffer.alloc(length < 126 ? 2 : length < 65_536 ? 4 : 10);
  head[0] = 0x80 | opcode;
  head[1] = length < 126 ? length : length < 65_536 ? 126 : 127;
  if (head.length === 4) head.writeUInt16BE(length, 2);
  if (head.length === 10) head.writeBigUInt64BE(BigInt(length), 2);
  return Buffer.concat([head, payload]);
}

class ServerSocket extends EventTarget implements SocketLike {
  readonly isAccepted = true;
  binaryType = 'arraybuffer';
  readyState = 1;
  readonly #socket: Duplex;
  readonly #maxBytes: number;
  readonly #pings: ReturnType<typeof setInterval>;
  #isSilent = false;
  #rest: Buffer = Buffer.alloc(0);
  /** The frames of a message so far, and whether it is a text. */
  #message: { readonly isText: boolean; readonly pieces: Buffer[] } | null = null;

  constructor(socket: Duplex, head: Buffer, maxBytes: number) {
    super();
    this.#socket = socket;
    this.#maxBytes = maxBytes;
    // Before anybody listens, so that nobody misses it.
    if (head.length > 0) socket.unshift(head);
    socket.on('data', (data: Buffer) => this.#read(data));
    this.#pings = setInterval(() => this.#ping(), PING_MS).unref();
    socket.on('error', () => socket.destroy());
    socket.on('close', () => this.#ended());
  }

  send(bytes: Uint8Array): void {
    if (this.readyState === 1) this.#socket.write(writeFrame(OPCODE.binary, bytes));
  }

  close(code: number = REASON.normal, reason = ''): void {
    if (this.readyState !== 1) return;
    this.readyState = 2;
    const payload = Buffer.alloc(2 + Buffer.byteLength(reason));
    payload.writeUInt16BE(code);
    payload.write(reason, 2);
    this.#socket.end(writeFrame(OPCODE.close, payload));
  }

  #ping(): void {
    if (this.#isSilent) return void this.#socket.destroy();
    this.#isSilent = true;
    this.#socket.write(writeFrame(OPCODE.ping, Buffer.alloc(0)));
  }

  #ended(): void {
    clearInterval(this.#pings);
    if (this.readyState === 3) return;
    this.readyState = 3;
    this.dispatchEvent(new Event('close'));
  }

  #read(data: Buffer): void {
    this.#isSilent = false;
    this.#rest = this.#rest.length === 0 ? data : Buffer.concat([this.#rest, data]);
    while (this.readyState === 1) {
      const frame = readFrame(this.#rest, this.#maxBytes);
      if (frame === null) return;
      if (typeof frame === 'number') return this.close(frame);
      this.#rest = this.#rest.subarray(frame.used);
      this.#take(frame);
    }
  }

  #take({ isLast, opcode, payload }: Frame): void {
    if (opcode === OPCODE.close) return this.close();
    if (opcode === OPCODE.ping) return void this.#socket.write(writeFrame(OPCODE.pong, payload));
    if (opcode === OPCODE.pong) return;
    const isNew = opcode === OPCODE.text || opcode === OPCODE.binary;
    if (isNew === (this.#message !== null) || (!isNew && opcode !== OPCODE.more)) return this.close(REASON.protocol);
    const message = this.#message ?? { isText: opcode === OPCODE.text, pieces: [] };
    message.pieces.push(payload);
    if (message.pieces.reduce((sum, { length }) => sum + length, 0) > this.#maxBytes) return this.close(REASON.tooBig);
    this.#message = isLast ? null : message;
    if (!isLast) return;
    const whole = Buffer.concat(message.pieces);
    const data = message.isText ? whole.toString() : new Uint8Array(whole).buffer;
    this.dispatchEvent(new MessageEvent('message', { data }));
  }
}

/** Handles the event `upgrade` of an HTTP server. Refuses a request that is not for a WebSocket, and returns null. */
export function acceptWebSocket(request: IncomingMessage, socket: Duplex, head: Buffer, maxBytes = MAX_BYTES): SocketLike | null {
  const key = request.headers['sec-websocket-key'];
  if (request.headers.upgrade?.toLowerCase() !== 'websocket' || request.headers['sec-websocket-version'] !== '13' || key === undefined) {
    socket.end('HTTP/1.1 400 Bad Request\r\nconnection: close\r\nsec-websocket-version: 13\r\n\r\n');
    return null;
  }
  const accept = createHash('sha1')
    .update(key + MAGIC)
    .digest('base64');
  socket.write(`HTTP/1.1 101 Switching Protocols\r\nupgrade: websocket\r\nconnection: Upgrade\r\nsec-websocket-accept: ${accept}\r\n\r\n`);
  return new ServerSocket(socket, head, maxBytes);
}
