import { expect, test } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { Random } from '../../base/core/index.ts';
import { checkOperations } from './check-operations.ts';
import type { RecordedOperation } from './recorded-operation.ts';

const VALUES = 5;

/** A server whose compare-and-set says yes from operation `brokenFrom` on. With several clients, operations overlap. */
function history(seed: number, clients: number, brokenFrom: number): RecordedOperation[] {
  const random = new Random(seed, 'cas');
  let held = 0;
  return Array.from({ length: 100 }, (_, i): RecordedOperation => {
    const common = {
      client: i % clients,
      key: 'x',
      from: 10 * i - random.below(5 * clients - 4),
      to: 10 * i + random.between(1, 5 * clients - 1),
    };
    const [before, next] = [held, random.below(VALUES)];
    held = next;
    if (i === 0 || random.below(3) === 0) return { ...common, f: 'write', value: next };
    return { ...common, f: 'cas', value: [i < brokenFrom ? before : random.below(VALUES), next], answer: true };
  });
}

test.each([0, 60])('two of 100 sequential operations show a compare-and-set that says yes from operation %i on', (brokenFrom) => {
  for (let seed = 1; seed <= byLevel({ test: 2, all: 100 }); seed++) {
    const operations = history(seed, 1, brokenFrom);
    const { counterexample, stats } = checkOperations(operations, { model: 'cas-register' });
    const [anchor = 0, wrong = 0] = counterexample?.operations ?? [];
    expect([counterexample?.operations.length, wrong - anchor, stats.minimal], `seed ${seed}`).toEqual([2, 1, 1]);
    expect([operations[anchor]?.value].flat().at(-1)).not.toBe([operations[wrong]?.value].flat()[0]);
    expect(counterexample?.story.at(-1)).toMatch(/ cas x \d -> \d at .* was acknowledged to .*, and no operation in between explains it$/);
    expect(stats.steps).toBeLessThan(100_000);
  }
});

test('among concurrent operations the counterexample is a contradiction, whatever the value was before it', () => {
  for (let seed = 1; seed <= byLevel({ test: 3, all: 200 }); seed++) {
    const operations = history(seed, 2, 30);
    const members = checkOperations(operations, { model: 'cas-register' }).counterexample?.operations.map((i) => operations[i]) ?? [];
    const from = Math.min(...members.map((one) => one?.from as number));
    const to = Math.max(...members.map((one) => one?.to as number));
    expect(members.length, `seed ${seed}`).toBeLessThanOrEqual(6);
    // Everything else in that time may have happened at any moment, or not at all.
    const others = operations.filter((one) => !members.includes(one) && (one.to as number) >= from && (one.from as number) <= to);
    const open = others.map(({ f, key, value }, i) => ({ client: 10 + i, f, key, value, from: -100 }) as RecordedOperation);
    for (let initial = 0; initial < VALUES; initial++)
      expect(
        checkOperations([...open, ...(members as RecordedOperation[])], { model: 'cas-register', initial }).verdict,
        `seed ${seed}`,
      ).toBe('violation');
  }
});

test('of a mutex that two clients hold, the two acquires are shown', () => {
  const turns = Array.from({ length: 40 }, (_, i) => ({ client: 1 + ((i >> 1) % 2), f: i % 2 === 0 ? 'acquire' : 'release' }));
  const last = [1, 2].map((client) => ({ client, f: 'acquire' }));
  const operations = [...turns, ...last].map((operation, i) => ({ ...operation, from: 10 * i, to: 10 * i + 5 }));
  const { counterexample, stats } = checkOperations(operations, { model: 'mutex' });
  expect([counterexample?.operations, stats.minimal]).toEqual([[40, 41], 1]);
});
