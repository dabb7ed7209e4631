/**
 * Exchanges by question and answer, for HTTP and the like: each side says what it has heard, and gets what it lacks. Nothing
 * is kept between two questions, so any server of many may answer.
 */
import { Reader, Writer } from '../core/index.ts';
import { messageBytes } from '../crdt/index.ts';
import type { Connects } from './connects.ts';

function pack(messages: readonly Uint8Array[]): Uint8Array {
  const w = new Writer(64 + messages.reduce((sum, { length }) => sum + length, 0));
  w.uint(messages.length);
  for (const message of messages) w.blob(message);
  return w.take();
}

function unpack(bytes: Uint8Array): readonly Uint8Array[] {
  const r = new Reader(bytes);
  const messages = Array.from({ length: r.count(1) }, () => r.blob());
  r.done();
  return messages;
}

/** What a store says first: its name, and what it has heard. */
async function greeting(store: Connects): Promise<readonly Uint8Array[]> {
  const said: Uint8Array[] = [];
  const link = store.connect((bytes) => said.push(bytes));
  await store.settled?.();
  link.close();
  return said;
}

/** A replica that has received nothing yet gets the whole state. */
const newcomer = messageBytes({ kind: 'hello', name: 'a newcomer', heard: new Map() });

/** The name of a store and all that it knows, as two messages. */
export async function knowledgeOf(store: Connects): Promise<readonly Uint8Array[]> {
  const said: Uint8Array[] = [];
  const link = store.connect((bytes) => said.push(bytes));
  link.receive(newcomer);
  await store.settled?.();
  link.close();
  return said;
}

/** Exchanges changes until both sides have all. `ask` carries a question to `answerExchange` of the other side. */
export async function exchange(store: Connects, ask: (question: Uint8Array) => Promise<Uint8Array>): Promise<void> {
  const said: Uint8Array[] = [];
  const link = store.connect((bytes) => said.push(bytes));
  try {
    await store.settled?.();
    for (let isFirst = true; said.length > 0; isFirst = false) {
      const question = pack([...(isFirst ? [] : await greeting(store)), ...said.splice(0)]);
      const [hello, ...changes] = unpack(await ask(question));
      // A second greeting is older than what was sent with the question.
      if (isFirst && hello !== undefined) link.receive(hello);
      for (const change of changes) link.receive(change);
      await store.settled?.();
    }
  } finally {
    link.close();
  }
}

/** The answer to a question of `exchange`, once all that came with it is merged and saved. Throws LC_CODEC and LC_DELTA. */
export async function answerExchange(store: Connects, question: Uint8Array): Promise<Uint8Array> {
  const said: Uint8Array[] = [];
  const link = store.connect((bytes) => said.push(bytes), true);
  try {
    for (const message of unpack(question)) link.receive(message);
    await store.settled?.();
    return pack(said);
  } finally {
    link.close();
  }
}
