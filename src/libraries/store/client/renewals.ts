/**
 * Sends the renewals of one client's leases, and the reads that confirm its locks. Those that are due together share a call, so
 * that thousands of locks cost a few calls. None of them waits for the client's other requests.
 */
import { LightconeError } from '../../../base/core/index.ts';
import { setTimeout } from '../../../base/node/real-time.ts';
import { type ByteString, type KeyValue, type LeaseGrantResponse, methods } from '../messages/index.ts';
import { childController, onAbort } from './signals.ts';
import type { RequestOptions, Transport } from './transport.ts';

/** etcd's default limit is 128 operations in a transaction. */
const MAX_BATCH = 100;
const COLLECT_MS = 2;

export interface Renewal {
  /** Zero or less if the lease is gone. */
  readonly ttlSeconds: number;
  readonly term: number;
  readonly sentAt: number;
}

interface KeyRead {
  readonly kv: KeyValue | undefined;
  readonly term: number;
}

interface Waiting<Item, Result> {
  readonly item: Item;
  readonly signal: AbortSignal;
  readonly attemptMs: number;
  resolve(result: Result): void;
  reject(error: unknown): void;
}

class Batcher<Item, Result> {
  readonly #send: (items: Item[], options: RequestOptions) => Promise<Result[]>;
  readonly #waiting: Waiting<Item, Result>[] = [];

  constructor(send: (items: Item[], options: RequestOptions) => Promise<Result[]>) {
    this.#send = send;
  }

  add(item: Item, signal: AbortSignal, attemptMs: number): Promise<Result> {
    return new Promise((resolve, reject) => {
      if (this.#waiting.push({ item, signal, attemptMs, resolve, reject }) > 1) return;
      setTimeout(() => {
        while (this.#waiting.length > 0) void this.#sendBatch(this.#waiting.splice(0, MAX_BATCH));
      }, COLLECT_MS);
    });
  }

  /** The call is cancelled when nobody waits for it any more. */
  async #sendBatch(batch: Waiting<Item, Result>[]): Promise<void> {
    const call = childController();
    let left = batch.length;
    const removers = batch.map(({ signal, reject }) =>
      onAbort(signal, () => {
        reject(signal.reason);
        if (--left === 0) call.abort(signal.reason);
      }),
    );
    const attemptMs = Math.min(...batch.map((waiting) => waiting.attemptMs));
    try {
      const items = batch.map(({ item }) => item);
      const results = await this.#send(items, { kind: 'read', isUrgent: true, signal: call.signal, attemptMs });
      for (const [at, { resolve }] of batch.entries()) resolve(results[at] as Result);
    } catch (error) {
      // A refusal may concern one item (a permission) or only the batch (a lower limit, etcd's quota). It must not end the other leases.
      const isRefusal = error instanceof LightconeError && error.data.endpoint !== undefined;
      if (isRefusal && batch.length > 1) for (const waiting of batch) void this.#sendBatch([waiting]);
      else for (const { reject } of batch) reject(error);
    }
    for (const remove of removers) remove();
  }
}

export class Renewals {
  readonly #transport: Transport;
  readonly #renewals = new Batcher<bigint, Renewal>((ids, options) => this.#renewAll(ids, options));
  readonly #reads = new Batcher<ByteString, KeyRead>((keys, options) => this.#readAll(keys, options));

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  async renew(id: bigint, signal: AbortSignal, attemptMs: number): Promise<Renewal> {
    return await this.#renewals.add(id, signal, attemptMs);
  }

  /** A linearizable read of a key without its value. */
  async read(key: ByteString, signal: AbortSignal, attemptMs = this.#transport.settings.probeTimeoutMs): Promise<KeyRead> {
    return await this.#reads.add(key, signal, attemptMs);
  }

  async #renewAll(ids: bigint[], options: RequestOptions): Promise<Renewal[]> {
    const { response, sentAt } = await this.#transport.exchange(
      methods.leaseKeepAlive,
      ids.map((ID) => ({ ID })),
      options,
    );
    // A proxy answers in any order.
    const byId = new Map<bigint | undefined, LeaseGrantResponse>(response.answers.map((answer) => [answer.ID, answer]));
    return ids.map((id) => {
      const answer = byId.get(id);
      if (answer === undefined) throw new LightconeError('LC_UNAVAILABLE', `the renewal of lease ${id.toString(16)} was not answered`);
      return { ttlSeconds: answer.TTL ?? 0, term: answer.header?.raft_term ?? 0, sentAt };
    });
  }

  async #readAll(keys: ByteString[], options: RequestOptions): Promise<KeyRead[]> {
    const ranges = keys.map((key) => ({ key, keys_only: true }));
    if (ranges.length === 1) {
      const { response, term } = await this.#transport.request(methods.range, ranges[0] as object, options);
      return [{ kv: response.kvs?.[0], term }];
    }
    const success = ranges.map((range) => ({ request_range: range }));
    const { response, term } = await this.#transport.request(methods.txn, { success }, options);
    return keys.map((_, at) => ({ kv: response.responses?.[at]?.response_range?.kvs?.[0], term }));
  }
}
