import { expect, test } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { Random, type Value } from '../../base/core/index.ts';
import type { TraceView } from '../trace/index.ts';
import { Meter, unlimitedBudget } from './budget.ts';
import { Domain } from './domain.ts';
import { checkLinearizability } from './linearizability.ts';
import { type Decide, minimise } from './minimise.ts';
import { modelNamed } from './models.ts';
import { type Part, partition } from './part.ts';
import { leastMembers } from './register-supply.ts';
import { linearizable, type Reference, references, role, type TestOperation, viewOf } from './testing.ts';
import { refuteCounterexample } from './testing-comparison.ts';
import { arbitraryHistory, jepsenHistory, type ModelWorkload, workloads } from './testing-histories.ts';
import { searchPart, searchScarceFirst } from './wgl.ts';

const model = 'cas-register';
const VALUES = [null, 0, 1, 2, 3, 4];
const registerView = (operations: readonly TestOperation[], initial: Value = null): TraceView =>
  viewOf(operations, { header: { model, initial } });
const unlimited = (): Meter => new Meter(unlimitedBudget);

function partOf(operations: readonly TestOperation[], initial: Value = null): Part {
  const { history } = registerView(operations, initial);
  return partition(history, modelNamed(model).machine(new Domain(history), initial)).parts[0] as Part;
}

/** With even seeds, a failed compare-and-set has compared, and so says that the value was another. */
function history(seed: number, count: number): TestOperation[] {
  const operations = jepsenHistory(new Random(seed, 'minimise'), count);
  if (seed % 2 === 0) for (const operation of operations) delete operation.code;
  return operations;
}

/** Whether `kept` is linearizable if the updates among `weak` may happen at any time, or never. Uses no code that minimises. */
function holds(kept: readonly TestOperation[], weak: readonly TestOperation[], initial: Value = null): boolean {
  const updates = weak.filter((operation) => role(operation) === 'update');
  const shift = 2 * updates.length;
  const anyTime = updates.map(
    ({ f, argument = null }, i): TestOperation => ({ process: 1000 + i, f, argument, status: 'info', call: 2 * i, ret: 2 * i + 1 }),
  );
  const timed = kept.map((operation) => ({ ...operation, call: operation.call + shift, ret: operation.ret + shift }));
  const { stats } = checkLinearizability(registerView([...anyTime, ...timed], initial), { algorithm: 'search', explain: false });
  expect(stats.objectsUndecided).toBe(0);
  return stats.objectsViolating === 0;
}

function refuteSet(operations: readonly TestOperation[], members: readonly number[], initial: Value = null): string | null {
  return refuteCounterexample(operations.length, members, (isWeak) =>
    holds(
      operations.filter((_, i) => !isWeak(i)),
      operations.filter((_, i) => isWeak(i)),
      initial,
    ),
  );
}

/**
 * Whether the later members contradict the first, and each is necessary. `needsValue`: the value of the first is necessary too.
 * A counterexample does not say where its stretch ends, so this tries each completion from its last member on.
 */
function isMinimalWindow(operations: readonly TestOperation[], members: readonly number[], needsValue: boolean): boolean {
  const [anchor, ...rows] = members.map((index) => operations[index]) as [TestOperation, ...TestOperation[]];
  if (anchor.status !== 'ok' || rows.some(({ call }) => call < anchor.ret)) return false;
  const value = (anchor.f === 'read' ? anchor.result : [anchor.argument].flat().at(-1)) as Value;
  const ends = operations.map(({ ret }) => ret).filter((end) => rows.every(({ ret }) => ret <= end));
  return ends
    .sort((x, y) => x - y)
    .some((end) => {
      const stretch = operations.filter(
        (each) => each !== anchor && each.call <= end && (each.status === 'info' || each.ret > anchor.call),
      );
      const inStretch = rows.map((row) => stretch.indexOf(row));
      const weak = stretch.filter((each) => !rows.includes(each));
      return refuteSet(stretch, inStretch, value) === null && (!needsValue || VALUES.some((other) => holds(rows, weak, other)));
    });
}

test('where values repeat and operations time out, a counterexample is a contradiction that needs each of its members', () => {
  const forms = { window: 0, set: 0 };
  for (let seed = 1; seed <= byLevel({ test: 60, all: 3000 }); seed++) {
    const operations = history(seed, 20 + (seed % 30));
    const { counterexample, stats } = checkLinearizability(registerView(operations));
    if (counterexample === null) continue;
    const form = counterexample.story.at(-1)?.includes('in between') === true ? 'window' : 'set';
    forms[form]++;
    expect(stats.minimal === 1 || form === 'window', `seed ${seed}`).toBe(true);
    if (form === 'window') expect(isMinimalWindow(operations, counterexample.operations, stats.minimal === 1), `seed ${seed}`).toBe(true);
    else expect(refuteSet(operations, counterexample.operations), `seed ${seed}`).toBeNull();
  }
  expect(Math.min(forms.window, forms.set)).toBeGreaterThanOrEqual(5);
});

test('the counterexamples of 40 histories like those of Jepsen take few steps, and have few members', () => {
  const total = { violations: 0, steps: 0, members: 0 };
  for (let seed = 1; seed <= 40; seed++) {
    const { counterexample, stats } = checkLinearizability(registerView(jepsenHistory(new Random(seed, 'work'), 85)));
    total.violations += Number(counterexample !== null);
    total.steps += stats.steps as number;
    total.members += counterexample?.operations.length ?? 0;
  }
  expect(total.violations).toBe(19);
  expect(total.members).toBeLessThanOrEqual(82);
  expect(total.steps).toBeLessThan(82_000);
});

/** All subsets of `size` of the indices below `count`. */
const subsets = (count: number, size: number): number[][] =>
  size === 0 ? [[]] : Array.from({ length: count }, (_, last) => subsets(last, size - 1).map((some) => [...some, last])).flat();

test('by brute force, no set that is smaller than the lower bound is a contradiction', () => {
  const workload = workloads['cas-register, repeated values'] as ModelWorkload;
  let tight = 0;
  for (let seed = 1; seed <= byLevel({ test: 300, all: 10_000 }); seed++) {
    const operations = arbitraryHistory(new Random(seed, 'bound'), workload, { operations: 8, processes: 2, infoPpm: 100_000, failPpm: 0 });
    const least = leastMembers(partOf(operations, 1), 4);
    const violates = (members: readonly number[]): boolean =>
      !linearizable(operations, references[model] as Reference, 1, (index) => !members.includes(index));
    expect(subsets(operations.length, least - 1).find(violates), `seed ${seed}`).toBeUndefined();
    if (least > 1 && subsets(operations.length, least).some(violates)) tight++;
  }
  expect(tight).toBeGreaterThan(0);
});

/** Operations that run one after the other: `w1` writes 1, `r1` reads 1, and `c12` changes 1 to 2. */
const sequence = (text: string): TestOperation[] =>
  text.split(' ').map(([letter, first, second], i) => {
    const common = { process: 0, status: 'ok', call: 2 * i, ret: 2 * i + 1 } as const;
    if (letter === 'r') return { ...common, f: 'read', result: Number(first) };
    return letter === 'w'
      ? { ...common, f: 'write', argument: Number(first) }
      : { ...common, f: 'cas', argument: [Number(first), Number(second)] };
  });

test.each([
  ['a value that nobody writes', 'w1 r2', 1],
  ['two writes of the value', 'w1 w1 r1', 3],
  ['a compare-and-set as a further way to the value', 'w1 w1 w2 c12 r2', 3],
  ['two compare-and-sets that share one write', 'w1 c12 c12 r2', 2],
  ['early reads of the initial value as no need', 'r0 w1 w1 r1', 3],
  ['a late read of the initial value as a need', 'w1 w1 r0', 1],
])('the lower bound counts %s', (_, text, least) => {
  expect(leastMembers(partOf(sequence(text), 0), 9)).toBe(least);
});

test('while minimising, a search that first counts only the scarce value has the verdicts of the full search, in fewer steps', () => {
  const [full, scarce] = [unlimited(), unlimited()];
  for (let seed = 1; seed <= byLevel({ test: 10, all: 300 }); seed++) {
    const part = partOf(history(seed, 70));
    const decide: Decide = (smaller) => {
      const { verdict } = searchPart(smaller, full);
      expect(searchScarceFirst(smaller, scarce), `seed ${seed}`).toBe(verdict);
      return verdict;
    };
    if (decide(part, full) === 'violation') minimise(part, [], decide, unlimited());
  }
  expect(scarce.steps).toBeLessThan(0.8 * full.steps);
});

test('minimising gives up when more members are necessary than the caller wants', () => {
  const part = partOf(sequence('w1 w1 w1 w1 w1 w1 w2 r1'));
  const attempt = (most: number): { minimal: boolean; searches: number } => {
    let searches = 0;
    const decide: Decide = (smaller, meter) => {
      searches++;
      return searchPart(smaller, meter).verdict;
    };
    return { minimal: minimise(part, [], decide, unlimited(), most).minimal, searches };
  };
  expect([attempt(8), attempt(2)]).toEqual([
    { minimal: true, searches: 10 },
    { minimal: false, searches: 5 },
  ]);
});

test('a window starts at a later operation if the value of its first anchor does not matter', () => {
  // The search is stuck at the second read of 2. A window explains that read by the cas that timed out, but not the read after it.
  const operations = sequence(`${'w2 w4 '.repeat(8)}c42 r2 w4 r4 r2 r4`);
  Object.assign(operations[16] as TestOperation, { process: 1, status: 'info' });
  const { counterexample, stats } = checkLinearizability(registerView(operations));
  expect([counterexample?.operations, stats.minimal]).toEqual([[20, 21], 1]);
});
