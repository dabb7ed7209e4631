import { createHook } from 'node:async_hooks';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { HttpDecoder } from './http-decoder.ts';
import { HttpMessage, HttpReader, readHttpMessage } from './http-reader.ts';
import { HttpRequests } from './requests.ts';

const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1');
const GET = 'GET / HTTP/1.1\r\nhost: a\r\n\r\n';
const OK = 'HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok';

/** What the client sends, and what the server answers. */
type Turn = readonly [sent: string, received: string];

/** Cuts the bytes into pieces of these sizes in turn. Returns each request, followed by its response. */
function readAll(turns: readonly Turn[], sizes: readonly number[] = [1e9], keptBytes?: number): readonly HttpMessage[] {
  const reader = new HttpReader(keptBytes);
  const messages: HttpMessage[] = [];
  let count = 0;
  for (const turn of turns)
    for (const [i, direction] of (['sent', 'received'] as const).entries())
      for (let rest = bytesOf(turn[i] as string); rest.length > 0; ) {
        const size = sizes[count++ % sizes.length];
        for (const { request, response, isFirst } of reader[direction](rest.subarray(0, size)))
          if (isFirst && direction === 'sent') messages.push(request, response);
        rest = rest.subarray(size);
      }
  return messages;
}

const summaryOf = ({ line, body, isComplete }: HttpMessage): string => `${line} ${body}${isComplete ? '' : '...'}`.trim();
const fieldsOf = ({ line, body, raw, isComplete }: HttpMessage): object => ({ line, body, raw, isComplete });

describe('an HTTP message', () => {
  it.each([
    ['a request without a body', GET],
    ['a body with a length', 'POST / HTTP/1.1\r\nContent-Length: 6\r\n\r\na\r\n\r\nb'],
    ['a chunk that looks like the last one', 'POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n5\r\n0\r\n\r\n\r\n0\r\n\r\n'],
    ['chunks with a trailer', 'POST / HTTP/1.1\r\ntransfer-encoding: chunked\r\n\r\n1\r\na\r\n0\r\ndigest: x\r\n\r\n'],
    ['chunks after another coding', 'POST / HTTP/1.1\r\ntransfer-encoding: gzip, chunked\r\n\r\n1\r\na\r\n0\r\n\r\n'],
    ['a response after 100 Continue', 'HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n'],
  ])('is complete with its last byte, and not before: %s', (_, text) => {
    const message = new HttpMessage(text.startsWith('HTTP') ? new HttpMessage() : null);
    const states = [...text].map((character) => {
      message.add(bytesOf(character));
      return message.isComplete;
    });
    expect(states.indexOf(true)).toBe(text.length - 1);
  });

  it('keeps bytes above 127 in its line and its headers', () => {
    const { line, headers } = readHttpMessage(bytesOf('QUERY /\xe9 HTTP/1.1\r\nX-Name: \xff\r\n\r\n'), 'request');
    expect([line, [...headers]]).toEqual(['QUERY /\xe9', [['x-name', '\xff']]]);
  });

  it('calls no async hook while it is read', () => {
    const events: string[] = [];
    const hook = createHook({ init: (_, type) => void events.push(type), before: () => void events.push('before') }).enable();
    const messages = readAll([[GET, OK]]);
    hook.disable();
    expect([messages.length, events]).toEqual([2, []]);
  });
});

describe('the reader of an HTTP connection', () => {
  const UPGRADE = 'GET /ws HTTP/1.1\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n';
  const CONNECT: Turn = ['CONNECT a:80 HTTP/1.1\r\n\r\n', 'HTTP/1.1 200 OK\r\n\r\n'];

  // biome-ignore format: one case on each line
  it.each<readonly [string, readonly Turn[], readonly string[]]>([
    ['a body that ends with the connection', [[GET, `HTTP/1.0 200 OK\r\n\r\n${OK}`]], ['GET /', `200 ${OK}...`]],
    ['a compressed body', [[GET, 'HTTP/1.1 200 OK\r\ncontent-encoding: br\r\ncontent-length: 1\r\n\r\nx']], ['GET /', '200']],
    ['an upgrade, and nothing after it', [[UPGRADE, `HTTP/1.1 101 Switching\r\n\r\n${OK}`], [GET, OK]], ['GET /ws', '101']],
    ['an upgrade that is refused', [[UPGRADE, OK], [GET, OK]], ['GET /ws', '200 ok', 'GET /', '200 ok']],
    ['a tunnel with HTTP', [CONNECT, [GET, OK]], ['CONNECT a:80', '200', 'GET /', '200 ok']],
    ['a tunnel with TLS', [CONNECT, ['\x16\x03\x01\n\x01', '\x16\x03\x03\n']], ['CONNECT a:80', '200']],
    ['a tunnel that is refused', [[CONNECT[0], OK.replace('200', '407')]], ['CONNECT a:80', '407 ok']],
    ['nothing of another protocol', [['*1\r\n$4\r\nPING\r\n', '+PONG\r\n'], [GET, OK]], []],
    ['nothing of HTTP/2', [['PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', '']], []],
    ['no response that nobody waits for', [['', OK], [GET, '']], ['GET /', '...']],
    ['no body with a negative length', [[`POST / HTTP/1.1\r\ncontent-length: -40\r\n\r\n${GET}`, '']], ['POST / ...', '...']],
    ['no chunk with a negative length', [[GET, 'HTTP/1.1 200\r\ntransfer-encoding: chunked\r\n\r\n-6\r\nabc']], ['GET /', '200 ...']],
  ])('reads %s', (_, turns, expected) => {
    for (const size of [1, 1e9]) expect(readAll(turns, [size]).map(summaryOf)).toEqual(expected);
  });

  it('reads a large body that comes in one piece, and keeps only as much as it is asked to', () => {
    const large = `POST / HTTP/1.1\r\ncontent-length: 200000\r\n\r\n${'x'.repeat(200_000)}`;
    expect(readAll([[large + GET, OK + OK]], [1e9], 3).map(summaryOf)).toEqual(['POST / xxx', '200 ok', 'GET /', '200 ok']);
  });

  it('reads the mails of the simulated mail server, which state no length', () => {
    const mail = (to: string): Turn => [`SEND mail HTTP/1.1\r\nnumber: 1\r\n\r\nto ${to}`, 'HTTP/1.1 250\r\n\r\n'];
    expect(readAll([mail('a'), mail('b')]).map(summaryOf)).toEqual(['SEND mail to a', '250', 'SEND mail to b', '250']);
  });

  it('goes on with the next request after a gap in a response', () => {
    const reader = new HttpReader();
    reader.sent(bytesOf(GET));
    reader.received(bytesOf(OK.slice(0, -2)));
    reader.skipResponses();
    reader.sent(bytesOf('GET /next HTTP/1.1\r\n\r\n'));
    expect(reader.received(bytesOf(OK)).map(({ request, response }) => [request.line, response.body])).toEqual([['GET /next', 'ok']]);
  });
});

describe('any split of the bytes', () => {
  const anyByte = fc.nat(255).map((code) => String.fromCharCode(code));
  const content = fc.record({
    chunks: fc.array(fc.oneof(fc.string({ unit: anyByte, minLength: 1 }), fc.constantFrom(GET, OK, '0\r\n\r\n')), { maxLength: 3 }),
    isChunked: fc.boolean(),
  });
  const pairs = fc.array(
    fc.record({
      method: fc.constantFrom('GET', 'HEAD', 'POST', 'M-SEARCH', 'QUERY'),
      status: fc.constantFrom(200, 204, 304, 409),
      interim: fc.constantFrom('', 'HTTP/1.1 100 Continue\r\n\r\n', 'HTTP/1.1 103 Early Hints\r\nlink: </a>\r\n\r\n'),
      sent: content,
      received: content,
    }),
    { minLength: 1, maxLength: 4 },
  );
  const sizes = fc.array(fc.integer({ min: 1, max: 150 }), { minLength: 1 });

  function write(first: string, line: string, { chunks, isChunked }: { chunks: string[]; isChunked: boolean }, hasBody = true) {
    const body = chunks.join('');
    const head = `${first}\r\n${isChunked ? 'transfer-encoding: chunked' : `content-length: ${body.length}`}\r\n\r\n`;
    const framed = isChunked ? `${chunks.map((chunk) => `${chunk.length.toString(16)};x\r\n${chunk}\r\n`).join('')}0\r\n\r\n` : body;
    return { line, body: hasBody ? body : '', raw: hasBody ? head + framed : head, isComplete: true };
  }

  it('gives the messages that were written, with and without pipelining', () => {
    const property = fc.property(pairs, sizes, fc.boolean(), (drawn, cuts, isPipelined) => {
      const written = drawn.map(({ method, status, interim, sent, received }, i) => ({
        interim,
        request: write(`${method} /${i} HTTP/1.1`, `${method} /${i}`, sent),
        response: write(`HTTP/1.1 ${status} Said`, `${status}`, received, method !== 'HEAD' && status !== 204 && status !== 304),
      }));
      const turns = written.map(({ request, interim, response }): Turn => [request.raw, interim + response.raw]);
      const pipelined: Turn = [turns.map(([sent]) => sent).join(''), turns.map(([, received]) => received).join('')];
      const expected = written.flatMap(({ request, response }) => [request, response]);
      expect(readAll(isPipelined ? [pipelined] : turns, cuts).map(fieldsOf)).toEqual(expected);
    });
    fc.assert(property, { seed: 1, numRuns: 500 });
  });

  it('gives the same messages, even if the bytes are damaged', () => {
    const chunked = 'transfer-encoding: chunked\r\n\r\n2\r\nab\r\n0\r\n\r\n';
    const turn = [
      `POST /a HTTP/1.1\r\n${chunked}PUT /b HTTP/1.1\r\ncontent-length: 2\r\n\r\nab${GET}`,
      `${OK}HTTP/1.1 200 OK\r\n${chunked}${OK}`,
    ];
    const damage = fc.string({ unit: fc.oneof(anyByte, fc.constantFrom('\r', '\n', '-', '.', ':', '1', ' ')), maxLength: 3 });
    const property = fc.property(fc.nat(1), fc.nat(150), fc.nat(2), damage, sizes, (side, at, lost, added, cuts) => {
      const damaged = turn.map((text, i) => (i === side ? text.slice(0, at) + added + text.slice(at + lost) : text)) as unknown as Turn;
      expect(readAll([damaged], cuts).map(fieldsOf)).toEqual(readAll([damaged]).map(fieldsOf));
    });
    fc.assert(property, { seed: 1, numRuns: 2000 });
  });
});

it('a piece of a body that looks like a request begins no request', () => {
  const pieces = [`POST /a HTTP/1.1\r\ncontent-length: ${GET.length}\r\n\r\n`, GET, GET].map(bytesOf);
  const [requests, decoder] = [new HttpRequests(), new HttpDecoder()];
  expect(pieces.map((piece) => requests.read(piece)?.statement)).toEqual(['POST /a', undefined, 'GET /']);
  expect(pieces.map((piece) => decoder.sent(piece).length)).toEqual([1, 0, 1]);
});

it('faults can be aimed at a request that follows bytes of another protocol, or whose head comes in pieces', () => {
  const requests = new HttpRequests();
  const pieces = ['\x05\x01\n', GET, 'PU', 'T /a HTTP/1.1\r\n', 'HOST: a\r\n', '\r\n'].map(bytesOf);
  expect(pieces.flatMap((piece, i) => (requests.read(piece) === null ? [] : i))).toEqual([1, 3]);
});
