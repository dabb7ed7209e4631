/** The repair of `:authority`, with the HPACK encoder and decoder of `node:http2` as the judge. */
import { once } from 'node:events';
import { connect, createServer } from 'node:http2';
import { type AddressInfo, createServer as createTcpServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { Random } from '../../../base/core/index.ts';
import { repairAuthorities, repairFrame } from './authority.ts';

it('invalid authorities are replaced, and all other headers arrive unchanged while the header table turns over (seed 1)', async () => {
  const echo = createServer().on('stream', (stream, headers) => {
    stream.respond();
    stream.end(JSON.stringify([headers[':authority'], headers['x-note']]));
  });
  const server = createTcpServer({ noDelay: true }, (socket) => echo.emit('connection', repairAuthorities(socket.pause())));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const session = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  onTestFinished(() => {
    session.destroy();
    server.close();
  });
  const random = new Random(1);
  // Lower-case letters make the encoder choose the Huffman code.
  const draw = (length: number, others: string): string =>
    Array.from({ length }, () => (random.below(8) === 0 ? others[random.below(others.length)] : 'aeiost'[random.below(6)])).join('');
  const valid = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789%-.:[]_~';
  const authorities = Array.from({ length: 60 }, (_, at) => {
    const mark = at % 2 === 0 ? '' : '#/?"<>\\^`{|}!$&()*+,;=@'[(at >> 1) % 23];
    return { sent: draw(1 + random.below(200), valid) + mark + draw(random.below(4), valid), isValid: mark === '' };
  });
  for (let request = 0; request < 300; request++) {
    const { sent, isValid } = authorities[random.below(request % 2 === 0 ? 4 : 60)] as (typeof authorities)[number];
    const note = `note ${random.below(40)} ${'/'.repeat(50)}`;
    const [body] = await once(session.request({ ':authority': sent, 'x-note': note }).setEncoding('utf8'), 'data');
    expect(JSON.parse(body), sent).toEqual([isValid ? sent : 'x', note]);
  }
});

it('a frame of random bytes keeps a correct length (seed 2)', () => {
  const random = new Random(2);
  let repairs = 0;
  for (let round = 0; round < 5000; round++) {
    const frame = Buffer.from(
      Array.from({ length: 9 + random.below(30) }, () => [0x41, 2, 0xff, random.below(256)][random.below(4)] as number),
    );
    frame.writeUInt32BE((frame.length - 9) * 256 + 1);
    const repaired = repairFrame(frame);
    if (repaired !== frame) repairs++;
    expect(repaired.readUIntBE(0, 3)).toBe(repaired.length - 9);
  }
  expect(repairs).toBeGreaterThan(100);
});
