import fc from 'fast-check';
import { expect, it } from 'vitest';
import { Implications } from './implications.ts';
import { merged } from './merge.ts';

async function* inBatches(keys: readonly string[], size: number) {
  yield [];
  for (let at = 0; at < keys.length; at += size) yield keys.slice(at, at + size).map((key) => [key]);
}

it('a merge pairs equal keys and keeps all others, whatever the sizes of the batches', async () => {
  const keys = fc.uniqueArray(fc.stringMatching(/^[0-3]{1,3}$/), { maxLength: 30 }).map((all) => all.sort());
  const size = fc.integer({ min: 1, max: 8 });
  await fc.assert(
    fc.asyncProperty(keys, keys, size, size, async (left, right, a, b) => {
      const pairs = [];
      for await (const batch of merged(inBatches(left, a), inBatches(right, b))) pairs.push(...batch);
      const all = [...new Set([...left, ...right])].sort();
      expect(pairs).toEqual(all.map((key) => [left.includes(key) ? [key] : null, right.includes(key) ? [key] : null]));
    }),
    { seed: 1 },
  );
});

it('exactly the facts that follow from the asserted ones hold', () => {
  const fact = fc.integer({ min: -6, max: 6 });
  fc.assert(
    fc.property(fc.array(fact, { maxLength: 2 }), fc.array(fc.tuple(fact, fact), { maxLength: 20 }), (asserted, edges) => {
      const implications = new Implications();
      const expected = new Set(asserted);
      for (const one of asserted) implications.assert(one);
      for (const [cause, effect] of edges) implications.implies(cause, effect);
      for (const _ of edges) for (const [cause, effect] of edges) if (expected.has(cause)) expected.add(effect);
      expect(new Set(Array.from({ length: 13 }, (_, i) => i - 6).filter(implications.settle()))).toEqual(expected);
    }),
    { seed: 1 },
  );
});
