/**
 * Exchanges by question and answer, for HTTP and the like: each side says what it has heard, and gets what it lacks. Any
 * server of many may answer. Only the resumption of an interrupted message (`transfers.ts`) needs the same one again.
 */
import { LightconeError, Reader, Writer } from '../../base/core/index.ts';
import { type Heard, messageBytes, messageFrom } from '../crdt/index.ts';
import { isGreeting, numbersOf } from './chunks.ts';
import { type Connects, openLink } from './connects.ts';
import { deliver } from './errors.ts';
import { forEachYielding } from './pacing.ts';
import { fitMessage, MIN_PIECE_BYTES } from './sizes.ts';
import { ResumableLink } from './transfers.ts';

/** Behind a load balancer every answer may come from another server. One exchange sends changes to this many. */
const MAX_SERVERS = 3;
/** Changes per question. nginx accepts 1 MiB by default. */
const BATCH_BYTES = 512 * 1024;
/** A request up to this size that fails without an answer has failed for another reason than its size. */
const MIN_HIDDEN_LIMIT = 16 * 1024;
/** Among the cursors of a question that continues a backlog: this prefix, and the server that has got all of it so far. */
const CONTINUES = '\u0001continues ';

function pack(messages: readonly Uint8Array[]): Uint8Array {
  const w = new Writer(64 + messages.reduce((sum, { length }) => sum + length + 8, 0));
  w.uint(messages.length);
  for (const message of messages) w.blob(message);
  return w.take();
}

/** A greeting, and the changes after it. */
interface Packet {
  readonly name: string;
  readonly heard: Heard;
  readonly hello: Uint8Array;
  readonly changes: readonly Uint8Array[];
}

function unpack(bytes: Uint8Array): Packet {
  const r = new Reader(bytes);
  const count = r.count(1);
  const hello = r.blob();
  const first = messageFrom(hello);
  if (first.kind !== 'hello') throw new LightconeError('LC_DELTA', 'a store has to say its name first');
  const changes: Uint8Array[] = [];
  while (changes.length < count - 1) {
    const change = r.blob();
    // Each further greeting would be answered with a whole state.
    if (messageFrom(change).kind !== 'change') r.fail('a store greets twice');
    changes.push(change);
  }
  r.done();
  return { name: first.name, heard: first.heard, hello, changes };
}

/** The complete messages at the start of an answer that broke off, or null if there is no change among them. */
function unpackStart(bytes: Uint8Array): Packet | null {
  const messages: Uint8Array[] = [];
  try {
    const r = new Reader(bytes);
    for (let left = r.uint(); left > 0; left--) messages.push(r.blob());
  } catch {
    // The end of what has arrived.
  }
  return messages.length < 2 ? null : unpack(pack(messages));
}

const partialAnswers = new WeakMap<object, Uint8Array>();

/** For `ask`: attaches what had arrived of an answer to the error that it throws. */
export function withPartialAnswer(error: LightconeError, start: Uint8Array): LightconeError {
  partialAnswers.set(error, start);
  return error;
}

/** Merges what had arrived before the connection broke, so that the next exchange does not fetch it again. */
async function mergePartialAnswer(store: Connects, error: LightconeError): Promise<void> {
  const packet = unpackStart(partialAnswers.get(error) ?? new Uint8Array());
  if (packet === null) return;
  const link = new ResumableLink(store, () => {}, { waits: true, sendsChunks: false });
  try {
    link.setPaused(true);
    await forEachYielding([packet.hello, ...packet.changes], (message) => deliver(link, message));
    await store.settled?.();
  } finally {
    link.close();
  }
}

/** What a store says first: its name, and what it has heard. */
async function greeting(store: Connects): Promise<readonly Uint8Array[]> {
  const said: Uint8Array[] = [];
  const link = new ResumableLink(store, (bytes) => said.push(bytes));
  try {
    await store.settled?.();
    return said;
  } finally {
    link.close();
  }
}

/** A replica that has received nothing yet gets the whole state. */
const newcomer = messageBytes({ kind: 'hello', name: 'a newcomer', heard: new Map() });

function isNumberedChange(bytes: Uint8Array): boolean {
  const message = messageFrom(bytes);
  return message.kind === 'change' && message.number > 0;
}

/** The name of a store and all that it knows: a greeting, and the state in one or more messages. */
export async function knowledgeOf(store: Connects): Promise<readonly Uint8Array[]> {
  const said: Uint8Array[] = [];
  const link = openLink(store, (bytes) => said.push(bytes));
  try {
    link.receive(newcomer);
    await store.settled?.();
    // Changes that were made meanwhile follow the state.
    return said.slice(0, 1 + said.findIndex(isNumberedChange));
  } finally {
    link.close();
  }
}

/** How many messages from the start fit into `maxBytes`; at least one. */
function countFitting(messages: readonly Uint8Array[], maxBytes: number): number {
  let bytes = 0;
  const count = messages.findIndex(({ length }) => {
    bytes += length;
    return bytes > maxBytes;
  });
  return count < 0 ? messages.length : Math.max(1, count);
}

/** A proxy that refuses a large body may reset the connection, and a browser hides its answer from a page of another origin. */
function mayBeTooLarge(error: unknown, bytes: number): boolean {
  if (!(error instanceof LightconeError)) return false;
  const { status } = error.data as { readonly status?: unknown };
  return status === 413 || (error.code === 'LC_ENVIRONMENT' && status === undefined && bytes > MIN_HIDDEN_LIMIT);
}

function continuing(hello: Uint8Array, server: string): Uint8Array {
  const message = messageFrom(hello);
  return message.kind === 'hello' ? messageBytes({ ...message, heard: new Map(message.heard).set(CONTINUES + server, 0) }) : hello;
}

const byteCount = (messages: readonly Uint8Array[]): number => messages.reduce((sum, { length }) => sum + length, 0);

/** Changes that wait for a question. Questions get smaller while they are refused for their size. */
class Backlog {
  messages: Uint8Array[] = [];
  /** The last question had no room for all messages. */
  hasRest = false;
  readonly #store: Connects;
  /** The bytes of changes per question, without the greeting. Infinite until a question is refused; it never grows. */
  #limit = Number.POSITIVE_INFINITY;

  constructor(store: Connects) {
    this.#store = store;
  }

  /** Asks one question with the next changes. */
  async send(hello: Uint8Array, ask: (question: Uint8Array) => Promise<Uint8Array>): Promise<Packet> {
    for (;;) {
      const batch = this.#takeBatch();
      this.hasRest = this.messages.length > 0;
      try {
        return unpack(await ask(pack([hello, ...batch])));
      } catch (error) {
        if (!mayBeTooLarge(error, byteCount(batch)) || !(await this.#putBackSmaller(batch))) throw error;
      }
    }
  }

  #takeBatch(): readonly Uint8Array[] {
    // Only the first message of a batch can exceed a limit.
    const pieces = this.messages.slice(0, 1).flatMap((first) => fitMessage(first, this.#limit));
    if (pieces.length > 1) this.messages = [...pieces, ...this.messages.slice(1)];
    return this.messages.splice(0, countFitting(this.messages, Math.min(BATCH_BYTES, this.#limit)));
  }

  /** False if a refused batch cannot be sent in smaller questions. */
  async #putBackSmaller(batch: readonly Uint8Array[]): Promise<boolean> {
    const [first] = batch;
    const bytes = byteCount(batch);
    if (first === undefined || bytes <= MIN_PIECE_BYTES) return false;
    this.#limit = Math.min(this.#limit, BATCH_BYTES, bytes / 2);
    const pieces = batch.flatMap((message) => fitMessage(message, this.#limit));
    if (pieces.length === 1) return numbersOf(first).base > 0 && this.#replaceByState(bytes);
    this.messages = [...pieces, ...this.messages];
    return true;
  }

  /** A change that cannot be split, such as a large removal, is part of the state. False if that has a piece of about its size. */
  async #replaceByState(refusedBytes: number): Promise<boolean> {
    const pieces = (await knowledgeOf(this.#store)).slice(1).flatMap((message) => fitMessage(message, this.#limit));
    const last = pieces.at(-1);
    if (last === undefined || pieces.some(({ length }) => length > 0.9 * refusedBytes)) return false;
    const { number } = numbersOf(last);
    this.messages = [...pieces, ...this.messages.filter((message) => numbersOf(message).number > number)];
    return true;
  }
}

/** Stores whose last exchange got no answer. They upload large messages in chunks. */
const interrupted = new WeakSet<Connects>();

/** Exchanges changes until both sides have all. `ask` carries a question to `answerExchange` of the other side. */
export async function exchange(store: Connects, ask: (question: Uint8Array) => Promise<Uint8Array>): Promise<void> {
  try {
    if (!(interrupted.has(store) && (await tryInChunks(store, ask)))) await exchangeAll(store, ask, false);
    interrupted.delete(store);
  } catch (error) {
    if (!(error instanceof LightconeError) || error.code !== 'LC_ENVIRONMENT') throw error;
    interrupted.add(store);
    await mergePartialAnswer(store, error);
    throw error;
  }
}

/** False if the chunks did not all reach one server, or it no longer has the earlier ones. */
async function tryInChunks(store: Connects, ask: (question: Uint8Array) => Promise<Uint8Array>): Promise<boolean> {
  try {
    return await exchangeAll(store, ask, true);
  } catch (error) {
    if (error instanceof LightconeError && error.code === 'LC_DELTA') return false;
    throw error;
  }
}

/** With `sendsChunks`, it gives up and returns false when another server answers. */
async function exchangeAll(store: Connects, ask: (question: Uint8Array) => Promise<Uint8Array>, sendsChunks: boolean): Promise<boolean> {
  const backlog = new Backlog(store);
  // It waits, so that its only greeting is the reply to the server's, which is dropped: each question has a fresh one.
  const connect = () =>
    new ResumableLink(store, (bytes) => void (isGreeting(bytes) || backlog.messages.push(bytes)), { waits: true, sendsChunks });
  let link = connect();
  let server = '';
  let servers = 0;
  /** The server that has got all earlier parts of the backlog. Empty if several shared them, and null before the first part. */
  let receiver: string | null = null;
  try {
    do {
      const own = (await greeting(store))[0] as Uint8Array;
      const { name, hello, changes }: Packet = await backlog.send(receiver === null ? own : continuing(own, receiver), ask);
      if (!backlog.hasRest) receiver = null;
      else receiver = receiver === null || receiver === name ? name : '';
      // A second greeting of the same server is older than the question. Another server has other numbers.
      if (name !== server) {
        if (sendsChunks && servers > 0) return false;
        // Each change reaches some server first, even if they answer by turns.
        if (receiver !== null) continue;
        server = name;
        link.close();
        backlog.messages = [];
        link = connect();
        link.receive(hello);
        servers++;
      }
      await forEachYielding(changes, (change) => deliver(link, change));
      await store.settled?.();
    } while (backlog.messages.length > 0 && servers <= MAX_SERVERS);
    return true;
  } finally {
    link.close();
  }
}

/** Whether earlier parts of the question's backlog went to another server. */
async function hasMissedParts(store: Connects, { heard }: Packet): Promise<boolean> {
  if (![...heard.keys()].some((key) => key.startsWith(CONTINUES))) return false;
  const own = messageFrom((await greeting(store))[0] as Uint8Array);
  return own.kind !== 'hello' || !heard.has(CONTINUES + own.name);
}

/** The last piece of a state says that the receiver has all of it. */
function withoutStateNumber(bytes: Uint8Array): Uint8Array {
  const message = messageFrom(bytes);
  return message.kind === 'change' ? messageBytes({ ...message, number: message.base }) : bytes;
}

/** The answer to a question of `exchange`, once all that came with it is merged and saved. Throws LC_CODEC and LC_DELTA. */
export function answerExchange(store: Connects, question: Uint8Array): Promise<Uint8Array> {
  return answerWithin(store, question, undefined);
}

/** `maxBytes` also limits a message that comes in the chunks of several questions. */
export async function answerWithin(store: Connects, question: Uint8Array, maxBytes: number | undefined): Promise<Uint8Array> {
  const packet = unpack(question);
  const changes = (await hasMissedParts(store, packet)) ? packet.changes.map(withoutStateNumber) : packet.changes;
  const said: Uint8Array[] = [];
  const link = new ResumableLink(store, (bytes) => said.push(bytes), { waits: true, maxBytes });
  try {
    await forEachYielding([packet.hello, ...changes], (message) => deliver(link, message));
    await store.settled?.();
    return pack(said);
  } finally {
    link.close();
  }
}
