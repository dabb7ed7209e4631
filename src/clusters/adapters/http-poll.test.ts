import { type AddressInfo, createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { HttpPoll, parseHttpAnswer } from './http-poll.ts';
import { always } from './patience.ts';

const PLAIN = 'HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\n"é"';
const CHUNKS = 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1;a=b\r\n"\r\n3\r\né"\r\n0\r\n';

it.each([
  ['a length', PLAIN],
  ['chunks', `${CHUNKS}\r\n`],
  ['chunks and a trailer', `${CHUNKS}Grpc-Trailer-Content-Type: application/grpc\r\n\r\n`],
])('an answer with %s is read when its last byte has come', (_title, text) => {
  const bytes = Buffer.from(text);
  for (let length = 1; length < bytes.length; length++) expect(parseHttpAnswer(bytes.subarray(0, length))).toBeNull();
  expect(parseHttpAnswer(bytes)).toEqual({ value: { status: 200, body: '"é"' }, used: bytes.length });
});

it.each([
  ['a plain answer', PLAIN, 1],
  ['HTTP/1.0', 'HTTP/1.0 200 OK\r\n\r\n"é"', 3],
  ['an interim answer', `HTTP/1.1 103 Early Hints\r\n\r\n${PLAIN}`, 2],
])('two requests to a server that sends %s', async (_title, text, connections) => {
  let count = 0;
  const server = createServer((socket) => {
    count++;
    socket.on('error', () => undefined).on('data', () => (text.includes('1.0') ? socket.end(text) : socket.write(text)));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const poll = new HttpPoll({ host: '127.0.0.1', port: (server.address() as AddressInfo).port }, always(30_000));
  onTestFinished(() => {
    poll.close();
    server.close();
  });
  for (let i = 0; i < 2; i++) expect(await poll.send('GET', '/')).toEqual({ status: 200, body: '"é"' });
  expect(count).toBe(connections);
});
