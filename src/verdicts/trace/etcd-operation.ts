/**
 * Converts the requests that etcd's robustness tests save (`operations.json`) to operations on single keys. A
 * transaction is checked key by key. Reads of several keys or of old revisions, and comparisons of revisions, have no
 * such operation. They are left out and reported. A lease may delete its keys at any time.
 */
import type { Value } from '../../base/core/index.ts';
import type { Fields, Timed, WholeOperation } from './whole-operation.ts';

/** Requests that change no key. */
const withoutEffect: ReadonlySet<Value | undefined> = new Set(['leaseGrant', 'leaseRevoke', 'defragment', 'compact']);

const fields = (value: Value | undefined): Fields => (value === null || typeof value !== 'object' ? {} : (value as Fields));
const list = (value: Value | undefined): readonly Fields[] => (Array.isArray(value) ? (value as readonly Fields[]) : []);
const isSet = (value: Value | undefined): boolean =>
  value !== undefined && value !== null && value !== '' && value !== 0 && value !== false;

/** The file contains only the hashes of long values. */
function textOrHash(given: Value | undefined): Value {
  if (typeof given === 'string') return given;
  const { Value: text, Hash: hash } = fields(given);
  return isSet(hash) ? { hash: hash as Value } : (text ?? '');
}

/** Returns null if the request is not one of etcd's. */
export function etcdOperations(input: Fields, output: Value | undefined, client: string): Pick<Timed, 'operations' | 'leftOut'> | null {
  const { Type: type, Range: range, Txn: txn } = input;
  if (withoutEffect.has(type) && Object.keys(input).some((name) => /^(?:LeaseGrant|Txn|Range)$/.test(name)))
    return { operations: [], leftOut: [] };
  const answer = fields(output);
  const problem = ['Error', 'ClientError', 'Persisted', 'PartialResponse'].find((name) => isSet(answer[name]));
  const unknown = problem === undefined ? null : typeof answer[problem] === 'string' ? (answer[problem] as string) : problem;
  if (type === 'range' && isSet(range)) return request(client, unknown).read(fields(range), fields(answer.Range)).result;
  if (type !== 'txn' || !isSet(txn)) return null;
  const { Conditions: conditions, OperationsOnSuccess: onSuccess, OperationsOnFailure: onFailure } = fields(txn);
  const { Failure: failed, Results: results } = fields(answer.Txn);
  const made = request(client, unknown);
  if (list(conditions).length > 0) made.result.leftOut.push('comparisons of revisions');
  const done = unknown === null ? list(failed === true ? onFailure : onSuccess) : [...list(onSuccess), ...list(onFailure)];
  for (const [at, operation] of done.entries()) made.add(operation, fields(list(results)[at]));
  return made.result;
}

function request(client: string, unknown: string | null) {
  const operations: WholeOperation[] = [];
  const leftOut: string[] = [];
  const self = {
    result: { operations, leftOut },
    read({ Start: start, Key: key, End: end, Revision: revision }: Fields, { KVs: found }: Fields) {
      if (isSet(end) || isSet(revision)) leftOut.push(isSet(end) ? 'reads of several keys' : 'reads of an old revision');
      else {
        const [one] = list(found);
        const seen = one === undefined ? { absent: true } : { absent: false, answer: textOrHash(one.Value) };
        operations.push({ client, f: 'get', key: start ?? key, ...seen, unknown });
      }
      return self;
    },
    add({ Type: type, Range: range, Put: put, Delete: remove, Key: key, Value: value }: Fields, seen: Fields) {
      if (type === 'range-operation' || type === 'range') self.read(fields(range ?? { Key: key ?? null }), seen);
      else if (type === 'put-operation' || type === 'put') {
        const { Key: name = key, Value: written = value, LeaseID: lease } = fields(put);
        operations.push({ client, f: 'put', key: name, argument: textOrHash(written), unknown });
        if (isSet(lease)) operations.push({ client, f: 'delete', key: name, unknown: 'its lease may end' });
      } else operations.push({ client, f: 'delete', key: fields(remove).Key ?? key, unknown });
    },
  };
  return self;
}
