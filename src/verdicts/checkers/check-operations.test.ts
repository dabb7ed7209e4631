import { describe, expect, it } from 'vitest';
import { Random, type Value } from '../../base/core/index.ts';
import { type CheckOperationsOptions, checkOperations, type RecordedOperation } from './index.ts';

const read = (client: number | string, value: Value, from: number, to: number): RecordedOperation => ({
  client,
  f: 'read',
  value,
  from,
  to,
});
const write = (client: number | string, value: Value, from: number, to?: number): RecordedOperation => ({
  client,
  f: 'write',
  value,
  from,
  to,
});
const verdict = (operations: readonly RecordedOperation[], options: CheckOperationsOptions = { model: 'register' }): string =>
  checkOperations(operations, options).verdict;

describe('operations as plain records', () => {
  it('a stale read is told with the names and times of the caller', () => {
    const { verdict, counterexample } = checkOperations(
      [
        { client: 1, f: 'write', key: 'x', value: 1, from: 0, to: 10 },
        { client: 'web-2', f: 'read', key: 'x', value: null, from: 11.5, to: 12 },
      ],
      { model: 'register' },
    );
    expect(verdict).toBe('violation');
    expect(counterexample?.story).toEqual([
      'client 1: write x=1, from 0 ms to 10 ms',
      'web-2: read x=null, from 11.5 ms to 12 ms',
      'web-2 read x=null at 11.5 ms, 1.5 ms after write x=1 was acknowledged to client 1',
    ]);
  });

  it('operations are named by their places in the list, whatever its order', () => {
    const list = [read(2, null, 11, 12), read(3, 1, 30, 31), write(1, 1, 0, 10)];
    const { counterexample, anomalies } = checkOperations(list, { model: 'register' });
    expect(counterexample?.operations).toEqual([2, 0]);
    expect(anomalies.map(({ operations }) => operations)).toEqual([[2, 0]]);
  });

  it('equal times may overlap, but a client sees its own writes', () => {
    expect(verdict([write(1, 1, 0, 10), read(2, null, 10, 12)])).toBe('pass');
    expect(verdict([write(1, 1, 0, 10), read(1, null, 10, 12)])).toBe('violation');
    expect(verdict([write(1, 1, 10, 10), read(1, null, 10, 10)])).toBe('violation');
  });

  it('a client goes on after an operation without an answer, which may take effect later', () => {
    const late = [write(1, 1, 0), read(1, null, 5, 6), read(1, 1, 7, 8)];
    expect(verdict(late)).toBe('pass');
    expect(verdict([...late, read(1, null, 9, 10)])).toBe('violation');
    expect(verdict([{ ...write(1, 1, 0, 3), outcome: 'info' }, read(1, null, 5, 6), read(1, 1, 7, 8)])).toBe('pass');
  });

  it('what failed had no effect, and a compare-and-set that answered false says what the value was not', () => {
    const failed: RecordedOperation = { ...write(1, 1, 0, 3), outcome: 'fail' };
    expect(verdict([failed, read(2, null, 4, 5)])).toBe('pass');
    expect(verdict([failed, read(2, 1, 4, 5)])).toBe('violation');
    const cas: RecordedOperation = { client: 2, f: 'cas', value: [1, 2], from: 4, to: 5 };
    const model = { model: 'cas-register' } as const;
    expect(verdict([write(1, 1, 0, 3), cas, read(1, 2, 6, 7)], model)).toBe('pass');
    expect(verdict([write(1, 1, 0, 3), { ...cas, answer: false }], model)).toBe('violation');
    expect(verdict([write(1, 1, 0, 3), { ...cas, outcome: 'fail' }], model)).toBe('pass');
    expect(verdict([write(1, 1, 0, 3), { ...cas, outcome: 'fail' }, read(1, 2, 6, 7)], model)).toBe('violation');
  });

  it('times may be nanoseconds since 1970, as bigints too', () => {
    const now = 1_767_225_600_000_000_000n;
    const list: RecordedOperation[] = [
      { client: 1, f: 'write', value: 1, from: now, to: now + 5n },
      { client: 2, f: 'read', value: null, from: now + 6n, to: now + 9n },
    ];
    const { verdict, counterexample } = checkOperations(list, { model: 'register', unit: 'ns' });
    expect(verdict).toBe('violation');
    expect(counterexample?.story[0]).toBe(`client 1: write 1, from ${now} ns to ${now + 5n} ns`);
  });

  it('a client that holds a lock holds it beyond a time-out', () => {
    const lock = (client: number, f: string, from: number, to?: number): RecordedOperation => ({ client, f, from, to });
    const held = [lock(1, 'acquire', 0, 1), lock(1, 'acquire', 2), lock(1, 'release', 5, 6)];
    expect(verdict([...held, lock(2, 'acquire', 7, 8)], { model: 'mutex' })).toBe('pass');
    expect(verdict([...held, lock(2, 'acquire', 7, 8), lock(3, 'acquire', 9, 10)], { model: 'mutex' })).toBe('violation');
  });
});

describe('models by name', () => {
  const stale: RecordedOperation[] = [
    { client: 1, f: 'txn', value: [['append', 'x', 1]], from: 0, to: 10 },
    { client: 2, f: 'txn', value: [['r', 'x', null]], from: 11, to: 12 },
  ];

  it('transactions keep the level that is asked for', () => {
    expect(verdict(stale, { model: 'list-append' })).toBe('violation');
    expect(verdict(stale, { model: 'list-append', level: 'serializable' })).toBe('pass');
    expect(verdict(stale, {})).toBe('violation');
  });

  it('the model is told from the operations where none is named', () => {
    const set: RecordedOperation[] = [{ client: 1, f: 'add', value: 1, from: 0, to: 1 }, read(2, [1], 2, 3), read(2, [], 4, 5)];
    expect(verdict(set, {})).toBe('violation');
    expect(
      verdict(
        [
          { client: 1, f: 'generate', value: 7, from: 0, to: 1 },
          { client: 2, f: 'generate', value: 7, from: 0, to: 1 },
        ],
        {},
      ),
    ).toBe('violation');
  });

  it('reads marked as final show the sum of an eventually consistent counter', () => {
    const add: RecordedOperation = { client: 1, f: 'add', value: 2, from: 0, to: 1 };
    expect(verdict([add, read(2, 0, 2, 3), { ...read(2, 2, 9, 10), final: true }], { model: 'pn-counter' })).toBe('pass');
    expect(verdict([add, read(2, 0, 2, 3), { ...read(2, 1, 9, 10), final: true }], { model: 'pn-counter' })).toBe('violation');
  });

  it('what tests nothing is unknown', () => {
    expect(checkOperations([], { model: 'register' })).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringContaining('nothing was tested'),
    });
    expect(verdict([write(1, 1, 0)])).toBe('unknown');
    expect(verdict([{ client: 1, f: 'put', value: 1, from: 0, to: 1 }], { model: 'watch' })).toBe('unknown');
  });
});

describe('bad input', () => {
  const good = read(1, null, 0, 1);
  const cases: readonly (readonly [sentence: string, operation: unknown, options?: object])[] = [
    ['operations[1]: the field "vaule" would be ignored: name it "value"', { client: 1, f: 'read', vaule: 1, from: 1, to: 2 }],
    ['operations[1]: `client` must be a whole number or a name, not absent', { f: 'read', value: 1, from: 1, to: 2 }],
    ['operations[1]: a read that was answered needs `value`: what it found, or null for nothing', { client: 1, f: 'read', from: 1, to: 2 }],
    ['operations[1]: it ends at 2, before it begins at 5', read(1, 1, 5, 2)],
    ['operations[1]: `from` must be the time at which it began, a number, not "1"', { ...good, from: '1' }],
    ["operations[1]: `outcome` must be 'ok', 'fail' or 'info', not \"failed\"", { ...good, outcome: 'failed' }],
    [
      "operations[1]: `to` must be the time of its answer where `outcome` is 'ok', not absent",
      { client: 1, f: 'read', from: 1, outcome: 'ok' },
    ],
    ['operations[1]: `value` must be [expected, new] for a cas, not 1', { client: 1, f: 'cas', value: 1, from: 1, to: 2 }],
    ['operations[1]: `value` has an object of the class Date', { ...good, value: new Date(0) }],
    ['operations[1]: the model register has no operation "raed" (it has read, write)', { ...good, from: 1, to: 2, f: 'raed' }],
    [
      'operations[1]: client 1 begins it at 0.5, before its operations[0] ends at 1: give operations that run at the same time',
      read(1, 1, 0.5, 2),
    ],
    ['operations[1]: a counter needs an integer, not "a"', { client: 1, f: 'add', value: 'a', from: 1, to: 2 }, { model: 'counter' }],
    [
      'operations[1]: a txn needs a list of [f, key, value], not 1',
      { client: 1, f: 'txn', value: 1, from: 1, to: 2 },
      { model: 'rw-register' },
    ],
    ['operations[1]: an operation is an object such as', null],
    ['there is no model "regster"; models are register,', good, { model: 'regster' }],
    ['`level` is for transactions', good, { model: 'register', level: 'serializable' }],
    ["`unit` must be 'ms' or 'ns', not \"s\"", good, { unit: 's' }],
  ];

  it.each(cases)('%s', (sentence, operation, options) => {
    expect(() =>
      checkOperations([good, operation as RecordedOperation], (options ?? { model: 'register' }) as CheckOperationsOptions),
    ).toThrow(sentence);
  });
});

describe('coarse times', () => {
  /** Whether some order explains the answers, in which what ended before something began comes first, and clients keep their order. */
  function explained(list: readonly RecordedOperation[], state: Value, done: ReadonlySet<number>): boolean {
    if (done.size === list.length) return true;
    return list.some((next, i) => {
      const late = list.some(
        (other, j) => !done.has(j) && j !== i && ((other.to as number) < next.from || (other.client === next.client && j < i)),
      );
      if (done.has(i) || late || (next.f === 'read' && next.value !== state)) return false;
      return explained(list, next.f === 'read' ? state : (next.value as Value), new Set([...done, i]));
    });
  }

  it('the verdict is what every finer clock would give, or unknown', () => {
    const seen = { pass: 0, violation: 0, unknown: 0 };
    for (let seed = 1; seed <= 400; seed++) {
      const random = new Random(seed, 'coarse');
      const list: RecordedOperation[] = [];
      for (let client = 0; client < 3; client++) {
        let at = random.below(2);
        for (let i = 0; i < 2; i++) {
          const to = at + random.below(3);
          list.push(random.below(2) === 0 ? write(client, random.below(2), at, to) : read(client, random.pick([null, 0, 1]), at, to));
          at = to + random.below(2);
        }
      }
      const found = verdict(list);
      seen[found as keyof typeof seen]++;
      if (found !== 'unknown') expect({ seed, found }).toEqual({ seed, found: explained(list, null, new Set()) ? 'pass' : 'violation' });
    }
    expect(seen.pass).toBeGreaterThan(50);
    expect(seen.violation).toBeGreaterThan(50);
    expect(seen.unknown).toBeLessThan(20);
  });
});

it.each([
  [
    'a register',
    [
      ['w', 'x', 1],
      ['r', 'x', null],
    ],
    'violation',
  ],
  [
    'a register that it read once',
    [
      ['w', 'x', 1],
      ['r', 'x', 1],
      ['r', 'x', 7],
    ],
    'violation',
  ],
  [
    'a list',
    [
      ['append', 'x', 1],
      ['r', 'x', []],
    ],
    'violation',
  ],
  [
    'a list with its first append only',
    [
      ['append', 'x', 1],
      ['append', 'x', 2],
      ['r', 'x', [1]],
    ],
    'violation',
  ],
  [
    'a register that changed between two reads',
    [
      ['r', 'x', null],
      ['r', 'x', 7],
    ],
    'pass',
  ],
  [
    'a list that grew before its own append',
    [
      ['r', 'x', []],
      ['append', 'x', 1],
      ['r', 'x', [7, 1]],
    ],
    'pass',
  ],
])('read committed makes a transaction read its own writes: %s', (name, value, expected) => {
  const other = { client: 1, f: 'txn', value: [[name.startsWith('a list') ? 'append' : 'w', 'x', 7]], from: 0, to: 10 };
  const { verdict, anomalies } = checkOperations([other, { client: 2, f: 'txn', value, from: 0, to: 10 }], { level: 'read-committed' });
  expect([verdict, anomalies.some(({ kind }) => kind === 'missed-own-write')]).toEqual([expected, expected === 'violation']);
});
