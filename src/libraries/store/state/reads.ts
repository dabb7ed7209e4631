/** Ranges and comparisons, as etcd answers them. */
import {
  type Compare,
  CompareResult,
  CompareTarget,
  type KeyValue,
  type RangeRequest,
  type RangeResponse,
  SortOrder,
  SortTarget,
} from '../messages/index.ts';
import type { Version } from './key-index.ts';
import type { Keyspace } from './keyspace.ts';

type Ordered = string | number | bigint;

const order = (a: Ordered, b: Ordered): number => (a < b ? -1 : a > b ? 1 : 0);

/** By the numbers of `SortTarget` and of `CompareTarget`. */
const sortFields = ['key', 'version', 'create_revision', 'mod_revision', 'value'] as const;
const compareFields = ['version', 'create_revision', 'mod_revision', 'value', 'lease'] as const;

const within = (value: number, min: number | undefined, max: number | undefined): boolean =>
  (!min || value >= min) && (!max || value <= max);

const withoutValue = ({ key, create_revision, mod_revision, version, lease }: Version): KeyValue => ({
  key,
  create_revision,
  mod_revision,
  version,
  lease,
});

/** The revision of the request must be readable. */
export function readRange(keys: Keyspace, request: RangeRequest): RangeResponse {
  const { sort_order: sortOrder = SortOrder.NONE, sort_target: sortTarget = SortTarget.KEY } = request;
  const header = { revision: keys.revision };
  const revision = (request.revision ?? 0) > 0 ? (request.revision as number) : keys.revision;
  if (request.count_only) return { header, count: keys.count(request, revision) };
  const limit = (request.limit ?? 0) > 0 ? (request.limit as number) : Number.POSITIVE_INFINITY;
  const filters = request.min_mod_revision || request.max_mod_revision || request.min_create_revision || request.max_create_revision;
  const inKeyOrder = sortTarget === SortTarget.KEY && sortOrder !== SortOrder.DESCEND;
  // A sort target without an order makes etcd sort only the first keys of the range.
  const readLimit = !filters && (inKeyOrder || sortOrder === SortOrder.NONE) ? limit + 1 : Number.POSITIVE_INFINITY;
  let found = keys.find(request, revision, readLimit);
  const count = found.length < readLimit ? found.length : keys.count(request, revision);
  if (filters)
    found = found.filter(
      (version) =>
        within(version.mod_revision, request.min_mod_revision, request.max_mod_revision) &&
        within(version.create_revision, request.min_create_revision, request.max_create_revision),
    );
  if (!inKeyOrder) {
    const field = sortFields[sortTarget] ?? 'key';
    const sign = sortOrder === SortOrder.DESCEND ? -1 : 1;
    found.sort((a, b) => sign * order(a[field], b[field]));
  }
  const more = found.length > limit;
  if (more) found.length = limit;
  return { header, kvs: request.keys_only ? found.map(withoutValue) : found, more, count };
}

function satisfies(result: number, ordering: number): boolean {
  if (result === CompareResult.EQUAL) return ordering === 0;
  if (result === CompareResult.GREATER) return ordering > 0;
  if (result === CompareResult.LESS) return ordering < 0;
  return result !== CompareResult.NOT_EQUAL || ordering !== 0;
}

/** Every key of the range must satisfy it. A missing key has the numbers 0, and a value that satisfies nothing. */
export function comparisonHolds(keys: Keyspace, compare: Compare): boolean {
  const { result = CompareResult.EQUAL, target = CompareTarget.VERSION } = compare;
  const field = compareFields[target];
  if (field === undefined) return satisfies(result, 0);
  const expected = compare[field] ?? (field === 'value' ? '' : 0);
  const found = keys.find(compare);
  if (found.length === 0) return field !== 'value' && satisfies(result, order(0, expected));
  return found.every((version) => satisfies(result, order(version[field], expected)));
}
