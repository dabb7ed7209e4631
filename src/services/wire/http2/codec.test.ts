import http2 from 'node:http2';
import { duplexPair } from 'node:stream';
import { expect, test } from 'vitest';
import { Random } from '../../../base/core/index.ts';
import { contentOf, encodeFrame, encodeHeadersFrames, Flag, type Frame, FrameReader, FrameType, hasFlag, PREFACE } from './frames.ts';
import { encodeHeaders, HeaderDecoder, type HeaderField, HpackError } from './hpack.ts';

const SEEDS = Array.from({ length: 50 }, (_, seed) => seed);
const drawBytes = (random: Random, length: number): Buffer => Buffer.from(Array.from({ length }, () => random.between(0, 255)));

function decodeBlocks(frames: readonly Frame[]): HeaderField[][] {
  const decoder = new HeaderDecoder();
  const parts: Buffer[] = [];
  return frames.flatMap((frame) => {
    if (frame.type !== FrameType.HEADERS && frame.type !== FrameType.CONTINUATION) return [];
    parts.push(contentOf(frame) as Buffer);
    return hasFlag(frame, Flag.END_HEADERS) ? [decoder.decode(Buffer.concat(parts.splice(0)))] : [];
  });
}

test('the reader returns the same frames however the bytes are cut', () => {
  for (const seed of SEEDS) {
    const random = new Random(seed, 'frames');
    const sent = Array.from({ length: 8 }, () => drawBytes(random, random.between(0, 40))).map((payload) => ({
      type: random.between(0, 255),
      flags: random.between(0, 255),
      streamId: random.u32() >>> 1,
      length: payload.length,
      payload,
    }));
    let bytes = Buffer.concat([PREFACE, ...sent.map(({ type, flags, streamId, payload }) => encodeFrame(type, flags, streamId, payload))]);
    const reader = new FrameReader('client');
    const frames: Frame[] = [];
    for (let cut = 1; bytes.length > 0; bytes = bytes.subarray(cut)) {
      cut = random.between(1, 30);
      frames.push(...reader.read(bytes.subarray(0, cut)));
    }
    expect(frames).toEqual(sent);
  }
});

test('the reader tells HTTP/1.1 from the preface', () => {
  const reader = new FrameReader('client');
  expect(reader.read(Buffer.from('POST / HTTP/1.1\r\nhost: a\r\n\r\n'))).toEqual([]);
  expect(reader.hasBadPreface).toBe(true);
});

test('encoded headers decode to the same fields, also across CONTINUATION frames', () => {
  for (const seed of SEEDS) {
    const random = new Random(seed, 'fields');
    const fields = Array.from({ length: 6 }, () => ({
      name: random.pick([':method', 'cookie', 'www-authenticate', 'x-own']),
      value: random.pick(['GET', '', 'x'.repeat(random.pick([126, 127, 128, 255, 17_000])), drawBytes(random, 9).toString('latin1')]),
      ...random.pick([{}, { isSensitive: true }]),
    }));
    const frames = new FrameReader('server').read(encodeHeadersFrames(1, encodeHeaders(fields, seed % 2 === 0), true));
    expect(decodeBlocks(frames)).toEqual([fields]);
  }
});

test('the decoder throws only HpackError for random bytes', () => {
  const random = new Random(1, 'noise');
  for (let i = 0; i < 2000; i++) {
    try {
      new HeaderDecoder(4096).decode(drawBytes(random, random.between(1, 12)));
    } catch (error) {
      expect(error).toBeInstanceOf(HpackError);
    }
  }
});

test('the decoder reads what Node.js sends: every Huffman code, and a table that overflows', async () => {
  const [near, far] = duplexPair();
  const session = http2.connect('http://shop', { createConnection: () => near });
  // The filler has short codes, so nghttp2 chooses the Huffman code. A NUL would end the value.
  const values = Array.from({ length: 600 }, (_, i) => `${'e'.repeat(20)}${String.fromCharCode(1 + ((i >> 1) % 255))}e`);
  for (const value of values) session.request({ 'x-value': value, 'accept-encoding': 'gzip, deflate' }).on('error', () => undefined);
  far.write(encodeFrame(FrameType.SETTINGS, 0, 0));
  const reader = new FrameReader('client');
  const frames: Frame[] = [];
  await new Promise<void>((resolve) =>
    far.on('data', (bytes: Buffer) => {
      frames.push(...reader.read(bytes));
      if (frames.filter(({ type }) => type === FrameType.HEADERS).length === values.length) resolve();
    }),
  );
  session.destroy();
  const requests = decodeBlocks(frames).map((fields) => Object.fromEntries(fields.map(({ name, value }) => [name, value])));
  const usual = { ':method': 'GET', ':scheme': 'http', ':authority': 'shop:80', ':path': '/', 'accept-encoding': 'gzip, deflate' };
  expect(requests).toEqual(values.map((value) => ({ ...usual, 'x-value': value })));
});
