/** The errors that a request has whatever the state is. A server checks them before it proposes the request. */
import {
  type DeleteRangeRequest,
  type ErrorStatus,
  etcdErrors,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  SortOrder,
  SortTarget,
  type TxnRequest,
} from '../messages/index.ts';
import { contains, type KeyRange } from './key-index.ts';

const MAX_TXN_OPERATIONS = 128;

export function validateRange({ key, sort_order: order = 0, sort_target: target = 0 }: RangeRequest): ErrorStatus | null {
  if (!key) return etcdErrors.emptyKey;
  return order < 0 || order > SortOrder.DESCEND || target < 0 || target > SortTarget.VALUE ? etcdErrors.invalidSortOption : null;
}

export function validatePut(request: PutRequest): ErrorStatus | null {
  if (!request.key) return etcdErrors.emptyKey;
  if (request.ignore_value && request.value) return etcdErrors.valueProvided;
  return request.ignore_lease && request.lease ? etcdErrors.leaseProvided : null;
}

export const validateDelete = ({ key }: DeleteRangeRequest): ErrorStatus | null => (key ? null : etcdErrors.emptyKey);

function validateOperation(operation: RequestOp, maxOperations: number): ErrorStatus | null {
  if (Object.values(operation).filter(Boolean).length !== 1) return etcdErrors.keyNotFound;
  if (operation.request_range) return validateRange(operation.request_range);
  if (operation.request_put) return validatePut(operation.request_put);
  if (operation.request_txn) return validateOperations(operation.request_txn, maxOperations);
  return validateDelete(operation.request_delete_range ?? {});
}

function validateOperations({ compare = [], success = [], failure = [] }: TxnRequest, maxOperations: number): ErrorStatus | null {
  const count = Math.max(compare.length, success.length, failure.length);
  if (count > maxOperations) return etcdErrors.tooManyOperations;
  if (compare.some(({ key }) => !key)) return etcdErrors.emptyKey;
  for (const operation of [...success, ...failure]) {
    const error = validateOperation(operation, maxOperations - count);
    if (error) return error;
  }
  return null;
}

interface Writes {
  readonly puts: Set<string>;
  readonly deletes: KeyRange[];
}

/**
 * What the operations may write, or null if one of them puts a key that another puts or deletes. Like etcd, it does not see
 * the keys of a deletion with an open end, nor those that a later nested transaction deletes.
 */
function collectWrites(operations: readonly RequestOp[] = []): Writes | null {
  const puts = new Set<string>();
  const deletes: KeyRange[] = operations.flatMap(({ request_delete_range: range }) => (range && range.range_end !== '\0' ? [range] : []));
  const addPut = (key: string): boolean => !puts.has(key) && !deletes.some((range) => contains(range, key)) && puts.add(key).size > 0;
  for (const { request_txn: txn } of operations) {
    if (!txn) continue;
    const [success, failure] = [collectWrites(txn.success), collectWrites(txn.failure)];
    if (!success || !failure || ![...new Set([...success.puts, ...failure.puts])].every(addPut)) return null;
    for (const range of success.deletes.concat(failure.deletes)) deletes.push(range);
  }
  return operations.every(({ request_put: put }) => !put || addPut(put.key ?? '')) ? { puts, deletes } : null;
}

function countOperations({ success = [], failure = [] }: TxnRequest): number {
  return [...success, ...failure].reduce((sum, { request_txn: txn }) => sum + 1 + (txn ? countOperations(txn) : 0), 0);
}

/** Nesting lets a small request hold very many operations, and the search for duplicates is quadratic. */
const MAX_NESTED_OPERATIONS = 10_000;

export function validateTxn(request: TxnRequest): ErrorStatus | null {
  const error = validateOperations(request, MAX_TXN_OPERATIONS);
  if (error) return error;
  if (countOperations(request) > MAX_NESTED_OPERATIONS) return etcdErrors.tooManyOperations;
  return collectWrites(request.success) && collectWrites(request.failure) ? null : etcdErrors.duplicateKey;
}

/** Whether either branch has a put, at any depth. */
export function mayPut({ success = [], failure = [] }: TxnRequest): boolean {
  return [...success, ...failure].some(({ request_put: put, request_txn: txn }) => put !== undefined || (txn !== undefined && mayPut(txn)));
}
