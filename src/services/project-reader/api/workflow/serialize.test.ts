import fc from 'fast-check';
import { expect, it } from 'vitest';
import { Omissions } from '../openapi/omissions.ts';
import { readSerialization } from '../openapi/parameters.ts';
import { type Expression, literal, object } from './expressions.ts';
import { Interpreter } from './interpreter.ts';
import { serializeParameters } from './serialize.ts';

const interpreter = new Interpreter({ url: '', mail: [], accounts: [] });
const list = (items: readonly string[]): Expression => ({ kind: 'list', items: items.map(literal) });

function write(place: 'path' | 'query', style: string, explode: boolean, value: Expression, allowReserved = false): string {
  const serialization = readSerialization({ style, explode, allowReserved }, place, new Omissions());
  const { target } = serializeParameters(place === 'path' ? '{p}' : '', [{ name: 'p', place, value, serialization }]);
  return String(interpreter.evaluate(target, { number: 1, copy: 0 }));
}

it.each([
  ['path', 'matrix', false, ';p=a ;p=a,b ;p=x,1,y,2'],
  ['path', 'matrix', true, ';p=a ;p=a;p=b ;x=1;y=2'],
  ['path', 'label', false, '.a .a,b .x,1,y,2'],
  ['path', 'label', true, '.a .a.b .x=1.y=2'],
  ['path', 'simple', false, 'a a,b x,1,y,2'],
  ['path', 'simple', true, 'a a,b x=1,y=2'],
  ['query', 'form', false, '?p=a ?p=a,b ?p=x,1,y,2'],
  ['query', 'form', true, '?p=a ?p=a&p=b ?x=1&y=2'],
  ['query', 'spaceDelimited', false, '?p=a ?p=a%20b ?p=x%201%20y%202'],
  ['query', 'pipeDelimited', false, '?p=a ?p=a%7Cb ?p=x%7C1%7Cy%7C2'],
  ['query', 'deepObject', true, '?p=a ?p%5B0%5D=a&p%5B1%5D=b ?p%5Bx%5D=1&p%5By%5D=2'],
] as const)('a %s parameter of the style %s with explode %s follows OpenAPI 3.1.1', (place, style, explode, expected) => {
  const values = [literal('a'), list(['a', 'b']), object({ x: literal(1), y: literal(2) })];
  expect(values.map((value) => write(place, style, explode, value)).join(' ')).toBe(expected);
});

it('a server reads back any list from a query or a path', () =>
  fc.assert(
    fc.property(fc.array(fc.oneof(fc.string(), fc.string({ unit: 'grapheme' })), { minLength: 1 }), fc.boolean(), (items, reserved) => {
      expect(new URL(write('query', 'form', true, list(items), reserved), 'http://a').searchParams.getAll('p')).toEqual(items);
      expect(write('path', 'simple', false, list(items)).split(',').map(decodeURIComponent)).toEqual(items);
    }),
    { seed: 1 },
  ));
