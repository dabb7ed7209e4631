/** For tests of writers: arbitrary JavaScript values, and what a reader must get for those that are accepted. */
import fc from 'fast-check';

const nested = (depth: number): unknown => JSON.parse(`${'['.repeat(depth)}1${']'.repeat(depth)}`);
const cycle: unknown[] = [];
cycle.push(cycle);

const oddTexts = fc.constantFrom('\ufeffid', 'a\0b', 'ok \ud83d', '\udc00', '😀', '\ufffd', '__proto__', 'toString', '');
const text = fc.oneof(fc.string(), fc.string({ unit: 'binary' }), oddTexts);
const oddities = fc.constantFrom<unknown>(
  Number.NaN,
  undefined,
  -0,
  2 ** 60,
  nested(60),
  nested(70),
  cycle,
  Buffer.of(1),
  Symbol('s'),
  () => 1,
);

export const anyValue: fc.Arbitrary<unknown> = fc.oneof(
  fc.anything({
    key: text,
    values: [text, fc.double(), fc.maxSafeInteger(), fc.boolean(), fc.constant(null), oddities],
    maxDepth: 2,
    maxKeys: 3,
  }),
  fc.anything({
    maxDepth: 2,
    maxKeys: 3,
    withBigInt: true,
    withBoxedValues: true,
    withDate: true,
    withMap: true,
    withNullPrototype: true,
    withSet: true,
    withSparseArray: true,
    withTypedArray: true,
  }),
);

/**
 * The value with only the documented changes: -0 is 0, undefined fields are left out, and objects are plain.
 * `ofKind` gives bytes the kind that the reader returns, Uint8Array or Buffer.
 */
export function expectedOf(value: unknown, ofKind = (bytes: Uint8Array): Uint8Array => new Uint8Array(bytes)): unknown {
  if (Object.is(value, -0)) return 0;
  if (value instanceof Uint8Array) return ofKind(value);
  if (Array.isArray(value)) return value.map((item) => expectedOf(item, ofKind));
  if (typeof value !== 'object' || value === null || ![null, Object.prototype].includes(Object.getPrototypeOf(value))) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, inner]) => (inner === undefined ? [] : [[key, expectedOf(inner, ofKind)]])),
  );
}
