/**
 * Carries content that may exceed the size of a NATS message through the result stream: first its parts, then one last
 * message. The content counts only when that last message arrives.
 */
import { type Queue, RESULTS, token } from './queue-streams.ts';
import { MOST_BYTES } from './run-files.ts';

const MOST_CHUNK = 512 * 1024;
/** The space in a message for headers and the protocol. */
const OVERHEAD = 4096;

export interface LargeMessage {
  /** The campaign or search. */
  readonly owner: string;
  readonly name: string;
  /** Separates the parts of two senders of the same name. */
  readonly attempt: string;
  readonly content: Uint8Array;
  readonly last: string;
  /** The server stores only the first of the last messages with this id. */
  readonly lastId: string;
}

/** `lightcone.results.OWNER.NAME.ATTEMPT.part` and `.done`. */
export const resultSubject = (owner: string, name: string, attempt: string, what: 'part' | 'done'): string =>
  `lightcone.results.${token(owner)}.${token(name)}.${token(attempt)}.${what}`;

export const resultsOf = (owner: string): string => `lightcone.results.${token(owner)}.>`;

/** Resolves when the server has stored all messages. Repeating them has no effect, because each message has an id. */
export async function publishInParts(queue: Queue, { owner, name, attempt, content, last, lastId }: LargeMessage): Promise<void> {
  const size = Math.min(MOST_CHUNK, (queue.connection.info?.max_payload ?? MOST_CHUNK) - OVERHEAD);
  for (let at = 0, i = 0; at < content.length; at += size, i++)
    await queue.streams.publish(resultSubject(owner, name, attempt, 'part'), content.subarray(at, at + size), {
      msgID: `${owner}.${name}.${attempt}.${i}`,
    });
  await queue.streams.publish(resultSubject(owner, name, attempt, 'done'), last, { msgID: lastId });
}

/** The owner's first message from number `seq` on, or null. Reading by number needs no state that a restarted server could lose. */
export const nextResult = ({ manager }: Queue, owner: string, seq: number) =>
  manager.direct.getMessage(RESULTS, { seq, next_by_subj: resultsOf(owner) });

export interface JoinedMessage {
  readonly name: string;
  readonly content: Buffer;
  readonly last: Uint8Array;
}

/** Joins the parts of one owner's messages, in the order of the stream. */
export class PartCollector {
  readonly #attempts = new Map<string, { readonly parts: readonly Uint8Array[]; readonly size: number }>();

  /** Returns the message when it is complete, otherwise null. */
  take(subject: string, data: Uint8Array): JoinedMessage | null {
    const [, , , name, attempt, what] = subject.split('.');
    if (name === undefined || attempt === undefined) return null;
    const key = `${name}.${attempt}`;
    const earlier = this.#attempts.get(key) ?? { parts: [], size: 0 };
    if (what === 'part') {
      const size = earlier.size + data.length;
      // No worker sends that much, so it is not kept.
      this.#attempts.set(key, { parts: size > MOST_BYTES ? [] : [...earlier.parts, data], size });
      return null;
    }
    const content = Buffer.concat(earlier.parts);
    // Also the parts of workers that died while they sent them.
    for (const other of [...this.#attempts.keys()]) if (other.startsWith(`${name}.`)) this.#attempts.delete(other);
    return what === 'done' ? { name, content, last: data } : null;
  }
}
