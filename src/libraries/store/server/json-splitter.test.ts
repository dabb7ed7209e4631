import fc from 'fast-check';
import { expect, it } from 'vitest';
import { JsonSplitter } from './json-splitter.ts';

it('finds each object of a body, however its bytes are cut', () => {
  const objects = fc.array(fc.dictionary(fc.string({ unit: fc.constantFrom('{', '}', '"', '\\', 'ä') }), fc.jsonValue()));
  const property = fc.property(objects, fc.constantFrom('', '\n', ' \r\n'), fc.integer({ min: 1, max: 30 }), (values, gap, step) => {
    const texts = values.map((value) => JSON.stringify(value, null, gap));
    const bytes = Buffer.from(texts.join(gap) + gap);
    const [splitter, found] = [new JsonSplitter(), [] as string[]];
    for (let at = 0; at < bytes.length; at += step) splitter.push(bytes.subarray(at, at + step), (text) => found.push(text));
    expect([found, splitter.heldBytes]).toEqual([texts, 0]);
  });
  fc.assert(property, { seed: 1 });
});
