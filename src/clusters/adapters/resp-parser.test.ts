import fc from 'fast-check';
import { expect, it } from 'vitest';
import { encodeCommand, RespDepthError, RespError, RespParser, RespSyntaxError, type RespValue } from './resp-parser.ts';

const SEED = { seed: 1, numRuns: 300 };

/** Bytes that look like the protocol, and bytes that are not UTF-8. */
const bytes = fc.array(fc.constantFrom(...Buffer.from('\r\n$*-1a'), 0, 0x80, 0xff), { maxLength: 12 }).map((list) => Buffer.from(list));
const framed = (head: string, ...rest: readonly Buffer[]): Buffer => Buffer.concat([Buffer.from(`${head}\r\n`), ...rest]);

/** A value with its encoding. */
type Sample = readonly [RespValue, Buffer];
const { sample } = fc.letrec<{ sample: Sample; list: Sample }>((tie) => ({
  sample: fc.oneof(
    { maxDepth: 4 },
    bytes.map((value): Sample => [value, framed(`$${value.length}`, value, framed(''))]),
    fc.maxSafeInteger().map((value): Sample => [value, framed(`:${value}`)]),
    fc.string().map((text): Sample => [Buffer.from(text), framed(`+${text}`)]),
    fc.string().map((text): Sample => [new RespError(text), framed(`-${text}`)]),
    fc.constantFrom('$-1', '*-1').map((line): Sample => [null, framed(line)]),
    tie('list'),
  ),
  list: fc
    .array(tie('sample'), { maxLength: 4 })
    .map((items): Sample => [items.map(([value]) => value), framed(`*${items.length}`, ...items.map(([, encoded]) => encoded))]),
}));
const pieceSizes = fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 1 });

function readInPieces(parser: RespParser, stream: Buffer, sizes: readonly number[]): readonly RespValue[] {
  const values: RespValue[] = [];
  for (let [at, i] = [0, 0]; at < stream.length; i++) {
    const piece = stream.subarray(at, at + (sizes[i % sizes.length] as number));
    values.push(...parser.read(piece));
    at += piece.length;
  }
  return values;
}

it('the parser returns every reply byte for byte, however the stream is cut, and none before its last byte', () => {
  const property = fc.property(fc.array(sample, { minLength: 1, maxLength: 5 }), pieceSizes, (samples, sizes) => {
    const [parser, values] = [new RespParser(), samples.map(([value]) => value)];
    const stream = Buffer.concat(samples.map(([, encoded]) => encoded));
    expect(readInPieces(parser, stream.subarray(0, -1), sizes)).toStrictEqual(values.slice(0, -1));
    expect(parser.isAtBoundary).toBe(false);
    expect(parser.read(stream.subarray(-1))).toStrictEqual(values.slice(-1));
    expect(parser.isAtBoundary).toBe(true);
  });
  fc.assert(property, SEED);
});

it('the parser returns the words of encoded commands', () => {
  const property = fc.property(fc.array(fc.array(bytes)), pieceSizes, (commands, sizes) => {
    const stream = Buffer.concat(commands.map(encodeCommand));
    expect(readInPieces(new RespParser({ commandsOnly: true }), stream, sizes)).toEqual(commands);
  });
  fc.assert(property, SEED);
});

it.each(['HTTP/1.1 400\r\n', '\r\n', ':1.5\r\n', '$-2\r\n', '*x\r\n', '$1\r\nab\r\n'])('the parser refuses the reply %j', (text) => {
  expect(() => new RespParser().read(Buffer.from(text))).toThrow(RespSyntaxError);
});

it('the parser refuses endless lines and deep lists', () => {
  expect(() => new RespParser().read(Buffer.alloc(70_000, '+'))).toThrow(RespSyntaxError);
  expect(new RespParser({ maxDepth: 2 }).read(Buffer.from('*1\r\n*0\r\n'))).toEqual([[[]]]);
  expect(() => new RespParser({ maxDepth: 2 }).read(Buffer.from('*1\r\n*1\r\n*0\r\n'))).toThrow(RespDepthError);
});

it.each([
  ['PING\r\n', "expected '*', got 'P'"],
  ['*1\r\n:1\r\n', "expected '$', got ':'"],
  ['*1\r\n$-1\r\n', "expected '$', got '$'"],
])('the parser returns the command before %j, and then refuses it', (text, message) => {
  const parser = new RespParser({ commandsOnly: true });
  parser.push(Buffer.concat([encodeCommand(['GET', 1]), Buffer.from(text)]));
  expect(parser.next()).toEqual([Buffer.from('GET'), Buffer.from('1')]);
  expect(() => parser.next()).toThrow(message);
});
