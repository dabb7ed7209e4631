/** When a session reads and writes. It keeps the order of Node's native session, on the event loop of a simulated process. */
import type { Endpoint } from './protocol/endpoint.ts';
import type { WriteCallback } from './protocol/outgoing-body.ts';
import { Receiver } from './protocol/receiver.ts';
import { Sender } from './protocol/sender.ts';
import { type SocketHandle, SocketLink } from './socket-link.ts';

export interface EventLoop {
  nowMs(): number;
  /** Runs `work` once the pending ticks and microtasks have run. */
  afterMicrotasks(work: () => void): void;
  /** Runs `work` after the events of this instant, and before the callbacks of `setImmediate`. */
  beforeImmediates(work: () => void): void;
}

/** The error of a listener is an uncaught exception, and does not interrupt the write that called it. */
function runIsolated(callback: () => void): void {
  try {
    callback();
  } catch (error) {
    process.nextTick(() => {
      throw error;
    });
  }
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
  #phase: 'idle' | 'reading' | 'answering' = 'idle';
  #isDeferring = false;
  #isSending = false;
  #isAwaitingSocket = false;
  #isWriteScheduled = false;
  #closing: { readonly code: number | null; readonly hasSocket: boolean; readonly done: () => void } | null = null;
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

  /** Runs a callback into Node's JavaScript. In the course of a read, each callback is an event of its own, with its own ticks. */
  notify(callback: () => void): void {
    if (this.#isDeferring) this.#notifications.push(callback);
    else runIsolated(callback);
  }

  #deferNotifications(work: () => void): void {
    this.#isDeferring = true;
    try {
      work();
    } finally {
      this.#isDeferring = false;
    }
  }

  receive(what: Uint8Array | number): void {
    this.#inbox.push(what);
    if (this.#phase !== 'idle') return;
    this.#phase = 'answering';
    // The caller may be a tick itself, or have further bytes.
    this.loop.afterMicrotasks(() => this.#step());
  }

  #step(): void {
    while (this.#notifications.length === 0 && this.#phase !== 'idle') this.#deferNotifications(() => this.#advance());
    const notification = this.#notifications.shift();
    if (notification === undefined) return this.scheduleFlush();
    this.loop.afterMicrotasks(() => this.#step());
    notification();
  }

  /** A read takes the frames one by one, and then writes what they have caused. */
  #advance(): void {
    const [next] = this.#inbox;
    if (this.#phase === 'reading' && this.receiver.receiveNextFrame()) return;
    if (next instanceof Uint8Array) {
      this.#inbox.shift();
      this.#phase = 'reading';
      if (!this.#isClosed) this.receiver.push(next);
    } else if (this.#phase === 'reading') {
      this.#phase = 'answering';
      if (this.#closing === null) this.#flush();
      else this.notify(() => this.#finishClose());
    } else if (next !== undefined) {
      this.#inbox.shift();
      this.notify(() => this.#socket?.passOn(next));
    } else this.#phase = 'idle';
  }

  /** Call it after queueing a frame. All frames of one turn of the event loop go out in one write. */
  scheduleFlush(): void {
    if (this.#isWriteScheduled || this.#phase !== 'idle' || this.#isClosed || !this.sender.wantsToWrite) return;
    this.#isWriteScheduled = true;
    this.loop.beforeImmediates(() => {
      // What the callbacks of a write add goes out before their ticks.
      while (this.#isWriteScheduled) this.#flush();
    });
  }

  /** Writes all that waits, and then calls `next`. So an RST_STREAM does not overtake the data before it. */
  flushBefore(next: () => void, waitsForRead: boolean): void {
    if (!(waitsForRead && this.#phase === 'reading') && this.#flush()) next();
    else this.#afterWrite.push(next);
  }

  /** Returns false if it has to wait for the current write. */
  #flush(): boolean {
    this.#isWriteScheduled = false;
    if (this.#isClosed) return true;
    if (this.#isSending) return false;
    this.#isSending = true;
    const { bytes, completed } = this.sender.collect();
    const finish = (): void => this.#finishWrite(completed, bytes.length > 0);
    if (bytes.length > 0) this.writes++;
    this.#isAwaitingSocket = bytes.length > 0 && this.#socket?.write(bytes, finish) === false;
    if (!this.#isAwaitingSocket) finish();
    return true;
  }

  #finishWrite(completed: readonly WriteCallback[], hasWritten: boolean): void {
    this.#isSending = false;
    this.#isAwaitingSocket = false;
    for (const done of completed) this.notify(() => done(0));
    if (!hasWritten && this.#afterWrite.length === 0 && this.#closing === null) return;
    this.notify(() => {
      const waiting = this.#afterWrite.splice(0);
      if (waiting.length > 0) this.#flush();
      for (const next of waiting) next();
      if (this.#closing !== null) return this.#finishClose();
      if (hasWritten) this.onWritten();
      this.scheduleFlush();
    });
  }

  /** Sends a last GOAWAY with `code`, unless that is null because the socket is gone. Calls `done` when nothing is being written. */
  close(code: number | null, done: () => void): void {
    if (this.#closing !== null || this.#isClosed) return;
    // As in Node.js, the GOAWAY is lost if a write is in progress.
    this.#closing = { code: this.#isAwaitingSocket ? null : code, hasSocket: code !== null, done };
    this.#finishClose();
  }

  #finishClose(): void {
    const closing = this.#closing;
    if (closing === null || this.#phase === 'reading' || (this.#isSending && closing.hasSocket)) return;
    if (closing.code !== null && this.#endpoint.termination !== 'sent') {
      this.sender.terminate(closing.code);
      this.#flush();
      return;
    }
    this.#closing = null;
    this.#isClosed = true;
    closing.done();
  }
}
