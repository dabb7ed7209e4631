/**
 * etcd's Lock and Election services, for clients that do not run the recipe themselves (etcd's clientv3/concurrency): a contender
 * writes NAME/LEASE and waits until no older key is left under NAME/. Unlike etcd, a waiter fails as soon as its own key is gone,
 * and a repeated call writes its key again, so that the late cancellation of an earlier call cannot release what it acquired.
 */
import {
  type ByteString,
  type CampaignRequest,
  CompareResult,
  CompareTarget,
  ErrorStatus,
  EventType,
  etcdErrors,
  GrpcCode,
  type HeaderResponse,
  type KeyValue,
  type LeaderKey,
  type LeaderResponse,
  methods,
  type RangeRequest,
  type RequestOp,
  SortOrder,
  SortTarget,
  type TxnResponse,
  type WatchCreateRequest,
  type WatchEvent,
} from '../messages/index.ts';
import { type Command, validateDelete, validateTxn } from '../state/index.ts';
import { newLeaseId } from './lease-service.ts';
import { cancelled, holdDuringLockWait, mayAcquire } from './lock-wait.ts';
import type { ReplicatedStore } from './replicated-store.ts';
import { type Caller, type Done, type ResponseStream, type Route, type StreamHandler, streaming, unary } from './routes.ts';
import type { WatchService } from './watch-service.ts';

/** As in etcd, for a call that names no lease. Nothing renews it. */
const DEFAULT_TTL_SECONDS = 60;

const refusal = (message: string): ErrorStatus => new ErrorStatus(GrpcCode.UNKNOWN, message);
const sessionExpired = refusal('mutex: session is expired');
const notLeader = refusal('election: not leader');
const noLeader = refusal('election: no leader');
const missingLeaderKey = refusal('"leader" field must be provided');

interface Waiter {
  readonly signal: AbortSignal;
  readonly needsLeader: boolean;
}

/** As in etcd, a lock answers with the revision at which it was acquired, and a campaign with that at which its key was `written`. */
type Acquired = HeaderResponse & { readonly leader: LeaderKey; readonly written: number | undefined };

/** `0` is the character after `/`. */
const queueOf = (name: ByteString): RangeRequest => ({ key: `${name}/`, range_end: `${name}0`, sort_target: SortTarget.CREATE, limit: 1 });

/** Deletes a contender's key, unless a later call has written it, or an earlier call may have acquired the lock with it. */
function withdrawalOf(name: ByteString, { key, version, mod_revision, create_revision: rev = 0 }: KeyValue): Command {
  const remove = { request_delete_range: { key } };
  const { key: from, range_end } = queueOf(name);
  const isOldest = { key: from, range_end, target: CompareTarget.CREATE, result: CompareResult.GREATER, create_revision: rev - 1 };
  const operation = version === 1 ? remove : { request_txn: { compare: [isOldest], failure: [remove] } };
  return { txn: { compare: [{ key, target: CompareTarget.MOD, mod_revision }], success: [operation] } };
}

/** etcd's services pass on the errors of their inner client without a code. Ours keep the one that tells a client to retry. */
function statusOfThrown(error: unknown): ErrorStatus {
  if (!(error instanceof ErrorStatus)) return new ErrorStatus(GrpcCode.INTERNAL, `the call failed: ${(error as Error).message}`);
  return error.code === GrpcCode.UNAVAILABLE ? error : refusal(error.message);
}

function answerWith<Response>(work: Promise<NoInfer<Response> | ErrorStatus>, done: Done<Response>): void {
  void work.catch(statusOfThrown).then(done);
}

/** Rejects with the `ErrorStatus`. */
function outcomeOf<Response>(start: (done: Done<Response>) => void): Promise<Response> {
  return new Promise((resolve, reject) => start((answer) => (answer instanceof ErrorStatus ? reject(answer) : resolve(answer))));
}

export class ConcurrencyService {
  readonly #store: ReplicatedStore;
  readonly #watches: WatchService;

  constructor(store: ReplicatedStore, watches: WatchService) {
    this.#store = store;
    this.#watches = watches;
  }

  routes(): Route[] {
    const acquire = (request: CampaignRequest, caller: Caller, lost: ErrorStatus) =>
      this.#acquireAfterRestore(request, { signal: caller.cancellation(), needsLeader: caller.needsLeader }, lost);
    return [
      unary(methods.lock, (request, done, caller) =>
        answerWith(
          acquire(request, caller, sessionExpired).then(({ header, leader }) => ({ header, key: leader.key })),
          done,
        ),
      ),
      unary(methods.unlock, ({ key }, done) => answerWith(this.#write({ deleteRange: { key } }), done)),
      unary(methods.campaign, (request, done, caller) =>
        answerWith(
          acquire(request, caller, notLeader).then(({ leader, written }) => ({ header: { revision: written }, leader })),
          done,
        ),
      ),
      unary(methods.proclaim, ({ leader, value }, done) =>
        answerWith(
          this.#asLeader(leader, { request_put: { key: leader?.key, value, lease: leader?.lease } }).then((response) =>
            response.succeeded ? response : notLeader,
          ),
          done,
        ),
      ),
      unary(methods.resign, ({ leader }, done) => answerWith(this.#asLeader(leader, { request_delete_range: { key: leader?.key } }), done)),
      unary(methods.leader, ({ name = '' }, done) =>
        answerWith(
          this.#leader(name).then((response) => (response.kv ? response : noLeader)),
          done,
        ),
      ),
      streaming(methods.observe, (responses) => this.#observe(responses)),
    ];
  }

  async #write<Response extends HeaderResponse>(command: Command): Promise<Response> {
    const error = command.txn ? validateTxn(command.txn) : command.deleteRange && validateDelete(command.deleteRange);
    if (error) throw error;
    return await outcomeOf<Response>((done) => this.#store.write(command, done));
  }

  /** Reads all ranges at one revision. */
  #read(...ranges: RangeRequest[]): Promise<TxnResponse> {
    const txn = { success: ranges.map((range) => ({ request_range: range })) };
    return outcomeOf((done) => this.#store.read((): TxnResponse | ErrorStatus => this.#store.state.apply({ txn }), done));
  }

  async #leader(name: ByteString): Promise<LeaderResponse> {
    const response = await this.#read({ ...queueOf(name), sort_order: SortOrder.ASCEND });
    return { header: response.header, kv: firstOf(response, 0) };
  }

  async #asLeader(leader: LeaderKey | undefined, operation: RequestOp): Promise<TxnResponse> {
    if (leader === undefined) throw missingLeaderKey;
    // A revision of 0 would match a key that does not exist.
    const compare = [{ key: leader.key, target: CompareTarget.CREATE, create_revision: leader.rev || -1 }];
    return await this.#write({ txn: { compare, success: [operation] } });
  }

  /** The callers of these services do not retry, so the wait after a restore is one more reason to block. */
  async #acquireAfterRestore(request: CampaignRequest, waiter: Waiter, lost: ErrorStatus): Promise<Acquired> {
    const store = this.#store;
    for (;;) {
      try {
        return await this.#acquire(request, waiter, lost);
      } catch (error) {
        if (error !== etcdErrors.restoreWait) throw error;
      }
      const error = await holdDuringLockWait(store, request.lease, waiter.signal);
      if (error) throw error;
      if (request.lease && !store.state.leases.has(request.lease)) throw lost;
    }
  }

  /** Resolves when the caller's key is the oldest. Rejects with `lost` if that key is deleted first. */
  async #acquire(request: CampaignRequest, waiter: Waiter, lost: ErrorStatus): Promise<Acquired> {
    const { name = '', value } = request;
    const lease = request.lease || newLeaseId();
    if (!request.lease) await this.#write({ grant: { ID: lease, TTL: DEFAULT_TTL_SECONDS } });
    const key = `${name}/${lease.toString(16)}`;
    const ownRange = { key, keys_only: true };
    const success = [{ request_put: { key, value, lease } }, { request_range: ownRange }];
    const own = firstOf(await this.#write({ txn: { success } }), 1) as KeyValue;
    const rev = own.create_revision as number;
    const ahead = { ...queueOf(name), sort_order: SortOrder.DESCEND, max_create_revision: rev - 1, keys_only: true };
    try {
      for (;;) {
        const response = await this.#read(ownRange, ahead);
        if (firstOf(response, 0)?.create_revision !== rev || !mayAcquire(this.#store, lease)) throw lost;
        const predecessor = firstOf(response, 1);
        if (waiter.signal.aborted) throw cancelled;
        if (predecessor === undefined) return { header: response.header, leader: { name, key, rev, lease }, written: own.mod_revision };
        await this.#watchUntil([{ key }, { key: predecessor.key }], response, waiter, ({ type }) => type === EventType.DELETE);
      }
    } catch (error) {
      // If this fails too, the key ends with its lease.
      if (this.#store.state.keys.get(key) !== undefined) this.#store.write(withdrawalOf(name, own), () => {});
      throw error;
    }
  }

  /** Resolves at the first event after `read` for which `isLast` holds, or when the history after it is compacted. */
  async #watchUntil(ranges: WatchCreateRequest[], read: HeaderResponse, waiter: Waiter, isLast: (event: WatchEvent) => boolean) {
    const { signal, needsLeader } = waiter;
    if (signal.aborted) throw cancelled;
    let finish: (error?: ErrorStatus) => void = () => {};
    let isOver = false;
    const finished = new Promise<ErrorStatus | undefined>((resolve) => {
      finish = (error) => {
        isOver = true;
        resolve(error);
      };
    });
    const stream = this.#watches.open({
      congested: false,
      needsLeader,
      send({ created, canceled, cancel_reason: reason = '', events = [] }) {
        if (created && canceled) finish(new ErrorStatus(GrpcCode.UNAVAILABLE, reason));
        else if (!isOver && (canceled || events.some(isLast))) finish();
      },
      end: finish,
    });
    const cancel = (): void => finish(cancelled);
    signal.addEventListener('abort', cancel);
    for (const range of ranges) stream.receive({ create_request: { ...range, start_revision: (read.header?.revision ?? 0) + 1 } });
    const error = await finished;
    signal.removeEventListener('abort', cancel);
    stream.closed();
    if (error) throw error;
  }

  /** Sends each leader and each of its proclamations. A client that reads too slowly continues with the newest one. */
  #observe(responses: ResponseStream<LeaderResponse>): StreamHandler<{ name?: ByteString | undefined }> {
    const closer = new AbortController();
    const waiter = { signal: closer.signal, needsLeader: responses.needsLeader };
    let wake = (): void => {};
    let sentRevision: number | undefined;
    let hasBegun = false;
    const send = (kv: KeyValue | undefined, revision: number | undefined): void => {
      if (kv === undefined || kv.mod_revision === sentRevision) return;
      sentRevision = kv.mod_revision;
      responses.send({ header: { revision }, kv });
    };
    const follow = async (name: ByteString): Promise<void> => {
      while (!closer.signal.aborted) {
        const current = await this.#leader(name);
        send(current.kv, current.header?.revision);
        const range = current.kv ? { key: current.kv.key } : queueOf(name);
        await this.#watchUntil([range], current, waiter, ({ type, kv }) => {
          if (type === EventType.DELETE || responses.congested) return true;
          send(kv, kv?.mod_revision);
          return current.kv === undefined;
        });
        if (responses.congested && !closer.signal.aborted)
          await new Promise<void>((resolve) => {
            wake = resolve;
          });
      }
    };
    return {
      receive({ name = '' }) {
        if (!hasBegun) follow(name).catch((error) => responses.end(statusOfThrown(error)));
        hasBegun = true;
      },
      requestsEnded: () => (hasBegun ? undefined : responses.end()),
      drained: () => wake(),
      closed() {
        closer.abort();
        wake();
      },
    };
  }
}

const firstOf = (response: TxnResponse, operation: number): KeyValue | undefined =>
  response.responses?.[operation]?.response_range?.kvs?.[0];
