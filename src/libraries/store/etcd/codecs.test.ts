import fc from 'fast-check';
import protobuf from 'protobufjs';
import { describe, expect, it } from 'vitest';
import { type Field, type MessageType, methods, PutRequest, RangeRequest, TxnRequest, WatchCreateRequest } from '../messages/index.ts';
import { decode, encode, encodeFrame, FrameReader, fromJson, MalformedMessage, parseJson, toJson } from './index.ts';

const types = [...new Set(Object.values(methods).flatMap(({ request, response }): MessageType<object>[] => [request, response]))];
const settings = { seed: 1, numRuns: 25 };

/** Values other than the default, which an encoder leaves out. */
function valuesOf(field: Field, depth: number): fc.Arbitrary<unknown> {
  const arbitraries = {
    bytes: () =>
      fc
        .constantFrom(127, 255)
        .chain((max) => fc.uint8Array({ max, minLength: 1, maxLength: 200, size: 'max' }))
        .map((bytes) => Buffer.from(bytes).toString('latin1')),
    text: () => fc.string({ unit: 'grapheme', minLength: 1 }),
    bool: () => fc.constant(true),
    int: () => fc.maxSafeInteger(),
    id: () => fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n),
    unsignedId: () => fc.bigInt(1n, 2n ** 64n - 1n),
    enum: () => fc.integer({ min: 1, max: field.names.length - 1 }),
    message: () => messagesOf(field.type(), depth + 1),
  };
  return (arbitraries[field.kind]() as fc.Arbitrary<unknown>).filter(Boolean);
}

function messagesOf(type: MessageType<object>, depth = 0): fc.Arbitrary<object> {
  const fields = type.fields.filter(({ kind }) => kind !== 'message' || depth < 3);
  const entries = fields.map((field) => {
    const values = valuesOf(field, depth);
    return [field.name, field.repeated ? fc.array(values, { minLength: 1, maxLength: 3 }) : values];
  });
  return fc.record(Object.fromEntries(entries), { requiredKeys: [], noNullPrototype: true });
}

/** The same type for the library's own code generator. */
function reflected(type: MessageType<object>, root = new protobuf.Root(), known = new Map<object, protobuf.Type>()): protobuf.Type {
  const scalars = { bytes: 'bytes', text: 'string', bool: 'bool', int: 'int64', id: 'int64', unsignedId: 'uint64', enum: 'int32' };
  const result = known.get(type) ?? new protobuf.Type(`T${known.size}`);
  if (known.has(type)) return result;
  known.set(type, result);
  root.add(result);
  for (const { name, number, kind, repeated, type: inner } of type.fields)
    result.add(
      new protobuf.Field(
        name,
        number,
        kind === 'message' ? reflected(inner(), root, known).name : scalars[kind],
        repeated ? 'repeated' : 'optional',
      ),
    );
  return result;
}

describe('the encodings of every message', () => {
  it('read back what they wrote, also after the reference implementation has rewritten it', () => {
    for (const type of types) {
      const reference = reflected(type);
      const property = fc.property(messagesOf(type), (message) => {
        const bytes = encode(type, message);
        expect(decode(type, bytes)).toEqual(message);
        expect(decode(type, reference.encode(reference.decode(bytes)).finish())).toEqual(message);
        expect(fromJson(type, JSON.parse(JSON.stringify(toJson(type, message))))).toEqual(message);
      });
      fc.assert(property, settings);
    }
  });

  it('give a message or MalformedMessage for damaged bytes and for any JSON', () => {
    const attempt = (read: () => object): void => {
      try {
        encode(TxnRequest, read());
      } catch (error) {
        expect(error).toBeInstanceOf(MalformedMessage);
      }
    };
    const damaged = fc.property(messagesOf(TxnRequest), fc.nat(), fc.nat(255), fc.jsonValue(), (message, at, byte, json) => {
      const bytes = encode(TxnRequest, message);
      attempt(() => decode(TxnRequest, bytes.subarray(0, at % (bytes.length + 1))));
      bytes[at % (bytes.length + 1)] = byte;
      attempt(() => decode(TxnRequest, bytes));
      attempt(() => fromJson(TxnRequest, { success: [{ request_put: { key: json, lease: json } }], compare: json }));
    });
    fc.assert(damaged, { seed: 1, numRuns: 300 });
  });
});

it('protobuf: unknown fields are skipped, packed lists are read, and a field cannot reach beyond its message', () => {
  expect(decode(PutRequest, Buffer.from('7d01020304' + '0a016b' + '7a026869', 'hex'))).toEqual({ key: 'k' });
  expect(decode(WatchCreateRequest, Buffer.from('2a020001', 'hex'))).toEqual({ filters: [0, 1] });
  expect(() => decode(TxnRequest, Buffer.from('0a021a05' + '0a01610a00', 'hex'))).toThrow('longer than its message');
  expect(decode(RangeRequest, Buffer.from('18ffffffffffffffff7f', 'hex'))).toEqual({ limit: Number.MAX_SAFE_INTEGER });
});

it('protobuf: an encoded message is not changed by later messages, or by an earlier failure', () => {
  expect(() => encode(TxnRequest, { success: [{ request_put: { key: 7 as never } }] })).toThrow();
  const messages = [300, 1, 2_000_000, 300].map((length, i) => ({ value: String(i).repeat(length) }));
  const encoded = messages.map((message) => encode(PutRequest, message));
  expect(encoded.map((bytes) => decode(PutRequest, bytes))).toEqual(messages);
});

it('JSON: names in camel case are read, and text that is not base64 is refused', () => {
  expect(fromJson(RangeRequest, { rangeEnd: 'AA==', sortOrder: 'DESCEND', limit: 2 })).toEqual({
    range_end: '\0',
    sort_order: 2,
    limit: 2,
  });
  expect(() => fromJson(PutRequest, { key: 'my key' })).toThrow('field key must be a string in base64');
  expect(() => fromJson(PutRequest, { lease: '9223372036854775808' })).toThrow('within 64 bits');
});

it('frames are found however the bytes are cut, and one that is too large is refused by its prefix', () => {
  const property = fc.property(fc.array(messagesOf(PutRequest)), fc.integer({ min: 1, max: 60 }), (messages, step) => {
    const bytes = Buffer.concat(messages.map((message) => encodeFrame(PutRequest, message)));
    const [reader, read] = [new FrameReader(1000), [] as object[]];
    for (let at = 0; at < bytes.length; at += step)
      reader.push(bytes.subarray(at, at + step), (frame) => read.push(decode(PutRequest, frame)));
    expect([read, reader.isPartial]).toEqual([messages, false]);
  });
  fc.assert(property, settings);
  expect(new FrameReader(1000).push(Buffer.from('00000003e9', 'hex'), () => {})?.message).toContain('(1001 vs. 1000)');
});

it('a JSON number keeps all 64 bits, and digits inside a string stay as they are', () => {
  fc.assert(
    fc.property(
      fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
      fc.string({ unit: fc.constantFrom('"', '\\', ':', '9') }),
      (ID, noise) => {
        const name = `${noise}:${ID}${noise}`;
        const json = parseJson(
          `{"name": ${JSON.stringify(name)}, "other": [1.00000000000000000001, 12345678901234567890e-3], "ID": ${ID}}`,
        );
        expect([fromJson(methods.authenticate.request, json).name, fromJson(methods.leaseRevoke.request, json).ID]).toEqual([name, ID]);
      },
    ),
    { seed: 1, numRuns: 200 },
  );
  expect(() => fromJson(PutRequest, parseJson('{"key":1234567890123456}'))).toThrow('field key must be a string in base64');
  expect(() => fromJson(PutRequest, parseJson('{"lease":9223372036854775808}'))).toThrow('within 64 bits');
});
