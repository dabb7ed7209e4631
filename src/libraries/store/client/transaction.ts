/** Conditions and operations as users write them, and writes that are safe to repeat. */
import { checkFields, LightconeError, type OptionFields } from '../../../base/core/index.ts';
import {
  type ByteString,
  type Compare,
  CompareResult,
  CompareTarget,
  type KeyValue,
  methods,
  type RequestOp,
  type TxnRequest,
  type TxnResponse,
} from '../messages/index.ts';
import { type Bytes, keyOf, quoted, rangeOf, toWire } from './entry.ts';
import { hasCode } from './failure.ts';
import { checkInteger, misuse, STRICT } from './options.ts';
import type { Reply, Transport } from './transport.ts';

/** Compares one property of a key. A missing key has version and revisions 0, and fails every comparison of its value. */
export type Condition = { readonly key: Bytes; readonly is?: '=' | '!=' | '<' | '>' } & (
  | { readonly value: Bytes }
  | { readonly version: number }
  | { readonly createRevision: number }
  | { readonly modRevision: number }
);

/** One step of a transaction. */
export type Operation =
  | { readonly get: Bytes }
  | { readonly put: Bytes; readonly value: Bytes; readonly lease?: { readonly id: string } | undefined }
  | { readonly delete: Bytes; readonly prefix?: boolean | undefined };

/** Runs `run` if all conditions of `when` hold, else `otherwise`, atomically and at one revision. */
export interface Transaction {
  readonly when?: readonly Condition[] | undefined;
  readonly run?: readonly Operation[] | undefined;
  readonly otherwise?: readonly Operation[] | undefined;
}

const TRANSACTION_FIELDS: OptionFields<Transaction> = { when: 'refuse', run: 'refuse', otherwise: 'refuse' };

const results = new Map([
  ['=', CompareResult.EQUAL],
  ['!=', CompareResult.NOT_EQUAL],
  ['<', CompareResult.LESS],
  ['>', CompareResult.GREATER],
]);
const properties = ['value', 'version', 'createRevision', 'modRevision'];

const CONDITION_FIELDS: OptionFields<Condition> = {
  key: 'refuse',
  is: 'refuse',
  value: 'refuse',
  version: 'refuse',
  createRevision: 'refuse',
  modRevision: 'refuse',
};

export function compareOf(condition: Condition): Compare {
  checkFields('a condition', condition, CONDITION_FIELDS, STRICT);
  if (properties.filter((name) => name in condition).length !== 1)
    throw misuse(`a condition needs exactly one of: ${properties.join(', ')}`);
  const result = results.get(condition.is ?? '=');
  if (result === undefined) throw misuse(`a condition compares with =, !=, < or >, not ${JSON.stringify(condition.is)}`);
  const base = { key: keyOf(condition.key), result };
  if ('value' in condition) return { ...base, target: CompareTarget.VALUE, value: toWire(condition.value, 'the value') };
  if ('version' in condition) return { ...base, target: CompareTarget.VERSION, version: checkInteger('version', condition.version) };
  if ('modRevision' in condition)
    return { ...base, target: CompareTarget.MOD, mod_revision: checkInteger('modRevision', condition.modRevision) };
  return { ...base, target: CompareTarget.CREATE, create_revision: checkInteger('createRevision', condition.createRevision) };
}

function leaseIdOf(lease: { readonly id: string } | undefined): bigint {
  if (lease === undefined) return 0n;
  const [, sign, digits] = /^(-?)([0-9a-f]{1,16})$/.exec(lease?.id) ?? [];
  if (digits === undefined) throw misuse('lease must be the result of store.lease(), or { id } with an id in hexadecimal');
  return BigInt(`0x${digits}`) * (sign === '-' ? -1n : 1n);
}

const GET_FIELDS: OptionFields<Extract<Operation, { get: Bytes }>> = { get: 'refuse' };
const PUT_FIELDS: OptionFields<Extract<Operation, { put: Bytes }>> = { put: 'refuse', value: 'refuse', lease: 'refuse' };
const DELETE_FIELDS: OptionFields<Extract<Operation, { delete: Bytes }>> = { delete: 'refuse', prefix: 'refuse' };
const OPERATION_FIELDS: OptionFields<Operation> = { ...GET_FIELDS, ...PUT_FIELDS, ...DELETE_FIELDS };

function requestOf(operation: Operation): RequestOp {
  checkFields('an operation', operation, OPERATION_FIELDS, STRICT);
  if ('put' in operation) {
    checkFields('a put', operation, PUT_FIELDS, STRICT);
    return { request_put: { key: keyOf(operation.put), value: toWire(operation.value, 'the value'), lease: leaseIdOf(operation.lease) } };
  }
  if ('delete' in operation) {
    checkFields('a delete', operation, DELETE_FIELDS, STRICT);
    if (operation.delete?.length === 0) throw misuse('the key to delete is empty');
    return { request_delete_range: rangeOf(operation.delete, operation.prefix) };
  }
  checkFields('a get', operation, GET_FIELDS, STRICT);
  return { request_range: { key: keyOf(operation.get) } };
}

export function txnOf(transaction: Transaction): TxnRequest {
  checkFields('a transaction', transaction, TRANSACTION_FIELDS, STRICT);
  const { when = [], run = [], otherwise = [] } = transaction;
  if (![when, run, otherwise].every(Array.isArray)) throw misuse('when, run and otherwise must be arrays');
  return { compare: when.map(compareOf), success: run.map(requestOf), failure: otherwise.map(requestOf) };
}

export const unchangedSince = (key: ByteString, seen: KeyValue | undefined): Compare => ({
  key,
  target: CompareTarget.MOD,
  mod_revision: seen?.mod_revision ?? 0,
});

/**
 * Writes `value` if the key is still as `seen`; null if it is not. The comparison lets at most one attempt apply, so the write is
 * repeated through a fail-over. If a repeat finds the key changed, the key tells whether the lost attempt did it.
 */
export async function compareAndSet(
  transport: Transport,
  key: ByteString,
  seen: KeyValue | undefined,
  value: ByteString,
  /** `exact`: an equal write by somebody else must not pass for ours, as with an increment. */
  { exact = false, signal }: { readonly exact?: boolean; readonly signal?: AbortSignal | undefined } = {},
): Promise<Reply<TxnResponse> | null> {
  const request = {
    compare: [unchangedSince(key, seen)],
    success: [{ request_put: { key, value } }],
    failure: [{ request_range: { key } }],
  };
  let reply: Reply<TxnResponse>;
  try {
    // A missing key is missing again after our write and a delete, so that comparison does not rule out a second write.
    reply = await transport.request(methods.txn, request, { kind: seen === undefined ? 'write' : 'repeatable', signal });
  } catch (error) {
    if (seen !== undefined || !hasCode(error, 'LC_UNCERTAIN')) throw error;
    const read = await transport.request(methods.txn, { success: request.failure }, { kind: 'read', signal }).catch(() => null);
    if (read?.response.responses?.[0]?.response_range?.kvs === undefined) throw error;
    reply = { ...read, response: { responses: read.response.responses }, isRepeat: true };
  }
  if (reply.response.succeeded) return reply;
  if (!reply.isRepeat) return null;
  const now = reply.response.responses?.[0]?.response_range?.kvs?.[0];
  const isNextVersion = now?.version === (seen?.version ?? 0) + 1 && (seen === undefined || now.create_revision === seen.create_revision);
  if (isNextVersion && (now.value ?? '') === value && !exact) return { ...reply, revision: now.mod_revision ?? 0 };
  if (isNextVersion && (now.value ?? '') !== value && seen !== undefined) return null;
  throw new LightconeError('LC_UNCERTAIN', `the write of ${quoted(key)} may or may not have been applied, so read before repeating it`);
}
