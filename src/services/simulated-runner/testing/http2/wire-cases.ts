/** For tests: frames that a plain socket sends to a session, many of them invalid. Real Node.js and the simulator must answer alike. */
import type { ServerOptions } from 'node:http2';
import {
  encodeData,
  encodeFrame,
  encodeGoaway,
  encodeHeaders,
  encodeHeadersFrames,
  encodePing,
  encodePushPromise,
  encodeReset,
  encodeSettings,
  encodeSettingsAck,
  encodeWindowUpdate,
  Flag,
  FrameType,
} from '../../../wire/index.ts';
import type { Case, Cases } from './bench.ts';

type Fields = { readonly [name: string]: string };

const GET = { ':method': 'GET', ':scheme': 'http', ':authority': 'shop', ':path': '/' };
const HANDSHAKE = Buffer.concat([encodeSettings([]), encodeSettingsAck()]);
const block = (fields: Fields): Buffer => encodeHeaders(Object.entries(fields).map(([name, value]) => ({ name, value })));
const headers = (fields: Fields, endsStream = true, id = 1): Buffer => encodeHeadersFrames(id, block(fields), endsStream);
const data = (length: number, endsStream = false): Buffer => encodeData(1, Buffer.alloc(length), endsStream);
const together = (...frames: readonly Buffer[]): Buffer => Buffer.concat(frames);
const OPEN = headers({ ...GET, ':path': '/open' }, false);

/** The server leaves `/open` unanswered and unread, and answers all other requests with trailers. */
function toServer(steps: readonly Buffer[], options: ServerOptions = {}, handshake: Buffer = HANDSHAKE): Case {
  return async (bench) => {
    await bench.serve((stream, request) => {
      if (request[':path'] === '/open') return;
      stream.respond({}, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers({ sum: '1' })).end('answer');
    }, options);
    await bench.sendAsClient([handshake, ...steps]);
  };
}

/** The client has sent one request. */
function toClient(...steps: readonly Buffer[]): Case {
  return async (bench) => {
    const [session, send] = await bench.acceptAsServer();
    session.on('stream', (pushed) => bench.watch('client', 'pushed', pushed));
    await send(HANDSHAKE);
    bench.request(session);
    await send(...steps);
  };
}

export const FRAMES_TO_SERVER: Cases = {
  'a request': toServer([headers(GET)]),
  'padding and a priority': toServer([
    encodeFrame(
      FrameType.HEADERS,
      Flag.END_HEADERS | Flag.PADDED | Flag.PRIORITY,
      1,
      together(Buffer.of(2, 0, 0, 0, 0, 9), block(GET), Buffer.of(0, 0)),
    ),
  ]),
  'a ping, and a frame of an unknown type': toServer([together(encodeFrame(99, 0, 0), encodePing(Buffer.alloc(8), false))]),
  'a small window that opens later': toServer([encodeSettings([[4, 2]]), headers(GET), encodeWindowUpdate(1, 3), encodeSettings([[4, 9]])]),
  'too many streams before the acknowledgement': toServer(
    [OPEN, headers(GET, true, 3)],
    { settings: { maxConcurrentStreams: 1 } },
    encodeSettings([]),
  ),
  'too many streams after the acknowledgement': toServer([OPEN, headers(GET, true, 3)], { settings: { maxConcurrentStreams: 1 } }),
  'too many resets': toServer([OPEN, together(...Array(5).fill(encodeReset(1, 8)))], {
    streamResetBurst: 2,
    streamResetRate: 1,
  } as ServerOptions),
  'too many empty frames': toServer([OPEN, together(...Array(5).fill(data(0)))], { maxSessionInvalidFrames: 2 } as ServerOptions),
  'too many settings': toServer([encodeSettings(Array(33).fill([3, 1]))]),
  'no SETTINGS first': toServer([], {}, encodePing(Buffer.alloc(8), false)),
  'an invalid setting': toServer([encodeSettings([[2, 7]])]),
  'an unexpected acknowledgement of SETTINGS': toServer([encodeSettingsAck()]),
  'an unexpected acknowledgement of PING': toServer([encodePing(Buffer.alloc(8), true)]),
  'a frame that is too large': toServer([OPEN, data(20_000)]),
  'a PING of the wrong length': toServer([encodePing(Buffer.alloc(4), false)]),
  'an invalid header block': toServer([OPEN, encodeHeadersFrames(1, Buffer.of(0xff, 0x7f), true)]),
  'an interrupted header block': toServer([OPEN, together(encodeFrame(FrameType.HEADERS, 0, 1, block({ a: 'b' })), data(1))]),
  'an even stream id': toServer([headers(GET, true, 2)]),
  'DATA on an idle stream': toServer([data(1)]),
  'DATA after the end': toServer([OPEN, data(1, true), data(1)]),
  'DATA on a closed stream': toServer([OPEN, encodeReset(1, 8), data(1)]),
  'HEADERS after the end': toServer([OPEN, data(1, true), headers({ a: 'b' })]),
  'more DATA than the window': toServer([OPEN, data(11)], { settings: { initialWindowSize: 10 } }),
  'RST_STREAM on an idle stream': toServer([encodeReset(1, 8)]),
  'a window increment of 0': toServer([encodeWindowUpdate(0, 0)]),
  'a window of the connection that overflows': toServer([encodeWindowUpdate(0, 2 ** 31 - 1)]),
  'a window of a stream that overflows': toServer([OPEN, encodeWindowUpdate(1, 2 ** 31 - 1)]),
  'a request without a path': toServer([headers({ ':method': 'GET', ':scheme': 'http', ':authority': 'shop' })]),
  'a name in upper case': toServer([headers({ ...GET, Name: 'x' })]),
  'a connection header': toServer([headers({ ...GET, connection: 'close' })]),
  'a name with a space': toServer([headers({ ...GET, 'a b': 'x' })]),
  'extended CONNECT that was not enabled': toServer([headers({ ...GET, ':method': 'CONNECT', ':protocol': 'websocket' })]),
  'more DATA than content-length': toServer([headers({ ...GET, ':path': '/open', 'content-length': '1' }, false), data(2)]),
  'trailers that do not end the stream': toServer([OPEN, headers({ a: 'b' }, false)]),
  'GOAWAY with an open stream': toServer([OPEN, encodeGoaway(0, 0)]),
  async 'HTTP/1.1 in place of the preface'(bench) {
    await bench.serve();
    await bench.sendAsClient([], Buffer.from('GET / HTTP/1.1\r\nhost: shop\r\n\r\n'));
  },
};

const OK = { ':status': '200' };

export const FRAMES_TO_CLIENT: Cases = {
  'a whole response in one read': toClient(together(headers(OK, false), data(3), headers({ sum: '1' }))),
  'a response, and GOAWAY in the same read': toClient(together(headers(OK, false), data(3, true), encodeGoaway(1, 0))),
  'data that reopens the windows': toClient(headers(OK, false), data(16_000), data(16_000), data(16_000), data(16_000)),
  'GOAWAY before the request': toClient(encodeGoaway(0, 0)),
  'GOAWAY in two steps': toClient(encodeGoaway(2 ** 31 - 1, 0), encodeGoaway(1, 0), headers(OK)),
  'GOAWAY with an id of the server': toClient(encodeGoaway(2, 0)),
  'RST_STREAM without an error': toClient(headers(OK, false), together(data(3), encodeReset(1, 0))),
  'a response without a status': toClient(headers({ a: 'b' })),
  'an informational response that ends the stream': toClient(headers({ ':status': '100' })),
  'DATA before the response': toClient(data(1)),
  'a body for status 304': toClient(headers({ ':status': '304' }, false), data(1, true)),
  'a push that is reset': toClient(encodePushPromise(1, 2, block(GET)), encodeReset(2, 8)),
  'a push for a closed stream': toClient(headers(OK), encodePushPromise(1, 2, block(GET))),
};
