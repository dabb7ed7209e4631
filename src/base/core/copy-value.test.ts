import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { copyValue, decodeValue, encodeValue, equalValues, type Value } from './index.ts';

const nested = (depth: number): Value => Array.from({ length: depth }).reduce<Value>((inner) => [inner], 1);
const cyclic: { self?: unknown } = {};
cyclic.self = cyclic;

class Point {
  x = 1;
  get double(): number {
    return this.x * 2;
  }
}
class Money {
  currency = 'EUR';
  #cents = 5;
  cents(): number {
    return this.#cents;
  }
}

test.each<[unknown, string]>([
  [{ rows: [1, 2, { price: Number.NaN }] }, 'order.rows[2].price is NaN'],
  [undefined, 'order is undefined'],
  [[1, undefined], 'order[1] is undefined'],
  [{ 'sent at': new Date(0) }, 'order["sent at"] is a Date'],
  [{ n: 5n }, 'order.n is a BigInt'],
  [new Map([[1, 2]]), 'order is a Map'],
  [[new Set([1])], 'order[0] is a Set'],
  [{ f: () => 1 }, 'order.f is a Function'],
  [{ s: Symbol('s') }, 'order.s is a Symbol'],
  [{ e: new Error('x') }, 'order.e is an Error'],
  [new Float32Array(2), 'order is a Float32Array'],
  [{ price: new Money() }, 'order.price is an instance of Money'],
  [Object.create({ inherited: 1 }), 'order is an instance of Object with private or inherited content'],
  [{ note: 'ok \ud83d' }, 'order.note has a lone surrogate'],
  [{ '\udc00': 1 }, 'order["\\udc00"] has a lone surrogate'],
  [cyclic, 'order.self refers to an object that contains it'],
  [nested(65), 'is nested deeper than 64'],
  [nested(100_000), 'is nested deeper than 64'],
])('copyValue refuses a value with the path of the field (%#)', (value, message) => {
  expect(() => copyValue(value, 'order')).toThrow(expect.objectContaining({ code: 'LC_VALUE', message: expect.stringContaining(message) }));
});

test.each<[unknown, Value]>([
  [
    { '\ufeffid': '\ufeffa\0😀', z: [Number.POSITIVE_INFINITY, 2 ** 60, -0] },
    { '\ufeffid': '\ufeffa\0😀', z: [1 / 0, 2 ** 60, 0] },
  ],
  [{ a: undefined, b: 1 }, { b: 1 }],
  [new Point(), { x: 1 }],
  [runInNewContext('({ a: [new Uint8Array([1])], b: {} })'), { a: [Uint8Array.of(1)], b: {} }],
  [JSON.parse('{"__proto__":{"a":1}}'), JSON.parse('{"__proto__":{"a":1}}')],
  [nested(64), nested(64)],
])('copyValue and the codec give the same value (%#)', (value, expected) => {
  expect(copyValue(value, 'value')).toStrictEqual(expected);
  expect(decodeValue(encodeValue(value as Value))).toStrictEqual(expected);
});

test('copies and decoded values of a Buffer are Buffers that share no memory with it', () => {
  const buffer = Buffer.from(encodeValue(Uint8Array.of(1)));
  const [copy, decoded] = [copyValue(buffer, 'value'), decodeValue(buffer)];
  buffer.fill(0);
  expect([copy, decoded]).toStrictEqual([Buffer.of(7, 1, 1), Buffer.of(1)]);
});

test('NaN and deep nesting, which earlier releases wrote, are read, compared and written again', () => {
  for (const value of [{ n: Number.NaN }, nested(70), nested(15_000)])
    expect(equalValues(decodeValue(encodeValue(value)), value)).toBe(true);
});

test('the reader refuses endless nesting without a stack overflow', () => {
  const bytes = Uint8Array.from({ length: 2_000_000 }, (_, i) => (i % 2 === 0 ? 8 : 1));
  expect(() => decodeValue(bytes)).toThrow('nested deeper than 20000');
});

test('keys whose lone surrogates an earlier release replaced are all read, and other disorder is refused', () => {
  // { '\ud800': 1, '\ud801': 2, '\ue000': 3 }
  const bytes = Uint8Array.of(9, 3, 3, 0xef, 0xbf, 0xbd, 3, 1, 3, 0xef, 0xbf, 0xbd, 3, 2, 3, 0xee, 0x80, 0x80, 3, 3);
  expect(decodeValue(bytes)).toEqual({ '\ufffd': 1, '\ufffd\ufffd2': 2, '\ue000': 3 });
  expect(() => decodeValue(Uint8Array.of(9, 2, 1, 98, 0, 1, 97, 0))).toThrow('keys out of order');
});
