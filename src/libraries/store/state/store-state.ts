/** The store's state machine: keys, transactions, leases and alarms. The same commands give the same state and answers everywhere. */
import {
  AlarmAction,
  type AlarmMember,
  type AlarmRequest,
  type AlarmResponse,
  AlarmType,
  type ByteString,
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  ErrorStatus,
  etcdErrors,
  GrpcCode,
  type HeaderResponse,
  type LeaseGrantRequest,
  type LeaseGrantResponse,
  type PutRequest,
  type PutResponse,
  type RangeRequest,
  type RangeResponse,
  type RequestOp,
  type ResponseOp,
  type TxnRequest,
  type TxnResponse,
} from '../messages/index.ts';
import type { Command } from './formats.ts';
import type { Version } from './key-index.ts';
import { Keyspace } from './keyspace.ts';
import { comparisonHolds, readRange } from './reads.ts';
import { mayPut } from './validate.ts';

export interface Lease {
  readonly id: bigint;
  readonly ttlSeconds: number;
  /** The number of its newest grant or renewal, among those of all leases. */
  renewal: number;
  readonly keys: Set<ByteString>;
}

export type Answer = HeaderResponse | ErrorStatus;

/** The branch that a transaction takes, and those of the transactions within it, by position. */
interface Branch {
  readonly succeeded: boolean;
  /** A comparison has led here, of this transaction or of one around it. */
  readonly isConditional: boolean;
  readonly operations: readonly RequestOp[];
  readonly nested: readonly (Branch | undefined)[];
}

/** The heap that a lease takes. */
const LEASE_BYTES = 350;

const unknownCommand = new ErrorStatus(GrpcCode.UNIMPLEMENTED, 'the log holds a command that this version does not know');

function firstRefusal({ operations, nested }: Branch, check: (operation: RequestOp) => ErrorStatus | null | undefined): ErrorStatus | null {
  for (const [at, operation] of operations.entries()) {
    const inner = nested[at];
    const refusal = inner ? firstRefusal(inner, check) : check(operation);
    if (refusal) return refusal;
  }
  return null;
}

export class StoreState {
  readonly keys = new Keyspace();
  readonly leases = new Map<bigint, Lease>();
  alarms: readonly AlarmMember[] = [];
  renewals = 0;
  /**
   * The longest time to live of any lease that may have held a lock: its key was written under a condition, or ends with its id as in
   * etcd's recipe, or it was renewed while it had keys. That leaves out only keys that are written and left to expire, as in a cache.
   */
  longestLockSeconds = 0;
  /** After a restore, no key gets a lease until the leader has waited this long. 0: there is no wait. */
  lockWaitSeconds = 0;
  /** Leases up to this renewal are from a backup, and run out: a client that could renew one would keep a lock that the backup lacks. */
  restoredRenewals = 0;
  /** The id of the store from whose snapshot or backup this state was read. 0: unknown. */
  snapshotOf = 0n;
  /** Tells the server when to restart a lease's timer. It must not change the state. */
  onRenewal: (lease: Lease) => void = () => {};
  /** Whether the current command has begun a new revision. */
  #hasWritten = false;

  get sizeBytes(): number {
    return this.keys.sizeBytes + this.leases.size * LEASE_BYTES;
  }

  hasAlarm(type: number): boolean {
    return this.alarms.some(({ alarm }) => alarm === type);
  }

  isRestored(lease: Lease): boolean {
    return lease.renewal <= this.restoredRenewals;
  }

  /** The requests must have passed their validation. A command that is refused changes nothing. */
  apply(command: Command): Answer {
    this.#hasWritten = false;
    if (command.alarm) return this.#changeAlarm(command.alarm);
    if (command.renew) return this.#renew(command.renew.ID ?? 0n);
    if (command.endLockWait) return this.#endLockWait();
    const refusal = this.alarms.length > 0 ? this.#checkAlarms(command) : null;
    if (refusal) return refusal;
    if (command.put) return this.#checkPut(command.put) ?? this.#put(command.put, false);
    if (command.deleteRange) return this.#delete(command.deleteRange);
    if (command.txn) return this.#txn(command.txn);
    if (command.compact) return this.#compact(command.compact.revision ?? 0);
    if (command.grant) return this.#grant(command.grant);
    if (command.revoke) return this.#revoke(command.revoke.ID ?? 0n);
    if (!command.expire) return unknownCommand;
    const { ID = 0n, renewal } = command.expire;
    return this.leases.get(ID)?.renewal === renewal ? this.#revoke(ID) : this.#done();
  }

  range(request: RangeRequest): RangeResponse | ErrorStatus {
    if (this.hasAlarm(AlarmType.CORRUPT)) return etcdErrors.corrupt;
    return this.keys.checkReadable(request.revision ?? 0) ?? readRange(this.keys, request);
  }

  /** Adds a version, and moves its key from the old lease to the new one. */
  addVersion(version: Version): void {
    this.keys.add(version);
    if (version.previous?.lease) this.leases.get(version.previous.lease)?.keys.delete(version.key);
    if (version.lease) this.leases.get(version.lease)?.keys.add(version.key);
  }

  #countAsLock(id: bigint): void {
    this.longestLockSeconds = Math.max(this.longestLockSeconds, this.leases.get(id)?.ttlSeconds ?? 0);
  }

  #endLockWait(): Answer {
    this.lockWaitSeconds = 0;
    return this.#done();
  }

  #done(): HeaderResponse {
    return { header: { revision: this.keys.revision } };
  }

  /** All changes of one command share a revision. */
  #writeRevision(): number {
    if (!this.#hasWritten) this.keys.revision++;
    this.#hasWritten = true;
    return this.keys.revision;
  }

  #checkAlarms({ put, grant, txn }: Command): ErrorStatus | null {
    if (this.hasAlarm(AlarmType.CORRUPT)) return etcdErrors.corrupt;
    return this.hasAlarm(AlarmType.NOSPACE) && (put || grant || (txn && mayPut(txn))) ? etcdErrors.noSpace : null;
  }

  #checkPut({ key = '', lease, ignore_value, ignore_lease }: PutRequest): ErrorStatus | null {
    if (lease && !this.leases.has(lease)) return etcdErrors.leaseNotFound;
    if (lease && this.lockWaitSeconds > 0 && this.keys.get(key)?.lease !== lease) return etcdErrors.restoreWait;
    return (ignore_value || ignore_lease) && this.keys.get(key) === undefined ? etcdErrors.keyNotFound : null;
  }

  #put(request: PutRequest, isConditional: boolean): PutResponse {
    const old = this.keys.get(request.key ?? '');
    const lease = (request.ignore_lease ? old : request)?.lease ?? 0n;
    if (lease && (isConditional || request.key?.endsWith(`/${lease.toString(16)}`))) this.#countAsLock(lease);
    const revision = this.#writeRevision();
    this.addVersion({
      key: old?.key ?? request.key ?? '',
      create_revision: old?.create_revision ?? revision,
      mod_revision: revision,
      version: (old?.version ?? 0) + 1,
      value: (request.ignore_value ? old : request)?.value ?? '',
      lease,
      previous: undefined,
    });
    return { header: { revision }, prev_kv: request.prev_kv ? old : undefined };
  }

  #deleteKey(key: ByteString): void {
    this.addVersion({
      key,
      create_revision: 0,
      mod_revision: this.#writeRevision(),
      version: 0,
      value: '',
      lease: 0n,
      previous: undefined,
    });
  }

  #delete(request: DeleteRangeRequest): DeleteRangeResponse {
    const found = this.keys.find(request);
    for (const { key } of found) this.#deleteKey(key);
    return { header: { revision: this.keys.revision }, deleted: found.length, prev_kvs: request.prev_kv ? found : undefined };
  }

  /** All comparisons see the state before the transaction, and all refusals come before its first change. */
  #txn(request: TxnRequest): TxnResponse | ErrorStatus {
    const branch = this.#chooseBranch(request, false);
    // As etcd 3.4 does, all puts are checked before the first range.
    const refusal =
      firstRefusal(branch, ({ request_put: put }) => put && this.#checkPut(put)) ??
      firstRefusal(branch, ({ request_range: range }) => range && this.#checkRange(range));
    if (refusal) return refusal;
    const response = this.#runBranch(branch);
    response.header = { revision: this.keys.revision };
    return response;
  }

  #chooseBranch({ compare = [], success = [], failure = [] }: TxnRequest, isWithinCondition: boolean): Branch {
    const succeeded = compare.every((comparison) => comparisonHolds(this.keys, comparison));
    const operations = succeeded ? success : failure;
    const isConditional = isWithinCondition || compare.length > 0;
    const nested = operations.map(({ request_txn: txn }) => txn && this.#chooseBranch(txn, isConditional));
    return { succeeded, isConditional, operations, nested };
  }

  #checkRange({ revision = 0 }: RangeRequest): ErrorStatus | null {
    // Within a transaction, etcd does not take a negative revision for the current one.
    return revision < 0 && revision < this.keys.compacted ? etcdErrors.compacted : this.keys.checkReadable(revision);
  }

  #runBranch({ succeeded, isConditional, operations, nested }: Branch): TxnResponse {
    const responses = operations.map((operation, at): ResponseOp => {
      const inner = nested[at];
      if (inner) return { response_txn: this.#runBranch(inner) };
      if (operation.request_put) return { response_put: this.#put(operation.request_put, isConditional) };
      if (operation.request_range) return { response_range: readRange(this.keys, operation.request_range) };
      return { response_delete_range: this.#delete(operation.request_delete_range ?? {}) };
    });
    return { header: {}, succeeded, responses };
  }

  #compact(revision: number): Answer {
    if (revision <= this.keys.compacted) return etcdErrors.compacted;
    if (revision > this.keys.revision) return etcdErrors.futureRevision;
    this.keys.compacted = revision;
    return this.#done();
  }

  #grant({ ID = 0n, TTL = 0 }: LeaseGrantRequest): LeaseGrantResponse | ErrorStatus {
    if (this.leases.has(ID)) return etcdErrors.leaseExists;
    this.leases.set(ID, { id: ID, ttlSeconds: TTL, renewal: this.renewals + 1, keys: new Set() });
    return this.#renew(ID);
  }

  #renew(ID: bigint): LeaseGrantResponse {
    const lease = this.leases.get(ID);
    if (lease === undefined || this.isRestored(lease)) return { ...this.#done(), ID, TTL: undefined };
    lease.renewal = ++this.renewals;
    if (lease.keys.size > 0) this.#countAsLock(ID);
    this.onRenewal(lease);
    return { ...this.#done(), ID, TTL: lease.ttlSeconds };
  }

  #revoke(id: bigint): Answer {
    const lease = this.leases.get(id);
    if (!lease) return etcdErrors.leaseNotFound;
    for (const key of [...lease.keys].sort()) this.#deleteKey(key);
    this.leases.delete(id);
    return this.#done();
  }

  #changeAlarm({ action = AlarmAction.GET, memberID = 0n, alarm = AlarmType.NONE }: AlarmRequest): AlarmResponse {
    if (action === AlarmAction.GET) return { ...this.#done(), alarms: this.alarms.filter((raised) => !alarm || raised.alarm === alarm) };
    const others = this.alarms.filter((raised) => raised.memberID !== memberID || raised.alarm !== alarm);
    const raises = action === AlarmAction.ACTIVATE && alarm !== AlarmType.NONE;
    const clears = action === AlarmAction.DEACTIVATE && others.length < this.alarms.length;
    if (raises || clears) this.alarms = raises ? [...others, { memberID, alarm }] : others;
    return { ...this.#done(), alarms: raises || clears ? [{ memberID, alarm }] : [] };
  }
}
