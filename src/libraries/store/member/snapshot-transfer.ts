/**
 * Sends snapshot files on connections of their own, so heartbeats and entries never queue behind them. Both ends hold a few slices
 * at most. Raft's `snap` message goes first, but the receiver's Raft gets it only when the file is durable.
 */
import { Fifo } from '../../../base/core/index.ts';
import { messageSchema, messageTypes, type RaftMessage } from '../../../protocols/raft/index.ts';
import { type Connection, type FrameHandler, frameKinds } from './connection.ts';
import type { Peers } from './peers.ts';
import type { MemberStorage } from './storage.ts';

/** Resolves when the receiver has stored the snapshot. `wanted` is asked between slices. */
export async function sendSnapshot(
  peers: Peers,
  storage: MemberStorage,
  to: number,
  message: RaftMessage,
  wanted: () => boolean,
): Promise<void> {
  let settle: (stored: boolean) => void = () => {};
  const stored = new Promise<boolean>((resolve) => {
    settle = resolve;
  });
  const connection = await peers.dialForSnapshot(to, {
    frame: (kind) => settle(kind === frameKinds.snapshotStored),
    closed: () => settle(false),
  });
  try {
    connection.send(frameKinds.raft, (w) => messageSchema.write(w, message));
    let count = 0;
    for await (const slice of storage.readSnapshot(message.snapshot?.index ?? 0)) {
      if (!wanted()) throw new Error('it is no longer needed');
      connection.sendBulk(frameKinds.slice, slice);
      count++;
      await connection.drained();
    }
    connection.send(frameKinds.snapshotEnd, (w) => w.uint(count));
    if (!(await stored)) throw new Error('the receiver did not store it');
  } finally {
    connection.destroy();
  }
}

/** Beyond this many unwritten slices, the socket is paused. */
const MAX_WAITING_SLICES = 4;

export class SnapshotReceiver implements FrameHandler {
  readonly #connection: Connection;
  readonly #store: (message: RaftMessage, slices: AsyncIterable<Uint8Array>) => Promise<void>;
  readonly #waiting = new Fifo<Uint8Array>();
  #count = 0;
  #started = false;
  #complete = false;
  #wake: () => void = () => {};

  /** `store` makes the slices durable and tells Raft. */
  constructor(connection: Connection, store: (message: RaftMessage, slices: AsyncIterable<Uint8Array>) => Promise<void>) {
    this.#connection = connection;
    this.#store = store;
  }

  readonly frame: FrameHandler['frame'] = (kind, body) => {
    if (!this.#started) {
      const message = kind === frameKinds.raft ? messageSchema.read(body) : null;
      if (message?.type !== messageTypes.snap || message.snapshot === null) throw new Error('it did not announce a snapshot');
      this.#started = true;
      this.#store(message, this.#slices()).then(
        () => {
          this.#connection.send(frameKinds.snapshotStored, () => {});
          this.#connection.end();
        },
        () => this.#connection.destroy(),
      );
    } else if (kind === frameKinds.slice && !this.#complete) {
      this.#count++;
      this.#waiting.push(body.bytes.subarray(body.at));
      if (this.#waiting.length >= MAX_WAITING_SLICES) this.#connection.socket.pause();
    } else if (kind === frameKinds.snapshotEnd && body.uint() === this.#count) this.#complete = true;
    else throw new Error('its snapshot is incomplete');
    this.#wake();
  };

  closed(): void {
    this.#wake();
  }

  async *#slices(): AsyncGenerator<Uint8Array> {
    while (this.#waiting.length > 0 || !this.#complete) {
      if (!this.#connection.open) throw new Error('the connection was closed');
      const slice = this.#waiting.shift();
      if (slice !== undefined) yield slice;
      else {
        this.#connection.socket.resume();
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      }
    }
    this.#connection.socket.resume();
  }
}
