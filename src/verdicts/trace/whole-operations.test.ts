import { expect, test } from 'vitest';
import { LightconeError } from '../../base/core/index.ts';
import { type History, NONE, readTrace, TraceReader, type ViewReadOptions } from './index.ts';

/** `process f key argument result begin-end`, in the order of the invocations; ends that never came are ∞. */
function rows(history: History): string[] {
  const value = (id: number): string => (id === NONE ? '-' : JSON.stringify(history.values[id]));
  return Array.from({ length: history.count }, (_, i) => {
    const key = history.key[i] as number;
    const f = history.functions[history.f[i] as number];
    const at = `${history.invoke[i]}-${history.status[i] === 0 ? history.complete[i] : '∞'}`;
    const what = [value(history.argument[i] as number), value(history.result[i] as number)];
    return [history.process[i], f, key === NONE ? '-' : history.keys[key], ...what, at].join(' ');
  });
}

function refusal(text: string, options: ViewReadOptions = {}): string {
  try {
    readTrace(text, { source: 'in', ...options });
  } catch (error) {
    if (error instanceof LightconeError) return `${error.code} ${error.message}`;
    throw error;
  }
  return 'accepted';
}

const lines = (...records: readonly object[]): string => records.map((record) => JSON.stringify(record)).join('\n');
const wanted = ['0 put a "1" - 0-2', '1 get a - "1" 1-3', '0 put a "2" - 4-∞'];

const porcupine = [
  { ClientId: 1, Input: { Op: 1, Key: 'a', Value: '1' }, Call: 10, Output: { Value: '' }, Return: 20 },
  { ClientId: 2, Input: { Op: 0, Key: 'a', Value: '' }, Call: 15, Output: { Value: '1' }, Return: 25 },
  { ClientId: 1, Input: { Op: 1, Key: 'a', Value: '2' }, Call: 30, Output: null, Return: -1 },
];

test.each<readonly [string, string]>([
  ["Porcupine's records, with its numbers for operations", lines(...porcupine)],
  ['in any order', lines(...porcupine.toReversed())],
  ['in one array', JSON.stringify(porcupine)],
  ['over several lines each', porcupine.map((record) => JSON.stringify(record, null, 2)).join('\n')],
  ['in one array over several lines', JSON.stringify(porcupine, null, 2)],
  ['inside an object that says more', JSON.stringify({ seed: 7, ops: porcupine }, null, 1)],
  [
    'flat, in snake case, with units',
    lines(
      { client_id: 'x', kind: 'PUT', key: 'a', input_val: '1', invoke_ns: 10, return_ns: 20 },
      { client_id: 'y', kind: 'GET', key: 'a', output_val: '1', invoke_ns: 15, return_ns: 25 },
      { client_id: 'x', kind: 'PUT', key: 'a', input_val: '2', invoke_ns: 30, return_ns: 0 },
    ),
  ],
  [
    'with dates and an error',
    lines(
      { client: 1, op: 'set', key: 'a', value: '1', start: '2026-01-01T10:00:00.1Z', end: '2026-01-01T10:00:00.2Z', ok: true },
      { client: 2, op: 'get', key: 'a', value: '1', start: '2026-01-01T10:00:00.15Z', end: '2026-01-01T10:00:00.25Z', ok: true },
      { client: 1, op: 'set', key: 'a', value: '2', start: '2026-01-01T10:00:00.3Z', end: '2026-01-01T10:00:00.4Z', error: 'timeout' },
    ),
  ],
  [
    'since 1970, the largest integer for never',
    `{"ClientId":1,"Input":{"Op":"put","Key":"a","Value":"1"},"Call":1700000000000000001,"Output":{},"Return":1700000000000000003}
{"ClientId":2,"Input":{"Op":"get","Key":"a"},"Call":1700000000000000002,"Output":{"Value":"1"},"Return":1700000000000000004}
{"ClientId":1,"Input":{"Op":"put","Key":"a","Value":"2"},"Call":1700000000000000005,"Output":{},"Return":9223372036854775807}`,
  ],
])('one record an operation: %s', (_, text) => {
  const reader = new TraceReader();
  reader.feed(text);
  const { history } = reader.end();
  expect([reader.format, ...rows(history)]).toEqual(['operations', ...wanted]);
});

test('equal times may overlap, and a client follows itself', () => {
  const operation = (client: number, value: number, call: number, end: number) => ({ client, op: 'write', value, call, return: end });
  expect(rows(readTrace(lines(operation(1, 1, 0, 5), operation(2, 2, 5, 9), operation(1, 3, 5, 6))).history)).toEqual([
    '0 write - 1 - 0-2',
    '1 write - 2 - 1-5',
    '0 write - 3 - 3-4',
  ]);
  // Of two clients that go on at one time, one keeps its order: the other's is not assumed.
  const both = readTrace(lines(operation(1, 1, 0, 5), operation(2, 2, 0, 5), operation(1, 3, 5, 9), operation(2, 4, 5, 9))).history;
  expect(rows(both)).toEqual(['0 write - 1 - 0-3', '1 write - 2 - 1-5', '2 write - 4 - 2-7', '0 write - 3 - 4-6']);
});

test('what stands for nothing: null, a mark, or the empty text where nothing else tells', () => {
  const get = (output: unknown) => lines({ client: 1, op: 'get', key: 'a', call: 1, return: 2, output });
  const seen = (text: string): unknown => {
    const { header, history } = readTrace(text);
    return [header.initial, history.values[history.result[0] as number]];
  };
  expect(seen(get(null))).toEqual([undefined, null]);
  expect(seen(get({ value: '', found: false }))).toEqual([undefined, null]);
  expect(seen(get({ value: '', found: true }))).toEqual([undefined, '']);
  expect(seen(get({ value: '' }))).toEqual(['', '']);
  expect(seen(get({ Err: 'ErrNoKey', Value: '' }))).toEqual([undefined, null]);
});

const range = (key: string, found: readonly object[], more: object = {}) => ({
  Input: { Type: 'range', LeaseGrant: null, Range: { Start: key, End: '', Limit: 0, Revision: 0, ...more }, Txn: null },
  Output: { Txn: null, Range: { KVs: found, Count: found.length }, Revision: 5, Error: '' },
});
const txn = (success: readonly object[], output: object, conditions: readonly object[] | null = null) => ({
  Input: { Type: 'txn', Range: null, Txn: { Conditions: conditions, OperationsOnSuccess: success, OperationsOnFailure: null } },
  Output: { Txn: { Failure: false, Results: [{}] }, Range: null, Revision: 4, Error: '', ...output },
});
const put = (key: string, value: object, lease = 0) => ({ Type: 'put-operation', Put: { Key: key, Value: value, LeaseID: lease } });

test("operations.json of etcd's robustness tests", () => {
  const records = [
    { ClientId: 1, Call: 1, Return: 2, ...txn([put('a', { Value: '7' })], {}) },
    { ClientId: 1, Call: 3, Return: 4, ...range('a', [{ Key: 'a', Value: { Value: '7', Hash: 0 }, ModRevision: 4 }]) },
    { ClientId: 1, Call: 5, Return: 6, ...txn([put('a', { Hash: 99 }, 3)], { Error: 'etcdserver: request timed out' }) },
    { ClientId: 2, Call: 7, Return: 8, ...range('b', []) },
    { ClientId: 2, Call: 9, Return: 10, Input: { Type: 'leaseGrant', LeaseGrant: { LeaseID: 3 }, Range: null, Txn: null }, Output: {} },
  ];
  const text = records.map((record) => JSON.stringify(record, null, 2)).join('\n');
  const reader = new TraceReader();
  reader.feed(text);
  expect(rows(reader.end().history)).toEqual([
    '0 put a "7" - 0-1',
    '0 get a - "7" 2-3',
    '0 put a {"hash":99} - 4-∞',
    '1 delete a - - 5-∞',
    '2 get b - null 8-9',
  ]);
  expect(reader.leftOut.size).toBe(0);
  const lists = new TraceReader();
  const several = { ClientId: 3, Call: 11, Return: 12, ...range('a', [], { End: 'b' }) };
  const compared = { ClientId: 3, Call: 13, Return: 14, ...txn([put('a', { Value: '8' })], {}, [{ Key: 'a', ExpectedRevision: 4 }]) };
  lists.feed(`${text}\n${lines(several, compared)}`);
  expect(lists.end().history.count).toBe(6);
  expect([...lists.leftOut]).toEqual([
    ['reads of several keys', 1],
    ['comparisons of revisions', 1],
  ]);
});

test.each<readonly [object, string]>([
  [{ client: 1, op: 'put', call: 5, return: 3 }, 'LC_HISTORY_TIME in:1: an operation returns at 3, before its call'],
  [{ client: 1, op: 'put', call: 5, return: 'soon' }, 'LC_TRACE_SYNTAX in:1: the time of the return is invalid: "soon"'],
  [{ client: 1, call: 5, return: 6 }, 'LC_TRACE_SYNTAX in:1: what the operation does'],
  [{ ClientId: 1, Input: { Op: 0, Value: 'x' }, Call: 5, Return: 6 }, 'LC_TRACE_SYNTAX in:1: the operation is the number 0: save its name'],
])('refused: %j', (record, sentence) => {
  expect(refusal(lines(record))).toContain(sentence);
});
