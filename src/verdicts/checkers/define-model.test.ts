import { describe, expect, it } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { Random, type Value } from '../../base/core/index.ts';
import { budgetOf, checkLinearizability, checkOperations, defineModel, type Model, type RecordedOperation } from './index.ts';
import { viewOf } from './testing.ts';
import { arbitraryHistory, legalHistory, type ModelWorkload, nearMiss, workloads } from './testing-histories.ts';
import { headerOf } from './testing-linearizability.ts';

const register = defineModel({ initial: null, step: (state, { f, value }) => (f === 'write' ? { state: value } : { answer: state }) });
const counter = defineModel({
  initial: 0,
  step: (count, { f, value = 1 }: { f: string; value?: number }) =>
    f === 'read' ? { answer: count } : { state: f === 'decrement' ? count - value : count + value },
});
const queue = defineModel({
  initial: [],
  step: (items, { f, value = null }) => (f === 'enqueue' ? { state: [...items, value] } : { state: items.slice(1), answer: items[0] }),
});
const set = defineModel({
  initial: [],
  step(items, { f, value = null }) {
    const without = items.filter((item) => item !== value);
    if (f === 'contains') return { answer: items.includes(value) };
    return { state: f === 'add' ? [...without, value].sort() : without };
  },
});
/** The whole of a store in one state: the same verdicts as key by key. */
const store = defineModel({
  initial: {},
  acrossKeys: true,
  step: (keys, { f, key, value }) => (f === 'write' ? { state: { ...keys, [String(key)]: value ?? null } } : { answer: keys[String(key)] }),
});

const pairs: readonly (readonly [workload: string, own: Model])[] = [
  ['register, unique writes (zones)', register],
  ['register, repeated values', register],
  ['register, repeated values', store],
  ['counter', counter],
  ['queue', queue],
  ['set, by element', set],
];

describe('models of the caller give the same verdicts as built-in ones', () => {
  it.each(pairs)('%s', (name, model) => {
    const workload = workloads[name] as ModelWorkload;
    const verdicts = { pass: 0, violation: 0 };
    for (let seed = 1; seed <= byLevel({ test: 150, all: 600 }); seed++) {
      const random = new Random(seed, 'own model', name);
      const sizes = {
        operations: 3 + random.below(8),
        processes: 2 + random.below(4),
        infoPpm: random.below(3) * 150_000,
        failPpm: 50_000,
      };
      const drawn = (seed % 5 === 0 ? arbitraryHistory : legalHistory)(random, workload, sizes);
      const operations = seed % 5 < 3 ? nearMiss(random, workload, drawn) : drawn;
      const view = viewOf(operations, { header: headerOf(workload) });
      const { verdict } = checkLinearizability(view, { explain: false });
      expect({ seed, verdict: checkLinearizability(view, { model, explain: false }).verdict }).toEqual({ seed, verdict });
      verdicts[verdict as 'pass']++;
    }
    expect(verdicts.pass).toBeGreaterThan(80);
    expect(verdicts.violation).toBeGreaterThan(byLevel({ test: 10, all: 40 }));
  });
});

describe('a model of the caller', () => {
  const asked = (client: number, f: string, from: number, to?: number, more: object = {}): RecordedOperation => ({
    client,
    f,
    from,
    to,
    ...more,
  });

  it('needs no answer of an operation that never returned', () => {
    const put = [asked(1, 'enqueue', 0, 1, { value: 'a' }), asked(1, 'enqueue', 2, 3, { value: 'b' })];
    const lost = asked(2, 'dequeue', 4);
    const verdictOf = (value: Value): string =>
      checkOperations([...put, lost, asked(3, 'dequeue', 5, 6, { value })], { model: queue }).verdict;
    expect([verdictOf('a'), verdictOf('b'), verdictOf(null)]).toEqual(['pass', 'pass', 'violation']);
  });

  it('may allow several outcomes: later answers tell which one it was', () => {
    // A lottery draws one of three numbers, and shows it from then on.
    const lottery = defineModel({
      initial: 0,
      step: (drawn, { f }) => (f === 'draw' ? [1, 2, 3].map((state) => ({ state, answer: 'done' })) : { answer: drawn }),
    });
    const draw = asked(1, 'draw', 0, 1, { answer: 'done' });
    const show = (at: number, answer: number): RecordedOperation => asked(2, 'show', at, at + 1, { answer });
    expect(checkOperations([draw, show(2, 3), show(4, 3)], { model: lottery }).verdict).toBe('pass');
    expect(checkOperations([draw, show(2, 3), show(4, 2)], { model: lottery }).verdict).toBe('violation');
    expect(checkOperations([draw, show(2, 4)], { model: lottery }).verdict).toBe('violation');
    expect(checkOperations([asked(1, 'draw', 0), show(2, 0), show(4, 2)], { model: lottery }).verdict).toBe('pass');
  });

  it('may say that an operation is not possible now', () => {
    const gate = defineModel({ initial: false, step: (open, { f }) => (f === 'open' ? { state: true } : open ? {} : []) });
    expect(checkOperations([asked(1, 'open', 0, 5), asked(2, 'enter', 1, 2)], { model: gate }).verdict).toBe('pass');
    expect(checkOperations([asked(2, 'enter', 1, 2), asked(1, 'open', 3, 5)], { model: gate }).verdict).toBe('violation');
  });

  it('tells the contradiction with the answers', () => {
    const account = defineModel({
      initial: 10,
      step: (balance, { value }: { value: number }) => (balance < value ? { answer: false } : { state: balance - value, answer: true }),
    });
    const { counterexample } = checkOperations(
      [1, 2, 3].map((client) => asked(client, 'withdraw', client * 10, client * 10 + 5, { value: 5, answer: true })),
      { model: account },
    );
    expect(counterexample?.story.at(-1)).toBe(
      'no order that keeps real time explains client 1 withdraw 5 -> true; client 2 withdraw 5 -> true; client 3 withdraw 5 -> true',
    );
  });

  it('keeps within the budget, and says what was decided', () => {
    // No order of 16 concurrent additions makes 0.5, and each of them is to be tried.
    const hard = Array.from({ length: 16 }, (_, i) => asked(i, 'add', 0, 10, { key: 'hard', value: 2 ** i }));
    const easy = asked(20, 'add', 0, 1, { key: 'easy', value: 1 });
    const list = [easy, ...hard, asked(21, 'read', 0, 10, { key: 'hard', value: 0.5 })];
    const { verdict, reason, stats } = checkOperations(list, { model: counter, budget: budgetOf({ steps: 2000 }) });
    expect(verdict).toBe('unknown');
    expect(reason).toMatch(/^the budget of 2000 steps was spent: 1 of 2 objects/);
    expect(stats.steps).toBeLessThan(3000);
  });

  const broken: readonly (readonly [sentence: string, step: unknown])[] = [
    ['must return { state, answer }, or a list of these, not 5', () => 5],
    ['must return { state, answer }, or a list of these, not nothing', () => undefined],
    [
      'failed: Cannot add property 0, object is not extensible; a state is never changed in place',
      (state: number[]) => ({ state: [state.push(1)] }),
    ],
    ['failed: the queue is full', () => new Error('the queue is full')],
    ['failed: the queue is closed', () => [{}, new Error('the queue is closed')]],
    ['returned `state`, which has NaN', () => ({ state: Number.NaN })],
    ['answers put, and the operation has no recorded answer: give what came back (`answer`', () => ({ answer: 7 })],
  ];
  it.each(broken)('%s', (sentence, step) => {
    const model = defineModel({ initial: [], step: step as () => object });
    expect(() => checkOperations([asked(1, 'put', 0, 1, { value: 1 })], { model })).toThrow(sentence);
    expect(() => checkOperations([asked(1, 'put', 0, 1, { value: 1 })], { model })).toThrow(/^operations\[0\]: your model/);
  });
});
