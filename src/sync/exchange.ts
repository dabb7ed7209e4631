/**
 * Exchanges by question and answer, for HTTP and the like: each side says what it has heard, and gets what it lacks. Nothing
 * is kept between two questions, so any server of many may answer.
 */
import { LightconeError, Reader, Writer } from '../core/index.ts';
import { messageBytes, messageFrom } from '../crdt/index.ts';
import { type Connects, openLink } from './connects.ts';
import { deliver } from './errors.ts';
import { forEachYielding } from './pacing.ts';

/** Behind a load balancer every answer may come from another server. One exchange sends changes to this many. */
const MAX_SERVERS = 3;

function pack(messages: readonly Uint8Array[]): Uint8Array {
  const w = new Writer(64 + messages.reduce((sum, { length }) => sum + length + 8, 0));
  w.uint(messages.length);
  for (const message of messages) w.blob(message);
  return w.take();
}

/** A greeting, and the changes after it. */
function unpack(bytes: Uint8Array): { readonly name: string; readonly hello: Uint8Array; readonly changes: readonly Uint8Array[] } {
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
  return { name: first.name, hello, changes };
}

/** What a store says first: its name, and what it has heard. */
async function greeting(store: Connects): Promise<readonly Uint8Array[]> {
  const said: Uint8Array[] = [];
  const link = openLink(store, (bytes) => said.push(bytes));
  try {
    await store.settled?.();
    return said;
  } finally {
    link.close();
  }
}

/** A replica that has received nothing yet gets the whole state. */
const newcomer = messageBytes({ kind: 'hello', name: 'a newcomer', heard: new Map() });

/** The name of a store and all that it knows, as two messages. */
export async function knowledgeOf(store: Connects): Promise<readonly Uint8Array[]> {
  const said: Uint8Array[] = [];
  const link = openLink(store, (bytes) => said.push(bytes));
  try {
    link.receive(newcomer);
    await store.settled?.();
    // Changes that were made meanwhile follow the state.
    return said.slice(0, 2);
  } finally {
    link.close();
  }
}

/** Exchanges changes until both sides have all. `ask` carries a question to `answerExchange` of the other side. */
export async function exchange(store: Connects, ask: (question: Uint8Array) => Promise<Uint8Array>): Promise<void> {
  const said: Uint8Array[] = [];
  // It waits, so that its only greeting is the reply to the server's, which is dropped: each question has a fresh one.
  const connect = () => openLink(store, (bytes) => void (messageFrom(bytes).kind === 'change' && said.push(bytes)), true);
  let link = connect();
  let server = '';
  let servers = 0;
  try {
    do {
      const { name, hello, changes } = unpack(await ask(pack([...(await greeting(store)), ...said.splice(0)])));
      // A second greeting of the same server is older than the question. Another server has other numbers.
      if (name !== server) {
        server = name;
        link.close();
        said.length = 0;
        link = connect();
        link.receive(hello);
        servers++;
      }
      await forEachYielding(changes, (change) => deliver(link, change));
      await store.settled?.();
    } while (said.length > 0 && servers <= MAX_SERVERS);
  } finally {
    link.close();
  }
}

/** The answer to a question of `exchange`, once all that came with it is merged and saved. Throws LC_CODEC and LC_DELTA. */
export async function answerExchange(store: Connects, question: Uint8Array): Promise<Uint8Array> {
  const { hello, changes } = unpack(question);
  const said: Uint8Array[] = [];
  const link = openLink(store, (bytes) => said.push(bytes), true);
  try {
    await forEachYielding([hello, ...changes], (message) => deliver(link, message));
    await store.settled?.();
    return pack(said);
  } finally {
    link.close();
  }
}
