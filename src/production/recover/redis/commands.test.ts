import { Readable } from 'node:stream';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { CommandParser, encoded, NotCommands, selectedAfter, transactionsIn } from './commands.ts';

const word = fc
  .oneof(fc.uint8Array({ maxLength: 40 }), fc.constantFrom('\r\n', '*1\r\n', '$3\r\n'))
  .map((bytes) => Buffer.from(bytes as Uint8Array));
const stream = (...lines: string[]) => Buffer.concat(lines.map((line) => encoded(line.split(' '))));

async function read(bytes: Buffer) {
  const all = [];
  for await (const writes of transactionsIn(Readable.from([bytes]), null))
    all.push(writes.map(({ database, command }) => `${database} ${command.join(' ')}`));
  return all;
}

it('binary commands are read back exactly, in pieces of any size', () => {
  fc.assert(
    fc.property(fc.array(fc.array(word, { minLength: 1 })), fc.integer({ min: 1, max: 70 }), (commands, size) => {
      const [bytes, parser] = [Buffer.concat(commands.map(encoded)), new CommandParser()];
      const pieces = Array.from({ length: Math.ceil(bytes.length / size) }, (_, i) => bytes.subarray(i * size, (i + 1) * size));
      expect(pieces.flatMap((piece) => parser.push(piece))).toEqual(commands);
      expect(parser.isAtBoundary).toBe(true);
    }),
    { seed: 1 },
  );
});

it('writes are grouped by transaction, with their database, and without pings', async () => {
  expect(await read(stream('SET a 1', 'PING', 'MULTI', 'SELECT 2', 'INCR b', 'PUBLISH c d', 'DEL e', 'EXEC', 'MULTI', 'EXEC'))).toEqual([
    ['null SET a 1'],
    ['2 INCR b', '2 DEL e'],
  ]);
});

it('a stream that is cut or is something else is refused', async () => {
  for (const bytes of [stream('SET a 1').subarray(0, -1), stream('MULTI', 'SET a 1'), Buffer.from('+OK\r\n')])
    await expect(read(bytes)).rejects.toThrow(NotCommands);
});

it('the selected database is found before a position, and not in a value that looks like a SELECT', () => {
  const bytes = Buffer.concat([Buffer.from('rest\r\n'), stream('SELECT 1', 'SELECT 3'), encoded(['SET', 'k', stream('SELECT 9')])]);
  expect(selectedAfter(bytes)).toBe(3);
  expect(selectedAfter(stream('SET a 1'))).toBeNull();
});
