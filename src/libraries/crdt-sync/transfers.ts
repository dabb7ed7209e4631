/**
 * Lets a large message, such as a whole state, continue on the next connection. It travels in chunks, which the receiver keeps
 * and lists in its next greeting. The sender keeps the message, because the state may have changed by then. Both are in
 * memory, and expire. Chunks go only to peers that announce them in their greeting, where earlier releases ignore it.
 */
import { digest, LightconeError } from '../../base/core/index.ts';
import { type Link, MAX_CHANGE_BYTES, messageBytes, messageFrom, type ReplicationMessage } from '../crdt/index.ts';
import { type Chunk, chunkFrom, chunkMessages, isGreeting, joinBytes, numbersOf } from './chunks.ts';
import { type Connects, onLinkEnd, openLink } from './connects.ts';
import { CacheBudget, ExpiringCache } from './expiring-cache.ts';

/** Among the cursors of a greeting: the largest message that its sender takes in chunks. */
const ACCEPTS_CHUNKS = '\u0001chunks';
/** The same, followed by the id of a transfer: how many bytes of it have arrived. */
const RECEIVED = '\u0001received ';
const CHUNK_BYTES = 16 * 1024;
const MAX_LISTED = 8;

type Greeting = Extract<ReplicationMessage, { kind: 'hello' }>;

interface Incoming {
  readonly id: string;
  /** Null once the message is complete. */
  parts: Uint8Array[] | null;
  length: number;
}

/** The last small state that was sent. If it got lost during a download, a new state would send that download back. */
interface SmallState {
  readonly session: string;
  readonly peer: string;
  readonly message: Uint8Array;
  precedesDownload: boolean;
}

interface Transfers {
  readonly outgoing: ExpiringCache<Uint8Array>;
  readonly incoming: ExpiringCache<Incoming>;
  /** The id and offset at which an outgoing message was resumed last. */
  lastResumed?: string;
  smallState?: SmallState | undefined;
}

const transfersByStore = new WeakMap<Connects, Transfers>();
const budgets = { outgoing: new CacheBudget(2 * MAX_CHANGE_BYTES), incoming: new CacheBudget(2 * MAX_CHANGE_BYTES) };

/** Numbers have a meaning only in the session of their sender. */
const transferId = (session: string, messageDigest: string): string => `${session} ${messageDigest}`;

export interface TransferOptions {
  /** See `Replication.connect`. */
  readonly waits?: boolean | undefined;
  /** The largest message that this end takes. Chunks do not get around it. */
  readonly maxBytes?: number | undefined;
  /** False: this end only receives chunks. */
  readonly sendsChunks?: boolean;
  /** Called if the store ends the link. */
  readonly onEnd?: () => void;
}

/** A link to a store whose large messages survive the loss of a connection. */
export class ResumableLink implements Link {
  /** An interrupted message has come further, so a connection that breaks is worth repeating soon. */
  hasProgressed = false;
  readonly #link: Link;
  readonly #send: (bytes: Uint8Array) => void;
  readonly #transfers: Transfers;
  readonly #maxBytes: number;
  readonly #sendsChunks: boolean;
  #session: string | null = null;
  #peer: string | null = null;
  #peerMaxBytes = 0;
  /** The rest of an interrupted message. It follows this end's greeting. */
  #resumed: readonly Uint8Array[] = [];
  /** The last message was a piece of a state, and more of them follow. */
  #isInPieces = false;
  /** It goes on while the connection lasts, even if the cache drops it. */
  #current: Incoming | undefined;

  constructor(store: Connects, send: (bytes: Uint8Array) => void, options: TransferOptions = {}) {
    this.#transfers = transfersByStore.get(store) ?? {
      outgoing: new ExpiringCache(budgets.outgoing),
      incoming: new ExpiringCache(budgets.incoming),
    };
    transfersByStore.set(store, this.#transfers);
    this.#send = send;
    this.#maxBytes = Math.floor(Math.min(options.maxBytes ?? MAX_CHANGE_BYTES, MAX_CHANGE_BYTES));
    this.#sendsChunks = options.sendsChunks ?? true;
    this.#link = openLink(store, (bytes) => (isGreeting(bytes) ? this.#greet(bytes) : this.#sendChange(bytes)), options.waits);
    if (options.onEnd !== undefined) onLinkEnd(this.#link, options.onEnd);
  }

  receive(bytes: Uint8Array): void {
    if (isGreeting(bytes)) return this.#greeted(messageFrom(bytes) as Greeting);
    const chunk = this.#peer === null ? null : chunkFrom(bytes);
    const message = chunk === null ? bytes : this.#assemble(chunk);
    if (message !== null) this.#link.receive(message);
  }

  close(): void {
    this.#link.close();
  }

  setPaused(isPaused: boolean): void {
    this.#link.setPaused?.(isPaused);
  }

  #greet(bytes: Uint8Array): void {
    const greeting = messageFrom(bytes) as Greeting;
    this.#session = greeting.name;
    const heard = new Map(greeting.heard).set(ACCEPTS_CHUNKS, this.#maxBytes);
    const prefix = this.#peer === null ? '' : transferId(this.#peer, '');
    const unfinished = this.#transfers.incoming.entries.filter(([id, { parts }]) => parts !== null && id.startsWith(prefix));
    for (const [id, { length }] of unfinished.slice(-MAX_LISTED)) heard.set(RECEIVED + id, length);
    this.#send(messageBytes({ ...greeting, heard }));
    this.#sendResumed();
  }

  #greeted(greeting: Greeting): void {
    this.#peer = greeting.name;
    this.#peerMaxBytes = this.#sendsChunks ? (greeting.heard.get(ACCEPTS_CHUNKS) ?? 0) : 0;
    const heard = new Map(greeting.heard);
    for (const [key, offset] of [...greeting.heard].reverse()) {
      const id = key.slice(RECEIVED.length);
      const message = key.startsWith(RECEIVED) ? this.#transfers.outgoing.get(id) : undefined;
      if (message === undefined || offset >= message.length || message.length > this.#peerMaxBytes) continue;
      const [session, messageDigest] = [id.slice(0, id.lastIndexOf(' ')), id.slice(id.lastIndexOf(' ') + 1)];
      const { base, number } = numbersOf(message);
      const cursor = heard.get(session) ?? 0;
      if (cursor < base || cursor >= number) continue;
      this.#transfers.outgoing.set(id, message, message.length);
      this.hasProgressed ||= this.#transfers.lastResumed !== `${id} ${offset}`;
      this.#transfers.lastResumed = `${id} ${offset}`;
      this.#resumed = chunkMessages(
        { base, digest: messageDigest, total: message.length, offset, bytes: message.subarray(offset) },
        CHUNK_BYTES,
      );
      // The store goes on with the changes after this message.
      heard.set(session, number);
      break;
    }
    if (this.#resumed.length === 0) this.#repeatSmallState(heard);
    if (this.#session !== null) this.#sendResumed();
    this.#link.receive(messageBytes({ ...greeting, heard }));
  }

  /** Only once, because the peer may have refused something that the present state no longer has. */
  #repeatSmallState(heard: Map<string, number>): void {
    const state = this.#transfers.smallState;
    if (state?.peer !== this.#peer || !state.precedesDownload || this.#peerMaxBytes === 0) return;
    this.#transfers.smallState = undefined;
    if ((heard.get(state.session) ?? 0) > 0) return;
    this.#resumed = [state.message];
    heard.set(state.session, numbersOf(state.message).number);
  }

  #sendResumed(): void {
    const chunks = this.#resumed;
    this.#resumed = [];
    for (const chunk of chunks) this.#send(chunk);
  }

  #sendChange(message: Uint8Array): void {
    const { base, number } = numbersOf(message);
    // The last piece of a state moves the cursor, so it must not be resumed without the others.
    const isPiece = this.#isInPieces || number === base;
    this.#isInPieces = number === base;
    if (base === 0 && !isPiece && message.length <= CHUNK_BYTES && this.#session !== null && this.#peer !== null)
      this.#transfers.smallState = { session: this.#session, peer: this.#peer, message, precedesDownload: false };
    if (isPiece || message.length <= CHUNK_BYTES || message.length > this.#peerMaxBytes) return this.#send(message);
    const whole: Chunk = { base, digest: digest(message), total: message.length, offset: 0, bytes: message };
    this.#transfers.outgoing.set(transferId(this.#session ?? '', whole.digest), message, message.length);
    for (const chunk of chunkMessages(whole, CHUNK_BYTES)) this.#send(chunk);
  }

  /** Returns the message that the chunk completes, or null. */
  #assemble({ digest: expected, total, offset, bytes }: Chunk): Uint8Array | null {
    const id = transferId(this.#peer ?? '', expected);
    if (total > this.#maxBytes)
      throw new LightconeError('LC_DELTA', `a message of ${total} bytes is longer than ${this.#maxBytes}, the limit`, { length: total });
    const known = this.#current?.id === id ? this.#current : this.#transfers.incoming.get(id);
    // Another connection may have completed it. It is sent from its start again if it was refused then.
    if (known?.parts === null && offset > 0) return null;
    const incoming: Incoming = known?.parts == null ? { id, parts: [], length: 0 } : known;
    if (offset > incoming.length)
      throw new LightconeError('LC_DELTA', `a message continues at byte ${offset}, but only ${incoming.length} are here: connect again`);
    const parts = incoming.parts ?? [];
    // A copy, because a view would keep the whole request.
    const fresh = new Uint8Array(bytes.subarray(incoming.length - offset));
    if (fresh.length > 0) parts.push(fresh);
    this.hasProgressed ||= fresh.length > 0 && offset > 0 && this.#current !== incoming;
    incoming.length += fresh.length;
    const isComplete = incoming.length >= total;
    if (isComplete) incoming.parts = null;
    this.#current = incoming;
    this.#transfers.incoming.set(id, incoming, isComplete ? 0 : incoming.length);
    if (!isComplete) return null;
    const message = joinBytes(parts);
    if (digest(message) !== expected || isGreeting(message)) throw new LightconeError('LC_CODEC', 'the chunks of a message are damaged');
    if (this.#transfers.smallState?.peer === this.#peer) this.#transfers.smallState.precedesDownload = true;
    return message;
  }
}
