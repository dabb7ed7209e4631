/** One connection of a replica to one generation of a stream. It ends when something fails, or the generation does. */
import type { ConsumerMessages, JsMsg } from '@nats-io/jetstream';
import { LightconeError } from '../../base/core/index.ts';
import { type Heard, type Link, messageBytes, messageFrom, type ReplicationMessage } from '../crdt/index.ts';
import { type Connects, onLinkEnd, openLink } from './connects.ts';
import { isCallbackError } from './errors.ts';
import { knowledgeOf } from './exchange.ts';
import { ABANDONED_MS, type Assembled, Assembler, pieceFrom, split } from './nats-pieces.ts';
import { cursorOf, type Generation, type ReplicaStream, sequenceOf } from './nats-stream.ts';
import { unref } from './pacing.ts';
import { clockError } from './refusals.ts';
import { sizeError } from './sizes.ts';

/** A purge or an expiry sends no message, so the stream is inspected this often. */
const INSPECT_MS = 2000;
/** With more than this waiting to be published, the link is paused. */
const MAX_PENDING_BYTES = 1024 * 1024;
/** After a change that is too large, a session only reads for this long. The next one tries again. */
const OVERSIZE_RETRY_MS = 30_000;
/** Messages that the server may send ahead, each of up to 900 kB. It drops a connection for which 64 MiB are waiting. */
const READ_AHEAD_MESSAGES = 32;
const CLOCK_NAME = 'the NATS server';

export interface SessionOptions {
  readonly everyMessages: number;
  readonly pieceBytes: number;
  readonly onTrouble: (error: unknown) => void;
}

export class NatsSession {
  readonly #stream: ReplicaStream;
  readonly #store: Connects;
  readonly #options: SessionOptions;
  readonly #assembler = new Assembler();
  /** Changes from too far in the future. They are tried again, and the saved cursor stays before them. */
  #postponed: Assembled[] = [];
  #link: Link | null = null;
  #generation = '';
  #ownSubject = '';
  /** The last message that was read. */
  #cursor = 0;
  #messages: ConsumerMessages | null = null;
  #published: Promise<unknown> = Promise.resolve();
  #pendingBytes = 0;
  /** A change was too large. The number of a later one would claim that the stream has it. */
  #isReadOnly = false;
  /** The unread messages of compactions. They must not start another one, or a large state would be published for ever. */
  readonly #stateSeqs = new Set<number>();
  /** The last change that this replica published had a time ahead of the server's. */
  #isAhead = false;
  #isStopped = false;
  #failure: unknown = null;

  constructor(stream: ReplicaStream, store: Connects, options: SessionOptions) {
    this.#stream = stream;
    this.#store = store;
    this.#options = options;
  }

  /** Ends when it is closed, or when a new generation begins. Throws if the stream cannot be used. */
  async run(): Promise<void> {
    const generation = await this.#stream.inspect();
    this.#generation = generation.name;
    const said: ReplicationMessage[] = [];
    const link = openLink(this.#store, (bytes) =>
      this.#ownSubject === '' ? said.push(messageFrom(bytes)) : this.#publish(messageFrom(bytes)),
    );
    this.#link = link;
    onLinkEnd(link, () => this.#stop());
    try {
      await this.#store.settled?.();
      const [hello] = said;
      if (hello?.kind !== 'hello') throw new LightconeError('LC_BUG', 'a store did not say its name');
      this.#cursor = hello.heard.get(generation.name) ?? 0;
      if (!(await this.#isCurrent())) return;
      const heard = await this.#publishedNumbers(generation, [...(hello.ancestors?.keys() ?? []), hello.name]);
      this.#ownSubject = this.#stream.subjectOf(generation, hello.name);
      link.receive(messageBytes({ kind: 'hello', name: generation.name, heard }));
      await this.#listen();
    } finally {
      link.close();
      this.#stop();
      // The next session asks the stream what has arrived.
      await this.#published.catch(() => {});
    }
    if (this.#failure !== null) throw this.#failure;
  }

  /** Publishes the changes made so far, and ends the session. */
  async close(): Promise<void> {
    // The second round publishes what a paused link held back.
    for (let round = 0; round < 2; round++) {
      await this.#store.settled?.().catch(() => {});
      await this.#published.catch(() => {});
    }
    this.#stop();
  }

  #stop(failure: unknown = null): void {
    if (!this.#isStopped) this.#failure = failure;
    this.#isStopped = true;
    this.#messages?.stop();
  }

  /** How far the stream has the changes of the latest of this replica's sessions that published to it. */
  async #publishedNumbers(generation: Generation, sessions: readonly string[]): Promise<Heard> {
    for (const session of sessions.toReversed()) {
      const number = await this.#stream.lastNumberOf(generation, session);
      if (number > 0) return new Map([[session, number]]);
    }
    return new Map();
  }

  /** Whether the generation goes on. Begins a new one if the stream has lost messages. `checksCursor` costs one message more. */
  async #isCurrent(checksCursor = true): Promise<boolean> {
    const cursor = this.#cursor;
    const current = await this.#stream.inspect();
    if (current.name !== this.#generation) return false;
    const isWhole = !current.hasLoss && sequenceOf(cursor) <= current.lastSeq;
    if (isWhole && !(checksCursor && (await this.#stream.isReused(cursor)))) return true;
    await this.#stream.beginGeneration(current);
    return false;
  }

  #publish(message: ReplicationMessage, isCompaction = false): void {
    if (message.kind !== 'change' || this.#isReadOnly) return;
    const error = sizeError(message.change);
    if (error !== null) {
      this.#isReadOnly = true;
      this.#options.onTrouble(error);
      return void unref(setTimeout(() => this.#stop(), OVERSIZE_RETRY_MS));
    }
    const { length } = message.change;
    this.#pendingBytes += length;
    if (this.#pendingBytes > MAX_PENDING_BYTES) this.#link?.setPaused?.(true);
    this.#published = this.#published.then(async () => {
      const pieces = split(message, this.#options.pieceBytes);
      while (!(await this.#publishInTime(pieces, isCompaction)));
      this.#pendingBytes -= length;
      if (this.#pendingBytes === 0) this.#link?.setPaused?.(false);
    });
    // What did not arrive is published by the next session.
    this.#published.catch((error: unknown) => this.#stop(error));
  }

  /** False if the process stood still between two pieces for so long that readers may have dropped the earlier ones. */
  async #publishInTime(pieces: readonly Uint8Array[], isCompaction: boolean): Promise<boolean> {
    let previousMs = Number.POSITIVE_INFINITY;
    for (const piece of pieces) {
      const startMs = Date.now();
      const { seq } = await this.#stream.client.publish(this.#ownSubject, piece);
      if (isCompaction) this.#stateSeqs.add(seq);
      if (Date.now() - previousMs > ABANDONED_MS / 2) return false;
      previousMs = startMs;
    }
    return true;
  }

  async #listen(): Promise<void> {
    const { DeliverPolicy } = await import('@nats-io/jetstream');
    const from = { deliver_policy: DeliverPolicy.StartSequence, opt_start_seq: sequenceOf(this.#cursor) + 1 };
    const consumer = await this.#stream.client.consumers.get(this.#stream.name, from);
    this.#messages = await consumer.consume({ max_messages: READ_AHEAD_MESSAGES });
    if (this.#isStopped) this.#messages.stop();
    this.#inspectLater();
    let consumerName = '';
    for await (const message of this.#messages) {
      if (this.#isStopped) break;
      // The client replaces its consumer after a restart of the server, whose stream may be another one by then.
      const isSuspect = message.info.consumer !== consumerName || message.seq !== sequenceOf(this.#cursor) + 1;
      if ((isSuspect || message.subject === this.#stream.markerSubject) && !(await this.#isCurrent())) break;
      consumerName = message.info.consumer;
      this.#read(message);
      const isDue = !this.#stateSeqs.delete(message.seq) && message.seq % this.#options.everyMessages === 0;
      if (message.subject === this.#ownSubject && isDue) await this.#compact();
    }
  }

  #inspectLater(): void {
    const inspect = async (): Promise<void> => {
      if (this.#isStopped) return;
      if (!(await this.#isCurrent(false))) return this.#stop();
      for (const postponed of [...this.#postponed]) this.#merge(postponed);
      this.#inspectLater();
    };
    unref(setTimeout(() => inspect().catch((error: unknown) => this.#stop(error)), INSPECT_MS));
  }

  #read(message: JsMsg): void {
    const before = this.#cursor;
    this.#cursor = cursorOf(message);
    if (message.subject === this.#stream.markerSubject) return;
    let assembled: Assembled | null = null;
    try {
      assembled = this.#assembler.add(message.subject, pieceFrom(message.data), before, message.time.getTime());
      if (assembled !== null && message.subject === this.#ownSubject) this.#checkOwnClock(assembled, message.time.getTime());
    } catch (error) {
      this.#options.onTrouble(error);
    }
    if (assembled !== null) this.#merge(assembled);
  }

  /** Reports only the first of successive changes that are ahead. */
  #checkOwnClock({ change }: Assembled, serverMs: number): void {
    const error = clockError(change, serverMs, CLOCK_NAME);
    if (error !== null && !this.#isAhead) this.#options.onTrouble(error);
    this.#isAhead = error !== null;
  }

  /** The cursor up to which everything was merged, or refused for good. */
  #mergedUpTo(except?: Assembled): number {
    const waiting = this.#postponed.reduce((least, other) => (other === except ? least : Math.min(least, other.before)), this.#cursor);
    return this.#assembler.completeUpTo(waiting);
  }

  #merge(assembled: Assembled): void {
    const { change, atMs } = assembled;
    try {
      // Nothing is missing in between: what is no longer there is in a later state.
      this.#link?.receive(messageBytes({ kind: 'change', base: 0, number: this.#mergedUpTo(assembled), atMs, change }));
    } catch (error) {
      if (!(error instanceof LightconeError) || error.code === 'LC_CLOSED') throw error;
      if (error.code === 'LC_CLOCK' && this.#postponed.includes(assembled)) return;
      this.#options.onTrouble(isCallbackError(error) ? error.cause : error);
      if (error.code === 'LC_CLOCK') return void this.#postponed.push(assembled);
    }
    this.#postponed = this.#postponed.filter((other) => other !== assembled);
  }

  /** Publishes the state, which has all changes that were merged here, and purges these. */
  async #compact(): Promise<void> {
    // The last message is then about as new as the state.
    await this.#published;
    const { lastMs } = await this.#stream.inspect();
    const seq = sequenceOf(this.#mergedUpTo());
    const state = (await knowledgeOf(this.#store)).map(messageFrom).filter((message) => message.kind === 'change');
    const error = state.map(({ change }) => sizeError(change) ?? clockError(change, lastMs, CLOCK_NAME)).find((found) => found !== null);
    if (error !== undefined)
      return this.#options.onTrouble(new LightconeError(error.code, `${this.#stream.name} is not compacted: ${error.message}`, {}, error));
    if (state.length === 0 || this.#isReadOnly) return;
    for (const piece of state) this.#publish(piece, true);
    await this.#published;
    const current = await this.#stream.inspect();
    if (current.name === this.#generation && !current.hasLoss) await this.#stream.purge(current, seq);
  }
}
