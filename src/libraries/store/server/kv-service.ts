/** etcd's KV service. */
import { ErrorStatus, etcdErrors, methods, type TxnRequest, type TxnResponse } from '../messages/index.ts';
import { validateDelete, validatePut, validateRange, validateTxn } from '../state/index.ts';
import type { DiskSpace } from './disk-space.ts';
import { holdDuringLockWait, mayAcquire } from './lock-wait.ts';
import type { ReplicatedStore } from './replicated-store.ts';
import { type Caller, type Done, type Route, unary } from './routes.ts';

/** The lease of a transaction that begins like etcd's recipes for locks and elections. */
function contenderOf(txn: TxnRequest): bigint | undefined {
  const { key, lease } = txn.success?.[0]?.request_put ?? {};
  return lease && key?.endsWith(`/${lease.toString(16)}`) ? lease : undefined;
}

/** The recipe has changed nothing, and goes on with the key that its lease has already. */
function reusesKey({ failure = [] }: TxnRequest, answer: TxnResponse | ErrorStatus, lease: bigint): boolean {
  if (answer instanceof ErrorStatus || answer.succeeded || !failure.every(({ request_range: range }) => range)) return false;
  return answer.responses?.[0]?.response_range?.kvs?.[0]?.lease === lease;
}

/**
 * etcd's recipes for locks and elections, which write NAME/LEASE, give up at their first error. So the wait after a restore holds them,
 * unless the caller has asked for errors in place of waiting, as our client does. The refused attempt has changed nothing.
 */
function writeTxn(store: ReplicatedStore, txn: TxnRequest, done: Done<TxnResponse>, caller: Caller): void {
  store.write<TxnResponse>({ txn }, (answer) => {
    const lease = contenderOf(txn);
    if (lease === undefined) return done(answer);
    if (reusesKey(txn, answer, lease) && !mayAcquire(store, lease)) return done(etcdErrors.leaseNotFound);
    if (answer !== etcdErrors.restoreWait || caller.needsLeader) return done(answer);
    void holdDuringLockWait(store, lease, caller.cancellation()).then((error) => (error ? done(error) : store.write({ txn }, done)));
  });
}

function runTxn(store: ReplicatedStore, txn: TxnRequest, done: Done<TxnResponse>, caller: Caller): void {
  const operations = [...(txn.success ?? []), ...(txn.failure ?? [])];
  // A transaction of ranges alone changes nothing, so it need not go through the log.
  const answer = (): TxnResponse | ErrorStatus => store.state.apply({ txn });
  if (!operations.every(({ request_range: range }) => range)) writeTxn(store, txn, done, caller);
  // etcd answers a transaction that only compares from the local state. That can be stale, so here it is linearizable.
  else if (operations.length > 0 && operations.every(({ request_range: range }) => range?.serializable)) done(answer());
  else store.read(answer, done);
}

export function kvRoutes(store: ReplicatedStore, space: DiskSpace): Route[] {
  return [
    unary(methods.range, (request, done) => {
      const error = validateRange(request);
      if (error || request.serializable) done(error ?? store.state.range(request));
      else store.read(() => store.state.range(request), done);
    }),
    unary(methods.put, (put, done) => {
      const error = validatePut(put);
      if (error) done(error);
      else store.write({ put }, done);
    }),
    unary(methods.deleteRange, (deleteRange, done) => {
      const error = validateDelete(deleteRange);
      if (error) done(error);
      else store.write({ deleteRange }, done);
    }),
    unary(methods.txn, (txn, done, caller) => {
      const error = validateTxn(txn);
      if (error) done(error);
      else runTxn(store, txn, done, caller);
    }),
    unary(methods.compact, ({ revision, physical }, done) => {
      const finish: typeof done = (answer) => (physical ? store.machine.sweep(() => done(answer)) : done(answer));
      void space.makeRoom().then(() => store.write({ compact: { revision } }, finish));
    }),
  ];
}
