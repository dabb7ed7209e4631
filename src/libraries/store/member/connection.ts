/**
 * A framed connection between two members. A frame is its length, a checksum, a kind and a body. Frames of one turn of the event
 * loop share one write. Bytes that are not a valid frame end the connection, before anything large is allocated.
 */

import type { Socket } from 'node:net';
import { Reader, Writer } from '../../../base/core/index.ts';
import { clearTimeout, nextTick, setTimeout } from '../../../base/node/real-time.ts';
import { crc32 } from '../../real-time-host/index.ts';

export const frameKinds = {
  hello: 1,
  refusal: 2,
  status: 3,
  raft: 4,
  proposal: 5,
  proposalRefused: 6,
  adminRequest: 7,
  adminResponse: 8,
  slice: 9,
  snapshotEnd: 10,
  snapshotStored: 11,
  question: 12,
  answer: 13,
} as const;

const HEADER_BYTES = 8;
const MAX_HELLO_BYTES = 4096;
const MAX_FRAME_BYTES = 64 * 1024 * 1024;
/** More is not queued for a slow peer. Raft's own flow control stays below it. */
const MAX_QUEUED_BYTES = 32 * 1024 * 1024;
const WRITER_BYTES = 16 * 1024;

export interface FrameHandler {
  /** An exception ends the connection. `body` stays valid. */
  frame(kind: number, body: Reader): void;
  /** Called once. `problem`: what was wrong with the peer's bytes, or the socket's error. */
  closed(problem: Error | null): void;
}

export class Connection {
  readonly socket: Socket;
  handler: FrameHandler;
  /** Until then, only small frames are accepted. */
  established = false;
  /** Counted up by the owner, and reset by any input. */
  idleTicks = 0;
  /** Asked once, just before the frames that are queued now leave. If it says no, they are dropped. */
  mayFlush: (() => boolean) | undefined;
  #open = true;
  #out = new Writer(WRITER_BYTES);
  #chunks: Buffer[] = [];
  #buffered = 0;
  #needed = HEADER_BYTES;

  constructor(socket: Socket, handler: FrameHandler) {
    this.socket = socket;
    this.handler = handler;
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.on('error', (error) => this.destroy(error));
    socket.on('close', () => this.destroy());
  }

  get open(): boolean {
    return this.#open;
  }

  /** Returns false if the frame was certainly not sent. */
  send(kind: number, writeBody: (w: Writer) => void): boolean {
    const w = this.#out;
    const start = w.length;
    if (!this.#open || this.socket.writableLength + start > MAX_QUEUED_BYTES) return false;
    if (start === 0) nextTick(this.flush);
    w.reserve(HEADER_BYTES);
    w.length += HEADER_BYTES;
    w.u8(kind);
    writeBody(w);
    const body = w.bytes.subarray(start + HEADER_BYTES, w.length);
    putUint32(w.bytes, start, body.length);
    putUint32(w.bytes, start + 4, crc32(body));
    return true;
  }

  /** Sends a large body without copying it. The caller waits for `drained`. */
  sendBulk(kind: number, body: Uint8Array): void {
    this.flush();
    const header = Buffer.alloc(HEADER_BYTES + 1, kind);
    header.writeUInt32BE(1 + body.length, 0);
    header.writeUInt32BE(crc32(body, crc32(header.subarray(HEADER_BYTES))), 4);
    this.socket.write(header);
    this.socket.write(body);
  }

  readonly flush = (): void => {
    const w = this.#out;
    if (w.length === 0 || !this.#open) return;
    const { mayFlush } = this;
    this.mayFlush = undefined;
    if (mayFlush?.() === false) return void w.reset();
    const bytes = w.bytes.subarray(0, w.length);
    if (w.length > 4 * WRITER_BYTES) {
      this.#out = new Writer(WRITER_BYTES);
      this.socket.write(bytes);
    } else {
      this.socket.write(Buffer.from(bytes));
      w.reset();
    }
  };

  /** Resolves when the socket takes more. @throws if the connection has ended */
  async drained(): Promise<void> {
    this.flush();
    if (this.#open && this.socket.writableNeedDrain) {
      await new Promise<void>((resolve) => {
        const done = (): void => {
          this.socket.off('drain', done).off('close', done);
          resolve();
        };
        this.socket.on('drain', done).on('close', done);
      });
    }
    if (!this.#open) throw new Error('the connection was closed');
  }

  /** Sends what is queued, and ends. A peer that does not read it has a second. */
  end(): void {
    if (!this.#open) return;
    this.flush();
    this.#open = false;
    const timer = setTimeout(() => this.socket.destroy(), 1000).unref();
    this.socket.once('close', () => clearTimeout(timer));
    this.socket.end().resume().unref();
    this.handler.closed(null);
  }

  destroy(problem: Error | null = null): void {
    this.socket.destroy();
    if (!this.#open) return;
    this.#open = false;
    this.#chunks = [];
    this.handler.closed(problem);
  }

  #receive(chunk: Buffer): void {
    if (!this.#open) return;
    this.idleTicks = 0;
    this.#chunks.push(chunk);
    this.#buffered += chunk.length;
    if (this.#buffered < this.#needed) return;
    const bytes = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks);
    try {
      const used = this.#parse(bytes);
      this.#buffered = bytes.length - used;
      this.#chunks = this.#buffered === 0 ? [] : [bytes.subarray(used)];
    } catch (error) {
      this.destroy(error as Error);
    }
  }

  #parse(bytes: Buffer): number {
    let at = 0;
    for (; this.#open; at += this.#needed) {
      this.#needed = HEADER_BYTES;
      if (bytes.length - at < HEADER_BYTES) break;
      const length = bytes.readUInt32BE(at);
      if (length === 0 || length > (this.established ? MAX_FRAME_BYTES : MAX_HELLO_BYTES))
        throw new Error(this.established ? `it announced a frame of ${length} bytes` : 'it does not speak the peer protocol of this store');
      this.#needed += length;
      if (bytes.length - at < this.#needed) break;
      const body = new Uint8Array(bytes.buffer, bytes.byteOffset + at + HEADER_BYTES, length);
      if (crc32(body) !== bytes.readUInt32BE(at + 4)) throw new Error('the checksum of a frame is wrong');
      this.handler.frame(body[0] as number, new Reader(body, 1));
    }
    return at;
  }
}

function putUint32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}
