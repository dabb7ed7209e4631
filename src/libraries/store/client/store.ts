/** The client of the store as users see it. */
import { checkFields, LightconeError, type OptionFields } from '../../../base/core/index.ts';
import { methods, type RequestOp, type TxnResponse } from '../messages/index.ts';
import { type Config, type ConfigOptions, LiveConfig } from './config.ts';
import { Coordinator, type LeadOptions, type LockOptions } from './coordinator.ts';
import { type Bytes, type Entry, entryOf, type KeyRange, keyOf, quoted, rangeOf, toText } from './entry.ts';
import type { Lease } from './lease.ts';
import { type Lock, lockName, readQueue } from './lock.ts';
import { checkInteger, STRICT, type StoreOptions, settingsOf } from './options.ts';
import { readRange } from './pages.ts';
import { Reader, type ReadOptions, type ReadResult, sessionToken } from './reader.ts';
import type { StandardSchema } from './schema.ts';
import { childController } from './signals.ts';
import { type Condition, type Operation, type Transaction, txnOf } from './transaction.ts';
import { closedError, type Reply, Transport } from './transport.ts';
import { type Change, changeOf, Watcher, type WatchStart } from './watch.ts';

/** What every write returns. */
export interface WriteResult {
  readonly revision: number;
  /** A token with which a session read of any client sees this write. */
  readonly session: string;
}

/** The options of a watch. */
export interface WatchOptions {
  /** Watches all keys that begin with the key. */
  readonly prefix?: boolean | undefined;
  /** Delivers the changes after this revision, such as that of a `list`. Default: the current one. */
  readonly after?: number | undefined;
  /** Ends the iteration without an error. */
  readonly signal?: AbortSignal | undefined;
}

const PUT_FIELDS: OptionFields<Parameters<Store['put']>[2]> = { lease: { method: 'revoke' }, when: { otherNames: ['if', 'condition'] } };
const DELETE_FIELDS: OptionFields<Parameters<Store['delete']>[1]> = { prefix: 'refuse', when: { otherNames: ['if', 'condition'] } };
const LEASE_FIELDS: OptionFields<Parameters<Store['lease']>[0]> = { ttlMs: 'refuse' };
const WATCH_FIELDS: OptionFields<WatchOptions> = {
  prefix: 'refuse',
  after: 'refuse',
  signal: { otherNames: ['abortSignal'], method: 'throwIfAborted' },
};

/** A client of Lightcone's store or of etcd. A write that fails with `error.definite` certainly had no effect. */
export interface Store {
  get(key: Bytes, options?: ReadOptions): Promise<ReadResult & { readonly value: string | undefined; readonly entry: Entry | undefined }>;
  /** All keys that begin with `prefix`, in the order of their bytes and at one revision. */
  list(prefix: Bytes, options?: ReadOptions): Promise<ReadResult & { readonly entries: readonly Entry[] }>;
  /** Throws LC_CONDITION unless all conditions of `when` hold. */
  put(
    key: Bytes,
    value: Bytes,
    options?: { readonly lease?: { readonly id: string } | undefined; readonly when?: readonly Condition[] | undefined },
  ): Promise<WriteResult>;
  delete(
    key: Bytes,
    options?: { readonly prefix?: boolean | undefined; readonly when?: readonly Condition[] | undefined },
  ): Promise<WriteResult & { readonly deleted: number }>;
  /** `entries` has the result of each `get` in the branch that ran. */
  transaction(
    transaction: Transaction,
  ): Promise<WriteResult & { readonly succeeded: boolean; readonly entries: readonly (Entry | undefined)[] }>;
  /** Resolves when its start is fixed. The iteration outlasts outages, and throws LC_COMPACTED or LC_REPLACED rather than skip a change. */
  watch(key: Bytes, options?: WatchOptions): Promise<AsyncIterableIterator<Change>>;
  /** Discards the history before `revision`. */
  compact(revision: number): Promise<void>;
  lease(options?: { readonly ttlMs?: number | undefined }): Promise<Lease>;
  /** Waits for the lock. Contenders get it in the order in which they asked. */
  lock(name: string, options?: LockOptions): Promise<Lock>;
  /** Null if another contender holds the lock. */
  tryLock(name: string, options?: LockOptions): Promise<Lock | null>;
  /**
   * Runs `work` whenever this instance is elected. If the lock is lost, it waits for `work` to end and campaigns again. It resolves
   * when `work` finishes as the leader, when `options.signal` aborts, or when the client closes.
   */
  lead(name: string, work: (lock: Lock) => unknown, options?: LeadOptions): Promise<void>;
  /** The holder of a lock or the leader of an election. */
  leader(name: string): Promise<{ readonly value: string; readonly token: number } | undefined>;
  /** A live copy of the JSON value of `key`. Throws LC_CONFIG if there is no valid value to start with. */
  config<Input, Output>(
    key: string,
    schema: StandardSchema<Input, Output>,
    options?: ConfigOptions<Output>,
  ): Promise<Config<Input, Output>>;
  /** Ends watches and configurations, releases locks and leases, and closes the connections. */
  close(): Promise<void>;
}

const isRead = (operation: RequestOp): boolean => operation.request_range !== undefined;
const resultOf = (reply: Reply<object>): WriteResult => ({ revision: reply.revision, session: sessionToken(reply) });

class StoreClient implements Store {
  readonly #transport: Transport;
  readonly #reader: Reader;
  readonly #coordinator: Coordinator;
  readonly #closing = childController();
  #closed: Promise<void> | null = null;

  constructor(options: StoreOptions) {
    this.#transport = new Transport(settingsOf(options));
    this.#reader = new Reader(this.#transport);
    this.#coordinator = new Coordinator(this.#transport, this.#closing.signal);
  }

  async get(key: Bytes, options: ReadOptions = {}): ReturnType<Store['get']> {
    const { kvs, ...result } = await this.#reader.read(rangeOf(key), options);
    const entry = kvs[0] === undefined ? undefined : entryOf(kvs[0]);
    return { value: entry?.value, entry, ...result };
  }

  async list(prefix: Bytes, options: ReadOptions = {}): ReturnType<Store['list']> {
    const { kvs, ...result } = await this.#reader.read(rangeOf(prefix, true), options);
    return { entries: kvs.map(entryOf), ...result };
  }

  async put(key: Bytes, value: Bytes, options: Parameters<Store['put']>[2] = {}): Promise<WriteResult> {
    checkFields('put', options, PUT_FIELDS, STRICT);
    return resultOf(await this.#writeIf(key, options.when, { put: key, value, lease: options.lease }));
  }

  async delete(key: Bytes, options: Parameters<Store['delete']>[1] = {}): ReturnType<Store['delete']> {
    checkFields('delete', options, DELETE_FIELDS, STRICT);
    const reply = await this.#writeIf(key, options.when, { delete: key, prefix: options.prefix });
    return { ...resultOf(reply), deleted: reply.response.responses?.[0]?.response_delete_range?.deleted ?? 0 };
  }

  async transaction(transaction: Transaction): ReturnType<Store['transaction']> {
    const reply = await this.#commit(transaction);
    const { succeeded = false, responses = [] } = reply.response;
    const ranges = responses.flatMap(({ response_range: range }) => (range === undefined ? [] : [range]));
    return { ...resultOf(reply), succeeded, entries: ranges.map(({ kvs }) => (kvs?.[0] === undefined ? undefined : entryOf(kvs[0]))) };
  }

  async watch(key: Bytes, options: WatchOptions = {}): Promise<AsyncIterableIterator<Change>> {
    checkFields('watch', options, WATCH_FIELDS, STRICT);
    const range = rangeOf(key, options.prefix);
    const after = options.after === undefined ? undefined : checkInteger('after', options.after);
    const now = await readRange(this.#transport, { key: range.key, count_only: true }, options.signal);
    return this.#changes(range, { ...now, revision: after ?? now.revision }, options.signal);
  }

  async compact(revision: number): Promise<void> {
    await this.#transport.request(methods.compact, { revision: checkInteger('revision', revision, 1) }, { kind: 'write' });
  }

  async lease(options: { readonly ttlMs?: number | undefined } = {}): Promise<Lease> {
    checkFields('lease', options, LEASE_FIELDS, STRICT);
    const lease = await this.#coordinator.lease(options.ttlMs);
    return { id: lease.id, ttlMs: lease.ttlMs, signal: lease.signal, revoke: () => lease.revoke() };
  }

  async lock(name: string, options: LockOptions = {}): Promise<Lock> {
    return (await this.#coordinator.lock(name, options, true)) as Lock;
  }

  tryLock(name: string, options: LockOptions = {}): Promise<Lock | null> {
    return this.#coordinator.lock(name, options, false);
  }

  lead(name: string, work: (lock: Lock) => unknown, options: LeadOptions = {}): Promise<void> {
    return this.#coordinator.lead(name, work, options);
  }

  async leader(name: string): ReturnType<Store['leader']> {
    const [[holder]] = await readQueue(this.#transport, lockName(name));
    return holder === undefined ? undefined : { value: toText(holder.value), token: holder.create_revision ?? 0 };
  }

  async config<Input, Output>(
    key: string,
    schema: StandardSchema<Input, Output>,
    options: ConfigOptions<Output> = {},
  ): Promise<Config<Input, Output>> {
    return await LiveConfig.open(this.#transport, keyOf(key), schema, options, this.#closing.signal);
  }

  close(): Promise<void> {
    this.#closing.abort(closedError());
    this.#closed ??= this.#coordinator.close(this.#transport.settings.timeoutMs).then(() => this.#transport.close());
    return this.#closed;
  }

  async #commit(transaction: Transaction): Promise<Reply<TxnResponse>> {
    const request = txnOf(transaction);
    const { compare = [], success = [], failure = [] } = request;
    const operations = [...success, ...failure];
    // etcd answers a transaction without operations from the member's own state. A read makes it ask the quorum.
    const forced = operations.length === 0 && compare.length > 0 ? [{ request_range: { key: compare[0]?.key, count_only: true } }] : null;
    const kind = operations.every(isRead) ? 'read' : 'write';
    const reply = await this.#transport.request(methods.txn, { ...request, failure: forced ?? failure }, { kind });
    if (operations.length + compare.length > 0) this.#reader.confirm(reply);
    return forced === null ? reply : { ...reply, response: { succeeded: reply.response.succeeded } };
  }

  async #writeIf(key: Bytes, when: readonly Condition[] | undefined, operation: Operation): Promise<Reply<TxnResponse>> {
    const reply = await this.#commit({ when, run: [operation] });
    if (reply.response.succeeded) return reply;
    throw new LightconeError('LC_CONDITION', `${quoted(keyOf(key))} was not changed, because a condition does not hold`);
  }

  #changes(range: KeyRange, start: WatchStart, signal: AbortSignal | undefined): AsyncIterableIterator<Change> {
    const [reader, watcher, closing] = [this.#reader, new Watcher(this.#transport, range, start), this.#closing.signal];
    let stop: AbortController | undefined;
    async function* follow(): AsyncGenerator<Change, void, undefined> {
      stop = childController(closing, signal);
      try {
        for await (const event of watcher.events(stop.signal)) {
          const change = changeOf(event);
          reader.observe({ clusterId: start.clusterId, revision: change.revision });
          yield change;
        }
      } finally {
        stop.abort();
      }
    }
    const changes = follow();
    const finish = changes.return.bind(changes);
    // A generator's own `return` would wait for the next change.
    changes.return = (value) => {
      stop?.abort();
      return finish(value);
    };
    return changes;
  }
}

/** Makes a client of Lightcone's store or of etcd. It connects when it is first used. Throws LC_USAGE. */
export function connectStore(options: StoreOptions = {}): Store {
  return new StoreClient(options);
}
