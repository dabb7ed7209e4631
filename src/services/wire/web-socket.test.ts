import { expect, it } from 'vitest';
import { webSocketInWords } from './web-socket.ts';

const bytes = (...parts: readonly (string | number)[]): Uint8Array =>
  Uint8Array.from(parts.flatMap((part) => (typeof part === 'number' ? part : [...new TextEncoder().encode(part)])));

it.each([
  ['a text of a server', bytes(0x81, 5, 'Hello'), 'ws Hello'],
  ['the same of a client, masked (RFC 6455, 5.7)', bytes(0x81, 0x85, 0x37, 0xfa, 0x21, 0x3d, 0x7f, 0x9f, 0x4d, 0x51, 0x58), 'ws Hello'],
  ['two frames at once', bytes(0x81, 1, 'a', 0x88, 2, 3, 232), 'ws a close'],
  ['a longer text', bytes(0x81, 126, 0, 200, 'b'.repeat(200)), `ws ${'b'.repeat(200)}`],
  ['half a frame', bytes(0x81, 5, 'Hell'), null],
  ['the end of an answer over HTTP', bytes('Hello'), null],
])('%s', (_, data, words) => {
  const buffer = Buffer.from(data);
  expect(webSocketInWords(buffer)).toBe(words);
  expect(buffer.equals(data)).toBe(true);
});
