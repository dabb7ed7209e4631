/** The readers of HTTP/2, on the bytes of real Node.js, which compresses its headers with a dynamic table. */
import { once } from 'node:events';
import http2 from 'node:http2';
import net from 'node:net';
import { beforeAll, describe, expect, it } from 'vitest';
import { isReadingCall } from '../effects.ts';
import { HttpDecoder } from '../http-decoder.ts';
import { requestOfCall } from './call-words.ts';
import { CallReader } from './calls.ts';
import { ConnectionWords, framesInWords } from './frame-words.ts';
import { encodeGoaway, encodePing } from './frames.ts';
import { grpcStatusInError, statusOfCode } from './grpc-status.ts';
import { decodeProtobuf, protobufInWords } from './protobuf.ts';

const GRPC = { 'content-type': 'application/grpc' };
/** `{1: "lamp", 2: 150}` */
const ENVELOPE = Buffer.from('00000000090a046c616d70109601', 'hex');

const recorded: (readonly ['sent' | 'received', Buffer])[] = [];

/** The first call is answered last. */
function serve(): http2.Http2Server {
  let answerFirst = (): void => undefined;
  return http2.createServer().on('stream', (stream: http2.ServerHttp2Stream, { ':path': path }) => {
    stream.resume().on('error', () => undefined);
    if (path === '/shop.v1.Stock/Reserve')
      answerFirst = () => {
        stream.respond(GRPC, { waitForTrailers: true });
        stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 })).end(ENVELOPE);
      };
    else if (path === '/shop.v1.Stock/Get')
      stream.respond({ ...GRPC, 'grpc-status': 5, 'grpc-message': 'no%20caf%C3%A9' }, { endStream: true });
    else {
      stream.respond({ ':status': 201 });
      stream.end('{"id":7}', answerFirst);
    }
  });
}

beforeAll(async () => {
  const server = serve().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const proxy = net.createServer((client) => {
    const upstream = net.connect((server.address() as net.AddressInfo).port, '127.0.0.1');
    client.on('data', (data: Buffer) => recorded.push(['sent', data])).pipe(upstream);
    upstream.on('data', (data: Buffer) => recorded.push(['received', data])).pipe(client);
    for (const socket of [client, upstream]) socket.on('error', () => undefined);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const session = http2.connect(`http://127.0.0.1:${(proxy.address() as net.AddressInfo).port}`);
  const call = (path: string, headers: object, body: Buffer | string): Promise<unknown> =>
    once(
      session
        .request({ ':method': 'POST', ':path': path, authorization: 'secret', ...headers })
        .end(body)
        .resume(),
      'close',
    );
  await Promise.all([
    call('/shop.v1.Stock/Reserve', GRPC, ENVELOPE),
    call('/shop.v1.Stock/Get', GRPC, ENVELOPE),
    call('/notes/17?draft', { 'idempotency-key': 'k1' }, '{"text":"a"}'),
  ]);
  session.destroy();
  proxy.close();
  server.close();
});

describe('a connection of HTTP/2', () => {
  it('gives each call its own answer, although they end out of order', () => {
    const decoder = new HttpDecoder();
    const ended = recorded.flatMap(([direction, data]) => {
      const exchanges = decoder[direction](data);
      return direction === 'received' ? exchanges : [];
    });
    expect(ended.map(({ text, result, failed, idempotencyKey }) => [text, result, failed, idempotencyKey])).toEqual([
      ['gRPC /shop.v1.Stock/Get {1: "lamp", 2: 150}', 'NOT_FOUND: no café', true, undefined],
      ['POST /notes/17?draft {"text":"a"}', '201 {"id":7}', false, 'k1'],
      ['gRPC /shop.v1.Stock/Reserve {1: "lamp", 2: 150}', 'OK {1: "lamp", 2: 150}', false, undefined],
    ]);
  });

  it('names methods in full and paths without values, however its bytes are cut', () => {
    const reader = new CallReader();
    const bytes = recorded.flatMap(([direction, data]) => (direction === 'sent' ? [...data] : []));
    const begun = bytes.flatMap((byte) => reader.sent(Uint8Array.of(byte))).filter(({ kind }) => kind === 'began');
    expect(begun.map(({ call }) => requestOfCall(call).statement)).toEqual([
      'gRPC /shop.v1.Stock/Reserve',
      'gRPC /shop.v1.Stock/Get',
      'POST /notes/#',
    ]);
    expect(reader.received(encodeGoaway(3, 0)).map(({ call }) => [call.streamId, call.end])).toEqual([[5, 'refused']]);
  });

  it('shows calls in a diagram, but neither their credentials nor pings', () => {
    const words = new ConnectionWords();
    const text = recorded.map(([direction, data]) => words.describe(data, direction === 'sent')).join('\n');
    expect(text).toContain('#1 gRPC /shop.v1.Stock/Reserve');
    expect(text).toContain('#3 NOT_FOUND: no café');
    expect(text).not.toContain('secret');
    expect([encodePing(Buffer.alloc(8), false), encodeGoaway(1, 0), Buffer.from('some other protocol')].map(framesInWords)).toEqual([
      '',
      'GOAWAY NO_ERROR',
      null,
    ]);
  });
});

it.each([
  ['0a0161 1203089601 1801 1802', '{1: "a", 2: {1: 150}, 3: [1, 2]}'],
  ['08ffffffffffffffffff01 11000000000000f83f 1d07000000', '{1: -1, 2: 1.5, 3: 7}'],
  ['0a02ff00', '{1: "0xff00"}'],
  ['0a05ab', null],
])('the protobuf message %s is read without its schema', (hex, words) => {
  const message = decodeProtobuf(Buffer.from(hex.replaceAll(' ', ''), 'hex'));
  expect(message && protobufInWords(message)).toBe(words);
});

it('only a method whose whole name says so counts as a read', () => {
  const names = ['Get', 'GetOrder', 'listItems', 'GetOrCreateUser', 'Listen', 'Charge'];
  expect(names.filter((name) => isReadingCall('gRPC', `/shop.v1.Stock/${name}`))).toEqual(['Get', 'GetOrder', 'listItems']);
});

it('errors of gRPC clients have a status, and other errors with a numeric code have none', () => {
  const errors = [{ code: 14, details: '' }, { code: 6, name: 'ConnectError' }, new DOMException('', 'NotFoundError'), null];
  expect(errors.map(grpcStatusInError)).toEqual(['UNAVAILABLE', 'ALREADY_EXISTS', undefined, undefined]);
  expect(['GRPC_UNAVAILABLE', 'GRPC_ALREADY_EXISTS', 'HTTP_404', 'ECONNRESET'].map(statusOfCode)).toEqual([503, 409, 404, null]);
});
