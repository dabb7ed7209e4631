/** When a session reads and writes. It keeps the order of Node's native session, on the event loop of a simulated process. */
import type { Endpoint } from './endpoint.ts';
import type { WriteCallback } from './outgoing-body.ts';
import { Receiver } from './receiver.ts';
import { Sender } from './sender.ts';
import { type SocketHandle, SocketLink } from './socket-link.ts';

export interface EventLoop {
  nowMs(): number;
  /** Runs `work` once the pending ticks and microtasks have run. */
  afterMicrotasks(work: () => void): void;
  /** Runs `work` after the events of this instant, and before the callbacks of `setImmediate`. */
  beforeImmediates(work: () => void): void;
}

export class Transport {
  readonly sender: Sender;
  readonly receiver: Receiver;
  readonly loop: EventLoop;
  /** Counts the writes to the socket. */
  writes = 0;
  /** Called after each write to the socket. */
  onWritten: () => void = () => undefined;
  readonly #endpoint: Endpoint;
  #socket: SocketLink | null = null;
  /** Bytes that wait for the frames before them. A number is the end of the stream, or an error. */
  readonly #inbox: (Uint8Array | number)[] = [];
  /** The callbacks into Node's JavaScript that the current frame has caused. */
  readonly #notifications: (() => void)[] = [];
  /** Called once all that waits has been written. */
  readonly #afterWrite: (() => void)[] = [];
  #isReceiving = false;
  #isParsing = false;
  #isSending = false;
  #isWriteScheduled = false;
  #closing: { readonly code: number | null; readonly done: () => void } | null = null;
  #isClosed = false;

  constructor(endpoint: Endpoint, loop: EventLoop) {
    this.#endpoint = endpoint;
    this.loop = loop;
    this.sender = new Sender(endpoint);
    this.receiver = new Receiver(endpoint, this.sender, () => loop.nowMs());
  }

  get hasPendingData(): boolean {
    return this.#endpoint.wantsToRead || this.sender.wantsToWrite;
  }

  attach(handle: SocketHandle): void {
    this.#socket = new SocketLink(handle, (what) => this.receive(what));
  }

  /** Runs a callback into Node's JavaScript. While frames are read, each callback is an event of its own, with its own ticks. */
  notify(callback: () => void): void {
    if (this.#isParsing) this.#notifications.push(callback);
    else callback();
  }

  receive(what: Uint8Array | number): void {
    this.#inbox.push(what);
    if (this.#isReceiving) return;
    this.#isReceiving = true;
    // The caller may be a tick itself, or have further bytes.
    this.loop.afterMicrotasks(() => this.#step());
  }

  #step(): void {
    this.#parse();
    const notification = this.#notifications.shift();
    if (notification !== undefined) {
      this.loop.afterMicrotasks(() => this.#step());
      notification();
      return;
    }
    this.#isReceiving = false;
    const [status] = this.#inbox.splice(0);
    if (typeof status === 'number') this.loop.afterMicrotasks(() => this.#socket?.passOn(status));
    if (this.#closing === null) this.flush();
    else this.#finishClose();
  }

  /** Reads frames until one of them has a callback, or no bytes are left. */
  #parse(): void {
    this.#isParsing = true;
    while (this.#notifications.length === 0) {
      if (this.receiver.receiveNextFrame()) continue;
      const [bytes] = this.#inbox;
      if (bytes === undefined || typeof bytes === 'number') break;
      this.#inbox.shift();
      if (!this.#isClosed) this.receiver.push(bytes);
    }
    this.#isParsing = false;
  }

  /** Call it after queueing a frame. All frames of one turn of the event loop go out in one write. */
  scheduleFlush(): void {
    if (this.#isWriteScheduled || this.#isReceiving || this.#isClosed || !this.sender.wantsToWrite) return;
    this.#isWriteScheduled = true;
    this.loop.beforeImmediates(() => {
      if (this.#isWriteScheduled) this.flush();
    });
  }

  /** Writes all that waits, and then calls `next`. So an RST_STREAM does not overtake the data before it. */
  flushBefore(next: () => void): void {
    if (this.flush()) next();
    else this.#afterWrite.push(next);
  }

  /** Returns false if it has to wait for the current read or write. */
  flush(): boolean {
    if (this.#isClosed) return true;
    this.#isWriteScheduled = false;
    if (this.#isSending || this.#isReceiving) return false;
    this.#isSending = true;
    const { bytes, completed } = this.sender.collect();
    const finish = (): void => this.#finishWrite(completed, bytes.length > 0);
    if (bytes.length > 0) this.writes++;
    if (bytes.length === 0 || this.#socket?.write(bytes, finish) !== false) finish();
    return true;
  }

  #finishWrite(completed: readonly WriteCallback[], hasWritten: boolean): void {
    this.#isSending = false;
    for (const done of completed) done(0);
    const waiting = this.#afterWrite.splice(0);
    if (waiting.length > 0) this.flush();
    for (const next of waiting) next();
    if (this.#closing !== null) return this.#finishClose();
    if (hasWritten) this.onWritten();
    this.scheduleFlush();
  }

  /** Sends a last GOAWAY with `code`, unless that is null because the socket is gone. Calls `done` when nothing is being written. */
  close(code: number | null, done: () => void): void {
    if (this.#closing !== null || this.#isClosed) return;
    this.#closing = { code, done };
    this.#finishClose();
  }

  #finishClose(): void {
    const closing = this.#closing;
    if (closing === null || this.#isReceiving || (this.#isSending && closing.code !== null)) return;
    if (closing.code !== null && this.#endpoint.termination !== 'sent') {
      this.sender.terminate(closing.code);
      this.flush();
      return;
    }
    this.#closing = null;
    this.#isClosed = true;
    closing.done();
  }
}
