/**
 * What waits for storage: the messages that may leave only when everything that led to them is durable, and the writes
 * under way, each with what it means once it is durable. Writing is always asynchronous: a step hands a record to storage
 * and goes on, and its messages name the write that must come first.
 */
import type { Effects, NodeId, Schema, Token, Writer } from '../core/index.ts';

/** A record that is not durable yet. Protocols add fields of their own. */
export interface PendingWrite {
  readonly token: Token;
}

export abstract class Outbox<M, W extends PendingWrite> {
  #lastToken: Token = 0;
  #writes: W[] = [];
  #to: NodeId[] = [];
  #messages: M[] = [];

  /** The number of writes that were handed to storage and are not durable. */
  get writesInFlight(): number {
    return this.#writes.length;
  }

  /** Combines two messages to the same node into one. Returns null if that is not possible. */
  protected abstract merge(before: M, later: M): M | null;

  /** `message` leaves with the next `release`, after the newest write. */
  add(to: NodeId, message: M): void {
    const last = this.#messages.length - 1;
    if (last >= 0 && this.#to[last] === to) {
      const merged = this.merge(this.#messages[last] as M, message);
      if (merged !== null) {
        this.#messages[last] = merged;
        return;
      }
    }
    this.#to.push(to);
    this.#messages.push(message);
  }

  release(out: Effects<M, never, never>): void {
    if (this.#messages.length === 0) return;
    const after = this.#writes.length === 0 ? 0 : this.#lastToken;
    for (let i = 0; i < this.#messages.length; i++) out.send(this.#to[i] as NodeId, this.#messages[i] as M, after);
    // Popped, not `length = 0`: that gives the memory back, to be asked for again by the next message.
    while (this.#messages.length > 0) {
      this.#messages.pop();
      this.#to.pop();
    }
  }

  /** The token of the next write. */
  nextToken(): Token {
    return ++this.#lastToken;
  }

  writing(write: W): void {
    this.#writes.push(write);
  }

  /** Takes the oldest write that is durable, now that everything up to `token` is. Null: there is none. */
  written(token: Token): W | null {
    if (this.#writes.length === 0 || (this.#writes[0] as W).token > token) return null;
    return (this.#writes.length === 1 ? this.#writes.pop() : this.#writes.shift()) as W;
  }

  copy(from: Outbox<M, W>): void {
    this.#lastToken = from.#lastToken;
    this.#writes = from.#writes.slice();
    this.#to = from.#to.slice();
    this.#messages = from.#messages.slice();
  }

  /** Encodes tokens relative to the newest one, because their absolute values do not affect behaviour. */
  protected encodeWaiting(w: Writer, schema: Schema<M>, encodeWrite: (w: Writer, write: W) => void): void {
    w.uint(this.#writes.length);
    for (const write of this.#writes) {
      w.uint(this.#lastToken - write.token);
      encodeWrite(w, write);
    }
    w.uint(this.#messages.length);
    for (let i = 0; i < this.#messages.length; i++) {
      w.uint(this.#to[i] as NodeId);
      schema.write(w, this.#messages[i] as M);
    }
  }
}
