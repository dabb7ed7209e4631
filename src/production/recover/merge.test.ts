import fc from 'fast-check';
import { expect, it } from 'vitest';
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
