import { expect, test } from 'vitest';
import { ComparisonWriter, Writer } from './index.ts';

function written(w: Writer, method: 'u8' | 'uint' | 'int' | 'text' | 'value', value: unknown): string {
  w[method](value as never);
  return String(w.take());
}

test.each([
  ['uint', 255, [undefined, null, -1, -2, 1.5, Number.POSITIVE_INFINITY]],
  ['int', -1, [undefined, 0.5]],
  ['text', 'a', [1, undefined, '\ud800', '\ud801']],
  ['value', { a: [1] }, [new Set([1]), new Set([2]), new Map([[1, 2]]), new Date(0), new Date(1), [undefined], { n: 1n }]],
] as const)('%s tells apart the values that a codec refuses', (method, valid, odd) => {
  for (const value of odd) expect(() => written(new Writer(), method, value)).toThrow(expect.objectContaining({ code: 'LC_VALUE' }));
  expect(written(new ComparisonWriter(), method, valid)).toBe(written(new Writer(), method, valid));
  expect(new Set([valid, ...odd].map((value) => written(new ComparisonWriter(), method, value))).size).toBe(odd.length + 1);
});

test('every writer takes a boolean as a byte', () => {
  expect([written(new Writer(), 'u8', true), written(new ComparisonWriter(), 'u8', false)]).toEqual(['1', '0']);
});
