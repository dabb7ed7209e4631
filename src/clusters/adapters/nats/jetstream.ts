/**
 * Requests to JetStream's API: streams with three replicas, publishing with acknowledgement, reading a stream from its
 * beginning, and the last message of a subject.
 */
import type { Value } from '../../../base/core/index.ts';
import { Broken, Refused } from '../completion.ts';
import { refusal } from '../definite-codes.ts';
import { type Json, jsonAnswer, object } from '../json-answer.ts';
import type { Message, Nats } from './protocol.ts';

const BATCH = 1000;
/**
 * A leader that cannot read its store gives this answer too. In that case the other replicas may have accepted the
 * message.
 */
const NOTHING_FOUND = 'wrong last sequence: 0';
const NOT_FOUND = 10_037;

function answerOf({ payload }: Message): Json {
  const json = object(jsonAnswer(payload));
  if (json.error === undefined) return json;
  const { err_code: number, description } = object(json.error);
  const code = `JETSTREAM_${Number(number ?? 0)}`;
  if (description === NOTHING_FOUND) throw new Refused(code, false, description);
  throw refusal('nats', code, String(description));
}

const decoded = (data: unknown): Value => jsonAnswer(Buffer.from(String(data ?? ''), 'base64').toString('utf8'));

/** Throws Broken, because an answer without the message's number acknowledges nothing. */
function sequence(value: unknown): number {
  if (!Number.isSafeInteger(value) || (value as number) < 1) throw new Broken('NOT_JETSTREAM', true);
  return value as number;
}

const isRefused = (error: unknown, code: number): boolean => error instanceof Refused && error.code === `JETSTREAM_${code}`;

export class JetStream {
  readonly #nats: Nats;

  constructor(nats: Nats) {
    this.#nats = nats;
  }

  async ask(subject: string, body: Json = {}): Promise<Json> {
    return answerOf(await this.#nats.request(`$JS.API.${subject}`, JSON.stringify(body)));
  }

  /** Returns the number of the message in the stream. */
  async publish(subject: string, payload: string, headers: { readonly [name: string]: string } = {}): Promise<number> {
    return sequence(answerOf(await this.#nats.request(subject, payload, headers)).seq);
  }

  /** The value and number of the last message of a subject, from the stream's leader; null if there is none. */
  async last(stream: string, subject: string): Promise<{ readonly value: Value; readonly seq: number } | null> {
    try {
      const { message } = await this.ask(`STREAM.MSG.GET.${stream}`, { last_by_subj: subject });
      const { data, seq } = object(message);
      return { value: decoded(data), seq: sequence(seq) };
    } catch (error) {
      if (isRefused(error, NOT_FOUND)) return null;
      throw error;
    }
  }

  /** All payloads, through a consumer of our own. The server places it at one of the replicas. */
  async readAll(stream: string): Promise<readonly string[]> {
    const config = { ack_policy: 'none', deliver_policy: 'all', replay_policy: 'instant', inactive_threshold: 10_000_000_000 };
    const { name, num_pending } = await this.ask(`CONSUMER.CREATE.${stream}`, { stream_name: stream, config });
    const payloads: string[] = [];
    for (let pending = Number(num_pending ?? 0); pending > 0; ) {
      const batch = Math.min(BATCH, pending);
      let left = batch;
      const subject = `$JS.API.CONSUMER.MSG.NEXT.${stream}.${String(name)}`;
      const messages = await this.#nats.collect(subject, JSON.stringify({ batch, no_wait: true }), ({ status }) => {
        left--;
        return status !== '' || left === 0;
      });
      const got = messages.filter(({ status }) => status === '');
      if (got.length === 0) throw new Refused('STREAM_UNREADABLE', true);
      for (const { payload } of got) payloads.push(payload);
      // Its own count of what is left is the last word of the subject for acknowledgements.
      pending = Number(got.at(-1)?.reply.split('.').at(-1) ?? 0);
    }
    return payloads;
  }
}
