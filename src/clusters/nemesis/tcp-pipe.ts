/**
 * One direction of one connection. Without a fault, data go directly from one socket to the other. Otherwise they wait
 * in a queue for their time. The pipe reads no more than it can pass on: a cut link, a full queue or a slow receiver
 * stop the reading, and the sender's kernel then blocks the sender. The end and the reset of a connection take the same
 * way as its data.
 */
import type { Socket } from 'node:net';
import type { LinkGate } from './link-gate.ts';

/**
 * The maximum amount of data in transit on a slow link, per connection: the product of bandwidth and delay of a fast,
 * long link.
 */
const QUEUE_BYTES = 1 << 20;

interface Piece {
  /** null marks the end of the sender's data. */
  readonly chunk: Buffer | null;
  at: number;
}

export class TcpPipe {
  readonly #gate: LinkGate;
  readonly #from: Socket;
  readonly #to: Socket;
  /** The gate's generation when this connection was made. */
  readonly #generation: number;
  readonly #queue: Piece[] = [];
  #queued = 0;
  /** True if the receiver's socket accepts no more data for now. */
  #full = false;
  /** True if the sender's socket closed without an end. The receiver must then see a reset. */
  #broken = false;
  #timer: NodeJS.Timeout | null = null;
  #closing: NodeJS.Timeout | null = null;

  constructor(gate: LinkGate, from: Socket, to: Socket) {
    this.#gate = gate;
    this.#from = from;
    this.#to = to;
    this.#generation = gate.generation;
    from.on('data', (chunk: Buffer) => this.feed(chunk));
    from.on('end', () => this.#enqueue(null));
    from.on('close', (failed: boolean) => {
      if (failed || !from.readableEnded) this.break();
    });
    to.on('drain', () => {
      this.#full = false;
      this.#pump();
    });
    gate.carriers.add(this);
    this.conditionChanged();
  }

  /** The receiver sees a reset as soon as the link delivers again. */
  break(): void {
    this.#broken = true;
    if (this.#gate.cut || this.#forgotten) return;
    const delayMs = this.#gate.closeDelayMs;
    if (delayMs > 0) this.#gate.met++;
    if (delayMs === 0) this.#reset();
    else this.#closing ??= setTimeout(() => this.conditionChanged(), delayMs);
  }

  /** True if the connection existed when the link became half open. Neither end receives anything more. */
  get #forgotten(): boolean {
    return this.#generation < this.#gate.generation;
  }

  close(): void {
    this.#gate.carriers.delete(this);
    for (const timer of [this.#timer, this.#closing]) if (timer !== null) clearTimeout(timer);
    this.#timer = null;
    this.#closing = null;
  }

  conditionChanged(): void {
    if (this.#gate.cut) this.#from.pause();
    else if (this.#gate.halfOpen && this.#forgotten) {
      this.#gate.met++;
      this.#from.pause();
    } else if (this.#forgotten) {
      // A client that asks a host that has forgotten a connection is answered by a reset.
      this.#from.resetAndDestroy();
      this.#reset();
    } else if (this.#broken) this.#reset();
    else {
      // What was held back by a condition that is no more need not wait for it.
      if (this.#gate.clear) for (const piece of this.#queue) piece.at = 0;
      this.#pump();
    }
  }

  /** Accepts a chunk from the sender. Always returns true, because the pipe controls reading by pause and resume. */
  feed(chunk: Buffer): boolean {
    const gate = this.#gate;
    if (gate.clear && !this.#forgotten && this.#queue.length === 0) {
      gate.bytes += chunk.length;
      // A receiver that is gone takes nothing; the sender learns of it by the other direction.
      if (this.#to.destroyed || !this.#to.write(chunk)) {
        this.#full = true;
        this.#from.pause();
      }
      return true;
    }
    const step = gate.pieceBytes;
    if (chunk.length <= step) this.#enqueue(chunk);
    else for (let at = 0; at < chunk.length; at += step) this.#enqueue(chunk.subarray(at, at + step));
    return true;
  }

  #enqueue(chunk: Buffer | null): void {
    const now = performance.now();
    const last = this.#queue.at(-1)?.at ?? 0;
    const passage = this.#gate.stream(now, chunk?.length ?? 0, last);
    const { lost } = passage;
    const lateMs = chunk === null ? this.#gate.closeDelayMs : 0;
    if (lateMs > 0) this.#gate.met++;
    const at = passage.at + lateMs;
    if (lost) {
      this.#from.resetAndDestroy();
      this.#reset();
      return;
    }
    this.#queue.push({ chunk, at });
    this.#queued += chunk?.length ?? 0;
    if (this.#queued >= QUEUE_BYTES) this.#from.pause();
    this.#pump();
  }

  #pump(): void {
    const gate = this.#gate;
    const queue = this.#queue;
    if (this.#forgotten) return;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    while (queue.length > 0 && !gate.cut && !this.#full && !this.#to.destroyed) {
      const { chunk, at } = queue[0] as Piece;
      const wait = at - performance.now();
      if (wait > 0.5) {
        this.#timer = setTimeout(() => this.#pump(), wait);
        break;
      }
      queue.shift();
      if (chunk === null) this.#to.end();
      else {
        this.#queued -= chunk.length;
        gate.bytes += chunk.length;
        if (!this.#to.write(chunk)) this.#full = true;
      }
    }
    if (!gate.cut && !this.#full && !this.#to.destroyed && this.#queued < QUEUE_BYTES / 2 && this.#from.isPaused()) this.#from.resume();
  }

  #reset(): void {
    this.#queue.length = 0;
    this.#queued = 0;
    if (!this.#to.destroyed) this.#to.resetAndDestroy();
  }
}
