/**
 * Many replicas on one subject of NATS. A stream of JetStream keeps their changes, and stands for all others: a replica sends
 * each change once, however many listen, and after days offline reads on where it stopped. From time to time a whole state
 * takes the place of the changes before it.
 */
import type { ConsumerMessages, JetStreamClient, JetStreamManager, JsMsg } from '@nats-io/jetstream';
import type { NatsConnection } from '@nats-io/transport-node';
import { digest, LightconeError, Reader, Writer } from '../core/index.ts';
import { type Link, messageBytes, messageFrom, type ReplicationMessage } from '../crdt/index.ts';
import type { Connects } from './connects.ts';
import { knowledgeOf } from './exchange.ts';

export interface NatsOptions {
  /** The number of messages after which one state replaces them. The default is 10,000. */
  readonly everyMessages?: number;
  /** Called when a change is refused, or the server is unavailable. */
  readonly onTrouble?: (error: Error) => void;
}

export interface NatsLink {
  close(): Promise<void>;
}

const RETRY_MS = 1000;
/** A server takes messages of 1 MB, unless it is told otherwise. */
const PIECE_BYTES = 900_000;

type Change = Extract<ReplicationMessage, { readonly kind: 'change' }>;

/** A piece of a change. `number`: what is complete of its writer with this piece. */
interface Piece {
  readonly number: number;
  readonly index: number;
  readonly count: number;
  readonly atMs: number;
  readonly bytes: Uint8Array;
}

function piecesOf({ base, number, atMs, change }: Change): readonly Uint8Array[] {
  const count = Math.max(1, Math.ceil(change.length / PIECE_BYTES));
  return Array.from({ length: count }, (_, index) => {
    const w = new Writer();
    w.uint(index === count - 1 ? number : base);
    w.uint(index);
    w.uint(count);
    w.uint(atMs);
    w.blob(change.subarray(index * PIECE_BYTES, (index + 1) * PIECE_BYTES));
    return w.take();
  });
}

function pieceFrom(data: Uint8Array): Piece {
  const r = new Reader(data);
  const piece = { number: r.uint(), index: r.uint(), count: r.uint(), atMs: r.uint(), bytes: r.blob() };
  r.done();
  return piece;
}

/** Puts pieces together again. Those of several writers may come by turns. */
class Pieces {
  readonly #open = new Map<string, { readonly firstSeq: number; readonly parts: Uint8Array[] }>();

  /** The change that is complete with this piece, or null. */
  add({ subject, seq }: JsMsg, { index, count, bytes }: Piece): Uint8Array | null {
    if (count === 1) return bytes;
    if (index === 0) this.#open.set(subject, { firstSeq: seq, parts: [] });
    const parts = this.#open.get(subject)?.parts;
    // The first ones were replaced by a state, which has them.
    if (parts?.length !== index) return null;
    parts.push(bytes.slice());
    if (parts.length < count) return null;
    this.#open.delete(subject);
    return new Uint8Array(Buffer.concat(parts));
  }

  /** Up to where nothing has to be read again. */
  doneUpTo(seq: number): number {
    return Math.min(seq, ...[...this.#open.values()].map(({ firstSeq }) => firstSeq - 1));
  }
}

/** One connection of a replica to the stream, until something fails. */
class Session {
  readonly #subject: string;
  readonly #stream: string;
  readonly #every: number;
  readonly #client: JetStreamClient;
  readonly #manager: JetStreamManager;
  readonly #store: Connects;
  readonly #onTrouble: (error: Error) => void;
  /** The subject of this replica, once it has said its name. */
  #own = '';
  #messages: ConsumerMessages | null = null;
  #published: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  constructor(client: JetStreamClient, manager: JetStreamManager, subject: string, store: Connects, options: NatsOptions) {
    this.#client = client;
    this.#manager = manager;
    this.#subject = subject;
    this.#stream = `LIGHTCONE_${subject.replace(/[^\w-]/g, '_')}`;
    this.#store = store;
    this.#every = options.everyMessages ?? 10_000;
    this.#onTrouble = options.onTrouble ?? (() => {});
  }

  /** Ends when it is closed. Throws if the stream cannot be used. */
  async run(): Promise<void> {
    await this.#manager.streams.add({ name: this.#stream, subjects: [`${this.#subject}.*`] });
    const said: Uint8Array[] = [];
    const link = this.#store.connect((bytes) => {
      if (this.#own === '') said.push(bytes);
      else this.#publish(messageFrom(bytes));
    });
    try {
      await this.#store.settled?.();
      const [hello] = said.map(messageFrom);
      if (hello?.kind !== 'hello') throw new LightconeError('LC_BUG', 'a store did not say its name');
      // Any text may be a name, and only some are subjects.
      this.#own = `${this.#subject}.${digest(new TextEncoder().encode(hello.name))}`;
      const last = await this.#manager.streams.getMessage(this.#stream, { last_by_subj: this.#own });
      const heard = new Map(last === null ? [] : [[hello.name, pieceFrom(last.data).number]]);
      link.receive(messageBytes({ kind: 'hello', name: this.#stream, heard }));
      await this.#listen(link, hello.heard.get(this.#stream) ?? 0);
    } finally {
      link.close();
    }
  }

  /** What was said so far is published before. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#published.catch(() => {});
    this.#messages?.stop();
  }

  #publish(message: ReplicationMessage): void {
    if (message.kind !== 'change') return;
    for (const piece of piecesOf(message)) this.#published = this.#published.then(() => this.#client.publish(this.#own, piece));
    // What did not arrive is published by the next session.
    this.#published.catch(() => this.#messages?.stop());
  }

  async #listen(link: Link, heard: number): Promise<void> {
    const { DeliverPolicy } = await import('@nats-io/jetstream');
    const from = { deliver_policy: DeliverPolicy.StartSequence, opt_start_seq: heard + 1 };
    const consumer = await this.#client.consumers.get(this.#stream, from);
    this.#messages = await consumer.consume();
    if (this.#isClosed) this.#messages.stop();
    const pieces = new Pieces();
    for await (const message of this.#messages) {
      try {
        const piece = pieceFrom(message.data);
        const change = pieces.add(message, piece);
        // Nothing is missing in between: what is no longer there is in a later state.
        if (change !== null)
          link.receive(messageBytes({ kind: 'change', base: 0, number: pieces.doneUpTo(message.seq), atMs: piece.atMs, change }));
      } catch (error) {
        if (!(error instanceof LightconeError)) throw error;
        this.#onTrouble(error);
      }
      if (message.subject === this.#own && message.seq % this.#every === 0) await this.#replaceUpTo(pieces.doneUpTo(message.seq));
    }
    await this.#published;
  }

  /**
   * All changes up to `seq` were merged here, so the state of this replica has them. They go for all writers at once: NATS 2.9 makes
   * readers skip other messages if those of one subject go. A replica that finds none of its own any more sends its state again.
   */
  async #replaceUpTo(seq: number): Promise<void> {
    const [, state] = (await knowledgeOf(this.#store)).map(messageFrom);
    if (state === undefined) return;
    this.#publish(state);
    await this.#published;
    await this.#manager.streams.purge(this.#stream, { seq: seq + 1 });
  }
}

/** Exchanges changes with all others on the subject until it is closed, also after the server was away. It needs JetStream (`nats-server -js`). */
export function replicateOverNats(connection: NatsConnection, subject: string, store: Connects, options: NatsOptions = {}): NatsLink {
  let session: Session | null = null;
  let wake = (): void => {};
  let isClosed = false;
  const run = async (): Promise<void> => {
    const { jetstream, jetstreamManager } = await import('@nats-io/jetstream');
    while (!isClosed && !connection.isClosed()) {
      try {
        session = new Session(jetstream(connection), await jetstreamManager(connection), subject, store, options);
        if (!isClosed) await session.run();
      } catch (error) {
        options.onTrouble?.(error as Error);
        await new Promise<void>((resolve) => {
          const timer = setTimeout(resolve, RETRY_MS);
          wake = () => {
            clearTimeout(timer);
            resolve();
          };
        });
      }
    }
  };
  const ended = run();
  return {
    async close() {
      isClosed = true;
      await session?.close();
      wake();
      await ended;
    },
  };
}
