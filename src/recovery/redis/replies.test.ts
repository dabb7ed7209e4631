import fc from 'fast-check';
import { expect, it } from 'vitest';
import { NotReplies, type Reply, ReplyError, ReplyParser } from './replies.ts';

const bytes = fc.oneof(fc.uint8Array({ maxLength: 30 }), fc.constantFrom('\r\n', '*1\r\n')).map((data) => Buffer.from(data as Uint8Array));
const { reply } = fc.letrec<{ reply: Reply }>((tie) => ({
  reply: fc.oneof(
    { maxDepth: 4 },
    bytes,
    fc.integer(),
    fc.constant(null),
    fc.string().map((text) => new ReplyError(text)),
    fc.array(tie('reply'), { maxLength: 4 }),
  ),
}));

function wire(value: Reply): Buffer {
  if (Buffer.isBuffer(value)) return Buffer.concat([Buffer.from(`$${value.length}\r\n`), value, Buffer.from('\r\n')]);
  if (Array.isArray(value)) return Buffer.concat([Buffer.from(`*${value.length}\r\n`), ...value.map(wire)]);
  return Buffer.from(value instanceof ReplyError ? `-${value.text}\r\n` : value === null ? '$-1\r\n' : `:${value}\r\n`);
}

it('nested binary replies are read back exactly, in pieces of any size', () => {
  fc.assert(
    fc.property(fc.array(reply), fc.integer({ min: 1, max: 50 }), (replies, size) => {
      const [all, parser] = [Buffer.concat(replies.map(wire)), new ReplyParser()];
      const pieces = Array.from({ length: Math.ceil(all.length / size) }, (_, i) => all.subarray(i * size, (i + 1) * size));
      expect(pieces.flatMap((piece) => parser.push(piece))).toEqual(replies);
    }),
    { seed: 1 },
  );
});

it('the answer of another protocol is refused', () => {
  for (const text of ['HTTP/1.1 400\r\n', '$x\r\n', '*1\r\n'.repeat(100), 'x'.repeat(70_000)])
    expect(() => new ReplyParser().push(Buffer.from(text))).toThrow(NotReplies);
});
