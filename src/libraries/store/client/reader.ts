/**
 * The three read modes. A member's own answer is accepted only if its revision proves the promise: it has reached the
 * session's revision, or a revision that was the newest at a known time. Otherwise the read is repeated as a linearizable one.
 */

import { checkFields, LightconeError, type OptionFields } from '../../../base/core/index.ts';
import { performance } from '../../../base/node/real-time.ts';
import type { KeyValue, RangeResponse } from '../messages/index.ts';
import type { KeyRange } from './entry.ts';
import { checkInteger, misuse, STRICT } from './options.ts';
import { readAll } from './pages.ts';
import type { Reply, Transport } from './transport.ts';

/** How current a read must be. The default is linearizable. */
export type ReadOptions = { readonly signal?: AbortSignal | undefined } & (
  | {
      readonly consistency?: 'linearizable' | undefined;
      /** Reads the state as it was at this revision. */
      readonly revision?: number | undefined;
    }
  | {
      /** Sees all that this client has written or read, and all that `session` covers. */
      readonly consistency: 'session';
      readonly session?: string | undefined;
    }
  | {
      /** Sees every write that was acknowledged more than `maxAgeMs` ago. It needs no quorum within that time. */
      readonly consistency: 'local';
      readonly maxAgeMs: number;
    }
);

/** What every read says about itself. */
export interface ReadResult {
  /** The guarantee that the answer has. It may be stronger than the one that was asked for. */
  readonly consistency: 'linearizable' | 'session' | 'local';
  readonly revision: number;
  /** An upper bound: the answer has every write acknowledged before so long ago. Infinity if that is unknown. */
  readonly ageMs: number;
  /** A token for session reads, also of other clients. */
  readonly session: string;
}

interface Position {
  readonly clusterId: bigint;
  readonly revision: number;
}

const READ_FIELDS = { consistency: 'refuse', signal: { otherNames: ['abortSignal'], method: 'throwIfAborted' } } as const;
const fieldsOf: { readonly [Mode in ReadResult['consistency']]: OptionFields<ReadOptions & { readonly consistency: Mode }> } = {
  linearizable: { ...READ_FIELDS, revision: 'refuse' },
  session: { ...READ_FIELDS, session: 'refuse' },
  local: { ...READ_FIELDS, maxAgeMs: 'refuse' },
};

export const sessionToken = ({ clusterId, revision }: Position): string => `${clusterId.toString(16)}.${revision}`;

function parseToken(token: string): Position {
  const [, cluster, revision] = /^([0-9a-f]{1,16})\.(\d{1,16})$/.exec(token) ?? [];
  if (cluster === undefined) throw misuse('the session token is malformed: pass on the field `session` of a result unchanged');
  return { clusterId: BigInt(`0x${cluster}`), revision: Number(revision) };
}

const covers = (answer: Position, needed: Position | null): boolean =>
  needed === null || (answer.clusterId === needed.clusterId && answer.revision >= needed.revision);

export class Reader {
  readonly #transport: Transport;
  /** The newest position that this client has seen. */
  #seen: Position | null = null;
  /** At `sentAt`, the store had no revision beyond this one. */
  #confirmed: (Position & { readonly sentAt: number }) | null = null;

  constructor(transport: Transport) {
    this.#transport = transport;
    transport.onReply = (reply) => this.observe(reply);
  }

  /** Takes note of a position for session reads. */
  observe({ clusterId, revision }: Position): void {
    if (this.#seen === null || !covers(this.#seen, { clusterId, revision })) this.#seen = { clusterId, revision };
  }

  /** Takes note of the answer to a write or a linearizable read. */
  confirm({ clusterId, revision, sentAt }: Reply<object>): void {
    this.observe({ clusterId, revision });
    if (sentAt > (this.#confirmed?.sentAt ?? -1)) this.#confirmed = { clusterId, revision, sentAt };
  }

  async read(range: KeyRange, options: ReadOptions): Promise<ReadResult & { readonly kvs: readonly KeyValue[] }> {
    const mode = options.consistency ?? 'linearizable';
    if (!Object.hasOwn(fieldsOf, mode)) throw misuse(`consistency must be linearizable, session or local, not ${JSON.stringify(mode)}`);
    checkFields(`a ${mode} read`, options, fieldsOf[mode], STRICT);
    const [seen, confirmed] = [this.#seen, this.#confirmed];
    const ageOf = (reply: Position): number =>
      confirmed !== null && covers(reply, confirmed) ? performance.now() - confirmed.sentAt : Number.POSITIVE_INFINITY;
    const askMember = (): Promise<Reply<RangeResponse>> => readAll(this.#transport, { ...range, serializable: true }, options.signal);
    const token = options.consistency === 'session' && options.session !== undefined ? parseToken(options.session) : null;
    if (options.consistency === 'session') {
      const reply = await askMember();
      if (covers(reply, seen) && covers(reply, token)) return this.#result(reply, 'session', ageOf(reply));
    } else if (options.consistency === 'local') {
      const { maxAgeMs } = options;
      if (typeof maxAgeMs !== 'number' || !(maxAgeMs >= 0)) throw misuse(`a local read needs a maxAgeMs of 0 or more, not ${maxAgeMs}`);
      const bestAgeMs = confirmed === null ? Number.POSITIVE_INFINITY : ageOf(confirmed);
      const reply = bestAgeMs <= maxAgeMs ? await askMember() : null;
      const ageMs = reply === null ? 0 : ageOf(reply);
      if (reply !== null && ageMs <= maxAgeMs) return this.#result(reply, 'local', ageMs);
    }
    const revision = 'revision' in options && options.revision !== undefined ? checkInteger('revision', options.revision, 1) : undefined;
    const reply = await readAll(this.#transport, { ...range, revision }, options.signal);
    // The store went back, and what this client saw before no longer exists.
    if (!covers(reply, seen)) this.#seen = null;
    this.confirm(reply);
    if (!covers(reply, token))
      throw new LightconeError('LC_REPLACED', 'the session token is from another cluster, or from before the store was restored');
    if (revision === undefined || revision === reply.revision) return this.#result(reply, 'linearizable', performance.now() - reply.sentAt);
    return this.#result({ ...reply, revision }, 'linearizable', Number.POSITIVE_INFINITY);
  }

  #result(reply: Reply<RangeResponse>, consistency: ReadResult['consistency'], ageMs: number): ReadResult & { kvs: readonly KeyValue[] } {
    return { kvs: reply.response.kvs ?? [], consistency, revision: reply.revision, ageMs, session: sessionToken(reply) };
  }
}
