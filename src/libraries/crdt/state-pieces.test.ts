import fc from 'fast-check';
import { expect, it } from 'vitest';
import { changeBytes, changeFrom, keepAll, RegisterMap } from './index.ts';
import { splitMessage } from './state-pieces.ts';

const map = (name: string) => new RegisterMap<string, readonly string[]>(name, { resolve: keepAll });
type Data = ReturnType<typeof map>;
type State = ReturnType<Data['state']>;

const step = fc.record({ writer: fc.nat(2), key: fc.nat(7), deletes: fc.boolean(), reaches: fc.subarray([0, 1, 2]) });

it('the pieces of a state have the effect of the state, and only the last one has its number', () =>
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60, size: 'max' }), fc.integer({ min: 40, max: 300 }), (steps, maxBytes) => {
      const replicas = [map('a'), map('b'), map('c')] as const;
      for (const [i, { writer, key, deletes, reaches }] of steps.entries()) {
        const data = replicas[writer] as Data;
        const change = deletes ? data.delete(key) : data.set(key, `value ${i}`);
        for (const other of reaches) replicas[other]?.merge(change);
      }
      const state = replicas[0].state();
      const [whole, pieced] = [map('whole'), map('pieced')];
      for (const data of [whole, pieced]) data.merge(replicas[1].state());
      whole.merge(state);
      const larger = splitMessage({ kind: 'change', base: 0, number: 9, atMs: 0, change: changeBytes(state) }, 2 * maxBytes);
      const pieces = larger.flatMap((piece) => splitMessage(piece, maxBytes));
      for (const { change } of pieces) pieced.merge(changeFrom<State>(change));
      expect(pieces.map(({ number }) => number)).toEqual([...pieces.slice(1).map(() => 0), 9]);
      expect(Math.max(...pieces.map(({ change }) => change.length))).toBeLessThanOrEqual(maxBytes + 40);
      expect([pieced.merge(whole.state()), whole.merge(pieced.state())]).toEqual([false, false]);
    }),
    { seed: 1 },
  ));

it('a value that no replica would accept is refused before the data changes', () => {
  const data = new RegisterMap<Uint8Array, readonly Uint8Array[]>('a', { resolve: keepAll });
  expect(() => data.set('video', new Uint8Array(64 * 1024 * 1024))).toThrow(/^value has \d+ bytes, and the limit is/);
  expect(data.value.size).toBe(0);
});
